/* If the whole system has one release, no pool is asked. Otherwise each pool's map says who takes part. */
#include "health/rank_sets.h"
#include "loop/loop.h"
#include "server/poolquery/poolquery.h"
#include "server/releases/releases_private.h"

#define CHECK_MS 300000 /* each step has a limit of its own */

struct check {
	struct srv_op        op;
	struct srv_releases *s;
	struct rank_set      ranks;
	bool                 is_for_all_pools;
	VEC(struct uuid) pools; /* that are yet to be judged, the last first */
	uint64_t              begun_ms, since_ms;
	struct srv_pool_query query;
	int                   error; /* goes with op.fault */
	sys_done_cb           cb;
	void                 *arg;
};

static bool
has_upstream_engine(const void *arg)
{
	return srv_releases_matter(((const struct check *)arg)->s);
}

static int
check_ask_hosts(void *arg)
{
	struct check *c = arg;

	return srv_releases_step_ask(c->s, &c->op, c->since_ms);
}

static int
check_list_pools(void *arg)
{
	_cleanup_(health_releases_fini) struct health_releases all    = {0};
	struct check                                          *c      = arg;
	struct sys_pools                                       pools  = sys_db_pools(c->op.db);
	struct fault                                           unused = FAULT_INIT;
	int r = srv_releases_list(c->s, c->op.db, &all);

	if (r == 0 && health_may_move(&all, "", &unused) == 0)
		return SRV_STEP_FINISH;
	for (size_t i = 0; r == 0 && c->is_for_all_pools && i < pools.n; i++)
		if (pools.v[i]->state == SYS_POOL_READY)
			r = vec_push(&c->pools, pools.v[i]->uuid);
	return r;
}

static bool
has_pools_left(const void *arg)
{
	const struct check *c = arg;

	return has_upstream_engine(c) && c->pools.n > 0;
}

static int
check_read_map(void *arg)
{
	struct check *c = arg;

	srv_pool_query_start(&c->query, c->s->deps.poolquery, &c->pools.v[--c->pools.n],
			     &(struct srv_pool_query_opts){.facts         = HEALTH_POOL_ALL_TARGETS,
							   .asker         = SRV_ASKER_COMMAND,
							   .map_since_ms  = c->begun_ms,
							   .rest_since_ms = c->begun_ms,
							   .done          = srv_op_on_done,
							   .arg           = c});
	return SRV_STEP_WAIT;
}

static void
check_read_map_cancel(void *arg)
{
	srv_pool_query_cancel(&((struct check *)arg)->query);
}

/* A pool that does not answer may have any rank. */
static int
judge_pool(struct check *c, const struct sys_pool *pool, const Health__PoolStatus *status)
{
	_cleanup_(health_releases_fini) struct health_releases all = {0}, own = {0};
	_cleanup_(rank_set_fini) struct rank_set               ranks = RANK_SET_INIT;
	int r = srv_releases_list(c->s, c->op.db, &all);

	if (r < 0 || status == NULL)
		return r ?: health_may_move(&all, sys_pool_name(pool), &c->op.fault);
	if (c->is_for_all_pools)
		r = health_ranks_among(status->disabled_ranks, &c->ranks, &ranks);
	else
		r = rank_set_copy(&ranks, &c->ranks);
	if (r < 0 || rank_set_empty(&ranks))
		return r;
	return health_moving_ranks(status, pool->replicas, pool->n_replicas, &ranks)
		   ?: health_releases_among(&all, &ranks, &own)
		   ?: health_may_move(&own, sys_pool_name(pool), &c->op.fault);
}

static int
check_read_map_done(void *arg, const struct srv_outcome *outcome)
{
	struct check          *c     = arg;
	Health__Pool           facts = HEALTH__POOL__INIT;
	const struct sys_pool *pool;

	if (c->op.db == NULL)
		return -ECANCELED;
	pool = sys_db_pool(c->op.db, &c->query.pool);
	if (c->query.probe != NULL)
		health_pool_probe_result(c->query.probe, &facts);
	if (pool != NULL)
		c->error = judge_pool(c, pool, facts.status);
	srv_pool_query_cancel(&c->query);
	return c->error ?: SRV_STEP_REPEAT;
}

static const struct srv_step check_steps[] = {
    {"learn the engines' releases", SRV_NEEDS_LEADER, .start = check_ask_hosts,
     .done = srv_releases_step_ask_done, .only_if = has_upstream_engine},
    {"compare the releases", SRV_NEEDS_LEADER, .start = check_list_pools,
     .only_if = has_upstream_engine},
    {"read a pool's map", SRV_NEEDS_LEADER, .start = check_read_map, .done = check_read_map_done,
     .cancel = check_read_map_cancel, .only_if = has_pools_left},
};

static void
check_finish(void *arg, struct rpc_status *failed)
{
	struct check *c = arg;

	if (failed != NULL && c->error == 0)
		c->error = c->op.unmet != 0 || c->op.db == NULL ? -ECANCELED : -ENOMEM;
	c->cb(c->error, &c->op.fault, c->arg);
}

static void
check_fini(void *arg)
{
	struct check *c = arg;

	srv_pool_query_cancel(&c->query);
	rank_set_fini(&c->ranks);
	vec_fini(&c->pools);
}

static const struct srv_op_type check_type = {
    .name    = "check of the engines' releases",
    .size    = sizeof(struct check),
    .steps   = check_steps,
    .n_steps = ARRAY_SIZE(check_steps),
    .finish  = check_finish,
    .fini    = check_fini,
};

int
srv_releases_check(struct srv_releases *s, struct srv_move move, sys_done_cb cb, void *arg)
{
	struct check *c = srv_op_new(s->deps.runner, &check_type, CHECK_MS);

	if (c == NULL)
		return -ENOMEM;
	c->s                = s;
	c->cb               = cb;
	c->arg              = arg;
	c->is_for_all_pools = move.pool == NULL;
	c->begun_ms         = loop_now_ms(s->deps.loop);
	c->since_ms         = move.is_routine ? srv_releases_routine_ms(s) : c->begun_ms;
	if (rank_set_copy(&c->ranks, move.ranks) < 0 ||
	    (move.pool != NULL && vec_push(&c->pools, *move.pool) < 0)) {
		srv_op_discard(&c->op);
		return -ENOMEM;
	}
	return srv_op_post(&c->op);
}
