/* A response that is encoded once and shared by any number of calls, on all threads. */
#pragma once

#include "rpc/rpc.h"

struct rpc_encoded;

/* NULL without memory. */
struct rpc_encoded *rpc_encoded_new(const ProtobufCMessage *msg);
struct rpc_encoded *rpc_encoded_ref(struct rpc_encoded *e);
/* Accepts NULL and returns NULL. */
struct rpc_encoded *rpc_encoded_unref(struct rpc_encoded *e);

/*
 * Like rpc_call_reply(), for a successful response. The call takes its own reference. A large
 * response is compressed, once, for the clients that accept gzip.
 */
void rpc_call_reply_encoded(struct rpc_call *c, struct rpc_encoded *resp);
