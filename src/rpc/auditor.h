/* Lets one auditor see the request and the outcome of every call that a server handles. */
#pragma once

#include "rpc/rpc.h"

struct rpc_auditor {
	/*
	 * Runs once, before the gate. Returns NULL to ignore the call, or a note in memory from
	 * malloc(), which is freed with the call.
	 */
	void *(*on_request)(const struct rpc_call *call, const ProtobufCMessage *req, void *arg);
	/* Runs when a call with a note is answered. Either status or resp is NULL. */
	void (*on_answer)(const void *note, const struct rpc_status *status,
			  const ProtobufCMessage *resp, void *arg);
	void *arg;
};

/* Call it before rpc_server_start(). The auditor is copied and runs on the state loop. */
void rpc_server_audit(struct rpc_server *s, const struct rpc_auditor *auditor);
