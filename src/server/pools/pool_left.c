/*
 * Parts of pools on ranks that could not be told to remove them: they were out of the group when the pool was destroyed, or did not
 * answer when its creation failed. Before the pool's record goes they are written down; when they are in the group they are told.
 *
 * The same UUID may get a pool after that, as creations are repeated. It has none of these ranks: neither creation nor extension
 * takes one that still has to be told.
 */
#include <assert.h>
#include <string.h>

#include "common/log.h"
#include "common/ranks.h"
#include "harness/embedded.h"
#include "server/host/failures.h"
#include "server/pools/pool_private.h"

#define AGAIN_MS 5000

static size_t
drop_held(const struct sys_db *db, struct sys_group_member *group, size_t n)
{
	_cleanup_(rank_set_fini) struct rank_set held = RANK_SET_INIT;
	size_t                                   kept = 0;

	(void)sys_db_awaited_ranks(db, &held); /* without memory the request waits for them */
	for (size_t i = 0; i < n; i++)
		if (!rank_set_has(&held, group[i].rank))
			group[kept++] = group[i];
	return kept;
}

size_t
srv_pool_reachable(const struct srv_pools *s, struct sys_group_member *ret)
{
	struct sys_members   ms     = sys_db_members(srv_db_get(s->database));
	struct har_instance *engine = srv_ready_engine(s);
	size_t               n = sys_group_map(&ms, ret), kept = 0;

	n = drop_held(srv_db_get(s->database), ret, n);
	if (engine == NULL || !har_embedded_owns_storage(engine))
		return n;
	for (size_t i = 0; i < n; i++)
		if ((sys_members_by_rank(&ms, ret[i].rank)->state &
		     (SYS_MEMBER_STOPPED | SYS_MEMBER_ERRORED)) == 0)
			ret[kept++] = ret[i];
	return kept;
}

int
srv_pool_absent(const struct srv_pools *s, const struct rank_set *shards,
		const struct rank_set *asked, char **ret)
{
	struct sys_members ms     = sys_db_members(srv_db_get(s->database));
	struct rank_set    absent = RANK_SET_INIT;
	int                r      = 0;

	for (size_t i = 0; i < ms.n && r == 0; i++) {
		uint32_t rank = ms.v[i]->rank;

		if ((shards == NULL || rank_set_has(shards, rank)) && !rank_set_has(asked, rank))
			r = rank_set_add(&absent, rank);
	}
	*ret = r == 0 ? rank_set_wire_text(&absent) : NULL;
	rank_set_fini(&absent);
	return *ret != NULL ? 0 : -ENOMEM;
}

static void
count(const char *key, const char *value, void *arg)
{
	++*(size_t *)arg;
}

static int
set_left(struct srv_pools *s, const struct uuid *pool, const char *ranks, sys_done_cb cb, void *arg)
{
	_cleanup_(freep) char *key = str_format(SYS_ATTR_POOL_LEFT "%s", pool->s);

	if (key == NULL)
		return -ENOMEM;
	return sys_db_set_attrs(srv_db_get(s->database),
				&(struct sys_attr){.key = key, .value = ranks}, 1, cb, arg);
}

static const char *
get_left(const struct srv_pools *s, const struct uuid *pool)
{
	_cleanup_(freep) char *key = str_format(SYS_ATTR_POOL_LEFT "%s", pool->s);

	return key != NULL ? sys_db_attr(srv_db_get(s->database), key) : NULL;
}

/* Adds to those that are written down already. */
static int
add_left(struct srv_pools *s, const struct uuid *pool, const char *ranks, sys_done_cb cb, void *arg)
{
	const char            *before = get_left(s, pool);
	struct rank_set        all = RANK_SET_INIT, old = RANK_SET_INIT;
	_cleanup_(freep) char *text = NULL;
	int                    r    = rank_set_parse(&all, ranks, NULL);

	if (r == 0 && before != NULL)
		r = rank_set_parse(&old, before, NULL);
	if (r == 0)
		r = rank_set_merge(&all, &old);
	if (r == 0)
		text = rank_set_wire_text(&all);
	rank_set_fini(&all);
	rank_set_fini(&old);
	return text == NULL ? -ENOMEM : set_left(s, pool, text, cb, arg);
}

int
srv_pool_note_left(struct srv_pools *s, const struct uuid *pool, const char *ranks, sys_done_cb cb,
		   void *arg)
{
	size_t n = 0;
	int    r;

	if (str_empty(ranks))
		return 0;
	sys_db_attrs(srv_db_get(s->database), SYS_ATTR_POOL_LEFT, count, &n);
	if (n >= SRV_POOL_LEFT_MAX) {
		log_error(
		    "pool %s: ranks %s were away when it was destroyed and may keep parts of it: "
		    "%zu pools wait for such ranks already",
		    pool->s, ranks, n);
		return 0;
	}
	r = add_left(s, pool, ranks, cb, arg);
	return r < 0 ? r : 1;
}

/* ---- finding those that are back ---- */

