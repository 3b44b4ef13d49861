/* Copies of messages, and fields that several message types have. */
#include "transport/message.h"

#include <string.h>

#include "common/str.h"
#include "transport/arena.h"

static void *
arena_alloc(void *arena, size_t size)
{
	return ctl_arena_alloc(arena, 1, MAX(size, (size_t)1));
}

static void
arena_free(void *arena, void *block)
{
}

void *
ctl_message_copy_to(struct ctl_arena *memory, const ProtobufCMessage *m)
{
	ProtobufCAllocator allocator = {arena_alloc, arena_free, memory};
	size_t             size      = protobuf_c_message_get_packed_size(m);
	uint8_t           *packed    = arena_alloc(memory, size);

	if (packed == NULL)
		return NULL;
	protobuf_c_message_pack(m, packed);
	return protobuf_c_message_unpack(m->descriptor, &allocator, size, packed);
}

void
ctl_message_free(ProtobufCMessage *m)
{
	if (m != NULL)
		protobuf_c_message_free_unpacked(m, NULL);
}

static void *
message_field(const ProtobufCMessage *m, const char *name, ProtobufCType type)
{
	const ProtobufCFieldDescriptor *f =
	    protobuf_c_message_descriptor_get_field_by_name(m->descriptor, name);

	return f != NULL && f->type == type && f->label != PROTOBUF_C_LABEL_REPEATED
		   ? (char *)(uintptr_t)m + f->offset
		   : NULL;
}

int
ctl_message_set_sys(ProtobufCMessage *m, const char *sys)
{
	char **field = message_field(m, "sys", PROTOBUF_C_TYPE_STRING);
	char  *copy;

	if (field == NULL || !str_empty(*field))
		return 0;
	copy = strdup(sys);
	if (copy == NULL)
		return -ENOMEM;
	if (*field != NULL && *field != protobuf_c_empty_string)
		free(*field);
	*field = copy;
	return 0;
}

const uint64_t *
ctl_message_data_version(const ProtobufCMessage *m)
{
	return message_field(m, "data_version", PROTOBUF_C_TYPE_UINT64);
}

char **
ctl_message_pool_id(ProtobufCMessage *m)
{
	return message_field(m, "id", PROTOBUF_C_TYPE_STRING)
		   ?: message_field(m, "pool_id", PROTOBUF_C_TYPE_STRING);
}
