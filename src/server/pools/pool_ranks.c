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
	struct srv_pools *s;
	uint64_t          time_ms;
	VEC(struct doubt) doubts;
	struct rank_set        wanted;
	bool                   enabled;
	bool                   for_drain;
	size_t                 n_pairs; /* of a pool and a rank, in found */
	struct srv_found_ranks found;
	srv_ranks_cb           cb;
	void                  *arg;
};

static void
search_free(struct search *x)
{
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
	free(x);
}

static void
finish(const struct rpc_status *failed, void *arg)
{
	struct search    *x      = arg;
	struct rpc_status excess = RPC_STATUS_INIT;
	struct fault      f      = FAULT_INIT;

	if (x->n_pairs > PAIRS_MAX) {
		(void)fault_set(&f, FAULT_SERVER_POOL_INVALID_RANKS,
				"the request concerns more than %d pairs of a pool and a rank",
				PAIRS_MAX);
		fault_resolve(&f, "repeat the command for fewer ranks at a time");
		rpc_status_from_fault(&excess, &f);
		failed = &excess;
	}
	x->cb(failed, &x->found, x->arg);
	rpc_status_fini(&excess);
	search_free(x);
}

static void done(const struct rpc_status *failed, void *arg);

/* Without an answer the ranks stay in the row. Rows are examined from the last one. */
static void
on_map(const Health__PoolStatus *status, void *arg)
{
	_cleanup_(rank_set_fini) struct rank_set out   = RANK_SET_INIT;
	struct search                           *x     = arg;
	struct doubt                            *doubt = &x->doubts.v[--x->doubts.n];
	struct srv_pool_ranks                   *row   = &x->found.list.v[doubt->row];
	size_t                                   n     = 0;

	if (status != NULL && health_out_among(status, &doubt->ranks, &out) < 0)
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
	done(NULL, x);
}

static void
done(const struct rpc_status *failed, void *arg)
{
	struct search *x = arg;

	if (failed != NULL || x->doubts.n == 0 ||
	    srv_pool_read_map(x->s, x->found.list.v[x->doubts.v[x->doubts.n - 1].row].pool,
			      x->time_ms, on_map, x) < 0)
		finish(failed, x);
}

/* Call it before the row is added. `certain` are ranks that the pool uses in any case. */
static int
note_doubt(struct search *x, const Health__PoolStatus *status, const struct rank_set *hit,
	   const struct rank_set *certain)
{
	_cleanup_(rank_set_fini) struct rank_set whole = RANK_SET_INIT;
	struct doubt                             doubt = {.row = x->found.list.n};
	int r = health_whole_ranks(status, &whole) ?: rank_set_copy(&doubt.ranks, hit)
		    ?: health_ranks_remove(&doubt.ranks, &whole)
		    ?: health_ranks_remove(&doubt.ranks, certain);

	if (r == 0 && !rank_set_empty(&doubt.ranks))
		r = vec_push(&x->doubts, doubt);
	if (r < 0 || rank_set_empty(&doubt.ranks))
		rank_set_fini(&doubt.ranks);
	return r;
}

static int
count_pairs(struct search *x, const struct rank_set *ranks)
{
	x->n_pairs += rank_set_count(ranks);
	return x->n_pairs > PAIRS_MAX ? -E2BIG : 0;
}

static int
add_unknown(struct search *x, const char *pool)
{
	struct srv_pool_ranks *row;

	if (vec_push(&x->found.unknown, (struct srv_pool_ranks){0}) < 0)
		return -ENOMEM;
	row       = &x->found.unknown.v[x->found.unknown.n - 1];
	row->pool = strdup(pool);
	return row->pool == NULL ? -ENOMEM : rank_set_array(&x->wanted, &row->ranks, &row->n);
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
	return r < 0 ? r : rank_set_merge(ranks, &more);
}

static int
queried(const struct srv_walk_step *step, const struct rpc_status *failed,
	const ProtobufCMessage *msg, void *arg)
{
	struct search             *x    = arg;
	const Mgmt__PoolQueryResp *resp = (const Mgmt__PoolQueryResp *)msg;
	struct rank_set            has = RANK_SET_INIT, hit = RANK_SET_INIT;
	struct rank_set            embedded = RANK_SET_INIT;
	struct srv_pool_ranks      row = {0};
	Health__PoolStatus         status;
	int                        r;

	if (failed != NULL) {
		(void)snprintf(x->found.unasked, sizeof(x->found.unasked), "%s", step->pool);
		if (failed->detail != RPC_DETAIL_DAOS_STATUS)
			return -EIO;
		/* The others are asked all the same. */
		return count_pairs(x, &x->wanted) ?: add_unknown(x, step->pool);
	}
	status = health_status_of_query(resp);
	r      = x->enabled ? health_used_ranks(&status, &has)
			    : rank_set_parse(&has, resp->disabled_ranks, NULL);
	if (r == 0 && x->for_drain)
		r = add_embedded_ranks(x, msg, &embedded) ?: rank_set_merge(&has, &embedded);
	if (r == 0)
		r = rank_set_intersect(&x->wanted, &has, &hit);
	if (r == 0)
		r = count_pairs(x, &hit);
	if (r == 0 && x->enabled)
		r = note_doubt(x, &status, &hit, &embedded);
	if (r == 0 && !rank_set_empty(&hit)) {
		row.pool = strdup(step->pool);
		r        = row.pool == NULL ? -ENOMEM : rank_set_array(&hit, &row.ranks, &row.n);
		if (r == 0)
			r = vec_push(&x->found.list, row);
		if (r < 0) {
			free(row.pool);
			free(row.ranks);
		}
	}
	rank_set_fini(&has);
	rank_set_fini(&hit);
	rank_set_fini(&embedded);
	return r;
}

static int
add_queries(struct srv_pools *s, struct srv_walk *w, bool enabled)
{
	Mgmt__PoolQueryReq req = MGMT__POOL_QUERY_REQ__INIT;
	const char       **names;
	size_t             n;
	int                r = srv_pool_names(s, &names, &n);

	if (r < 0)
		return r;
	req.sys        = s->cfg->name;
	req.query_mask = enabled ? QUERY_ENABLED | QUERY_DISABLED : QUERY_DISABLED;
	for (size_t i = 0; r == 0 && i < n; i++) {
		req.id = (char *)(uintptr_t)names[i];
		r      = srv_walk_add(w, "PoolQuery", names[i], DAOS_RANK_NIL, &req.base);
	}
	free(names);
	return r;
}

static int
find_ranks(struct srv_pools *s, const uint32_t *ranks, size_t n, bool enabled, bool for_drain,
	   uint64_t time_ms, srv_ranks_cb cb, void *arg)
{
	struct search       *x = calloc(1, sizeof(*x));
	struct srv_walk_opts o = {.time_ms = time_ms, .each = queried, .done = done, .arg = x};
	struct srv_walk     *w;
	int                  r;

	if (x == NULL)
		return -ENOMEM;
	x->s         = s;
	x->time_ms   = time_ms;
	x->for_drain = for_drain;
	x->enabled   = enabled;
	x->cb        = cb;
	x->arg       = arg;
	r = rank_set_add_array(&x->wanted, ranks, n);
	w = srv_walk_new(s, &o);
	if (w == NULL)
		r = -ENOMEM;
	if (r == 0)
		r = add_queries(s, w, enabled);
	if (r == 0)
		r = srv_walk_start_take(w);
	else
		(void)srv_walk_free(w); /* always NULL */
	if (r < 0)
		search_free(x);
	return r;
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
