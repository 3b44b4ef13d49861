/*
 * After the database was opened again, calls and upcalls wait until it serves. They would otherwise
 * be answered from a log that is not applied yet, or be sent away to retry with a back-off.
 */
#pragma once

#include "common/vec.h"
#include "drpc/drpc.h"
#include "rpc/rpc.h"

struct srv_warmup {
	struct drpc_server *drpc;    /* paused; NULL: upcalls do not wait */
	bool                holding; /* gRPC calls wait */
	uint64_t            started_ms;
	VEC(struct rpc_call *) calls;
};

void srv_warmup_start(struct srv_warmup *w, struct drpc_server *drpc, uint64_t now_ms);
/* From the gate. Returns true if the call now waits; it comes to the gate again later. */
bool srv_warmup_hold(struct srv_warmup *w, struct rpc_call *call);
/* Releases what has waited long enough. Call it often. */
void srv_warmup_advance(struct srv_warmup *w, uint64_t now_ms);
/* Releases everything. */
void srv_warmup_end(struct srv_warmup *w);
