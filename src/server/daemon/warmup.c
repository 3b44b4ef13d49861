/* Clients can ask another replica, so they wait less than engines do. */
#include "server/daemon/warmup.h"

#include "drpc/server_socket.h"
#include "rpc/deferred.h"
#include "rpc/policy.h"

#define CALLS_MS   1000 /* the election timeout */
#define UPCALLS_MS 10000

void
srv_warmup_start(struct srv_warmup *w, struct drpc_server *drpc, uint64_t now_ms)
{
	w->drpc       = drpc;
	w->holding    = true;
	w->started_ms = now_ms;
	drpc_server_pause(drpc, true);
}

bool
srv_warmup_hold(struct srv_warmup *w, struct rpc_call *call)
{
	if (!w->holding ||
	    rpc_policy_has(rpc_policy_by_path(rpc_call_path(call)), RPC_POLICY_NO_WARMUP) ||
	    vec_push(&w->calls, call) < 0)
		return false;
	rpc_call_postpone(call);
	return true;
}

static void
release_calls(struct srv_warmup *w)
{
	w->holding = false;
	for (size_t i = 0; i < w->calls.n; i++)
		rpc_call_resume(w->calls.v[i]);
	vec_fini(&w->calls);
}

void
srv_warmup_advance(struct srv_warmup *w, uint64_t now_ms)
{
	if (now_ms - w->started_ms >= UPCALLS_MS)
		srv_warmup_end(w);
	else if (now_ms - w->started_ms >= CALLS_MS)
		release_calls(w);
}

void
srv_warmup_end(struct srv_warmup *w)
{
	release_calls(w);
	if (w->drpc != NULL)
		drpc_server_pause(w->drpc, false);
	w->drpc = NULL;
}
