/* The last start as a protobuf field of type fixed64, and the history as a packed list of them. */
#include "drpc/last_start.h"

#include <assert.h>
#include <endian.h>
#include <string.h>

#define FIELD_NUMBER         1010
#define HISTORY_FIELD_NUMBER 1031
#define NO_RANK_FIELD_NUMBER 1032
#define SOURCE_FIELD_NUMBER  1130

static void
add_field(ProtobufCMessage *msg, ProtobufCMessageUnknownField fields[4],
	  ProtobufCMessageUnknownField field)
{
	assert(msg->n_unknown_fields < 4);
	for (unsigned i = 0; i < msg->n_unknown_fields; i++)
		fields[i] = msg->unknown_fields[i];
	fields[msg->n_unknown_fields++] = field;
	msg->unknown_fields             = fields;
}

void
last_start_attach(ProtobufCMessage *msg, uint64_t incarnation, struct last_start_field *mem)
{
	if (incarnation == 0)
		return;
	mem->value = htole64(incarnation);
	add_field(msg, mem->fields,
		  (ProtobufCMessageUnknownField){.tag       = FIELD_NUMBER,
						 .wire_type = PROTOBUF_C_WIRE_TYPE_64BIT,
						 .len       = sizeof(mem->value),
						 .data      = (uint8_t *)&mem->value});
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

void
no_rank_attach(ProtobufCMessage *msg, enum no_rank kind, struct no_rank_field *mem)
{
	mem->value = (uint8_t)kind;
	add_field(msg, mem->fields,
		  (ProtobufCMessageUnknownField){.tag       = NO_RANK_FIELD_NUMBER,
						 .wire_type = PROTOBUF_C_WIRE_TYPE_VARINT,
						 .len       = sizeof(mem->value),
						 .data      = &mem->value});
}

enum no_rank
no_rank_extract(const ProtobufCMessage *msg)
{
	for (unsigned i = 0; i < msg->n_unknown_fields; i++) {
		const ProtobufCMessageUnknownField *u = &msg->unknown_fields[i];

		if (u->tag == NO_RANK_FIELD_NUMBER)
			return u->len == 1 && u->data[0] == NO_RANK_WANTS_NEW ? NO_RANK_WANTS_NEW
									      : NO_RANK_YET;
	}
	return NO_RANK_UNSAID;
}

void
domain_source_attach(ProtobufCMessage *msg, unsigned source, struct domain_source_field *mem)
{
	assert(source < 0x80);
	mem->value = (uint8_t)source;
	add_field(msg, mem->fields,
		  (ProtobufCMessageUnknownField){.tag       = SOURCE_FIELD_NUMBER,
						 .wire_type = PROTOBUF_C_WIRE_TYPE_VARINT,
						 .len       = sizeof(mem->value),
						 .data      = &mem->value});
}

unsigned
domain_source_extract(const ProtobufCMessage *msg)
{
	for (unsigned i = 0; i < msg->n_unknown_fields; i++)
		if (msg->unknown_fields[i].tag == SOURCE_FIELD_NUMBER &&
		    msg->unknown_fields[i].len == 1)
			return msg->unknown_fields[i].data[0];
	return 0;
}

/* The last start alone does not tell: one that never joined may have followed the rollback. */
bool
start_history_lacks(const struct start_history *h, uint64_t incarnation)
{
	if (h->n < 2 || incarnation < h->v[0])
		return false;
	for (size_t i = 0; i < h->n; i++)
		if (h->v[i] == incarnation)
			return false;
	return true;
}

/* An unknown field includes its length, a varint of one or two bytes. */
void
start_history_attach(ProtobufCMessage *msg, const struct start_history *h,
		     struct start_history_field *mem)
{
	size_t size = h->n * sizeof(*h->v), len = 0;

	if (h->n == 0)
		return;
	if (size > 0x7f)
		mem->bytes[len++] = (uint8_t)(size | 0x80);
	mem->bytes[len++] = (uint8_t)(size > 0x7f ? size >> 7 : size);
	for (size_t i = 0; i < h->n; i++, len += sizeof(*h->v))
		memcpy(mem->bytes + len, &(uint64_t){htole64(h->v[i])}, sizeof(*h->v));
	add_field(msg, mem->fields,
		  (ProtobufCMessageUnknownField){.tag       = HISTORY_FIELD_NUMBER,
						 .wire_type = PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED,
						 .len       = len,
						 .data      = mem->bytes});
}

struct start_history
start_history_extract(const ProtobufCMessage *msg)
{
	struct start_history h = {0};

	for (unsigned i = 0; i < msg->n_unknown_fields; i++) {
		const ProtobufCMessageUnknownField *u      = &msg->unknown_fields[i];
		size_t                              prefix = u->len % sizeof(*h.v);

		if (u->tag != HISTORY_FIELD_NUMBER ||
		    u->wire_type != PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED ||
		    u->len - prefix > sizeof(h.v) || prefix == 0 ||
		    prefix != ((u->data[0] & 0x80) != 0 ? 2U : 1U))
			continue;
		h.n = u->len / sizeof(*h.v);
		memcpy(h.v, u->data + prefix, u->len - prefix);
		for (size_t k = 0; k < h.n; k++)
			h.v[k] = le64toh(h.v[k]);
	}
	return h;
}
