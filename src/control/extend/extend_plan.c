/*
 * What an extension has to do. The pools' maps are the only record of its progress, so a repetition
 * needs no state. One pool is asked at a time, as by upstream's commands for all pools.
 */
#include <stdio.h>
#include <string.h>

#include "control/extend/extend_private.h"
#include "control/pool/pool_wire.h"
#include "control/system/named_hosts.h"
#include "health/pool_usage.h"

#define QUERY_MS 30000
#define QUERY_MAP                                                                                  \
	(DAOSCTL_POOL_REBUILD | DAOSCTL_POOL_ENABLED_ENGINES | DAOSCTL_POOL_DISABLED_ENGINES)

/* ---- ranks ---- */

static int
add_member(struct ctl_extension *x, const struct daosctl_member *m)
{
	struct health_target_count count = {m->rank, ctl_arena_text(x->arena, m->addr)};
	int r = rank_set_add(&x->ranks, m->rank) ?: vec_push(&x->targets.list, count);

	vec_foreach (&x->hosts, host)
		if (str_eq(*host, m->addr))
			return r;
	return r ?: vec_push(&x->hosts, count.host);
}

static int
take_members(struct ctl_extension *x, const struct daosctl_system_query_resp *resp,
	     struct daosctl_error *e)
{
	_cleanup_(rank_set_fini) struct rank_set down = RANK_SET_INIT;
	int                                      r    = 0;

	if (!str_empty(resp->absent_hosts) && ctl_has_unresolved_host(resp->absent_hosts))
		return ctl_error_set(
		    e, -EINVAL,
		    "the system has no rank on %s, and this host cannot resolve every such "
		    "name; " MARK_FIX "correct the name, or give the address that " CMD_NAME(
			"dmg system query -v") " lists",
		    resp->absent_hosts);
	if (!str_empty(resp->absent_hosts))
		return ctl_error_set(
		    e, -EINVAL,
		    "the system has no rank on %s; " MARK_FIX
		    "format new hosts first; " CMD_NAME("dmg system query -v") " lists the members",
		    resp->absent_hosts);
	if (!str_empty(resp->absent_ranks))
		return ctl_error_set(e, -EINVAL,
				     "the system has no ranks %s; " CMD_NAME(
					 "dmg system query -v") " lists the members",
				     resp->absent_ranks);
	for (size_t i = 0; r == 0 && i < resp->n_members; i++) {
		r = add_member(x, &resp->members[i]);
		if (r == 0 && resp->members[i].state != DAOSCTL_STATE_JOINED)
			r = rank_set_add(&down, resp->members[i].rank);
	}
	if (r != 0)
		return ctl_error_set(e, r, "out of memory");
	if (!rank_set_empty(&down))
		return ctl_error_set(e, -EINVAL,
				     "ranks %s are not joined; " MARK_FIX
				     "leave them out, or find the cause: " CMD("dmg system health"),
				     ctl_arena_take(x->arena, rank_set_text(&down)));
	x->result.ranks = ctl_arena_take(x->arena, rank_set_text(&x->ranks));
	return 0;
}

static int
find_ranks(struct ctl_extension *x, struct daosctl_rank_filter filter, struct daosctl_error *e)
{
	_cleanup_(ctl_wire_filter_fini) struct ctl_wire_filter wire = {0};
	struct daosctl_system_query_resp                       resp;
	int r = ctl_wire_filter_make(&filter, &wire, e);

	if (r == 0 && str_empty(wire.ranks) && str_empty(wire.hosts))
		return ctl_error_set(e, -EINVAL, "no ranks or hosts specified");
	r = r
		?: daosctl_system_query(x->c, &(struct daosctl_system_query_req){.filter = filter},
					&resp, e);
	if (r != 0)
		return r;
	r = take_members(x, &resp, e);
	daosctl_system_query_resp_fini(&resp);
	return r;
}

/* ---- the chosen pools ---- */

static const struct daosctl_pool *
find_listed(const struct daosctl_pool_list *list, const char *id)
{
	for (size_t i = 0; i < list->n && !str_empty(id); i++)
		if (str_eq(list->v[i].label, id) || str_eq_nocase(list->v[i].uuid, id))
			return &list->v[i];
	return NULL;
}

static int
mark_named(const struct daosctl_pool_list *list, const char *names, bool *is_named,
	   struct daosctl_error *e)
{
	_cleanup_(freep) char *copy = strdup(names);
	char                  *rest = copy, *name;

