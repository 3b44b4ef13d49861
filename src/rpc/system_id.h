/*
 * On whose behalf a call is made. The identity of the system is sent as the header x-daos-system-id in
 * 16 hexadecimal digits, and the database as x-daos-database. Zero stands for a call without the header.
 * All functions run on the state loop.
 */
#pragma once

#include "common/db_ref.h"
#include "rpc/rpc.h"

#define RPC_SYSTEM_ID_HEADER "x-daos-system-id"
#define RPC_DATABASE_HEADER  "x-daos-database"

struct rpc_system_id {
	uint64_t      system_id;
	struct db_ref database;
};

/* The identity for a call that begins now. */
typedef struct rpc_system_id (*rpc_system_id_fn)(const char *path, const ProtobufCMessage *req,
						 void *arg);
/* Applies to all channels of io. fn may be NULL. */
void rpc_io_set_system_id(struct rpc_io *io, rpc_system_id_fn fn, void *arg);
/* A header that cannot be read gives all ones, which matches nothing. */
struct rpc_system_id rpc_call_system_id(const struct rpc_call *c);
