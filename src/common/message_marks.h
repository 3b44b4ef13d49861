/* Marks (common/marks.h) in the strings of protobuf messages. For modules that link protobuf-c. */
#pragma once

#include <string.h>

#include <protobuf-c/protobuf-c.h>

#include "common/marks.h"

static inline size_t
message_count_values(const ProtobufCMessage *msg, const ProtobufCFieldDescriptor *field)
{
	const void *quantifier = (const char *)msg + field->quantifier_offset;

	if (field->label == PROTOBUF_C_LABEL_REPEATED)
		return *(const size_t *)quantifier;
	return (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0 ||
	       *(const uint32_t *)quantifier == field->id;
}

/* System attributes are users' data, and no part of a message. They pass unchanged. */
static inline bool
message_field_is_data(const ProtobufCMessage *msg, const ProtobufCFieldDescriptor *field)
{
	return (str_starts(field->name, "key") || str_eq(field->name, "value")) &&
	       strstr(msg->descriptor->name, "Attr") != NULL;
}

/* Calls edit() for each string that has a mark, at any depth. */
static inline void
message_edit_marked(ProtobufCMessage *msg, char *(*edit)(char *text))
{
	for (unsigned i = 0; i < msg->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *field  = &msg->descriptor->fields[i];
		void                          **values = (void *)((char *)msg + field->offset);
		size_t                          n      = message_count_values(msg, field);

		if (field->type != PROTOBUF_C_TYPE_STRING && field->type != PROTOBUF_C_TYPE_MESSAGE)
			continue;
		if (field->label == PROTOBUF_C_LABEL_REPEATED)
			values = *values;
		for (size_t k = 0; k < n && values[k] != NULL; k++)
			if (field->type == PROTOBUF_C_TYPE_MESSAGE)
				message_edit_marked(values[k], edit);
			else if (marks_find(values[k]) != NULL &&
				 !message_field_is_data(msg, field))
				(void)edit(values[k]);
	}
}

/* For a message that was just unpacked. Accepts NULL. */
static inline void
message_defuse(void *msg)
{
	if (msg != NULL)
		message_edit_marked(msg, marks_defuse);
}

/*
 * Like protobuf_c_message_pack(), but leaves the marks out, so the result may be shorter than the
 * packed size. Without memory they stay; whoever unpacks the message defuses them.
 */
static inline size_t
message_pack_unmarked(const ProtobufCMessage *msg, uint8_t *buf)
{
	size_t            len = protobuf_c_message_pack(msg, buf);
	ProtobufCMessage *copy;

	if (memmem(buf, len, MARK_PREFIX, strlen(MARK_PREFIX)) == NULL)
		return len;
	copy = protobuf_c_message_unpack(msg->descriptor, NULL, len, buf);
	if (copy == NULL)
		return len;
	message_edit_marked(copy, marks_strip);
	len = protobuf_c_message_pack(copy, buf);
	protobuf_c_message_free_unpacked(copy, NULL);
	return len;
}
