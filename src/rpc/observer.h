/* Reports each answered call of a server, for metrics. */
#pragma once

#include "rpc/rpc.h"

struct rpc_answered {
	const ProtobufCServiceDescriptor *service;
	const ProtobufCMethodDescriptor  *method;
	/*
	 * A string constant: the name of the status code or of its typed detail. A call that its
	 * client gave up is Canceled or DeadlineExceeded, whatever the handler answered.
	 */
	const char *result;
	uint64_t    duration_ns; /* from the complete request to the answer */
};

typedef void (*rpc_observer_fn)(const struct rpc_answered *call, void *arg);

/*
 * Sets the one observer, which runs on the state loop. Calls of unknown methods and malformed
 * requests never reach that loop and are not reported. arg must outlive the last answer.
 */
void rpc_server_observe(struct rpc_server *s, rpc_observer_fn fn, void *arg);
