/*
 * A translator lets a client talk to servers of another release. It turns one call into a series
 * of steps on the same channel, and their answers into the one outcome that the caller gets. All its
 * functions run on the state loop.
 */
#pragma once

#include "rpc/rpc.h"

/* One call on the wire. `req` is packed before the translator runs again. */
struct rpc_step {
	const ProtobufCServiceDescriptor *service;
	const ProtobufCMethodDescriptor  *method;
	const ProtobufCMessage           *req;
	const char                       *version;  /* for x-daos-version; NULL: ours */
	const ProtobufCMessageDescriptor *output;   /* of the answer; NULL: the method's */
	uint64_t                          limit_ms; /* within the call's deadline; 0: all of that */
};

struct rpc_translator {
	/* *step is the caller's call, and may be replaced. NULL in *ret leaves the call alone. */
	int (*begin)(void *arg, const char *host, uint16_t port, struct rpc_step *step, void **ret);
	/*
	 * Takes the outcome of a step. Returns true to have *step sent. Otherwise *status and *resp
	 * are the outcome of the call; a message put into *resp must live until end().
	 */
	bool (*next)(void *exchange, struct rpc_status *status, ProtobufCMessage **resp,
		     struct rpc_step *step);
	/* After the caller's callback, or in its place for a cancelled call. Must not use `arg`. */
	void (*end)(void *exchange);
};

/* For all later calls on the channels of io. */
void rpc_io_set_translator(struct rpc_io *io, const struct rpc_translator *t, void *arg);
