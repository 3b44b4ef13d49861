/*
 * CtlSvc.CollectLog: one step of a collection of logs and facts on this host.
 */
#include <stdlib.h>
#include <string.h>

#include "common/str.h"
#include "ctl/support.pb-c.h"
#include "loop/job.h"
#include "server/ctl/ctl_private.h"
#include "support/support.h"

struct collect_op {
	struct rpc_call   *call;
	struct sup_request req;
	char              *strings[9]; /* what req points to */
	int                err;
	struct fault       f;
};

static void
op_free(struct collect_op *op)
{
	if (op == NULL)
		return;
	for (size_t i = 0; i < ARRAY_SIZE(op->strings); i++)
		free(op->strings[i]);
	free(op);
}

static void
collect(void *arg)
{
	struct collect_op     *op     = arg;
	struct sup_request     req    = op->req;
	_cleanup_(freep) char *folder = sup_server_folder(req.folder);

	req.folder = folder;
	op->err    = folder == NULL ? -ENOMEM : sup_collect(&req, &op->f);
}

static void
collected(void *arg)
{
	struct collect_op  *op   = arg;
	Ctl__CollectLogResp resp = CTL__COLLECT_LOG_RESP__INIT;

	if (op->err < 0)
		srv_call_fail(op->call, op->err, &op->f);
	else
		rpc_call_reply(op->call, &resp.base);
	op_free(op);
}

static int
copy_request(struct collect_op *op, const Ctl__CollectLogReq *msg)
{
	const char *from[] = {
	    msg->logcmd,       msg->targetfolder, msg->extralogsdir, msg->filetransferexecargs,
	    msg->logstartdate, msg->logenddate,   msg->logstarttime, msg->logendtime};
	const char **to[] = {&op->req.command,           &op->req.folder,
			     &op->req.extra_dir,         &op->req.transfer_args,
			     &op->req.period.start_date, &op->req.period.end_date,
			     &op->req.period.start_time, &op->req.period.end_time};

	for (size_t i = 0; i < ARRAY_SIZE(from); i++) {
		op->strings[i] = strdup(from[i]);
		if (op->strings[i] == NULL)
			return -ENOMEM;
		*to[i] = op->strings[i];
	}
	return 0;
}

void
srv_collect_log(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Ctl__CollectLogReq *req = (const Ctl__CollectLogReq *)msg;
	struct srv_ctl           *s   = arg;
	struct fault              f   = FAULT_INIT;
	struct collect_op        *op  = calloc(1, sizeof(*op));
	int                       r   = op == NULL ? -ENOMEM : copy_request(op, req);

	if (r == 0) {
		op->call              = call;
		op->req.step          = (enum sup_step)req->logfunction;
		op->req.cfg           = s->cfg;
		op->req.stop_on_error = req->stoponerror;
		r                     = sup_period_check(&op->req.period, &f);
	}
	if (r == 0)
		r = loop_job_submit(s->loop, collect, collected, op);
	if (r == 0)
		return;
	srv_call_fail(call, r, &f);
	op_free(op);
}
