/* Parts of steps that several operations on pools share. */
#include <assert.h>
#include <stdio.h>

#include "server/db/pause.h"
#include "common/der.h"
#include "health/pool_probe.h"
#include "server/pools/pool_private.h"
#include "server/releases/releases.h"
#include "system/attr_message.h"

void
srv_pool_step_on_answer(const struct rpc_status *failed, ProtobufCMessage *resp, void *arg)
{
	srv_op_resume(arg, &(struct srv_outcome){.failed = failed, .value = resp});
}

void
srv_pool_step_on_ranks(const struct rpc_status *failed, const struct srv_found_ranks *found,
		       void *arg)
{
	srv_op_resume(arg, &(struct srv_outcome){.failed = failed, .value = found});
}

int
srv_pool_step_call(struct srv_pools *s, struct srv_op *op, const char *method,
		   const ProtobufCMessage *req, uint64_t time_ms)
{
	struct srv_pool_opts o = {.method  = method,
				  .req     = req,
				  .time_ms = time_ms,
				  .cb      = srv_pool_step_on_answer,
				  .arg     = op};
	int                  r = srv_pool_call(s, &o, &op->status);

	return srv_op_wait(r);
}

int
srv_pool_step_check_status(void *arg, const struct srv_outcome *outcome)
{
	int32_t status;

	if (outcome->failed != NULL)
		return srv_op_fail(arg, outcome->failed);
	status = srv_pool_status(outcome->value);
	if (status != 0)
		return srv_op_fail_daos(arg, status, NULL);
	return SRV_STEP_NEXT;
}

int
srv_pool_step_fail_call(struct srv_pools *s, struct srv_op *op, const struct srv_outcome *outcome)
{
	if (outcome->err == -ECONNRESET &&
	    (srv_pause_is_active(s->database) || srv_db_if_leading(s->database) == NULL))
		return srv_op_fail_db(op, -ECANCELED, NULL);
	return srv_op_fail(op, outcome->failed);
}

static void
on_located(const struct srv_pool_location *found, void *arg)
{
	srv_op_resume(arg, &(struct srv_outcome){.value = found});
}

int
srv_pool_step_locate(struct srv_pools *s, struct srv_op *op, const struct uuid *pool)
{
	int r = s->locate(pool, on_located, op, s->locate_arg);

	if (r < 0)
		return srv_op_fail_db(op, r, NULL);
	return SRV_STEP_WAIT;
}

int
srv_pool_step_note_left(struct srv_pools *s, struct srv_op *op, const struct uuid *pool,
			const char *ranks)
{
	int r = srv_pool_note_left(s, pool, ranks, srv_op_on_commit, op);

	if (r == 0) /* there is nothing to write */
		return SRV_STEP_NEXT;
	return srv_op_wait_for_commit(op, r);
}

Health__PoolHistory *
srv_pool_history(const struct sys_db *db, const struct uuid *pool)
{
	char key[sizeof(SYS_ATTR_POOL_HISTORY) + sizeof(pool->s)];

	(void)snprintf(key, sizeof(key), SYS_ATTR_POOL_HISTORY "%s", pool->s);
	return (Health__PoolHistory *)sys_attr_to_message(&health__pool_history__descriptor,
							  sys_db_attr(db, key) ?: "");
}

/* ---- the releases of the engines ---- */

bool
srv_pool_is_move(const ProtobufCMessage *req)
{
	return req->descriptor == &mgmt__pool_drain_req__descriptor ||
	       req->descriptor == &mgmt__pool_extend_req__descriptor ||
	       req->descriptor == &mgmt__pool_reint_req__descriptor;
}

uint32_t
srv_pool_rank_of(const ProtobufCMessage *req)
{
	if (req->descriptor == &mgmt__pool_drain_req__descriptor)
		return ((const Mgmt__PoolDrainReq *)req)->rank;
	if (req->descriptor == &mgmt__pool_exclude_req__descriptor)
		return ((const Mgmt__PoolExcludeReq *)req)->rank;
	if (req->descriptor == &mgmt__pool_reint_req__descriptor)
		return ((const Mgmt__PoolReintReq *)req)->rank;
	return DAOS_RANK_NIL;
}

int
srv_pool_check_releases(struct srv_pools *s, const ProtobufCMessage *req, bool is_routine,
			sys_done_cb cb, void *arg)
{
	_cleanup_(rpc_status_fini) struct rpc_status unknown = RPC_STATUS_INIT;
	_cleanup_(rank_set_fini) struct rank_set     ranks   = RANK_SET_INIT;
	const Mgmt__PoolDrainReq                    *drain   = (const Mgmt__PoolDrainReq *)req;
	const Mgmt__PoolExtendReq                   *extend  = (const Mgmt__PoolExtendReq *)req;
	const Mgmt__PoolReintReq                    *reint   = (const Mgmt__PoolReintReq *)req;
	struct uuid                                  pool;
	int                                          r;

	assert(srv_pool_is_move(req));
	if (req->descriptor == &mgmt__pool_drain_req__descriptor)
		r = srv_pool_resolve(s, drain->id, &pool, &unknown)
			?: rank_set_add(&ranks, drain->rank);
	else if (req->descriptor == &mgmt__pool_extend_req__descriptor)
		r = srv_pool_resolve(s, extend->id, &pool, &unknown)
			?: rank_set_add_array(&ranks, extend->ranks, extend->n_ranks);
	else
		r = srv_pool_resolve(s, reint->id, &pool, &unknown)
			?: rank_set_add(&ranks, reint->rank);
	return r
		   ?: srv_releases_check(s->releases, (struct srv_move){&pool, &ranks, is_routine},
					 cb, arg);
}

