/*
 * What engines ask over dRPC (wire-drpc.md §4); what is about pools is in upcall_pools.c. Methods that are
 * not built answer UNKNOWN_METHOD by not being registered.
 */
#include <poll.h>
#include <string.h>

#include "common/der.h"
#include "common/log.h"
#include "common/message_marks.h"
#include "common/uuid.h"
#include "drpc/public.h"
#include "harness/embedded.h"
#include "harness/engine_version.h"
#include "harness/handover.h"
#include "server/engines/engines_private.h"
#include "srv/srv.pb-c.h"

/* The message of an engine that was killed after a crash may still wait in the socket. */
static bool
sender_has_exited(const struct drpc_call *call)
{
	_cleanup_(closep) int pidfd   = drpc_call_open_pidfd(call);
	struct pollfd         request = {.fd = pidfd, .events = POLLIN};

	return pidfd == -ESRCH || (pidfd >= 0 && poll(&request, 1, 0) > 0);
}

static void
notify_ready(struct drpc_call *call, void *arg)
{
	struct srv_engines  *s = arg;
	size_t               len;
	const void          *body = drpc_call_body(call, &len);
	Srv__NotifyReadyReq *req  = srv__notify_ready_req__unpack(NULL, len, body);
	struct har_instance *i;
	struct har_notify    n;
	struct fault         f = FAULT_INIT;
	int                  r;

	if (req == NULL) {
		drpc_call_fail(call, DRPC__STATUS__FAILED_UNMARSHAL_PAYLOAD);
		return;
	}
	n = har_notify_from_request(req);
	i = har_harness_get(s->harness, req->instanceidx);
	if (i == NULL)
		r = fault_plain(&f, -ENOENT, "there is no engine %u", req->instanceidx);
	else if (sender_has_exited(call))
		r = fault_plain(&f, -ESRCH, "its process has exited");
	else
		r = har_instance_check_version(i, drpc_call_peer_pid(call), &f);
	if (r == 0)
		r = har_instance_notify_ready(i, &n, &f);
	if (r < 0) {
		log_error("ready message of an engine refused: %s",
			  f.set ? f.description : strerror(-r));
		drpc_call_fail(call, DRPC__STATUS__FAILURE);
	} else {
		struct start_history starts = start_history_extract(&req->base);

		har_embedded_set_starts(i, &starts);
		drpc_call_reply(call, NULL);
	}
	srv__notify_ready_req__free_unpacked(req, NULL);
}

static void
cluster_event(struct drpc_call *call, void *arg)
{
	struct srv_engines      *s = arg;
	size_t                   len;
	const void              *body = drpc_call_body(call, &len);
	Shared__ClusterEventReq *req  = shared__cluster_event_req__unpack(NULL, len, body);
	Shared__ClusterEventResp resp = SHARED__CLUSTER_EVENT_RESP__INIT;
	struct srv_event         e;

	message_defuse(req);
	if (req == NULL || req->event == NULL) {
		drpc_call_fail(call, DRPC__STATUS__FAILED_UNMARSHAL_PAYLOAD);
	} else {
		srv_event_from_pb(req->event, &e);
		srv_engines_note_event(s, &e);
		srv_publish(s->events, &e);
		if (e.id == SRV_EVENT_ENGINE_SELF_TERMINATED)
			srv_restart_self_terminated(s, e.rank);
		resp.sequence = req->sequence;
		drpc_call_reply(call, &resp.base);
	}
	if (req != NULL)
		shared__cluster_event_req__free_unpacked(req, NULL);
}

static const struct drpc_method srv_methods[] = {
    {DRPC_SRV_NOTIFY_READY, notify_ready},
    {DRPC_SRV_CLUSTER_EVENT, cluster_event},
};

static const struct drpc_method security_methods[] = {
    {DRPC_SECURITY_SERVER_VALIDATE_CREDENTIALS, srv_validate_credentials},
};

int
srv_engines_register(struct srv_engines *s, struct drpc_server *drpc)
{
	int r;

	r = drpc_server_add_methods(drpc, DRPC_MODULE_SRV, srv_methods, ARRAY_SIZE(srv_methods), s);
	if (r == 0)
		r = drpc_server_add_methods(drpc, DRPC_MODULE_MGMT, NULL, 0, s);
	if (r == 0)
		r = drpc_server_add_methods(drpc, DRPC_MODULE_SECURITY_SERVER, security_methods,
					    ARRAY_SIZE(security_methods), s);
	return r;
}
