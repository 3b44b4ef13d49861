/* The one writer of JSON that needs no code for a new field: it walks the message's descriptor. */
#include "show/message_json.h"

#include <string.h>

#include "common/message_bytes.h"

static void
write_enum(struct cli_json *j, const ProtobufCEnumDescriptor *type, int number)
{
	const ProtobufCEnumValue *value = protobuf_c_enum_descriptor_get_value(type, number);

	if (value != NULL)
		cli_json_string(j, value->name);
	else
		cli_json_i64(j, number);
}

static void
write_bytes(struct cli_json *j, const ProtobufCBinaryData *bytes)
{
	_cleanup_(strbuf_fini) struct strbuf digits = STRBUF_INIT;

	for (size_t i = 0; i < bytes->len; i++)
		strbuf_addf(&digits, "%02x", bytes->data[i]);
	j->out->error = j->out->error ?: digits.error;
	cli_json_string(j, strbuf_str(&digits));
}

static void
write_value(struct cli_json *j, const ProtobufCFieldDescriptor *field, const void *value)
{
	switch (field->type) {
	case PROTOBUF_C_TYPE_INT32:
	case PROTOBUF_C_TYPE_SINT32:
	case PROTOBUF_C_TYPE_SFIXED32:
		cli_json_i64(j, *(const int32_t *)value);
		break;
	case PROTOBUF_C_TYPE_INT64:
	case PROTOBUF_C_TYPE_SINT64:
	case PROTOBUF_C_TYPE_SFIXED64:
		cli_json_i64(j, *(const int64_t *)value);
		break;
	case PROTOBUF_C_TYPE_UINT32:
	case PROTOBUF_C_TYPE_FIXED32:
		cli_json_u64(j, *(const uint32_t *)value);
		break;
	case PROTOBUF_C_TYPE_UINT64:
	case PROTOBUF_C_TYPE_FIXED64:
		cli_json_u64(j, *(const uint64_t *)value);
		break;
	case PROTOBUF_C_TYPE_FLOAT:
		cli_json_float(j, *(const float *)value);
		break;
	case PROTOBUF_C_TYPE_DOUBLE:
		cli_json_double(j, *(const double *)value);
		break;
	case PROTOBUF_C_TYPE_BOOL:
		cli_json_bool(j, *(const protobuf_c_boolean *)value != 0);
		break;
	case PROTOBUF_C_TYPE_ENUM:
		write_enum(j, field->descriptor, *(const int *)value);
		break;
	case PROTOBUF_C_TYPE_STRING:
		cli_json_string(j, *(const char *const *)value ?: "");
		break;
	case PROTOBUF_C_TYPE_BYTES:
		write_bytes(j, value);
		break;
	case PROTOBUF_C_TYPE_MESSAGE:
		show_message_json(j, *(const void *const *)value);
		break;
	}
}

static void
write_field(struct cli_json *j, const ProtobufCMessage *m, const ProtobufCFieldDescriptor *field)
{
	const void *value      = (const char *)m + field->offset;
	const void *quantifier = (const char *)m + field->quantifier_offset;

	if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0 &&
	    *(const uint32_t *)quantifier != field->id)
		return;
	cli_json_key(j, field->name);
	if (field->label != PROTOBUF_C_LABEL_REPEATED) {
		write_value(j, field, value);
		return;
	}
	cli_json_array(j);
	for (size_t i = 0; i < *(const size_t *)quantifier; i++)
		write_value(j, field,
			    *(const char *const *)value + i * message_element_size(field->type));
	cli_json_array_end(j);
}

static bool
is_omitted(const char *name, const char *const *omit)
{
	for (; omit != NULL && *omit != NULL; omit++)
		if (str_eq(*omit, name))
			return true;
	return false;
}

static bool
has_default(const ProtobufCMessage *m, const ProtobufCFieldDescriptor *field)
{
	static const uint64_t zero;
	const void           *value = (const char *)m + field->offset;

	if (field->label == PROTOBUF_C_LABEL_REPEATED)
		return *(const size_t *)((const char *)m + field->quantifier_offset) == 0;
	if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0)
		return false;
	if (field->type == PROTOBUF_C_TYPE_STRING)
		return str_empty(*(const char *const *)value);
	if (field->type == PROTOBUF_C_TYPE_BYTES)
		return ((const ProtobufCBinaryData *)value)->len == 0;
	return memcmp(value, &zero, message_element_size(field->type)) == 0;
}

void
show_message_fields_since(struct cli_json *j, const ProtobufCMessage *m, const char *const *omit,
			  uint32_t first_new)
{
	for (unsigned i = 0; i < m->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &m->descriptor->fields[i];

		if (!is_omitted(field->name, omit) &&
		    (field->id < first_new || !has_default(m, field)))
			write_field(j, m, field);
	}
}

void
show_message_new_fields(struct cli_json *j, const ProtobufCMessage *m, uint32_t first_new)
{
	for (unsigned i = 0; i < m->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &m->descriptor->fields[i];

		if (field->id >= first_new && !has_default(m, field))
			write_field(j, m, field);
	}
}

void
show_message_fields(struct cli_json *j, const ProtobufCMessage *m, const char *const *omit)
{
	show_message_fields_since(j, m, omit, UINT32_MAX);
}

void
show_message_json(struct cli_json *j, const void *message)
{
	if (message == NULL) {
		cli_json_null(j);
		return;
	}
	cli_json_object(j);
	show_message_fields(j, message, NULL);
	cli_json_object_end(j);
}
