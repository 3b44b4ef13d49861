/* protobuf-c cannot copy a message, so it is packed and unpacked. */
#include "rpc/message.h"

#include "common/util.h"

void *
rpc_message_copy(const ProtobufCMessage *m)
{
	size_t                    n   = protobuf_c_message_get_packed_size(m);
	_cleanup_(freep) uint8_t *buf = malloc(MAX(n, 1));

	if (buf == NULL)
		return NULL;
	(void)protobuf_c_message_pack(m, buf);
	return protobuf_c_message_unpack(m->descriptor, NULL, n, buf);
}
