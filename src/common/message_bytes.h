/* Protobuf messages as bytes. For modules that link protobuf-c. */
#pragma once

#include <stdlib.h>

#include <protobuf-c/protobuf-c.h>

/* The packed message in fresh memory, also if it is empty. NULL and length 0 on no memory. */
static inline void *
message_pack(const ProtobufCMessage *msg, size_t *ret_len)
{
	uint8_t *bytes = malloc(protobuf_c_message_get_packed_size(msg) + 1);

	*ret_len = bytes != NULL ? protobuf_c_message_pack(msg, bytes) : 0;
	return bytes;
}

/* Unpacks the bytes of a message as `type`; with its own type, that is a copy. NULL on failure. */
static inline void *
message_repack(const ProtobufCMessage *msg, const ProtobufCMessageDescriptor *type)
{
	size_t len;
	void  *bytes = message_pack(msg, &len);
	void  *copy  = bytes != NULL ? protobuf_c_message_unpack(type, NULL, len, bytes) : NULL;

	free(bytes);
	return copy;
}

/* The distance between the elements of a repeated field. */
static inline size_t
message_element_size(ProtobufCType type)
{
	switch (type) {
	case PROTOBUF_C_TYPE_INT64:
	case PROTOBUF_C_TYPE_SINT64:
	case PROTOBUF_C_TYPE_SFIXED64:
	case PROTOBUF_C_TYPE_UINT64:
	case PROTOBUF_C_TYPE_FIXED64:
	case PROTOBUF_C_TYPE_DOUBLE:
		return sizeof(uint64_t);
	case PROTOBUF_C_TYPE_STRING:
	case PROTOBUF_C_TYPE_MESSAGE:
		return sizeof(void *);
	case PROTOBUF_C_TYPE_BYTES:
		return sizeof(ProtobufCBinaryData);
	default:
		return sizeof(uint32_t);
	}
}
