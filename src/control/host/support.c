/*
 * One step of a collection of logs, on all hosts.
 */
#include <daos_control/support.h>

#include "control/control_private.h"
#include "ctl/ctl.pb-c.h"

static void
take_status(const char *host, const struct rpc_status *status, const ProtobufCMessage *message,
	    void *arg)
{
	(void)message; /* it says nothing */
	if (status->code != RPC_OK)
		ctl_fold_status(arg, host, status);
}

int
daosctl_collect_log(struct daosctl *c, const struct daosctl_collect_req *req,
		    struct daosctl_collect_resp *ret, struct daosctl_error *e)
{
	Ctl__CollectLogReq m    = CTL__COLLECT_LOG_REQ__INIT;
	struct ctl_fold   *fold = NULL;
	struct ctl_group  *groups;
	size_t             n_groups;
	int                r = ctl_fold_new(&fold);

	if (r != 0)
		return ctl_error_set(e, r, "out of memory");
	m.logfunction          = req->step;
	m.logcmd               = ctl_readonly(req->command);
	m.targetfolder         = ctl_readonly(req->folder);
	m.extralogsdir         = ctl_readonly(req->extra_dir);
	m.filetransferexecargs = ctl_readonly(req->transfer_args);
	m.logstartdate         = ctl_readonly(req->start_date);
	m.logenddate           = ctl_readonly(req->end_date);
	m.logstarttime         = ctl_readonly(req->start_time);
	m.logendtime           = ctl_readonly(req->end_time);
	m.stoponerror          = req->stop_on_error;
	r = ctl_hosts_sync(c, "CollectLog", &ctl__ctl_svc__descriptor, &m.base, NULL, 0,
			   take_status, fold, e);
	if (r == 0) {
		r = ctl_fold_take(fold, &ret->errors, &groups, &n_groups, &ret->memory);
		if (r != 0)
			(void)ctl_error_set(e, r, "unable to read the answers to CollectLog");
	}
	(void)ctl_fold_free(fold);
	return r;
}

void
daosctl_collect_resp_fini(struct daosctl_collect_resp *r)
{
	(void)ctl_arena_free(r->memory);
	*r = (struct daosctl_collect_resp){0};
}
