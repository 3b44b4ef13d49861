/*
 * Scripts rely on upstream's commands, so a fault of the engine refuses none that changes a pool's
 * map. Where one may do damage, the answer and the log get a warning, and health a record.
 */
#include "common/log.h"
#include "control/message.h"
#include "embedded/pool_ext.h"
#include "harness/embedded.h"
#include "health/fault_gate.h"
#include "rpc/message.h"
#include "server/pools/pool_name.h"
#include "server/pools/pool_private.h"
#include "system/evidence.h"

struct movement {
	struct srv_op        op;
	struct srv_pools    *s;
	struct srv_pool_opts o; /* its request is borrowed until the first wait */
	struct uuid          pool;
	ProtobufCMessage    *resp;
	bool                 is_no_op;
};

void
srv_pools_on_risk(struct srv_pools *s, srv_pool_risk_fn fn, void *arg)
{
	s->on_risk     = fn;
	s->on_risk_arg = arg;
}

void
srv_pools_set_writes_poller(struct srv_pools *s, srv_writes_poll_fn fn, void *arg)
{
	s->poll_writes     = fn;
	s->poll_writes_arg = arg;
}

int
srv_pools_poll_hosts(struct srv_pools *s, srv_writes_cb cb, void *arg)
{
	return s->poll_writes(cb, arg, s->poll_writes_arg);
}

static void
warn(struct srv_pools *s, const struct uuid *pool, enum engine_fault fault,
     const struct rank_set *ranks, ProtobufCMessage *resp)
{
	Embedded__PoolExtension ext = EMBEDDED__POOL_EXTENSION__INIT;
	char                    text[512], *warning = text;

	if (s->host->stopping || srv_db_get(s->database) == NULL)
		return;
	(void)marks_strip(
	    marks_snprintf(text, sizeof(text),
			   "pool %s may get %s; " CMD_NAME("dmg system health") " names the check",
			   srv_pool_name(srv_db_get(s->database), pool).s,
			   fault == ENGINE_FAULT_SKIPPED_OBJECTS
			       ? "incomplete data: an uncorrected engine skips objects if it is "
				 "reintegrated while it leads the pool"
			       : "wrong blocks: uncorrected engines move erasure-coded data that "
				 "clients overwrite"));
	log_notice("%s", text);
	ext.warnings   = &warning;
	ext.n_warnings = 1;
	if (resp != NULL)
		(void)pool_ext_add(resp, &ext); /* the answer matters more */
	if (s->on_risk != NULL)
		s->on_risk(pool, fault, ranks, s->on_risk_arg);
}

void
srv_pool_warn_of_skips(struct srv_pools *s, const struct uuid *pool, uint32_t rank,
		       ProtobufCMessage *resp)
{
	struct rank_range range = {rank, rank};

	warn(s, pool, ENGINE_FAULT_SKIPPED_OBJECTS, &(struct rank_set){&range, 1, 1}, resp);
}

void
srv_pools_warn_of_wrong_blocks(struct srv_pools *s, const struct uuid *pool)
{
	warn(s, pool, ENGINE_FAULT_WRONG_BLOCKS, &(struct rank_set)RANK_SET_INIT, NULL);
}

/* ---- a command that moves data ---- */

static int
movement_send(void *arg)
{
	struct movement     *m = arg;
	struct srv_pool_opts o = m->o;

	o.cb       = srv_pool_step_on_answer;
	o.arg      = m;
	o.is_no_op = &m->is_no_op;
	return srv_op_wait(srv_pool_call(m->s, &o, &m->op.status));
}

static int
movement_send_done(void *arg, const struct srv_outcome *outcome)
{
	struct movement *m = arg;

	if (outcome->failed != NULL)
		return srv_op_fail(&m->op, outcome->failed);
	m->resp = rpc_message_copy(outcome->value);
	return m->resp != NULL ? SRV_STEP_NEXT : -ENOMEM;
}

