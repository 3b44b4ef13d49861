/* Reference counting of encoded responses. */
#include "encoded_private.h"
#include "h2_private.h"

struct rpc_encoded *
rpc_encoded_new(const ProtobufCMessage *msg)
{
	struct rpc_encoded *e = calloc(1, sizeof(*e));

	if (e == NULL)
		return NULL;
	atomic_init(&e->refs, 1);
	e->type = msg->descriptor;
	e->data = rpc_message_pack(msg, &e->len);
	return e->data != NULL ? e : rpc_encoded_unref(e);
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
	if (e == NULL || atomic_fetch_sub(&e->refs, 1) > 1)
		return NULL;
	free(e->data);
	free(e);
	return NULL;
}
