/* Operations on protobuf-c messages of any type. */
#pragma once

#include <protobuf-c/protobuf-c.h>

struct ctl_arena;

/* rpc_message_copy() into an arena, which frees the copy. */
void *ctl_message_copy_to(struct ctl_arena *memory, const ProtobufCMessage *m);
/* Frees a copy. NULL is allowed. */
void ctl_message_free(ProtobufCMessage *m);
/* Fills an empty `sys` field of a copy. 0 or -ENOMEM. */
int ctl_message_set_sys(ProtobufCMessage *m, const char *sys);
/* The `data_version` field, or NULL if the type has none. */
const uint64_t *ctl_message_data_version(const ProtobufCMessage *m);
/* The field with which a request names its pool, or NULL if the type has none. */
char **ctl_message_pool_id(ProtobufCMessage *m);