/* One poll shows neither when the updates were made nor which ranks the pool has, so all count. */
static void
add_host(struct health_gate_input *in, const struct sys_host_view *host, const struct uuid *pool)
{
	if (host->state == SYS_REPLY_LEGACY)
		in->pool_faults = ENGINE_FAULTS_ALL;
	vec_foreach (&host->engines, engine) {
		if (engine->answered || engine->has_writes)
			in->pool_faults |= ENGINE_FAULTS_ALL & ~engine->absent_faults;
		vec_foreach (&engine->partial_updates, updates)
			in->has_partial_updates |= str_eq(updates->pool.s, pool->s);
	}
}

static void
movement_on_writes(const struct sys_host_view *hosts, size_t n, void *arg)
{
	struct movement         *m  = arg;
	struct health_gate_input in = {.work = HEALTH_WORK_MOVE, .is_forced = true};

	for (size_t i = 0; i < n; i++)
		add_host(&in, &hosts[i], &m->pool);
	if (health_gate_decide(in).verdict == HEALTH_GATE_WARN)
		warn(m->s, &m->pool, ENGINE_FAULT_WRONG_BLOCKS, &(struct rank_set)RANK_SET_INIT,
		     m->resp);
	srv_op_on_done(m);
}

/* The map has changed, so the command succeeds also without the poll. */
static int
movement_poll_hosts(void *arg)
{
	struct movement *m = arg;

	if (m->is_no_op || m->s->host->stopping)
		return SRV_STEP_NEXT;
	if (srv_pools_poll_hosts(m->s, movement_on_writes, m) < 0)
		return SRV_STEP_NEXT;
	return SRV_STEP_WAIT;
}

/* The poll comes last, so that a silent host does not delay its own exclusion. */
static const struct srv_step movement_steps[] = {
    {"change the pool's map", SRV_NEEDS_LEADER, .start = movement_send, .done = movement_send_done},
    {"poll the hosts", SRV_NEEDS_NOTHING, .start = movement_poll_hosts},
};

static void
movement_finish(void *arg, struct rpc_status *failed)
{
	struct movement *m = arg;

	m->o.cb(failed, m->resp, m->o.arg);
}

static void
movement_fini(void *arg)
{
	struct movement *m = arg;

	protobuf_c_message_free_unpacked(m->resp, NULL);
}

static const struct srv_op_type movement_type = {
    .name    = "pool map change",
    .size    = sizeof(struct movement),
    .steps   = movement_steps,
    .n_steps = ARRAY_SIZE(movement_steps),
    .finish  = movement_finish,
    .fini    = movement_fini,
};

static bool
moves_data(const struct srv_pools *s, const ProtobufCMessage *req)
{
	return (req->descriptor == &mgmt__pool_drain_req__descriptor ||
		req->descriptor == &mgmt__pool_exclude_req__descriptor ||
		req->descriptor == &mgmt__pool_extend_req__descriptor ||
		req->descriptor == &mgmt__pool_reint_req__descriptor) &&
	       srv_ready_engine(s) != NULL && !har_embedded_owns_storage(srv_ready_engine(s));
}

int
srv_pool_command(struct srv_pools *s, const struct srv_pool_opts *o, struct rpc_status *ret)
{
	_cleanup_(rpc_status_fini) struct rpc_status unknown = RPC_STATUS_INIT;
	struct movement                             *m;
	struct uuid                                  pool;

	if (!moves_data(s, o->req) ||
	    srv_pool_resolve(s, *ctl_message_pool_id((ProtobufCMessage *)(uintptr_t)o->req), &pool,
			     &unknown) < 0)
		return srv_pool_call(s, o, ret);
	m = srv_op_new(s->runner, &movement_type, o->time_ms);
	if (m == NULL) {
		srv_error_status(-ENOMEM, &(struct fault)FAULT_INIT, ret);
		return -ENOMEM;
	}
	m->op.caller = o->caller;
	m->s         = s;
	m->o         = *o;
	m->pool      = pool;
	srv_op_start(&m->op);
	return 0;
}