	if (copy == NULL)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	while ((name = strsep(&rest, ",")) != NULL) {
		const struct daosctl_pool *p = find_listed(list, name);

		if (p == NULL)
			return ctl_error_set(e, -EINVAL,
					     "the system has no pool \"%s\"; " CMD_NAME(
						 "dmg pool list") " lists the pools",
					     name);
		is_named[p - list->v] = true;
	}
	return 0;
}

static int
by_name(const void *a, const void *b)
{
	return strcmp(ctl_extend_name(a), ctl_extend_name(b));
}

void
ctl_extend_skip(struct ctl_extend_pool *p, const char *why)
{
	p->result->status  = DAOSCTL_EXTEND_SKIPPED;
	p->result->errored = false;
	p->result->msg     = why;
}

static int
take_pools(struct ctl_extension *x, const struct daosctl_pool_list *list, const char *names,
	   struct daosctl_error *e)
{
	_cleanup_(freep) bool         *is_named = calloc(list->n + 1, sizeof(*is_named));
	struct daosctl_pool_extension *v = ctl_arena_alloc(x->arena, list->n + 1, sizeof(*v));
	size_t                         n = 0;
	int                            r;

	if (is_named == NULL || v == NULL)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	r = names != NULL ? mark_named(list, names, is_named, e) : 0;
	if (r != 0)
		return r;
	for (size_t i = 0; i < list->n; i++) {
		const struct daosctl_pool *p        = &list->v[i];
		bool                       is_ready = str_eq(p->state, "Ready");

		if (names != NULL && !is_named[i])
			continue;
		v[n++] = (struct daosctl_pool_extension){
		    .uuid    = ctl_arena_text(x->arena, p->uuid),
		    .label   = ctl_arena_text(x->arena, p->label),
		    .status  = is_ready ? DAOSCTL_EXTEND_PLANNED : DAOSCTL_EXTEND_SKIPPED,
		    .errored = !is_ready && is_named[i],
		    .msg     = is_ready                       ? ""
			       : str_eq(p->state, "Creating") ? "the pool is being created"
							      : "the pool is being destroyed"};
	}
	qsort(v, n, sizeof(*v), by_name);
	x->result.pools   = v;
	x->result.n_pools = n;
	for (size_t i = 0; r == 0 && i < n; i++)
		r = vec_push(&x->pools, (struct ctl_extend_pool){.all = x, .result = &v[i]});
	return r == 0 ? 0 : ctl_error_set(e, r, "out of memory");
}

static int
choose_pools(struct ctl_extension *x, const char *names, struct daosctl_error *e)
{
	struct daosctl_pool_list list;
	int                      r = daosctl_pool_list(x->c, false, &list, e);

	if (r != 0)
		return r;
	r = take_pools(x, &list, names, e);
	daosctl_pool_list_fini(&list);
	return r;
}

/* ---- failures ---- */

static void
fail(struct ctl_extend_pool *p, const char *why)
{
	p->result->status  = DAOSCTL_EXTEND_FAILED;
	p->result->errored = true;
	p->result->msg     = why;
}

/* A pool that is being destroyed fails in many ways, so the list decides. */
void
ctl_extend_give_up(struct ctl_extension *x, struct ctl_extend_pool *p,
		   const struct daosctl_error *cause)
{
	struct daosctl_pool_list   list;
	const struct daosctl_pool *listed;

	fail(p, ctl_arena_text(x->arena, cause->text));
	x->is_cut_off = daosctl_pool_list(x->c, false, &list, NULL) != 0;
	if (x->is_cut_off)
		return;
	listed = find_listed(&list, p->result->uuid);
	if (listed == NULL || str_eq(listed->state, "Destroying"))
		ctl_extend_skip(p, "the pool was destroyed");
	daosctl_pool_list_fini(&list);
}

bool
ctl_extend_begin_step(struct ctl_extension *x, struct ctl_extend_pool *p, const char *verb)
{
	char text[80];

	if (x->is_cut_off) {
		fail(p, "not tried, because the management service has stopped answering");
		return false;
	}
	(void)snprintf(text, sizeof(text), "%s pool %zu of %zu", verb, (size_t)(p - x->pools.v) + 1,
		       x->pools.n);
	if (x->opts->on_progress != NULL)
		x->opts->on_progress(text);
	return true;
}

