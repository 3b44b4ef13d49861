/* Requests whose reply is not converted to a struct of the C API. */
#include "control/request.h"

#include "control/control_private.h"
#include "rpc/message.h"
#include "transport/message.h"
#include "transport/unsupported.h"

int
ctl_take_reply(const ProtobufCMessage *reply, void *ret)
{
	ProtobufCMessage *copy = rpc_message_copy(reply);

	if (copy == NULL)
		return -ENOMEM;
	*(ProtobufCMessage **)ret = copy;
	return 0;
}

void
ctl_reply_freep(ProtobufCMessage **reply)
{
	ctl_message_free(*reply);
	*reply = NULL;
}

int
ctl_ms_request(struct daosctl *c, const ProtobufCServiceDescriptor *service, const char *method,
	       const ProtobufCMessage *req, ProtobufCMessage **ret, struct daosctl_error *e)
{
	_cleanup_(rpc_status_fini) struct rpc_status status = RPC_STATUS_INIT;
	struct ctl_sync_opts                         opts   = {.service    = service,
							       .method     = method,
							       .req        = req,
							       .take       = ctl_take_reply,
							       .arg        = ret,
							       .ret_status = &status};
	int                                          r      = ctl_ms_sync(c, &opts, e);

	if (status.code == RPC_UNIMPLEMENTED)
		return ctl_error_set(
		    e, -EOPNOTSUPP,
		    "the server does not support this command: " CTL_FIX_UNSUPPORTED);
	return r;
}
