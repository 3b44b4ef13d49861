/*
 * Which ranks pools use, or have targets out on. The database does not know: the pools' services do.
 * If a pool's lists of ranks leave that open, its targets are read after the other pools.
 */
#include <stdio.h>
#include <string.h>

#include "common/ranks.h"
#include "embedded/pool_ext.h"
#include "health/pool_usage.h"
#include "health/rank_sets.h"
#include "server/pools/pool_private.h"

#define QUERY_ENABLED  0x4
#define QUERY_DISABLED 0x8
/* Each becomes a request to a pool and a result. More would not end before the caller's deadline. */
#define PAIRS_MAX 32768

/* Ranks that are in a row of `found` only because they may be partly in use. */
struct doubt {
	size_t          row;
	struct rank_set ranks;
};

struct search {
	struct srv_op     op;
	struct srv_pools *s;
	struct srv_walk  *walk;    /* until it is started */
	uint64_t          time_ms; /* of the walk, and of each map */
	VEC(struct doubt) doubts;
	struct rank_set        wanted;
	bool                   enabled;
	bool                   for_drain;
	size_t                 n_pairs; /* of a pool and a rank, in found */
	struct srv_found_ranks found;
	srv_ranks_cb           cb;
	void                  *arg;
};

/* ---- the answer of one pool ---- */

/* Call it before the row is added. `certain` are ranks that the pool uses in any case. */
static int
note_doubt(struct search *x, const Health__PoolStatus *status, const struct rank_set *hit,
	   const struct rank_set *certain)
{
	_cleanup_(rank_set_fini) struct rank_set used = RANK_SET_INIT, open = RANK_SET_INIT;
	int                                      r;

	r = health_whole_ranks(status, &used);
	if (r < 0)
		return r;
	r = rank_set_merge(&used, certain);
	if (r < 0)
		return r;
	r = rank_set_copy(&open, hit);
	if (r < 0)
		return r;
	r = health_ranks_remove(&open, &used);
	if (r < 0 || rank_set_empty(&open))
		return r;
	r = vec_push(&x->doubts, ((struct doubt){.row = x->found.list.n, .ranks = open}));
	if (r == 0)
		open = (struct rank_set)RANK_SET_INIT;
	return r;
}

static int
add_row(struct search *x, const struct srv_walk_step *step, const struct rank_set *ranks,
	bool is_known)
{
	_cleanup_(freep) char *name = strdup(step->pool);
	struct srv_pool_ranks  row  = {.pool = name, .uuid = step->uuid};
	int                    r;

	x->n_pairs += rank_set_count(ranks);
	if (x->n_pairs > PAIRS_MAX)
		return -E2BIG;
	if (name == NULL)
		return -ENOMEM;
	r = rank_set_array(ranks, &row.ranks, &row.n);
	if (r < 0)
		return r;
	if (is_known)
		r = vec_push(&x->found.list, row);
	else
		r = vec_push(&x->found.unknown, row);
	if (r < 0) {
		free(row.ranks);
		return r;
	}
	name = NULL; /* the row has it */
	return 0;
}

/* On the embedded engine a disabled rank may hold values, and an enabled one may be draining. */
static int
add_embedded_ranks(const struct search *x, const ProtobufCMessage *resp, struct rank_set *ranks)
{
	_cleanup_(pool_ext_freep) Embedded__PoolExtension *ext  = NULL;
	_cleanup_(rank_set_fini) struct rank_set           more = RANK_SET_INIT;
	int                                                r    = pool_ext_read(resp, &ext);

	if (ext == NULL || ext->values == NULL)
		return r;
	r = rank_set_parse(
	    &more, x->enabled ? ext->values->used_ranks : ext->values->draining_ranks, NULL);
	if (r < 0)
		return r;
	return rank_set_merge(ranks, &more);
}

static int
take_answer(struct search *x, const struct srv_walk_step *step, const Mgmt__PoolQueryResp *resp)
{
	_cleanup_(rank_set_fini) struct rank_set has = RANK_SET_INIT, hit = RANK_SET_INIT;
	_cleanup_(rank_set_fini) struct rank_set embedded = RANK_SET_INIT;
	Health__PoolStatus                       status   = health_status_of_query(resp);
	int                                      r;

	if (x->enabled)
		r = health_used_ranks(&status, &has);
	else
		r = rank_set_parse(&has, resp->disabled_ranks, NULL);
	if (r < 0)
		return r;
	if (x->for_drain) {
		r = add_embedded_ranks(x, &resp->base, &embedded);
		if (r < 0)
			return r;
	}
	r = rank_set_merge(&has, &embedded);
	if (r < 0)
		return r;
	r = rank_set_intersect(&x->wanted, &has, &hit);
	if (r < 0 || rank_set_empty(&hit))
		return r;
	if (x->enabled) {
		r = note_doubt(x, &status, &hit, &embedded);
		if (r < 0)
			return r;
	}
	return add_row(x, step, &hit, true);
}

