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
#include "server/ctl/ctl_private.h"
#include "server/ctl/release.h"
#include "server/host/state_paths.h"

struct plan_op {
	struct srv_ctl        *s;
	struct rpc_call       *call;
	struct stor_format_req req;
	struct stor_plan_text  text;
	struct srv_release_answer answer;
	int                    err;
	struct fault           f;
};

static int
add_warning(struct plan_op *op, const char *notice)
{
	char *line;

	if (notice == NULL)
		return 0;
	line = str_format("warning: %s", notice);
	if (line != NULL && vec_push(&op->text.lines, line) == 0)
		return 0;
	free(line);
	return -ENOMEM;
}

static int
note_volatile_storage(struct plan_op *op)
{
	_cleanup_(freep) char *in_memory = srv_state_memory_notice(op->s->cfg);

	return add_warning(op, cfg_volatile_drives_notice(op->s->cfg, har_launch_is_embedded))
		   ?: add_warning(op, in_memory);
}

static void
plan_work(void *arg)
{
	struct plan_op *op = arg;

	op->err = stor_format_dry_run(op->s->storage, &op->req, &op->text, &op->f);
	if (op->err == 0 && op->text.has_steps)
		op->err = note_volatile_storage(op);
}

static void
plan_done(void *arg)
{
	struct plan_op      *op   = arg;
	Plan__FormatPlanResp resp = PLAN__FORMAT_PLAN_RESP__INIT;

	resp.n_lines = op->text.lines.n;
	resp.lines   = op->text.lines.v;
	resp.content = op->text.has_steps ? PLAN__FORMAT_PLAN_RESP__CONTENT__STEPS
					  : PLAN__FORMAT_PLAN_RESP__CONTENT__FINDINGS;
	if (op->err < 0)
		srv_call_fail(op->call, op->err, &op->f);
	else
		rpc_call_reply(op->call, &resp.base);
	stor_plan_text_fini(&op->text);
	free(op);
}

static void
released(const struct srv_release_answer *answer, void *arg)
{
	struct plan_op *op = arg;
	int             r;

	op->answer = *answer;
	srv_release_apply(&op->answer, &op->req);
	r                      = op->s->host->stopping ? -ESHUTDOWN
						       : loop_job_submit(op->s->loop, plan_work, plan_done, op);
	if (r < 0) {
		op->err = r;
		plan_done(op);
	}
}

void
srv_storage_format_plan(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Plan__FormatPlanReq *req = (const Plan__FormatPlanReq *)msg;
	struct srv_ctl            *s   = arg;
	struct plan_op            *op  = calloc(1, sizeof(*op));
	struct fault               f   = FAULT_INIT;
	int                        r   = -ENOMEM;

	if (op != NULL) {
		op->s                = s;
		op->call             = call;
		op->req.reformat     = req->reformat;
		op->req.replace      = req->replace;
		op->req.no_hugepages = s->cfg->disable_hugepages;
		for (size_t k = 0; k < har_harness_count(s->harness); k++)
			op->req.running[k] = har_state_has_process(
			    har_instance_state(har_harness_get(s->harness, k)));
		r = srv_release_ask(s, &op->req, SRV_RELEASE_BRIEFLY, NULL, released, op);
	}
	if (r == 0)
		return;
	free(op);
	srv_call_fail(call, r, &f);
}
