/*
 * A call being served: its way to the state loop, the handler's view of it, the answer, and
 * cancellation. The session that carries it is session.c's.
 */
#include <assert.h>
#include <string.h>

#include "common/deadline.h"
#include "common/histogram.h"
#include "rpc/deferred.h"
#include "rpc/in_flight.h"
#include "security/revocation.h"
#include "server_private.h"
#include "session_private.h"

struct rpc_call *
rpc_call_new(struct rpc_session *session, int32_t stream_id)
{
	struct rpc_call *c = calloc(1, sizeof(*c));

	if (c == NULL)
		return NULL;
	atomic_init(&c->refs, 1);
	c->session        = session;
	c->stream_id      = stream_id;
	c->started_ms     = rpc_now_ms();
	c->deadline_ms    = UINT64_MAX;
	c->server         = rpc_server_ref(session->shard->server);
	c->loop           = session->shard->loop;
	c->caller         = session->peer;
	c->secure         = session->wire.ssl != NULL;
	memcpy(c->peer_ip, session->peer_ip, sizeof(c->peer_ip));
	return c;
}

struct rpc_call *
rpc_call_unref(struct rpc_call *c)
{
	if (c == NULL || atomic_fetch_sub(&c->refs, 1) > 1)
		return NULL;
	rpc_body_fini(&c->body);
	rpc_arena_free(c->arena);
	free(c->path);
	free(c->note);
	rpc_encoded_unref(c->resp);
	rpc_status_headers_fini(&c->status);
	rpc_server_unref(c->server);
	free(c);
	return NULL;
}

/* ---- state loop ---- */

void
rpc_server_observe(struct rpc_server *s, rpc_observer_fn fn, void *arg)
{
	s->observer     = fn;
	s->observer_arg = arg;
}

void
rpc_server_filter_errors(struct rpc_server *s, rpc_error_filter_fn fn, void *arg)
{
	s->error_filter     = fn;
	s->error_filter_arg = arg;
}

void
rpc_server_audit(struct rpc_server *s, const struct rpc_auditor *auditor)
{
	s->auditor = *auditor;
}

/* status is NULL for a response. */
static const char *
result_name(const struct rpc_call *c, const struct rpc_status *status)
{
	if (rpc_call_time_left_ms(c) == 0)
		return rpc_code_name(RPC_DEADLINE_EXCEEDED);
	if (c->cancelled)
		return rpc_code_name(RPC_CANCELLED);
	if (status == NULL)
		return rpc_code_name(RPC_OK);
	switch (status->detail) {
	case RPC_DETAIL_FAULT:
		return "Fault";
	case RPC_DETAIL_DAOS_STATUS:
		return "DaosError";
	case RPC_DETAIL_NOT_REPLICA:
		return "NotReplica";
	case RPC_DETAIL_NOT_LEADER:
		return "NotLeader";
	case RPC_DETAIL_POOL_NOT_FOUND:
		return "PoolNotFound";
	case RPC_DETAIL_NONE:
		break;
	}
	return rpc_code_name(status->code);
}

static void
report_answer(const struct rpc_call *c, const struct rpc_status *status)
{
	struct rpc_answered answered = {.service     = c->method->service,
					.method      = c->method->desc,
					.result      = result_name(c, status),
					.duration_ns = histogram_clock_ns() - c->dispatched_ns};

	c->server->observer(&answered, c->server->observer_arg);
}

static void
send_back(struct rpc_call *c, const struct rpc_status *status)
{
	if (c->server->observer != NULL)
		report_answer(c, status);
	c->replied = true;
	if (c->count != NULL)
		--*c->count;
	atomic_fetch_sub(&c->server->calls_in_flight, 1);
	rpc_loop_post(c->loop, &c->msg, rpc_session_answer);
}

