/* Replies that are not converted to a struct of the C API. */
#include "control/request.h"

#include <errno.h>

#include "mgmt/svc.pb-c.h"
#include "rpc/message.h"
#include "transport/message.h"

int
ctl_take_reply(const ProtobufCMessage *reply, void *ret)
{
	ProtobufCMessage *copy = rpc_message_copy(reply);

	if (copy == NULL)
		return -ENOMEM;
	*(ProtobufCMessage **)ret = copy;
	return 0;
}

int
ctl_take_status(const ProtobufCMessage *message, void *arg)
{
	*(int32_t *)arg = ((const Mgmt__DaosResp *)message)->status;
	return 0;
}

void
ctl_reply_freep(ProtobufCMessage **reply)
{
	ctl_message_free(*reply);
	*reply = NULL;
}
