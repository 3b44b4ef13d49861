/*
 * MgmtSvc.SystemSelfHealEval: applies the self_heal property to the present state. With the flag
 * `exclude` an engine of this host is asked which ranks its group holds for dead. They are excluded
 * if the other hosts confirm it.
 * With a flag about pools, each pool's service gets the property and does its part.
 */
#include <stdlib.h>

#include "common/der.h"
#include "common/error_cause.h"
#include "common/log.h"
#include "common/name_list.h"
#include "common/sysprop.h"
#include "mgmt/svc.pb-c.h"
#include "server/mgmt/mgmt_private.h"
#include "server/pools/pools.h"

struct heal_op {
	struct srv_op             op;
	struct srv_mgmt          *s;
	Mgmt__GetGroupStatusResp *group;    /* NULL: no rank is to be excluded */
	struct srv_walk          *walk;     /* until it is started */
	struct name_list          failures; /* pools that were not told */
};

static bool
policy_has(const struct heal_op *x, const char *flag)
{
	return sysprop_policy_has(srv_self_heal_policy(x->s->database), flag);
}

/* ---- ranks ---- */

/* f may be NULL. */
static void
set_exclusion_fault(struct heal_op *x, const struct fault *f)
{
	if (f == NULL || !f->set)
		return;
	x->op.fault = *f;
	if (!fault_is_coded(f))
		fault_wrap(&x->op.fault, "excluding ranks based on self_heal.exclude");
}

static void
heal_on_group(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct heal_op *x          = arg;
	struct fault    unreadable = FAULT_INIT;

	if (err == 0)
		x->group = mgmt__get_group_status_resp__unpack(NULL, len, body);
	if (err == 0 && x->group == NULL) {
		err = fault_plain(&unreadable, -EPROTO, "the engine's answer cannot be read");
		f   = &unreadable;
	}
	srv_op_on_engine(err, f, NULL, x);
}

static int
heal_read_group(void *arg)
{
	struct heal_op         *x   = arg;
	Mgmt__GetGroupStatusReq req = MGMT__GET_GROUP_STATUS_REQ__INIT;
	int                     r;

	if (!policy_has(x, "exclude"))
		return SRV_STEP_NEXT;
	r = har_harness_call(x->s->harness, DRPC_MGMT_GROUP_STATUS_GET, &req.base,
			     srv_op_time_left_ms(&x->op), heal_on_group, x, NULL);
	return srv_op_wait(r);
}

static int
heal_read_group_done(void *arg, const struct srv_outcome *outcome)
{
	struct heal_op *x = arg;
	char            text[256];

	if (outcome->failed != NULL) {
		set_exclusion_fault(x, outcome->fault);
		return outcome->err;
	}
	if (x->group->status != 0) {
		log_error("the engine gave no group status: %s",
			  der_format(x->group->status, text, sizeof(text)));
		return srv_op_fail_daos(&x->op, x->group->status, NULL);
	}
	return SRV_STEP_NEXT;
}

static bool
has_group(const void *arg)
{
	const struct heal_op *x = arg;

	return x->group != NULL;
}

static int
heal_exclude(void *arg)
{
	struct heal_op *x = arg;
	int             r;

	r = x->s->policy.examine(x->group->dead_ranks, x->group->n_dead_ranks, srv_op_on_commit, x,
				 x->s->policy.arg);
	return srv_op_wait_for_commit(&x->op, r);
}

static int
heal_exclude_done(void *arg, const struct srv_outcome *outcome)
{
	struct heal_op *x = arg;

	if (outcome->failed == NULL)
		return SRV_STEP_NEXT;
	set_exclusion_fault(x, outcome->fault);
	return srv_op_fail_db(&x->op, outcome->err, &x->op.fault);
}

/* ---- pools ---- */

static int
heal_on_pool(const struct srv_walk_step *step, const struct rpc_status *failed,
	     const ProtobufCMessage *resp, void *arg)
{
	struct heal_op *x = arg;
	char            text[1200];

	if (failed == NULL)
		return 0;
	/* The client then asks again, with more time. */
	if (x->failures.n == 0 && str_starts(failed->message ?: "", CAUSE_TEXT_NO_TURN))
		return -ETIMEDOUT;
	log_error("pool %s did not evaluate self_heal: %s", step->pool,
		  rpc_status_format(failed, text, sizeof(text)));
	name_list_add(&x->failures, step->pool);
	return 0;
}