/* The call keeps its request until it comes again. */
static bool
is_deferred(struct rpc_server *s, struct rpc_call *c, struct rpc_arena *arena,
	    ProtobufCMessage *req)
{
	if (s->deferred != c) /* c may be gone, its address is only compared */
		return false;
	s->deferred = NULL;
	c->arena    = arena;
	c->req      = req;
	return true;
}

static void
run_call(struct rpc_msg *m)
{
	struct rpc_call  *c = container_of(m, struct rpc_call, msg);
	struct rpc_arena *arena =
	    TAKE_PTR(c->arena); /* the call may be gone when the handler returns */
	ProtobufCMessage  *req    = TAKE_PTR(c->req);
	struct rpc_server *s      = c->server;
	struct rpc_status  status = RPC_STATUS_INIT;

	if (s->auditor.on_request != NULL && !c->was_deferred && c->note == NULL)
		c->note = s->auditor.on_request(c, req, s->auditor.arg);
	if (rpc_call_time_left_ms(c) == 0) {
		rpc_status_set(&status, RPC_DEADLINE_EXCEEDED, "context deadline exceeded");
		rpc_call_fail(c, &status);
	} else if (c->secure && sec_denylist_has(&c->caller)) { /* its connection is being closed */
		rpc_status_set(&status, RPC_UNAUTHENTICATED, "the certificate has been revoked");
		rpc_call_fail(c, &status);
	} else if (s->gate == NULL || s->gate(c, req, s->arg)) {
		if (c->method->fn != NULL) {
			c->method->fn(c, req, c->method->arg);
		} else {
			rpc_status_set(&status, RPC_UNIMPLEMENTED, "method %s not implemented",
				       c->method->desc->name);
			rpc_call_fail(c, &status);
		}
	} else if (is_deferred(s, c, arena, req)) {
		return;
	}
	rpc_status_fini(&status);
	rpc_arena_free(arena);
}

void
rpc_call_postpone(struct rpc_call *c)
{
	assert(!c->replied);
	c->server->deferred = c;
}

void
rpc_call_defer(struct rpc_call *c)
{
	rpc_call_postpone(c);
	c->was_deferred = true;
}

bool
rpc_call_was_deferred(const struct rpc_call *c)
{
	return c->was_deferred;
}

void
rpc_call_count_in(struct rpc_call *c, size_t *count)
{
	assert(!c->replied && c->count == NULL);
	c->count = count;
	++*count;
}

void
rpc_call_set_unconfirmed(struct rpc_call *c)
{
	c->unconfirmed = true;
}

void
rpc_call_resume(struct rpc_call *c)
{
	assert(!c->replied && c->req != NULL);
	rpc_state_post(c->server->io, &c->msg, run_call);
}

void
rpc_call_dispatch(struct rpc_call *c)
{
	c->dispatched    = true;
	c->dispatched_ns = histogram_clock_ns();
	atomic_fetch_add(&c->server->calls_total, 1);
	atomic_fetch_add(&c->server->calls_in_flight, 1);
	rpc_state_post(c->server->io, &c->msg, run_call);
}

static void
run_cancel(struct rpc_msg *m)
{
	struct rpc_call *c = container_of(m, struct rpc_call, cancel_msg);

	if (!c->replied) {
		c->cancelled = true;
		if (c->on_cancel != NULL) {
			loop_fn cb = c->on_cancel;

			c->on_cancel = NULL;
			cb(c->on_cancel_arg);
		}
	}
	rpc_call_unref(c);
}

void
rpc_call_post_cancel(struct rpc_call *c)
{
	if (c->cancel_posted)
		return;
	c->cancel_posted = true;
	atomic_fetch_add(&c->refs, 1);
	rpc_state_post(c->server->io, &c->cancel_msg, run_cancel);
}

const char *
rpc_call_path(const struct rpc_call *c)
{
	return c->path;
}

const ProtobufCMethodDescriptor *
rpc_call_method(const struct rpc_call *c)
{
	return c->method->desc;
}

enum sec_component
rpc_call_cert_component(const struct rpc_call *c)
{
	return c->caller.role;
}

