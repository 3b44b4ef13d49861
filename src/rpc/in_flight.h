/* Counts a chosen group of calls until they are answered. */
#pragma once

#include <stddef.h>

struct rpc_call;

/*
 * Increments *count now, and decrements it when the call is answered, also if its client has gone by
 * then. At most once for a call, on the state loop. count must outlive the call.
 */
void rpc_call_count_in(struct rpc_call *c, size_t *count);
