/* A plaintext server on loopback with a test's own handlers. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "replicas/replicas.pb-c.h"
#include "rpc/rpc.h"

/* `handlers` is an array. */
#define add_handlers(server, service, handlers)                                                    \
	assert_int_equal(                                                                          \
	    rpc_server_add_service(server, &(service), handlers, ARRAY_SIZE(handlers)), 0)

static inline struct rpc_server *
mock_server_new(struct rpc_io *io, uint16_t port, void *arg)
{
	struct rpc_server_opts opts   = {.address = "127.0.0.1", .port = port, .arg = arg};
	struct rpc_server     *server = NULL;

	assert_int_equal(rpc_server_new(io, &opts, &server, NULL), 0);
	return server;
}

static inline void
mock_server_start(struct rpc_server *server, char ret_address[32])
{
	assert_int_equal(rpc_server_start(server), 0);
	(void)snprintf(ret_address, 32, "127.0.0.1:%u", rpc_server_port(server));
}

static inline void
mock_server_stopped(void *stopped)
{
	*(bool *)stopped = true;
}

/* Stops and frees the server, which may be NULL. Returns NULL. */
static inline struct rpc_server *
mock_server_end(struct rpc_server *server, struct loop *loop)
{
	bool stopped = server == NULL;

	if (!stopped)
		rpc_server_stop(server, 0, mock_server_stopped, &stopped);
	while (!stopped)
		(void)loop_run_once(loop, true);
	return rpc_server_free(server);
}

/* A handler of ReplicaStatus. */
static inline void
answer_as_leader(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	Replicas__ReplicaStatusResp resp = REPLICAS__REPLICA_STATUS_RESP__INIT;

	resp.state     = REPLICAS__STATE__RUNNING;
	resp.is_leader = true;
	rpc_call_reply(call, &resp.base);
}
