/*
 * A routine call is one that a monitor repeats by itself. The server may answer it from what it knows,
 * where asking again has a cost. It has the header x-daos-routine, which other servers ignore.
 */
#pragma once

#include "rpc/rpc.h"

#define RPC_ROUTINE_HEADER "x-daos-routine"

/* Marks all later calls on the channels of io. */
void rpc_io_set_routine(struct rpc_io *io);
bool rpc_call_is_routine(const struct rpc_call *c);
