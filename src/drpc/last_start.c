/* The last start as a protobuf field of type fixed64. */
#include "drpc/last_start.h"

#include <assert.h>
#include <endian.h>
#include <string.h>

#define FIELD_NUMBER 1010

void
last_start_attach(ProtobufCMessage *msg, uint64_t incarnation, struct last_start_field *mem)
{
	if (incarnation == 0)
		return;
	assert(msg->n_unknown_fields < ARRAY_SIZE(mem->fields));
	for (unsigned i = 0; i < msg->n_unknown_fields; i++)
		mem->fields[i] = msg->unknown_fields[i];
	mem->value = htole64(incarnation);
	mem->fields[msg->n_unknown_fields++] =
	    (ProtobufCMessageUnknownField){.tag       = FIELD_NUMBER,
					   .wire_type = PROTOBUF_C_WIRE_TYPE_64BIT,
					   .len       = sizeof(mem->value),
					   .data      = (uint8_t *)&mem->value};
	msg->unknown_fields = mem->fields;
}

uint64_t
last_start_extract(const ProtobufCMessage *msg)
{
	uint64_t value = 0;

	for (unsigned i = 0; i < msg->n_unknown_fields; i++) {
		const ProtobufCMessageUnknownField *u = &msg->unknown_fields[i];

		if (u->tag == FIELD_NUMBER && u->wire_type == PROTOBUF_C_WIRE_TYPE_64BIT &&
		    u->len == sizeof(value))
			memcpy(&value, u->data, sizeof(value));
	}
	return le64toh(value);
}
