/*
 * The identity of the caller's system, sent as the header x-daos-system-id in 16 hexadecimal digits.
 * 0 stands for a call without the header. All functions run on the state loop.
 */
#pragma once

#include "rpc/rpc.h"

#define RPC_SYSTEM_ID_HEADER "x-daos-system-id"

/* The identity for a call that begins now. */
typedef uint64_t (*rpc_system_id_fn)(const char *path, const ProtobufCMessage *req, void *arg);
/* Applies to all channels of io. fn may be NULL. */
void rpc_io_set_system_id(struct rpc_io *io, rpc_system_id_fn fn, void *arg);
/* UINT64_MAX for a header that cannot be read. */
uint64_t rpc_call_system_id(const struct rpc_call *c);