/* ---- one pool ---- */

struct answer {
	struct daosctl_pool pool;
	struct rank_set     ranks; /* in any state */
	struct rank_set     whole; /* with all their targets in use, or on the way in */
};

static void
answer_fini(struct answer *a)
{
	daosctl_pool_fini(&a->pool);
	rank_set_fini(&a->ranks);
	rank_set_fini(&a->whole);
}

static int
take_answer(const ProtobufCMessage *message, void *arg)
{
	const Mgmt__PoolQueryResp *m      = (const Mgmt__PoolQueryResp *)message;
	const Health__PoolStatus   status = health_status_of_query(m);
	struct answer             *answer = arg;

	if (m->total_engines == 0)
		return -EBADMSG;
	return ctl_pool_init(&answer->pool, m) ?: health_pool_ranks(&status, &answer->ranks) ?: health_whole_ranks(&status, &answer->whole);
}

/* Release *ret also after a failure. */
static int
query(struct ctl_extension *x, const struct ctl_extend_pool *p, uint64_t mask, struct answer *ret,
      struct daosctl_error *e)
{
	Mgmt__PoolQueryReq m = MGMT__POOL_QUERY_REQ__INIT;

	m.id         = ctl_readonly(p->result->uuid);
	m.query_mask = mask;
	return ctl_ms_sync(x->c,
			   &(struct ctl_sync_opts){.method   = "PoolQuery",
						   .req      = &m.base,
						   .retry    = CTL_RETRY_POOL,
						   .total_ms = QUERY_MS,
						   .take     = take_answer,
						   .arg      = ret},
			   e);
}

bool
ctl_extend_has_arrived(struct ctl_extension *x, const struct ctl_extend_pool *p)
{
	_cleanup_(answer_fini) struct answer answer = {0};

	if (query(x, p, QUERY_MAP, &answer, NULL) != 0)
		return false;
	rank_set_foreach(&p->added, rank)
	{
		if (!rank_set_has(&answer.whole, (uint32_t)rank))
			return false;
	}
	return true;
}

/* An engine reverts a failed extension. The rank then counts as disabled, but its targets are new. */
static int
sort_disabled(struct ctl_extension *x, struct ctl_extend_pool *p, uint32_t rank,
	      struct daosctl_error *e)
{
	struct daosctl_pool_targets targets;
	int                         r;

	r = daosctl_pool_query_targets(x->c, p->result->uuid, rank, &(uint32_t){0}, 1, &targets, e);
	if (r != 0)
		return r;
	if (targets.n > 0 && str_eq(targets.v[0].state, "new"))
		r = rank_set_add(&p->added, rank) ?: rank_set_add(&p->allocated, rank);
	else
		r = rank_set_add(&p->excluded, rank);
	daosctl_pool_targets_fini(&targets);
	return r == 0 ? 0 : ctl_error_set(e, r, "out of memory");
}

static int
sort_ranks(struct ctl_extension *x, struct ctl_extend_pool *p, const struct answer *answer,
	   struct daosctl_error *e)
{
	int r = 0;

	if (rank_set_empty(&answer->ranks))
		return ctl_error_set(e, -EBADMSG, "the pool does not name its ranks");
	for (uint64_t next = 0; r == 0 && rank_set_next(&x->ranks, &next); next++) {
		uint32_t rank     = (uint32_t)next;
		bool     is_whole = rank_set_has(&answer->whole, rank);

		if (!is_whole && rank_set_has(&answer->ranks, rank))
			r = sort_disabled(x, p, rank, e);
		else if (rank_set_add(is_whole ? &p->present : &p->added, rank) < 0)
			r = ctl_error_set(e, -ENOMEM, "out of memory");
	}
	return r;
}

/*
 * A service with a replica on each of n_ranks may want more, and takes them from the new ranks. The
 * engine chooses which, so each rank counts with its share.
 */
static int
expect_replicas(struct ctl_extension *x, struct ctl_extend_pool *p, size_t n_replicas,
		size_t n_ranks, struct daosctl_error *e)
{
	struct daosctl_pool_props props;
	uint64_t                  wanted;
	int                       r;

	if (n_replicas < n_ranks)
		return 0;
	r = daosctl_pool_get_props(x->c, p->result->uuid, "svc_rf", &props, e);
	if (r != 0)
		return r;
	wanted = props.n > 0 ? 2 * props.v[0].number + 1 : 0;
	if (wanted > n_replicas)
		p->demand.replicas =
		    MIN((double)(wanted - n_replicas) / (double)rank_set_count(&p->added), 1.0);
	daosctl_pool_props_fini(&props);
	return 0;
}

