/* Requests of any type, built from the descriptor, with one field as large as the limits allow. */
#pragma once

#include <protobuf-c/protobuf-c.h>

#include "common/util.h"

#define SHAPE_DEPTH_MAX 4

/* Which field grows, and how. All others get a value that a handler is likely to accept. */
struct shape {
	const ProtobufCMessageDescriptor *type;
	const ProtobufCFieldDescriptor   *path[SHAPE_DEPTH_MAX];
	size_t                            depth;   /* 0: nothing grows */
	unsigned                          variant; /* of the content, for some fields */
	bool                              flags;   /* the value of all booleans */
	uint32_t                          serial;  /* makes UUIDs and labels unique */
	size_t                            first;   /* number of the first entry of the list */
	char                              seen[9]; /* the digest of the reservations */
	const char                       *folder;  /* where the server may write */
};

/* Calls fn for the plain request, and for each variant of each string and list at any depth. */
void shape_each(const ProtobufCMessageDescriptor *type, void (*fn)(struct shape *s, void *arg),
		void                             *arg);
/* "hosts:names+flags" */
const char *shape_name(const struct shape *s, char *buf, size_t size);
/* With n entries or bytes in the field. Free it with protobuf_c_message_free_unpacked(). */
ProtobufCMessage *shape_build(const struct shape *s, size_t n);
/* The greatest n that the limits of a server allow; 0 if not even 1 is legal. */
size_t shape_largest(const struct shape *s);
