/*
 * What the records of the system database and of the pool service share: both are protobuf in a
 * frame with a format, the writer's release and a checksum. For modules that link protobuf-c.
 */
#pragma once

#include <endian.h>
#include <string.h>

#include <protobuf-c/protobuf-c.h>

#include "common/crc.h"

static inline uint32_t
record_crc(uint32_t format, const char *writer, const void *body, size_t len)
{
	uint32_t le = htole32(format);

	return crc32c(crc32c(crc32c(0, &le, sizeof(le)), writer, strlen(writer)), body, len);
}

/* protobuf-c returns NULL both for bad input and without memory. Only its allocator knows which. */
static inline void *
record_alloc(void *out_of_memory, size_t size)
{
	void *p = malloc(size);

	if (p == NULL)
		*(bool *)out_of_memory = true;
	return p;
}

static inline void
record_free(void *out_of_memory, void *p)
{
	free(p);
}

/* ret points to a pointer to the message's type. The default allocator frees it. -EPROTO, -ENOMEM. */
static inline int
record_unpack(const ProtobufCMessageDescriptor *type, const void *data, size_t len, void *ret)
{
	bool               out_of_memory = false;
	ProtobufCAllocator allocator     = {record_alloc, record_free, &out_of_memory};
	void              *message       = protobuf_c_message_unpack(type, &allocator, len, data);

	memcpy(ret, (const void *)&message, sizeof(message));
	if (message != NULL)
		return 0;
	return out_of_memory ? -ENOMEM : -EPROTO;
}