/* The totals are those of the active targets. The embedded engine's ranks can differ in their number. */
static uint64_t
share_of_rank(const struct daosctl_pool *pool, uint64_t total_bytes)
{
	return total_bytes / pool->active_targets * pool->total_targets / pool->total_engines;
}

/* A new rank gets what each rank got at the creation. */
static int
measure(struct ctl_extension *x, struct ctl_extend_pool *p, struct daosctl_error *e)
{
	_cleanup_(answer_fini) struct answer answer = {0};
	const struct daosctl_pool           *pool   = &answer.pool;
	int r = query(x, p, QUERY_MAP | DAOSCTL_POOL_SPACE, &answer, e);

	if (r != 0)
		return r;
	if (pool->active_targets == 0 || pool->n_tiers == 0)
		return ctl_error_set(e, -ENODATA, "no target of the pool reports its size");
	p->demand.scm_bytes = share_of_rank(pool, pool->tiers[0].total);
	if (pool->n_tiers > 1)
		p->demand.data_bytes = share_of_rank(pool, pool->tiers[1].total);
	/* The embedded engine has no metadata on drives, and its services are small. */
	if (daosctl_pool_get_values(pool) != NULL)
		return 0;
	if (pool->md_on_ssd) {
		p->demand.meta_bytes = p->demand.scm_bytes;
		p->demand.scm_bytes  = share_of_rank(pool, pool->mem_file_bytes);
	}
	return expect_replicas(x, p, pool->n_svc_ranks, rank_set_count(&answer.whole), e);
}

/* The space needs an answer of every rank, so only a pool that lacks ranks is asked for it. */
static int
examine(struct ctl_extension *x, struct ctl_extend_pool *p, struct daosctl_error *e)
{
	_cleanup_(answer_fini) struct answer answer = {0};
	int r = query(x, p, QUERY_MAP, &answer, e) ?: sort_ranks(x, p, &answer, e);
	const struct daosctl_pool_rebuild *rebuild = answer.pool.rebuild;

	if (r != 0)
		return r;
	p->version = answer.pool.version;
	if (!rank_set_empty(&p->added))
		return ctl_extend_check_targets(x, p, &answer.pool, e) ?: ctl_extend_check_hosts(x, p, &answer.pool, &answer.ranks, e) ?: measure(x, p, e);
	p->result->status = DAOSCTL_EXTEND_UNCHANGED;
	if (x->opts->wait || rebuild == NULL)
		return 0;
	if (str_eq(rebuild->state, "busy"))
		p->result->msg = "a rebuild runs";
	else if (rebuild->status != 0)
		p->result->msg = "its last rebuild has failed or was stopped";
	return 0;
}

static void
describe_ranks(struct ctl_extension *x, struct ctl_extend_pool *p)
{
	struct daosctl_pool_extension *result = p->result;

	result->new_ranks      = ctl_arena_take(x->arena, rank_set_text(&p->added));
	result->present_ranks  = ctl_arena_take(x->arena, rank_set_text(&p->present));
	result->excluded_ranks = ctl_arena_take(x->arena, rank_set_text(&p->excluded));
	if (rank_set_empty(&p->excluded) || result->errored ||
	    result->status == DAOSCTL_EXTEND_SKIPPED)
		return;
	result->errored = true;
	result->msg     = ctl_arena_take(
            x->arena,
            str_format("the pool has excluded targets on ranks %s, which need a reintegration",
			   result->excluded_ranks));
}

int
ctl_extend_plan(struct ctl_extension *x, const struct daosctl_system_extend_req *req,
		struct daosctl_error *e)
{
	int r = find_ranks(x, req->filter, e) ?: choose_pools(x, req->pools, e);

	r = r ?: ctl_extend_read_targets(x, e);
	if (r != 0)
		return r;
	vec_foreach (&x->pools, p) {
		struct daosctl_error cause;

		if (p->result->status == DAOSCTL_EXTEND_PLANNED &&
		    ctl_extend_begin_step(x, p, "examining") && examine(x, p, &cause) != 0)
			ctl_extend_give_up(x, p, &cause);
		describe_ranks(x, p);
	}
	return 0;
}
