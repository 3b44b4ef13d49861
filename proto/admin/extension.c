/* protobuf-c keeps the length prefix, a varint, as part of an unknown field's data. */
#include "admin/extension.h"

#include <errno.h>

#define FIELD_NUMBER 1001
#define VARINT_MORE  0x80U

int
extension_attach(ProtobufCMessage *msg, const ProtobufCMessage *value, struct extension_field *mem)
{
	size_t size = protobuf_c_message_get_packed_size(value);
	size_t len  = 0;

	if (size > sizeof(mem->bytes) - 2 || msg->n_unknown_fields >= EXTENSION_FIELDS_MAX)
		return -EMSGSIZE;
	for (; size >= VARINT_MORE; size >>= 7)
		mem->bytes[len++] = (uint8_t)(size | VARINT_MORE);
	mem->bytes[len++] = (uint8_t)size;
	len += protobuf_c_message_pack(value, mem->bytes + len);
	for (unsigned i = 0; i < msg->n_unknown_fields; i++)
		mem->fields[i] = msg->unknown_fields[i];
	mem->fields[msg->n_unknown_fields++] =
	    (ProtobufCMessageUnknownField){.tag       = FIELD_NUMBER,
					   .wire_type = PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED,
					   .len       = len,
					   .data      = mem->bytes};
	msg->unknown_fields = mem->fields;
	return 0;
}

ProtobufCMessage *
extension_extract(const ProtobufCMessage *msg, const ProtobufCMessageDescriptor *type)
{
	for (unsigned i = 0; i < msg->n_unknown_fields; i++) {
		const ProtobufCMessageUnknownField *u = &msg->unknown_fields[i];

		if (u->tag != FIELD_NUMBER || u->wire_type != PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED)
			continue;
		for (size_t at = 0; at < u->len; at++)
			if ((u->data[at] & VARINT_MORE) == 0)
				return protobuf_c_message_unpack(type, NULL, u->len - at - 1,
								 u->data + at + 1);
	}
	return NULL;
}
