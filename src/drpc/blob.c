/* Reference-counted packed messages. */
#include "drpc/blob.h"

#include <string.h>

struct drpc_blob *
drpc_blob_pack(const ProtobufCMessage *message)
{
	struct drpc_blob *blob =
	    malloc(sizeof(*blob) + protobuf_c_message_get_packed_size(message));

	if (blob == NULL)
		return NULL;
	blob->refs = 1;
	blob->len  = protobuf_c_message_pack(message, blob->data);
	return blob;
}

struct drpc_blob *
drpc_blob_ref(struct drpc_blob *blob)
{
	blob->refs++;
	return blob;
}

struct drpc_blob *
drpc_blob_unref(struct drpc_blob *blob)
{
	if (blob != NULL && --blob->refs == 0)
		free(blob);
	return NULL;
}

bool
drpc_blob_equal(const struct drpc_blob *a, const struct drpc_blob *b)
{
	return a->len == b->len && memcmp(a->data, b->data, a->len) == 0;
}
