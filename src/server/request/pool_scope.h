/*
 * The scope of a certificate with the role POOLS: the pools whose records have a label with its prefix.
 * A check returns 0, or a negative errno with the answer for the caller in *ret. The result holds
 * only until the loop runs again, unless the pool is locked, because a rename needs that lock.
 */
#pragma once

#include "rpc/rpc.h"
#include "system/system.h"

/* The prefix that limits what this call may change. NULL for a read, and for all other roles. */
const char *srv_scope_of(const struct rpc_call *call);

/* Checks the pool that a change names, and the properties that it sets. */
int srv_scope_check_request(const struct sys_db *db, const char *prefix,
			    const ProtobufCMessage *req, struct rpc_status *ret);
/* Checks a pool's record. A NULL prefix passes, and so does a NULL record. */
int srv_scope_check_record(const struct sys_pool *p, const char *prefix, struct rpc_status *ret);
/* Words a refusal, which names the prefix. Returns -EPERM. */
int srv_scope_refuse(const char *prefix, struct rpc_status *ret, const char *reason_format, ...)
    __attribute__((format(printf, 3, 4)));
