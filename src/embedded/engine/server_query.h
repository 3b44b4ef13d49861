/* Calls to daos_server that change nothing there. */
#pragma once

#include "drpc/drpc.h"

/*
 * Like drpc_call_start(), but a call that a crash of the server cuts off is repeated until its
 * timeout. opts needs a timeout and a body, and its path must outlast the call.
 */
int eng_query_server(struct loop *loop, const struct drpc_call_opts *opts, drpc_reply_cb cb,
		     void *arg);
