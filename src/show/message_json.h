/*
 * A protobuf message as JSON, written by its descriptor.
 *
 * The keys are the names of the fields, in the order of their numbers. A field is also written if it
 * has its default: 0, false, "", [] or, for a message, null. Of a oneof, only the field that is set is
 * written. An enum is the name of its value, or the number of a value that this release does not know.
 * Bytes are a string of hexadecimal digits.
 */
#pragma once

#include <protobuf-c/protobuf-c.h>

#include "cli/json.h"

/* A cli_json_fn for any message. NULL is written as null. */
void show_message_json(struct cli_json *j, const void *message);
/*
 * Writes the fields into an object that is open. `omit` names those to leave out, of this message and
 * not of the messages in it. It ends with NULL, and may be NULL.
 */
void show_message_fields(struct cli_json *j, const ProtobufCMessage *m, const char *const *omit);
/*
 * The same for JSON that must stay that of DAOS 2.8. A field whose number is at least `first_new` is
 * written only if it differs from its default, so only if the sender knows it.
 */
void show_message_fields_since(struct cli_json *j, const ProtobufCMessage *m,
			       const char *const *omit, uint32_t first_new);
/* Only those new fields, for an object whose other keys are written by hand. */
void show_message_new_fields(struct cli_json *j, const ProtobufCMessage *m, uint32_t first_new);