static int
heal_notify_pools(void *arg)
{
	struct heal_op               *x     = arg;
	Mgmt__PoolSelfHealEvalReq     req   = MGMT__POOL_SELF_HEAL_EVAL_REQ__INIT;
	struct srv_walk_opts          o     = {.relayed = true,
					       .time_ms = srv_op_time_left_ms(&x->op),
					       .each    = heal_on_pool,
					       .done    = srv_op_on_status,
					       .arg     = x};
	_cleanup_(freep) const struct sys_pool **pools = NULL;
	size_t                        n;
	int                           r;

	if (!policy_has(x, "pool_exclude") && !policy_has(x, "pool_rebuild"))
		return SRV_STEP_NEXT;
	x->walk = srv_walk_new(x->s->pools, &o);
	if (x->walk == NULL)
		return -ENOMEM;
	r = srv_ready_pools(x->s->pools, &pools, &n);
	if (r < 0)
		return r;
	req.sys_prop_val = TEXT(srv_self_heal_for_pools(x->s));
	for (size_t i = 0; i < n; i++) {
		req.id = TEXT(pools[i]->uuid.s);
		r = srv_walk_add(x->walk, "PoolSelfHealEval", sys_pool_name(pools[i]),
				 DAOS_RANK_NIL, &req.base);
		if (r < 0)
			return r;
	}
	return srv_op_wait(srv_walk_start_take(TAKE_PTR(x->walk)));
}

static int
heal_notify_pools_done(void *arg, const struct srv_outcome *outcome)
{
	struct heal_op                      *x      = arg;
	_cleanup_(strbuf_fini) struct strbuf names  = STRBUF_INIT;
	const char                          *policy = "";
	char                                 text[1200];
	int                                  r;

	if (outcome->failed == NULL && x->failures.n == 0)
		return SRV_STEP_NEXT;
	name_list_write(&x->failures, NULL, &names);
	if (outcome->failed != NULL)
		r = fault_plain(&x->op.fault, -EIO, "%s",
				rpc_status_format(outcome->failed, text, sizeof(text)));
	else
		r = fault_plain(
		    &x->op.fault, -EIO,
		    "pool self-heal evaluate drpc failed for %zu pool%s (%s), check server log",
		    x->failures.n, x->failures.n == 1 ? "" : "s", strbuf_str(&names));
	if (x->op.db != NULL)
		policy = srv_self_heal_policy(x->s->database);
	fault_wrap(&x->op.fault, "notify pool services of self_heal=\"%s\"", policy);
	return r;
}

static int
heal_reply(void *arg)
{
	Mgmt__DaosResp resp = MGMT__DAOS_RESP__INIT;

	return srv_op_reply(arg, &resp.base);
}

static const struct srv_step heal_steps[] = {
    {"read the engine's group", SRV_NEEDS_LEADER, .start = heal_read_group,
     .done = heal_read_group_done},
    {"exclude the dead ranks", SRV_NEEDS_LEADER, .start = heal_exclude, .done = heal_exclude_done,
     .only_if = has_group},
    {"notify the pools", SRV_NEEDS_LEADER, .start = heal_notify_pools,
     .done = heal_notify_pools_done},
    {"reply", SRV_NEEDS_NOTHING, .start = heal_reply},
};

static void
heal_fini(void *arg)
{
	struct heal_op *x = arg;

	mgmt__get_group_status_resp__free_unpacked(x->group, NULL);
	x->walk = srv_walk_free(x->walk);
	name_list_fini(&x->failures);
}

static const struct srv_op_type heal_type = {
    .name    = "system self-heal eval",
    .size    = sizeof(struct heal_op),
    .steps   = heal_steps,
    .n_steps = ARRAY_SIZE(heal_steps),
    .fini    = heal_fini,
};

void
srv_system_self_heal_eval(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct srv_mgmt *s = arg;
	struct heal_op  *x = srv_op_for_call(s->runner, &heal_type, call);

	if (x == NULL)
		return;
	x->s = s;
	srv_op_start(&x->op);
}