static int
search_on_pool(const struct srv_walk_step *step, const struct rpc_status *failed,
	       const ProtobufCMessage *resp, void *arg)
{
	struct search *x = arg;

	if (failed == NULL)
		return take_answer(x, step, (const Mgmt__PoolQueryResp *)resp);
	(void)snprintf(x->found.unasked, sizeof(x->found.unasked), "%s", step->pool);
	x->found.unasked_uuid = step->uuid;
	if (failed->detail != RPC_DETAIL_DAOS_STATUS)
		return -EIO;
	/* The others are asked all the same. */
	return add_row(x, step, &x->wanted, false);
}

static int
add_query(struct search *x, const struct sys_pool *pool)
{
	Mgmt__PoolQueryReq req = MGMT__POOL_QUERY_REQ__INIT;

	req.sys        = x->s->cfg->name;
	req.query_mask = x->enabled ? QUERY_ENABLED | QUERY_DISABLED : QUERY_DISABLED;
	req.id         = TEXT(pool->uuid.s);
	return srv_walk_add(x->walk, "PoolQuery", sys_pool_name(pool), DAOS_RANK_NIL, &req.base);
}

/* An abandoned creation may be waiting for the very ranks that are to be replaced. */
static int
add_creation(const struct uuid *pool, const struct sys_pool *record, void *arg)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	struct search                           *x     = arg;
	int                                      r;

	if (record == NULL || !srv_pool_is_in_progress(x->s, record))
		return 0;
	r = health_ranks_among(record->ranks, &x->wanted, &ranks);
	if (r < 0 || rank_set_empty(&ranks))
		return r;
	return add_query(x, record);
}

static int
add_queries(struct search *x)
{
	_cleanup_(freep) const struct sys_pool **pools = NULL;
	size_t                                   n     = 0;
	int                                      r     = srv_ready_pools(x->s, &pools, &n);

	for (size_t i = 0; r == 0 && i < n; i++)
		r = add_query(x, pools[i]);
	/* A new pool has no target out. */
	return r == 0 && x->enabled ? srv_pools_each_creation(x->s, add_creation, x) : r;
}

/* ---- the steps ---- */

static int
search_query_pools(void *arg)
{
	struct search *x = arg;

	return srv_op_wait(srv_walk_start_take(TAKE_PTR(x->walk)));
}

static int
search_query_pools_done(void *arg, const struct srv_outcome *outcome)
{
	struct search *x = arg;

	if (x->n_pairs > PAIRS_MAX) {
		int r = fault_set(&x->op.fault, FAULT_SERVER_POOL_INVALID_RANKS,
				  "the request concerns more than %d pairs of a pool and a rank",
				  PAIRS_MAX);

		fault_resolve(&x->op.fault, "repeat the command for fewer ranks at a time");
		return r;
	}
	if (outcome->failed != NULL)
		return srv_op_fail(&x->op, outcome->failed);
	return SRV_STEP_NEXT;
}

static bool
has_doubts(const void *arg)
{
	const struct search *x = arg;

	return x->doubts.n > 0;
}

/* Without an answer the ranks stay in the row. Rows are examined from the last one. */
static int
search_read_map(void *arg)
{
	struct search      *x     = arg;
	const struct doubt *doubt = &x->doubts.v[x->doubts.n - 1];

	if (srv_pool_read_map(x->s, x->found.list.v[doubt->row].uuid.s, x->time_ms, &x->op) < 0)
		return SRV_STEP_NEXT;
	return SRV_STEP_WAIT;
}

