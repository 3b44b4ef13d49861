/*
 * protobuf-c stores a length-delimited unknown field with its length prefix, a varint, in front of
 * the payload.
 */
#include "embedded/pool_ext.h"

#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define FIELD_NUMBER 1000
#define VARINT_MAX   10
#define VARINT_MORE  0x80U

static bool
is_extension(const ProtobufCMessageUnknownField *field)
{
	return field->tag == FIELD_NUMBER &&
	       field->wire_type == PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED;
}

static int
add_field_take(ProtobufCMessage *msg, uint8_t *data, size_t len)
{
	ProtobufCMessageUnknownField *fields =
	    realloc(msg->unknown_fields, (msg->n_unknown_fields + 1) * sizeof(*fields));

	if (fields == NULL) {
		free(data);
		return -ENOMEM;
	}
	fields[msg->n_unknown_fields++] =
	    (ProtobufCMessageUnknownField){.tag       = FIELD_NUMBER,
					   .wire_type = PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED,
					   .len       = len,
					   .data      = data};
	msg->unknown_fields = fields;
	return 0;
}

int
pool_ext_add(ProtobufCMessage *msg, const Embedded__PoolExtension *ext)
{
	size_t   size = embedded__pool_extension__get_packed_size(ext), len = 0;
	uint8_t *data = malloc(VARINT_MAX + size);

	if (data == NULL)
		return -ENOMEM;
	for (; size >= VARINT_MORE; size >>= 7)
		data[len++] = (uint8_t)(size | VARINT_MORE);
	data[len++] = (uint8_t)size;
	len += embedded__pool_extension__pack(ext, data + len);
	return add_field_take(msg, data, len);
}

static bool
has_field(const ProtobufCMessage *msg, const ProtobufCMessageUnknownField *field)
{
	for (unsigned i = 0; i < msg->n_unknown_fields; i++) {
		const ProtobufCMessageUnknownField *own = &msg->unknown_fields[i];

		if (is_extension(own) && own->len == field->len &&
		    memcmp(own->data, field->data, own->len) == 0)
			return true;
	}
	return false;
}

int
pool_ext_copy(ProtobufCMessage *msg, const ProtobufCMessage *from)
{
	for (unsigned i = 0; i < from->n_unknown_fields; i++) {
		const ProtobufCMessageUnknownField *field = &from->unknown_fields[i];
		uint8_t                            *data;

		if (!is_extension(field) || has_field(msg, field))
			continue;
		data = malloc(field->len);
		if (data == NULL)
			return -ENOMEM;
		memcpy(data, field->data, field->len);
		if (add_field_take(msg, data, field->len) < 0)
			return -ENOMEM;
	}
	return 0;
}

void
pool_ext_clear(ProtobufCMessage *msg)
{
	while (msg->n_unknown_fields > 0)
		free(msg->unknown_fields[--msg->n_unknown_fields].data);
	free(msg->unknown_fields);
	msg->unknown_fields = NULL;
}

static size_t
prefix_len(const ProtobufCMessageUnknownField *field)
{
	size_t len = 1;

	while (len < field->len && (field->data[len - 1] & VARINT_MORE) != 0)
		len++;
	return len;
}

/* Unpacking concatenated messages merges them. */
int
pool_ext_read(const ProtobufCMessage *msg, Embedded__PoolExtension **ret)
{
	size_t   size = 0, len = 0;
	uint8_t *data;

	*ret = NULL;
	for (unsigned i = 0; i < msg->n_unknown_fields; i++)
		if (is_extension(&msg->unknown_fields[i]))
			size += msg->unknown_fields[i].len;
	if (size == 0)
		return 0;
	data = calloc(1, size);
	if (data == NULL)
		return -ENOMEM;
	for (unsigned i = 0; i < msg->n_unknown_fields; i++) {
		const ProtobufCMessageUnknownField *field = &msg->unknown_fields[i];
		size_t                              skip;

		if (!is_extension(field))
			continue;
		skip = prefix_len(field);
		memcpy(data + len, field->data + skip, field->len - skip);
		len += field->len - skip;
	}
	*ret = embedded__pool_extension__unpack(NULL, len, data);
	free(data);
	return *ret != NULL ? 0 : -EBADMSG;
}

void
pool_ext_freep(Embedded__PoolExtension **ext)
{
	if (*ext != NULL)
		embedded__pool_extension__free_unpacked(*ext, NULL);
	*ext = NULL;
}
