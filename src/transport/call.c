/* A fan-out to one host, reduced to a single callback. */
#include "transport/call.h"

#include "transport/fanout.h"

struct ctl_call {
	struct ctl_fanout *fanout;
	rpc_reply_cb       cb;
	void              *arg;
};

static void
on_result(size_t index, const char *host, const struct rpc_status *status,
	  const ProtobufCMessage *resp, void *arg)
{
	struct ctl_call *call = arg;

	call->cb(status, resp, call->arg);
}

int
ctl_call_start(struct ctl_client *c, const struct ctl_call_opts *opts, struct ctl_call **ret)
{
	struct ctl_call *call = calloc(1, sizeof(*call));
	int              r;

	if (call == NULL)
		return -ENOMEM;
	call->cb  = opts->cb;
	call->arg = opts->arg;

	r = ctl_fanout_start(c,
			     &(struct ctl_fanout_opts){.service     = opts->service,
						       .method      = opts->method,
						       .req         = opts->req,
						       .hosts       = &opts->address,
						       .n_hosts     = 1,
						       .deadline_ms = opts->limit_ms,
						       .keep_ms     = opts->keep_ms,
						       .on_result   = on_result,
						       .on_done     = free,
						       .arg         = call},
			     ret != NULL ? &call->fanout : NULL, NULL);
	if (r < 0) {
		free(call);
		return r;
	}
	if (ret != NULL)
		*ret = call;
	return 0;
}

struct ctl_call *
ctl_call_cancel(struct ctl_call *call)
{
	if (call != NULL)
		ctl_fanout_cancel(call->fanout);
	free(call);
	return NULL;
}