/* ---- a pool's map with the targets of its disabled ranks, through a probe of src/health ---- */

#define TARGETS_MS 8000 /* a rank that is down lets the request for its targets wait */

struct map_query {
	struct srv_op             op;
	struct srv_pools         *s;
	struct health_pool_probe *probe;
	uint64_t                  time_ms; /* of each request */
	struct srv_op            *parent;
};

static bool
rank_runs(uint32_t rank, const void *arg)
{
	const struct sys_db     *db = srv_db_get(((const struct srv_pools *)arg)->database);
	const struct sys_member *m  = db != NULL ? sys_db_member(db, rank) : NULL;

	return m != NULL && (m->state & SYS_MEMBERS_AVAILABLE) != 0;
}

static int
map_ask(void *arg)
{
	struct map_query          *q = arg;
	struct health_pool_request request;
	uint64_t                   time_ms = q->time_ms;
	int                        r;

	if (!health_pool_probe_next(q->probe, &request))
		return SRV_STEP_NEXT;
	if (request.response != &mgmt__pool_query_resp__descriptor)
		time_ms = MIN(time_ms, TARGETS_MS);
	r = srv_pool_step_call(q->s, &q->op, request.method, request.message, time_ms);
	if (r < 0) {
		rpc_status_fini(&q->op.status);
		health_pool_probe_fail(q->probe, "not asked");
		return SRV_STEP_REPEAT;
	}
	return r;
}

static int
map_ask_done(void *arg, const struct srv_outcome *outcome)
{
	struct map_query *q = arg;

	if (outcome->failed != NULL)
		health_pool_probe_fail(q->probe, "no answer");
	else
		health_pool_probe_answer(q->probe, outcome->value);
	return SRV_STEP_REPEAT;
}

static const struct srv_step map_steps[] = {
    {"query the pool", SRV_NEEDS_SERVER | SRV_NEEDS_DATABASE, .start = map_ask,
     .done = map_ask_done},
};

static void
map_finish(void *arg, struct rpc_status *failed)
{
	struct map_query *q    = arg;
	Health__Pool      pool = HEALTH__POOL__INIT;

	if (failed == NULL)
		health_pool_probe_result(q->probe, &pool);
	srv_op_resume(q->parent, &(struct srv_outcome){.value = pool.status});
}

static void
map_fini(void *arg)
{
	struct map_query *q = arg;

	q->probe = health_pool_probe_free(q->probe);
}

static const struct srv_op_type map_type = {
    .name    = "pool map query",
    .size    = sizeof(struct map_query),
    .steps   = map_steps,
    .n_steps = ARRAY_SIZE(map_steps),
    .finish  = map_finish,
    .fini    = map_fini,
};

int
srv_pool_read_map(struct srv_pools *s, const char *pool, uint64_t time_ms, struct srv_op *parent)
{
	struct map_query *q = srv_op_new(s->runner, &map_type, time_ms);
	int               r;

	if (q == NULL)
		return -ENOMEM;
	q->s       = s;
	q->time_ms = time_ms;
	q->parent  = parent;

	r = health_pool_probe_new(s->cfg->name, pool, NULL, 0, &q->probe);
	if (r < 0) {
		srv_op_discard(&q->op);
		return r;
	}
	health_pool_probe_want(q->probe, HEALTH_POOL_PROPERTIES | HEALTH_POOL_ALL_TARGETS |
					     HEALTH_POOL_TARGET_INDEXES);
	health_pool_probe_ranks_run(q->probe, rank_runs, s);
	return srv_op_post(&q->op);
}

int
srv_pool_find_strays(const struct srv_pools *s, const struct uuid *pool, const uint32_t *ranks,
		     size_t n)
{
	_cleanup_(rank_set_fini) struct rank_set up      = RANK_SET_INIT;
	struct sys_members                       members = sys_db_members(srv_db_get(s->database));

	for (size_t i = 0; i < members.n; i++) {
		const struct sys_member *m = members.v[i];

		if ((m->state & SYS_MEMBERS_AVAILABLE) != 0 &&
		    (n == 0 || rank_is_among(m->rank, ranks, n)) && rank_set_add(&up, m->rank) < 0)
			return -ENOMEM;
	}
	return s->find_strays(pool, &up, s->find_strays_arg);
}
