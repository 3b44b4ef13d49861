/* protobuf-c cannot copy a message, so it is packed and unpacked. */
#include "rpc/message.h"

#include "common/message_bytes.h"

void *
rpc_message_copy(const ProtobufCMessage *m)
{
	return message_repack(m, m->descriptor);
}