struct srv_left {
	struct srv_pools *s;
	struct uuid       pool;
	struct rank_set   told;
	struct rank_set   others; /* still away */
};

static void
left_fini(struct srv_left *l)
{
	rank_set_fini(&l->told);
	rank_set_fini(&l->others);
}

/* Splits the ranks of an entry; those that are no members any more are forgotten. */
static int
sort_ranks(const struct srv_pools *s, const char *ranks, struct srv_left *l)
{
	struct sys_members       ms    = sys_db_members(srv_db_get(s->database));
	struct sys_group_member *group = calloc(ms.n + 1, sizeof(*group));
	size_t                   n     = group != NULL ? srv_pool_reachable(s, group) : 0;
	struct rank_set          all   = RANK_SET_INIT;
	int                      r = group != NULL ? rank_set_parse(&all, ranks, NULL) : -ENOMEM;

	for (size_t i = 0; i < ms.n && r == 0; i++)
		if (rank_set_has(&all, ms.v[i]->rank))
			r = rank_set_add(&l->others, ms.v[i]->rank);
	for (size_t i = 0; i < n && r == 0; i++) {
		if (!rank_set_has(&all, group[i].rank))
			continue;
		r = rank_set_add(&l->told, group[i].rank);
		if (r == 0)
			r = rank_set_del(&l->others, group[i].rank);
	}
	rank_set_fini(&all);
	free(group);
	return r;
}

bool
srv_pool_is_left(const struct srv_pools *s, const struct uuid *pool)
{
	const char     *ranks = get_left(s, pool);
	struct srv_left l     = {0};
	bool            is_left;

	is_left = ranks != NULL && sort_ranks(s, ranks, &l) == 0 && !rank_set_empty(&l.told);
	left_fini(&l);
	return is_left;
}

static int
find_group(const struct srv_pools *s, struct rank_set *ret)
{
	struct sys_members                        ms    = sys_db_members(srv_db_get(s->database));
	_cleanup_(freep) struct sys_group_member *group = calloc(ms.n + 1, sizeof(*group));
	size_t n = group != NULL ? srv_pool_reachable(s, group) : 0;
	int    r = group != NULL ? 0 : -ENOMEM;

	for (size_t i = 0; i < n && r == 0; i++)
		r = rank_set_add(ret, group[i].rank);
	return r;
}

static bool
names_any(const char *text, const struct rank_set *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set named = RANK_SET_INIT;

	if (rank_set_parse(&named, text, NULL) < 0)
		return false;
	vec_foreach (&named, range) {
		uint64_t rank = range->lo;

		if (rank_set_next(ranks, &rank) && rank <= range->hi)
			return true;
	}
	return false;
}

struct search {
	struct srv_left *found;
	struct rank_set  group; /* made once: thousands of entries may wait for the same rank */
};

/* The first entry with a rank that is back. */
static void
pick(const char *key, const char *value, void *arg)
{
	struct search   *x    = arg;
	struct srv_left *l    = x->found;
	struct srv_left  next = {.s = l->s};

	if (!rank_set_empty(&l->told) ||
	    (rank_set_empty(&x->group) && find_group(l->s, &x->group) < 0) ||
	    !names_any(value, &x->group) ||
	    uuid_from_text(key + strlen(SYS_ATTR_POOL_LEFT), &next.pool) < 0 ||
	    srv_pool_is_locked(l->s, &next.pool))
		return;
	if (sort_ranks(l->s, value, &next) == 0 && !rank_set_empty(&next.told)) {
		*l = next;
		return;
	}
	left_fini(&next);
}

/* ---- telling them ---- */

struct cleanup {
	struct srv_op     op;
	struct srv_pools *s;
	struct srv_left   left;
	bool              has_lock;
};

static int
cleanup_free_storage(void *arg)
{
	struct cleanup            *c     = arg;
	Mgmt__PoolDestroyReq       req   = MGMT__POOL_DESTROY_REQ__INIT;
	_cleanup_(freep) uint32_t *ranks = NULL;
	int                        r;

	/* Other ranks may have a new pool with the same UUID, so the request must name its ranks. */
	assert(!rank_set_empty(&c->left.told));

	r = rank_set_array(&c->left.told, &ranks, &req.n_svc_ranks);
	if (r < 0)
		return r;
	r = srv_pool_lock(c->s, &c->left.pool, NULL);
	if (r < 0)
		return r;
	c->has_lock = true;

	req.sys       = c->s->cfg->name;
	req.id        = c->left.pool.s;
	req.svc_ranks = ranks;
	req.force     = true;
	req.recursive = true;

	r = srv_engine_call(c->s, DRPC_MGMT_POOL_DESTROY, &req.base,
			    &mgmt__pool_destroy_resp__descriptor, srv_op_time_left_ms(&c->op),
			    srv_op_on_engine, c, NULL);
	return srv_op_wait(r);
}

static int
cleanup_update_record(void *arg)
{
	struct cleanup        *c    = arg;
	_cleanup_(freep) char *rest = rank_set_wire_text(&c->left.others);
	int                    r;

	if (rest == NULL)
		return -ENOMEM;
	r = set_left(c->s, &c->left.pool, rest, srv_op_on_commit, c);
	return srv_op_wait_for_commit(&c->op, r);
}

