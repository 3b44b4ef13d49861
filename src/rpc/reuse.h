/* For connections that stay open between calls. All functions run on the state loop. */
#pragma once

#include "rpc/rpc.h"

/*
 * Completes, without a response message, when the server shows that it still reads the connection.
 * Connects if necessary and fails like a call. The server's application sees nothing of it.
 */
int rpc_channel_check(struct rpc_channel *ch, rpc_reply_cb cb, void *arg, struct rpc_request **ret);
/* Connects in the background, unless the server closed the last connection for lack of room. */
void rpc_channel_connect(struct rpc_channel *ch);
/*
 * Counts the established connections of all channels that broke or that the server ended. A server
 * that only makes room for other clients is not counted.
 */
unsigned rpc_io_connections_lost(const struct rpc_io *io);
/* In a request's callback: whether its connection was up before the request began. */
bool rpc_request_reused_connection(const struct rpc_request *r);
/* In a call's callback: false if the server certainly did not take the call. */
bool rpc_request_may_have_run(const struct rpc_request *r);
/* In a request's callback: the `ip:port` that it reached, or "". Borrowed. */
const char *rpc_request_peer(const struct rpc_request *r);
/* In the callback of a check that succeeded: whether the server makes the promise below. */
bool rpc_request_server_is_current(const struct rpc_request *r);

/*
 * Before rpc_server_start(): tells clients that they need not compare this server's answers with
 * those of other replicas. A read shows all completed changes, or else its answer is delayed.
 */
void rpc_server_promise_current(struct rpc_server *s);
/* After a reload of certificates: ends raft links, and connections once their calls are answered. */
void rpc_server_retire_peers(struct rpc_server *s);
/* Accepted TLS connections that resumed a session. */
uint64_t rpc_server_resumed_count(const struct rpc_server *s);
