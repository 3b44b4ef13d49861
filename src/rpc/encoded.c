/* Encoded responses, their compressed form and their reference counts. */
#include "encoded_private.h"
#include "gzip_private.h"
#include "h2_private.h"

#define GZIP_MIN_BYTES (4 * KIB)

struct rpc_encoded *
rpc_encoded_pack(const ProtobufCMessage *msg, bool keep_marks)
{
	struct rpc_encoded *e = calloc(1, sizeof(*e));

	if (e == NULL)
		return NULL;
	atomic_init(&e->refs, 1);
	e->type = msg->descriptor;
	e->data = rpc_message_pack(msg, keep_marks, &e->len);
	return e->data != NULL ? e : rpc_encoded_unref(e);
}

struct rpc_encoded *
rpc_encoded_new(const ProtobufCMessage *msg)
{
	return rpc_encoded_pack(msg, false);
}

static struct rpc_encoded *
compressed_copy(const struct rpc_encoded *plain)
{
	struct rpc_encoded *e = calloc(1, sizeof(*e));

	if (e == NULL)
		return NULL;
	atomic_init(&e->refs, 1);
	e->type = plain->type;
	e->data = rpc_gzip_message(plain->data, plain->len, &e->len);
	return e->data != NULL ? e : rpc_encoded_unref(e);
}

struct rpc_encoded *
rpc_encoded_compressed(struct rpc_encoded *e)
{
	if (!e->gzip_tried && e->len >= GZIP_MIN_BYTES)
		e->gzip = compressed_copy(e);
	e->gzip_tried = true;
	return e->gzip != NULL ? e->gzip : e;
}

struct rpc_encoded *
rpc_encoded_ref(struct rpc_encoded *e)
{
	atomic_fetch_add(&e->refs, 1);
	return e;
}

struct rpc_encoded *
rpc_encoded_unref(struct rpc_encoded *e)
{
	while (e != NULL && atomic_fetch_sub(&e->refs, 1) == 1) {
		struct rpc_encoded *gzip = e->gzip;

		free(e->data);
		free(e);
		e = gzip;
	}
	return NULL;
}
