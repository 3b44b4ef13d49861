/* Lets the owner of a server change the errors that its handlers answer with. */
#pragma once

#include "rpc/rpc.h"

/* Returns true if it has set *ret, which is then sent in place of status. */
typedef bool (*rpc_error_filter_fn)(const struct rpc_call *call, const struct rpc_status *status,
				    struct rpc_status *ret, void *arg);

/* Sets the one filter, which runs on the state loop. NULL removes it. */
void rpc_server_filter_errors(struct rpc_server *s, rpc_error_filter_fn fn, void *arg);
