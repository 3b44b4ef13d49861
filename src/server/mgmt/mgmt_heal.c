/*
 * MgmtSvc.SystemSelfHealEval: applies the self_heal property to the present state. With the flag
 * `exclude` an engine of this host is asked which ranks its group holds for dead. They are excluded
 * if the other hosts confirm it.
 * With a flag about pools, each pool's service gets the property and does its part.
 */
#include <stdlib.h>

#include "common/der.h"
#include "common/log.h"
#include "common/sysprop.h"
#include "mgmt/svc.pb-c.h"
#include "server/mgmt/mgmt_private.h"
#include "server/pools/pools.h"

struct heal_op {
	struct srv_mgmt *s;
	struct rpc_call *call;
	struct strbuf    failures; /* pools that were not told, "a, b" */
	unsigned         n_failures;
	int              err;
	int32_t          status; /* the engine's, when err is due to it */
	bool             by_db;  /* err is the system database's */
	struct fault     fault;
};

static void
op_end(struct heal_op *op)
{
	Mgmt__DaosResp resp = MGMT__DAOS_RESP__INIT;

	resp.status = op->status;
	if (op->err == 0 || op->status != 0)
		rpc_call_reply(op->call, &resp.base);
	else if (op->by_db)
		srv_call_fail_db(op->s->database, op->call, op->err, &op->fault);
	else
		srv_call_fail(op->call, op->err, &op->fault);
	strbuf_fini(&op->failures);
	free(op);
}

/* ---- pools ---- */

static int
pool_told(const struct srv_walk_step *step, const struct rpc_status *failed,
	  const ProtobufCMessage *resp, void *arg)
{
	struct heal_op *op = arg;
	char            text[1200];

	if (failed == NULL)
		return 0;
	log_error("pool %s did not evaluate self_heal: %s", step->pool,
		  rpc_status_format(failed, text, sizeof(text)));
	strbuf_addf(&op->failures, "%s%s", op->n_failures++ > 0 ? ", " : "", step->pool);
	return 0;
}

static void
pools_told(const struct rpc_status *failed, void *arg)
{
	struct heal_op *op = arg;
	char            text[1200];

	if (failed != NULL)
		op->err = fault_plain(&op->fault, -EIO, "%s",
				      rpc_status_format(failed, text, sizeof(text)));
	else if (op->n_failures > 0)
		op->err = fault_plain(
		    &op->fault, -EIO,
		    "pool self-heal evaluate drpc failed for %u pool%s (%s), check server log",
		    op->n_failures, op->n_failures == 1 ? "" : "s", strbuf_str(&op->failures));
	if (op->err < 0)
		fault_wrap(&op->fault, "notify pool services of self_heal=\"%s\"",
			   srv_db_get(op->s->database) == NULL
			       ? ""
			       : srv_self_heal_policy(op->s->database));
	op_end(op);
}

static int
tell_pools(struct heal_op *op)
{
	Mgmt__PoolSelfHealEvalReq req   = MGMT__POOL_SELF_HEAL_EVAL_REQ__INIT;
	struct srv_walk_opts      o     = {.relayed = true,
					   .time_ms = srv_call_time_ms(op->call),
					   .each    = pool_told,
					   .done    = pools_told,
					   .arg     = op};
	struct srv_walk          *w     = srv_walk_new(op->s->pools, &o);
	const char              **names = NULL;
	size_t                    n     = 0;
	int r = w == NULL ? -ENOMEM : srv_pool_names(op->s->pools, &names, &n);

	req.sys_prop_val = (char *)(uintptr_t)srv_self_heal_for_pools(op->s);
	for (size_t i = 0; r == 0 && i < n; i++) {
		req.id = (char *)(uintptr_t)names[i];
		r      = srv_walk_add(w, "PoolSelfHealEval", names[i], DAOS_RANK_NIL, &req.base);
	}
	free(names);
	if (r == 0)
		return srv_walk_start_take(w);
	(void)srv_walk_free(w); /* always NULL */
	return r;
}

/* The ranks are done. */
static void
op_finish(struct heal_op *op)
{
	const char *policy;

	if (op->err < 0 && op->fault.set && !fault_is_coded(&op->fault))
		fault_wrap(&op->fault, "excluding ranks based on self_heal.exclude");
	if (op->err == 0 && srv_db_get(op->s->database) == NULL) {
		op->err   = -ECANCELED;
		op->by_db = true;
	}
	if (op->err == 0) {
		policy = srv_self_heal_policy(op->s->database);
		if (sysprop_policy_has(policy, "pool_exclude") ||
		    sysprop_policy_has(policy, "pool_rebuild")) {
			op->err = tell_pools(op);
			if (op->err == 0)
				return;
		}
	}
	op_end(op);
}

/* ---- ranks ---- */

static void
op_error(struct heal_op *op, int err, const struct fault *f)
{
	if (op->err != 0)
		return;
	op->err = err;
	if (f != NULL)
		op->fault = *f;
}

static void
op_error_db(struct heal_op *op, int err, const struct fault *f)
{
	op->by_db = op->by_db || op->err == 0;
	op_error(op, err, f);
}

static void
examined(int err, const struct fault *f, void *arg)
{
	struct heal_op *op = arg;

	if (err < 0)
		op_error_db(op, err, f);
	op_finish(op);
}

static void
exclude_dead(struct heal_op *op, const uint32_t *ranks, size_t n)
{
	int r = op->s->policy.examine(ranks, n, examined, op, op->s->policy.arg);

	if (r < 0)
		examined(r, NULL, op);
}

static void
status_known(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct heal_op           *op   = arg;
	Mgmt__GetGroupStatusResp *resp = NULL;
	struct fault              told = FAULT_INIT;
	char                      text[256];

	if (err == 0 && srv_db_get(op->s->database) == NULL)
		err = -ECANCELED;
	if (err == 0) {
		resp = mgmt__get_group_status_resp__unpack(NULL, len, body);
		if (resp == NULL) {
			err = fault_plain(&told, -EPROTO, "the engine's answer cannot be read");
		} else if (resp->status != 0) {
			log_error("the engine gave no group status: %s",
				  der_format(resp->status, text, sizeof(text)));
			op->status = resp->status;
			err        = -EIO;
		}
		if (err < 0)
			f = &told;
	}
	if (err < 0) {
		op_error(op, err, f);
		op_finish(op);
	} else {
		exclude_dead(op, resp->dead_ranks, resp->n_dead_ranks);
	}
	if (resp != NULL)
		mgmt__get_group_status_resp__free_unpacked(resp, NULL);
}

void
srv_system_self_heal_eval(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct srv_mgmt        *s   = arg;
	Mgmt__GetGroupStatusReq req = MGMT__GET_GROUP_STATUS_REQ__INIT;
	struct heal_op         *op  = calloc(1, sizeof(*op));
	struct fault            f   = FAULT_INIT;
	int                     r;

	if (op == NULL) {
		srv_call_fail(call, -ENOMEM, &f);
		return;
	}
	*op = (struct heal_op){.s = s, .call = call};
	if (!sysprop_policy_has(srv_self_heal_policy(s->database), "exclude")) {
		op_finish(op);
		return;
	}
	r = har_harness_call(s->harness, DRPC_MGMT_GROUP_STATUS_GET, &req.base,
			     srv_call_time_ms(call), status_known, op, NULL);
	if (r < 0) {
		op_error(op, r, NULL);
		op_finish(op);
	}
}
