/*
 * A message of ours as field 1001 of one of upstream's. The field is not in the .proto files, which stay
 * identical to DAOS 2.8: other programs skip it.
 */
#pragma once

#include <protobuf-c/protobuf-c.h>

#define EXTENSION_FIELDS_MAX 8

/* Memory for the field. It must live until the message is packed. */
struct extension_field {
	ProtobufCMessageUnknownField fields[EXTENSION_FIELDS_MAX];
	uint8_t                      bytes[2048];
};

/* Adds the field to those that the message has. -EMSGSIZE: there is no room. */
int extension_attach(ProtobufCMessage *msg, const ProtobufCMessage *value,
		     struct extension_field *mem);
/* NULL: there is none. Free it with protobuf_c_message_free_unpacked(). */
ProtobufCMessage *extension_extract(const ProtobufCMessage           *msg,
				    const ProtobufCMessageDescriptor *type);