static int
search_read_map_done(void *arg, const struct srv_outcome *outcome)
{
	struct search                           *x      = arg;
	const Health__PoolStatus                *status = outcome->value;
	_cleanup_(rank_set_fini) struct rank_set out    = RANK_SET_INIT;
	struct doubt                            *doubt  = &x->doubts.v[--x->doubts.n];
	struct srv_pool_ranks                   *row    = &x->found.list.v[doubt->row];
	size_t                                   n      = 0;

	if (status != NULL && health_unused_among(status, &doubt->ranks, &out) < 0)
		rank_set_fini(&out);
	rank_set_fini(&doubt->ranks);
	for (size_t i = 0; i < row->n; i++)
		if (!rank_set_has(&out, row->ranks[i]))
			row->ranks[n++] = row->ranks[i];
	row->n = n;
	if (n == 0) {
		free(row->pool);
		free(row->ranks);
		vec_remove(&x->found.list, doubt->row);
	}
	return SRV_STEP_REPEAT;
}

/* The walk and the map's query check what they need. */
static const struct srv_step search_steps[] = {
    {"query the pools", SRV_NEEDS_NOTHING, .start = search_query_pools,
     .done = search_query_pools_done},
    {"read a pool's map", SRV_NEEDS_NOTHING, .start = search_read_map, .done = search_read_map_done,
     .only_if = has_doubts},
};

static bool
is_destroyed(const struct sys_db *db, const struct uuid *pool)
{
	const struct sys_pool *p = sys_db_pool(db, pool);

	return p == NULL || p->state == SYS_POOL_DESTROYING;
}

/* A pool may have been destroyed since it answered. */
static void
drop_destroyed(struct search *x)
{
	size_t kept = 0;

	vec_foreach (&x->found.list, row) {
		if (!is_destroyed(x->op.db, &row->uuid)) {
			x->found.list.v[kept++] = *row;
			continue;
		}
		free(row->pool);
		free(row->ranks);
	}
	x->found.list.n = kept;
}

static void
search_finish(void *arg, struct rpc_status *failed)
{
	struct search *x = arg;

	if (x->op.db != NULL)
		drop_destroyed(x);
	x->cb(failed, &x->found, x->arg);
}

static void
search_fini(void *arg)
{
	struct search *x = arg;

	vec_foreach (&x->found.list, p) {
		free(p->pool);
		free(p->ranks);
	}
	vec_fini(&x->found.list);
	vec_foreach (&x->found.unknown, p) {
		free(p->pool);
		free(p->ranks);
	}
	vec_fini(&x->found.unknown);
	vec_foreach (&x->doubts, doubt)
		rank_set_fini(&doubt->ranks);
	vec_fini(&x->doubts);
	rank_set_fini(&x->wanted);
	x->walk = srv_walk_free(x->walk);
}

static const struct srv_op_type search_type = {
    .name    = "search for ranks",
    .size    = sizeof(struct search),
    .steps   = search_steps,
    .n_steps = ARRAY_SIZE(search_steps),
    .finish  = search_finish,
    .fini    = search_fini,
};

static int
search_prepare(struct search *x, const uint32_t *ranks, size_t n)
{
	struct srv_walk_opts o = {
	    .time_ms = x->time_ms, .each = search_on_pool, .done = srv_op_on_status, .arg = x};
	int r = rank_set_add_array(&x->wanted, ranks, n);

	if (r < 0)
		return r;
	x->walk = srv_walk_new(x->s, &o);
	if (x->walk == NULL)
		return -ENOMEM;
	return add_queries(x);
}

static int
find_ranks(struct srv_pools *s, const uint32_t *ranks, size_t n, bool enabled, bool for_drain,
	   uint64_t time_ms, srv_ranks_cb cb, void *arg)
{
	struct search *x = srv_op_new(s->runner, &search_type, time_ms);
	int            r;

	if (x == NULL)
		return -ENOMEM;
	x->s         = s;
	x->time_ms   = time_ms;
	x->for_drain = for_drain;
	x->enabled   = enabled;
	x->cb        = cb;
	x->arg       = arg;

	r = search_prepare(x, ranks, n);
	if (r < 0) {
		srv_op_discard(&x->op);
		return r;
	}
	return srv_op_post(&x->op);
}

int
srv_pool_find_ranks(struct srv_pools *s, const uint32_t *ranks, size_t n, bool enabled,
		    uint64_t time_ms, srv_ranks_cb cb, void *arg)
{
	return find_ranks(s, ranks, n, enabled, false, time_ms, cb, arg);
}

int
srv_pool_find_drain_ranks(struct srv_pools *s, const uint32_t *ranks, size_t n, bool reint,
			  uint64_t time_ms, srv_ranks_cb cb, void *arg)
{
	return find_ranks(s, ranks, n, !reint, true, time_ms, cb, arg);
}
