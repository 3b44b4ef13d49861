/* Passes the pool requests of a server that has no running engine to an engine of this host. */
#include "server/poolquery/poolquery_private.h"
#include "server/request/call.h"

#define RELAYS_MAX 64

struct srv_relay {
	struct srv_poolquery             *owner;
	struct rpc_call                  *call;
	struct srv_pool_read             *engine_call;
	const ProtobufCMessageDescriptor *response;
};

static void
on_reply(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	_cleanup_(freep) struct srv_relay *relay = arg;
	struct srv_poolquery              *s     = relay->owner;
	struct fault                       cause = err < 0 ? *f : (struct fault)FAULT_INIT;
	ProtobufCMessage                  *resp =
            err == 0 ? protobuf_c_message_unpack(relay->response, NULL, len, body) : NULL;

	for (size_t i = s->relays.n; i-- > 0;)
		if (s->relays.v[i] == relay)
			vec_remove(&s->relays, i);
	if (resp != NULL)
		rpc_call_reply(relay->call, resp);
	else
		srv_call_fail(relay->call, err < 0 ? err : -EBADMSG, &cause);
	protobuf_c_message_free_unpacked(resp, NULL);
}

static int
start(struct srv_poolquery *s, struct rpc_call *call, const ProtobufCMessage *req)
{
	const ProtobufCMethodDescriptor *method = protobuf_c_service_descriptor_get_method_by_name(
	    &health__facts_svc__descriptor, rpc_call_method(call)->name);
	_cleanup_(freep) struct srv_relay *relay = NULL;
	int                                r;

	if (s->detached || s->relays.n == RELAYS_MAX)
		return s->detached ? -ESHUTDOWN : -EBUSY;
	relay = malloc(sizeof(*relay));
	if (relay == NULL || vec_push(&s->relays, relay) < 0)
		return -ENOMEM;
	*relay = (struct srv_relay){.owner = s, .call = call, .response = method->output};

	r = srv_pool_read_start(s, req, SRV_POOL_QUERY_REQUEST_MS, on_reply, relay,
				&relay->engine_call);
	if (r < 0)
		s->relays.n--;
	else
		relay = NULL; /* the list has it */
	return r;
}

void
srv_relay_pool_request(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	struct fault f = FAULT_INIT;
	int          r = start(arg, call, req);

	if (r < 0)
		srv_call_fail(call, r, &f);
}

void
srv_relays_clear(struct srv_poolquery *s)
{
	vec_foreach (&s->relays, relay) {
		struct fault f = FAULT_INIT;

		srv_pool_read_cancel((*relay)->engine_call);
		srv_call_fail((*relay)->call, -ESHUTDOWN, &f);
		free(*relay);
	}
	vec_fini(&s->relays);
}