const struct sec_identity *
rpc_call_identity(const struct rpc_call *c)
{
	return &c->caller;
}

bool
rpc_call_is_secure(const struct rpc_call *c)
{
	return c->secure;
}

const char *
rpc_call_header(const struct rpc_call *c, const char *name)
{
	if (c->has_component && str_eq(name, "x-daos-component"))
		return c->component;
	if (c->has_version && str_eq(name, "x-daos-version"))
		return c->version;
	return NULL;
}

bool
rpc_call_is_routine(const struct rpc_call *c)
{
	return c->is_routine;
}

struct rpc_system_id
rpc_call_system_id(const struct rpc_call *c)
{
	return c->system_id;
}

const char *
rpc_call_peer_ip(const struct rpc_call *c)
{
	return c->peer_ip;
}

uint64_t
rpc_call_time_left_ms(const struct rpc_call *c)
{
	uint64_t now = rpc_now_ms();

	if (c->deadline_ms == UINT64_MAX)
		return UINT64_MAX;
	return deadline_left_ms(c->deadline_ms, now);
}

void
rpc_call_on_cancel(struct rpc_call *c, loop_fn cb, void *arg)
{
	c->on_cancel     = cb;
	c->on_cancel_arg = arg;
}

bool
rpc_call_is_cancelled(const struct rpc_call *c)
{
	return c->cancelled;
}

/* The value of the response's int32 field `status`, 0 when it has none. */
static int32_t
response_status(const struct rpc_call *c, const ProtobufCMessage *resp)
{
	int32_t v;

	if (c->method->status_offset == 0)
		return 0;
	memcpy(&v, (const char *)resp + c->method->status_offset, sizeof(v));
	return v;
}

void
rpc_call_reply(struct rpc_call *c, const ProtobufCMessage *resp)
{
	struct rpc_status status = RPC_STATUS_INIT;
	int32_t           code;

	assert(!c->replied);
	assert(resp->descriptor == c->method->desc->output);
	code = response_status(c, resp);
	if (code != 0) {
		rpc_status_from_daos(&status, code);
	} else {
		c->resp = rpc_encoded_pack(resp, c->accepts_marks);
		if (c->resp == NULL)
			rpc_status_set(&status, RPC_RESOURCE_EXHAUSTED,
				       "no memory for the response");
	}
	if (status.code != RPC_OK) {
		rpc_call_fail(c, &status);
		rpc_status_fini(&status);
		return;
	}
	if (c->note != NULL)
		c->server->auditor.on_answer(c->note, NULL, resp, c->server->auditor.arg);
	send_back(c, NULL);
}

void
rpc_call_reply_encoded(struct rpc_call *c, struct rpc_encoded *resp)
{
	assert(!c->replied);
	assert(resp->type == c->method->desc->output);
	c->resp = rpc_encoded_ref(c->accepts_gzip ? rpc_encoded_compressed(resp) : resp);
	send_back(c, NULL);
}

void
rpc_call_fail(struct rpc_call *c, const struct rpc_status *s)
{
	struct rpc_status filtered = RPC_STATUS_INIT;

	assert(!c->replied);
	assert(s->code != RPC_OK);
	if (c->server->error_filter != NULL &&
	    c->server->error_filter(c, s, &filtered, c->server->error_filter_arg))
		s = &filtered;
	if (c->accepts_marks)
		rpc_status_encode(s, &c->status);
	else
		rpc_status_encode_unmarked(s, &c->status);
	if (c->note != NULL)
		c->server->auditor.on_answer(c->note, s, NULL, c->server->auditor.arg);
	send_back(c, s);
	rpc_status_fini(&filtered);
}

void
rpc_call_fail_fault(struct rpc_call *c, const struct fault *f)
{
	struct rpc_status status = RPC_STATUS_INIT;

	rpc_status_from_fault(&status, f);
	rpc_call_fail(c, &status);
	rpc_status_fini(&status);
}
