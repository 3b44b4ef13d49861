/* Clients retry on certain error texts, so the texts come from gate.h. */
#include "server/request/call.h"

#include <string.h>

#include "common/str.h"
#include "server/request/gate.h"

bool
srv_call_is_dry_run(const struct rpc_call *call)
{
	return call != NULL && str_starts(rpc_call_path(call), "/plan.PlanSvc/");
}

uint64_t
srv_call_time_ms(const struct rpc_call *call)
{
	uint64_t left = call == NULL ? UINT64_MAX : rpc_call_time_left_ms(call);

	return left == UINT64_MAX ? SRV_DEFAULT_DEADLINE_MS : MAX(left, 1ULL);
}

bool
srv_call_is_abandoned(const struct rpc_call *call)
{
	return rpc_call_is_cancelled(call) || rpc_call_time_left_ms(call) == 0;
}

void
srv_error_status(int err, struct fault *f, struct rpc_status *ret)
{
	if (!f->set && err == -EBUSY)
		(void)fault_plain(f, err, "the server is overloaded: %s", SRV_TEXT_STEP_UP);
	if (!f->set)
		(void)fault_plain(f, err, "%s", strerror(-err));
	/* Only faults with a code have a resolution on the wire. */
	if (!fault_is_coded(f) && fault_has_resolution(f) && f->advice[0] == '\0')
		rpc_status_set(ret, RPC_UNKNOWN, "%s; " MARK_FIX "%s", f->description,
			       f->resolution);
	else
		rpc_status_from_fault(ret, f);
}

void
srv_call_fail(struct rpc_call *call, int err, struct fault *f)
{
	srv_call_fail_with(call, err, f, RPC_CAUSE_NONE);
}

void
srv_call_fail_with(struct rpc_call *call, int err, struct fault *f, enum rpc_cause cause)
{
	struct fault      again  = FAULT_INIT;
	struct rpc_status status = RPC_STATUS_INIT;

	if (srv_gate_is_repeated(rpc_call_path(call), err)) {
		fault_plain(&again, err, "%s", SRV_TEXT_RAFT_UNAVAILABLE);
		f = &again;
	}
	srv_error_status(err, f, &status);
	status.cause = cause;
	rpc_call_fail(call, &status);
	rpc_status_fini(&status);
}

static bool
is_transport_mismatch(const struct rpc_status *s)
{
	return s->code == RPC_PERMISSION_DENIED || s->code == RPC_UNAUTHENTICATED ||
	       s->fault.code == FAULT_SECURITY_INVALID_CERT ||
	       s->fault.code == FAULT_CLIENT_CONNECTION_CLOSED || s->tls != RPC_TLS_NONE;
}

void
srv_resolve_peer_failure(struct fault *f, const char *address, const struct rpc_status *status)
{
	if (status->fault.code == FAULT_SERVER_WRONG_SYSTEM)
		fault_resolve(
		    f,
		    "%s has another system name: check the address, or correct name in its "
		    "configuration and restart it safely (docs/maintenance.md)",
		    address);
	else if (is_transport_mismatch(status))
		fault_resolve(
		    f,
		    "check transport_config at %s: it needs a valid server certificate of this "
		    "system's CA, and the same allow_insecure",
		    address);
	else if (status->code == RPC_UNAVAILABLE || status->code == RPC_DEADLINE_EXCEEDED)
		fault_resolve(f,
			      "start daos_server at %s: " CMD(
				  "systemctl start daos_server") "; then repeat the command",
			      address);
	else
		fault_resolve(f, "see the log of daos_server at %s", address);
}