static const struct srv_step cleanup_steps[] = {
    {"free the storage", SRV_NEEDS_LEADER, .start = cleanup_free_storage,
     .done = srv_pool_step_check_status},
    {"update the record", SRV_NEEDS_DATABASE, .start = cleanup_update_record},
};

static void
cleanup_finish(void *arg, struct rpc_status *failed)
{
	struct cleanup        *c     = arg;
	struct srv_pools      *s     = c->s;
	_cleanup_(freep) char *ranks = rank_set_wire_text(&c->left.told);

	log_debug("pool %s: ranks %s %s", c->left.pool.s, ranks ?: "",
		  failed == NULL ? "hold no parts of it any more"
				 : "are told later to remove their parts");
	if (c->has_lock)
		srv_pool_unlock(s, &c->left.pool);
	s->is_cleaning = false;
	if (failed == NULL)
		srv_pool_check_left(s);
	else if (!s->host->stopping)
		loop_timer_start(s->left_timer, AGAIN_MS, 0);
}

static void
cleanup_fini(void *arg)
{
	struct cleanup *c = arg;

	left_fini(&c->left);
}

static const struct srv_op_type cleanup_type = {
    .name    = "cleanup of returned ranks",
    .size    = sizeof(struct cleanup),
    .steps   = cleanup_steps,
    .n_steps = ARRAY_SIZE(cleanup_steps),
    .finish  = cleanup_finish,
    .fini    = cleanup_fini,
};

void
srv_pool_check_left(struct srv_pools *s)
{
	struct srv_left left = {.s = s};
	struct search   x    = {.found = &left};
	struct cleanup *c;

	srv_pool_prune_left(s);
	/* Engines have to know the ranks first: the end of a group update asks again. */
	if (srv_db_if_leading(s->database) == NULL || s->is_cleaning ||
	    srv_group_update_pending(s->group) || srv_ready_engine(s) == NULL)
		return;
	sys_db_attrs(srv_db_get(s->database), SYS_ATTR_POOL_LEFT, pick, &x);
	rank_set_fini(&x.group);
	if (rank_set_empty(&left.told))
		return;

	c = srv_op_new(s->runner, &cleanup_type, SRV_POOL_TIME_MS);
	if (c == NULL) {
		left_fini(&left);
		return;
	}
	c->s           = s;
	c->left        = left;
	s->is_cleaning = true;
	srv_op_start(&c->op);
}

/* ---- records that wait for removed ranks must not fill the table ---- */

#define BATCH 64

struct pass {
	struct srv_pools *s;
	bool              may_delete;
	size_t            n_records, n_obsolete;
	struct sys_attr   obsolete[BATCH];
};

static bool
is_obsolete(const struct sys_db *db, const char *text)
{
	_cleanup_(rank_set_fini) struct rank_set ranks   = RANK_SET_INIT;
	struct sys_members                       members = sys_db_members(db);

	if (rank_set_parse(&ranks, text, NULL) < 0)
		return false;
	for (uint64_t rank = 0; rank_set_next(&ranks, &rank); rank++)
		if (sys_members_by_rank(&members, (uint32_t)rank) != NULL)
			return false;
	return true;
}

static void
examine(const char *key, const char *value, void *arg)
{
	struct pass *p = arg;
	struct uuid  pool;

	p->n_records++;
	/* A request that has locked the pool may be adding ranks to the record. */
	if (p->may_delete && p->n_obsolete < BATCH &&
	    is_obsolete(srv_db_get(p->s->database), value) &&
	    uuid_from_text(key + strlen(SYS_ATTR_POOL_LEFT), &pool) == 0 &&
	    !srv_pool_is_locked(p->s, &pool))
		p->obsolete[p->n_obsolete++] = (struct sys_attr){.key = key, .value = ""};
}

/* After a failure, the next change of the database tries again. */
static void
on_deleted(int err, const struct fault *f, void *arg)
{
	struct srv_pools *s = arg;

	s->is_pruning = false;
	if (err == 0)
		srv_pool_prune_left(s);
}

void
srv_pool_prune_left(struct srv_pools *s)
{
	struct sys_db *db = srv_db_get(s->database);
	struct pass    p  = {.s          = s,
			     .may_delete = !s->is_pruning && srv_db_if_leading(s->database) != NULL};

	if (db != NULL)
		sys_db_attrs(db, SYS_ATTR_POOL_LEFT, examine, &p);
	if (p.n_records >= SRV_POOL_LEFT_MAX)
		srv_failure_set(
		    SRV_FAILURE_POOL_CLEANUP,
		    "too many destroyed pools wait for absent ranks; those ranks will keep the "
		    "files of further pools");
	else
		srv_failure_clear(SRV_FAILURE_POOL_CLEANUP);
	if (p.n_obsolete > 0)
		s->is_pruning = sys_db_set_attrs(db, p.obsolete, p.n_obsolete, on_deleted, s) == 0;
}
