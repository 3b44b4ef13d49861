/*
 * PlanSvc.StorageFormatPlan: what StorageFormat would do, without doing it.
 */
#include <stdio.h>
#include <string.h>

#include "common/str.h"
#include "config/volatile.h"
#include "harness/launch.h"
#include "loop/job.h"
#include "plan/plan.pb-c.h"
#include "server/backup/backup.h"
#include "server/ctl/ctl_private.h"
#include "server/ctl/emptying.h"
#include "server/ctl/probe.h"
#include "server/ctl/release.h"
#include "server/host/state_paths.h"

struct plan_op {
	struct srv_probe_op       probe;
	struct stor_format_req    req;
	struct stor_plan_text     text;
	struct srv_release_answer answer;
	struct srv_emptying       emptying;
	int                       err;
};

static void
plan_ask_replicas_cb(const struct srv_release_answer *answer, void *arg)
{
	struct plan_op *op = arg;

	op->answer = *answer;
	srv_release_apply(&op->answer, &op->req);
	srv_op_on_done(op);
}

static int
plan_ask_replicas(void *arg)
{
	struct plan_op *op = arg;
	int             r;

	r = srv_release_ask(op->probe.s, &op->req, SRV_RELEASE_BRIEFLY, NULL, plan_ask_replicas_cb,
			    op);
	return srv_op_wait(r);
}

static bool
plan_empties(const void *arg)
{
	const struct plan_op *op = arg;

	return op->req.empties_engine;
}

static bool
plan_covers_host(const void *arg)
{
	return !plan_empties(arg);
}

static int
plan_ask_leader(void *arg)
{
	struct plan_op *op = arg;

	return srv_emptying_ask(&op->emptying, &op->probe.base);
}

static int
plan_ask_leader_done(void *arg, const struct srv_outcome *outcome)
{
	struct plan_op *op = arg;

	return srv_emptying_take_answer(&op->emptying, &op->probe.base, outcome);
}

static void
plan_ask_leader_cancel(void *arg)
{
	struct plan_op *op = arg;

	srv_emptying_cancel(&op->emptying);
}

static int
add_warning(struct plan_op *op, const char *notice)
{
	if (str_empty(notice))
		return 0;
	return vec_push_take(&op->text.lines, str_format("warning: %s", notice));
}

static void
plan_examine_job(void *arg)
{
	struct plan_op        *op        = arg;
	_cleanup_(freep) char *in_memory = NULL;

	op->err =
	    stor_format_dry_run(op->probe.s->storage, &op->req, &op->text, &op->probe.base.fault);
	if (op->err == 0 && op->req.reformat)
		op->err = srv_backup_check_places(op->probe.s->host, op->probe.s->storage,
						  &op->probe.base.fault);
	if (op->err < 0 || !op->text.has_steps)
		return;
	op->err =
	    add_warning(op, cfg_volatile_drives_notice(op->probe.s->cfg, har_launch_is_embedded));
	if (op->err < 0)
		return;
	in_memory = srv_state_memory_notice(op->probe.s->cfg);
	op->err =
	    add_warning(op, in_memory)
		?: add_warning(op, plan_empties(op) ? op->emptying.notice : op->answer.notice);
}

static bool
plan_probes_drives(const void *arg)
{
	const struct plan_op *op = arg;

	return srv_probe_has_idle_drives(op->probe.s);
}

static int
plan_examine(void *arg)
{
	struct plan_op *op = arg;

	srv_probe_find_owners(op->probe.s, op->req.running);
	if (plan_probes_drives(op))
		return srv_probe_start(op->probe.s, plan_examine_job, &op->probe.base);
	return srv_op_wait(
	    loop_job_submit(op->probe.s->loop, plan_examine_job, srv_op_on_done, op));
}

static int
plan_examine_done(void *arg, const struct srv_outcome *outcome)
{
	struct plan_op *op = arg;

	return op->err;
}

static int
plan_reply(void *arg)
{
	struct plan_op      *op   = arg;
	Plan__FormatPlanResp resp = PLAN__FORMAT_PLAN_RESP__INIT;

	resp.n_lines = op->text.lines.n;
	resp.lines   = op->text.lines.v;
	resp.content = op->text.has_steps ? PLAN__FORMAT_PLAN_RESP__CONTENT__STEPS
					  : PLAN__FORMAT_PLAN_RESP__CONTENT__FINDINGS;
	return srv_op_reply(&op->probe.base, &resp.base);
}

static const struct srv_step plan_steps[] = {
    {"ask the replicas", .start = plan_ask_replicas, .only_if = plan_covers_host},
    {"ask the leader", SRV_NEEDS_SERVER, plan_ask_leader, plan_ask_leader_done, plan_empties,
     plan_ask_leader_cancel},
    SRV_STEP_AWAIT_DRIVES(plan_probes_drives),
    {"examine the storage", SRV_NEEDS_SERVER, plan_examine, .done = plan_examine_done},
    {"reply", .start = plan_reply},
};

static void
plan_fini(void *arg)
{
	struct plan_op *op = arg;

	stor_plan_text_fini(&op->text);
}

static const struct srv_op_type plan_type = {
    .name    = "format plan",
    .size    = sizeof(struct plan_op),
    .steps   = plan_steps,
    .n_steps = ARRAY_SIZE(plan_steps),
    .fini    = plan_fini,
};

void
srv_storage_format_plan(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Plan__FormatPlanReq *req = (const Plan__FormatPlanReq *)msg;
	struct srv_ctl            *s   = arg;
	struct fault               f   = FAULT_INIT;
	struct stor_format_req     wanted = {.reformat     = req->reformat,
					     .replace      = req->replace,
					     .no_hugepages = s->cfg->disable_hugepages};
	struct plan_op            *op;

	if (req->selection_case == PLAN__FORMAT_PLAN_REQ__SELECTION_ENGINE_IDX &&
	    srv_emptying_select(s, req->engine_idx, &wanted, &f) < 0) {
		srv_call_fail(call, -EINVAL, &f);
		return;
	}
	op = srv_op_for_call(s->runner, &plan_type, call);
	if (op == NULL)
		return;
	op->probe.s  = s;
	op->req      = wanted;
	op->emptying = (struct srv_emptying){.s = s, .req = &op->req};
	srv_probe_find_owners(s, op->req.running);
	srv_op_start(&op->probe.base);
}
