/* Deadlines and error replies of gRPC calls, for all handlers. */
#pragma once

#include "rpc/rpc.h"

/* Time for operations whose caller named no deadline. */
#define SRV_DEFAULT_DEADLINE_MS (5 * 60 * 1000ULL)

/* Time an operation may take: what the caller left, or the default. */
uint64_t srv_call_time_ms(const struct rpc_call *call);
/* Whether nobody waits for the answer any more: work for it would be in vain. */
bool srv_call_is_abandoned(const struct rpc_call *call);
/*
 * Whether the call is of PlanSvc. A handler that serves both a change and its dry run then ends
 * before the first step that changes something.
 */
bool srv_call_is_dry_run(const struct rpc_call *call);
/*
 * Ends a call with a fault; one that was not raised becomes the text of err. -EBUSY, too much is waiting
 * already, becomes a text on which clients try again after a pause; so does what srv_gate_is_repeated() names.
 */
void srv_call_fail(struct rpc_call *call, int err, struct fault *f);
void srv_call_fail_with(struct rpc_call *call, int err, struct fault *f, enum rpc_cause cause);
/*
 * Sets the resolution of f to the remedy for `status`, the failure of a call that this server made
 * to the server at `address`.
 */
void srv_resolve_peer_failure(struct fault *f, const char *address,
			      const struct rpc_status *status);
/* An errno with the fault that goes with it, which may not be set. */
void srv_error_status(int err, struct fault *f, struct rpc_status *ret);
