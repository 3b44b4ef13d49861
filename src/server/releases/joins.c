/*
 * An engine that restarts during a move takes part in the rest of it, so it must not bring another
 * release. The pools' histories say which moves are unfinished, also to a new leader and after an
 * outage, when no pool can be asked. No other join waits.
 */
#include <stdio.h>

#include "health/pool_history.h"
#include "loop/loop.h"
#include "server/releases/releases_private.h"
#include "system/attr_message.h"
#include "transport/call.h"

#define CHECK_MS 60000 /* each step has a limit of its own */
#define HOST_MS  5000

struct join {
	struct srv_op                op;
	struct srv_releases         *s;
	uint32_t                     rank;
	char                         address[SYS_ADDR_SIZE];
	Health__HostStatusReq        req;
	struct health_engine_release engine;
	uint64_t                     since_ms;
	int                          error; /* goes with op.fault */
	sys_done_cb                  cb;
	void                        *arg;
};

/* 1 if the rank takes part in a move of the pool, whose other ranks *others then gets; 0; an errno. */
static int
find_others(const struct sys_db *db, const struct sys_pool *pool, uint32_t rank,
	    struct rank_set *others)
{
	_cleanup_(health_history_freep) Health__PoolHistory *history = NULL;
	char key[sizeof(SYS_ATTR_POOL_HISTORY) + sizeof(pool->uuid.s)];
	int  r;

	(void)snprintf(key, sizeof(key), SYS_ATTR_POOL_HISTORY "%s", pool->uuid.s);
	if (pool->state != SYS_POOL_READY || sys_db_attr(db, key) == NULL)
		return 0;
	history = (Health__PoolHistory *)sys_attr_to_message(&health__pool_history__descriptor,
							     sys_db_attr(db, key));
	/* A damaged record must not keep every rank out. */
	if (history == NULL || rank_set_parse(others, history->moving_ranks, NULL) < 0 ||
	    rank_set_empty(others))
		return 0;
	r = rank_set_add_array(others, pool->replicas, pool->n_replicas);
	if (r < 0 || !rank_set_has(others, rank))
		return r;
	return rank_set_del(others, rank) ?: 1;
}

static int
join_ask_host(void *arg)
{
	struct join         *j    = arg;
	struct ctl_call_opts opts = {.service  = &health__health_svc__descriptor,
				     .method   = "HostStatus",
				     .address  = j->address,
				     .req      = &j->req.base,
				     .limit_ms = HOST_MS,
				     .cb       = srv_op_on_reply,
				     .arg      = j};

	return srv_op_wait(ctl_call_start(j->s->deps.client, &opts, NULL));
}

static int
join_ask_host_done(void *arg, const struct srv_outcome *outcome)
{
	struct join *j = arg;

	if (outcome->failed != NULL && outcome->failed->code != RPC_UNIMPLEMENTED)
		return srv_op_fail(&j->op, outcome->failed);
	j->engine = srv_release_of_rank(outcome->value, j->rank);
	return j->engine.runs ? SRV_STEP_NEXT : SRV_STEP_FINISH;
}

static int
join_ask_others(void *arg)
{
	struct join *j = arg;

	return srv_releases_step_ask(j->s, &j->op, j->since_ms);
}

static int
join_judge(void *arg)
{
	_cleanup_(health_releases_fini) struct health_releases all   = {0};
	struct join                                           *j     = arg;
	struct sys_pools                                       pools = sys_db_pools(j->op.db);
	int r = srv_releases_list(j->s, j->op.db, &all);

	for (size_t i = 0; r >= 0 && i < pools.n; i++) {
		_cleanup_(health_releases_fini) struct health_releases own    = {0};
		_cleanup_(rank_set_fini) struct rank_set               others = RANK_SET_INIT;

		r = find_others(j->op.db, pools.v[i], j->rank, &others);
		if (r > 0)
			r = health_releases_among(&all, &others, &own)
				?: health_may_join_move(&own, j->rank, j->engine.running,
							sys_pool_name(pools.v[i]), &j->op.fault);
	}
	j->error = r;
	return r;
}

static const struct srv_step join_steps[] = {
    {"learn the engine's release", SRV_NEEDS_LEADER, .start = join_ask_host,
     .done = join_ask_host_done},
    {"learn the others' releases", SRV_NEEDS_LEADER, .start = join_ask_others,
     .done = srv_releases_step_ask_done},
    {"compare the releases", SRV_NEEDS_LEADER, .start = join_judge},
};

static void
join_finish(void *arg, struct rpc_status *failed)
{
	struct join *j = arg;

	j->cb(failed == NULL ? 0 : j->error == -EXDEV ? -EXDEV : -EBUSY, &j->op.fault, j->arg);
}

static const struct srv_op_type join_type = {
    .name    = "check of a joining engine's release",
    .size    = sizeof(struct join),
    .steps   = join_steps,
    .n_steps = ARRAY_SIZE(join_steps),
    .finish  = join_finish,
};

static int
is_in_move(const struct sys_db *db, uint32_t rank)
{
	struct sys_pools pools = sys_db_pools(db);
	int              r     = 0;

	for (size_t i = 0; r == 0 && i < pools.n; i++) {
		_cleanup_(rank_set_fini) struct rank_set others = RANK_SET_INIT;

		r = find_others(db, pools.v[i], rank, &others);
	}
	return r;
}

int
srv_releases_check_join(struct srv_releases *s, const struct sys_db *db, uint32_t rank,
			const char *address, sys_done_cb cb, void *arg)
{
	struct join *j;
	int          r = srv_releases_matter(s) ? is_in_move(db, rank) : 0;

	if (r <= 0)
		return r;
	j = srv_op_new(s->deps.runner, &join_type, CHECK_MS);
	if (j == NULL)
		return -ENOMEM;
	j->s        = s;
	j->rank     = rank;
	j->since_ms = loop_now_ms(s->deps.loop); /* of two that join at once, one sees the other */
	j->cb       = cb;
	j->arg      = arg;
	(void)snprintf(j->address, sizeof(j->address), "%s", address);
	health__host_status_req__init(&j->req);
	return srv_op_post(&j->op) ?: 1;
}
