/* Immutable bytes that several responses share. Counted on the loop's thread only. */
#pragma once

#include <protobuf-c/protobuf-c.h>

#include "common/util.h"

struct drpc_blob {
	size_t  refs;
	size_t  len;
	uint8_t data[];
};

/* Packs a message into a blob with one reference. NULL without memory. */
struct drpc_blob *drpc_blob_pack(const ProtobufCMessage *message);
struct drpc_blob *drpc_blob_ref(struct drpc_blob *blob);
/* Accepts NULL and returns NULL. */
struct drpc_blob *drpc_blob_unref(struct drpc_blob *blob);
bool              drpc_blob_equal(const struct drpc_blob *a, const struct drpc_blob *b);
