/*
 * Channels and requests as the state loop sees them. Messages are packed here; everything that
 * touches a socket is in connection.c on the channel's I/O loop.
 */
#include <assert.h>
#include <string.h>

#include "client_private.h"
#include "common/str.h"
#include "rpc/reuse.h"
#include "rpc/translator.h"
#include "security/tls.h"

#define DEFAULT_CONNECT_MS 20000
/* 65,536 members take 10 MiB with short names. Memory is taken only as bytes arrive. */
#define RESPONSE_MAX (256 * MIB)

void
rpc_channel_unref(struct rpc_channel *ch)
{
	if (atomic_fetch_sub(&ch->refs, 1) > 1)
		return;
	free(ch->host);
	free(ch);
}

/* Releases what was sent and received. */
static void
clear_step(struct rpc_request *r)
{
	rpc_status_fini(&r->status);
	r->arena = rpc_arena_free(r->arena);
	rpc_body_fini(&r->body);
	free(TAKE_PTR(r->path));
	free(TAKE_PTR(r->out));
	free(TAKE_PTR(r->grpc_message));
	free(TAKE_PTR(r->grpc_details));
	r->body         = (struct rpc_body){0};
	r->resp         = NULL;
	r->sent         = 0;
	r->header_bytes = 0;
	r->http_status  = 0;
	r->grpc_content = false;
	r->has_marks    = false;
	r->stream_id    = -1;
	r->grpc_status  = -1;
}

void
rpc_request_unref(struct rpc_request *r)
{
	if (atomic_fetch_sub(&r->refs, 1) > 1)
		return;
	clear_step(r);
	SSL_CTX_free(r->ctx);
	if (r->ch != NULL)
		rpc_channel_unref(r->ch);
	free(r);
}

int
rpc_channel_new(struct rpc_io *io, const struct rpc_channel_opts *opts, struct rpc_channel **ret)
{
	struct rpc_channel *ch = calloc(1, sizeof(*ch));

	if (ch == NULL)
		return -ENOMEM;
	atomic_init(&ch->refs, 1);
	ch->host = strdup(opts->host);
	if (ch->host == NULL) {
		free(ch);
		return -ENOMEM;
	}
	ch->io                = io;
	ch->loop              = rpc_io_pick(io);
	ch->tls               = opts->tls;
	ch->port              = opts->port;
	ch->component         = opts->component;
	ch->connect_ms        = opts->connect_ms != 0 ? opts->connect_ms : DEFAULT_CONNECT_MS;
	ch->max_message_bytes = opts->max_message_bytes != 0 ? opts->max_message_bytes : RESPONSE_MAX;
	*ret                  = ch;
	return 0;
}

static void
unlink_open(struct rpc_request *r)
{
	if (r->prev != NULL)
		r->prev->next = r->next;
	else
		r->ch->open = r->next;
	if (r->next != NULL)
		r->next->prev = r->prev;
	r->prev = r->next = NULL;
}

void
rpc_request_cancel(struct rpc_request *r)
{
	assert(!r->cancelled);
	r->cancelled = true;
	unlink_open(r);
	atomic_fetch_add(&r->refs, 1);
	rpc_loop_post(r->ch->loop, &r->cancel_msg, rpc_connection_cancel_request);
}

struct rpc_channel *
rpc_channel_free(struct rpc_channel *ch)
{
	if (ch == NULL)
		return NULL;
	while (ch->open != NULL)
		rpc_request_cancel(ch->open);
	/* the owner's reference travels along and is dropped there */
	rpc_loop_post(ch->loop, &ch->closed, rpc_connection_close_channel);
	return NULL;
}

/* step->req may point into the previous answer. */
static int
set_step(struct rpc_request *r, const struct rpc_io *io, const struct rpc_step *step)
{
	char    *path = str_format("/%s/%s", step->service->name, step->method->name);
	uint8_t *out  = rpc_message_pack(step->req, false, &r->out_len);

	if (path != NULL && io->system_id != NULL)
		r->system_id = io->system_id(path, step->req, io->system_id_arg);
	clear_step(r);
	r->path        = path;
	r->out         = out;
	r->method      = step->method;
	r->output      = step->output ?: step->method->output;
	r->version     = step->version;
	r->is_routine  = io->is_routine;
	r->deadline_ms = r->call_deadline_ms;
	if (step->limit_ms != 0)
		r->deadline_ms = MIN(r->deadline_ms, rpc_now_ms() + step->limit_ms);
	return path != NULL && out != NULL ? 0 : -ENOMEM;
}

static void
end_exchange(struct rpc_request *r)
{
	if (r->exchange != NULL)
		r->translator->end(TAKE_PTR(r->exchange));
}

static int
fill_request(struct rpc_request *r, struct rpc_channel *ch,
	     const ProtobufCServiceDescriptor *service, const ProtobufCMessage *req)
{
	struct rpc_step step = {.service = service, .method = r->called, .req = req};
	int             e    = 0;

	r->translator = ch->io->translator;
	if (req != NULL && r->translator != NULL)
		e = r->translator->begin(ch->io->translator_arg, ch->host, ch->port, &step,
					 &r->exchange);
	if (req != NULL && e == 0)
		e = set_step(r, ch->io, &step);
	if (e < 0 || ch->tls == NULL)
		return e;
	r->ctx = sec_tls_client_ctx(ch->tls);
	if (r->ctx == NULL)
		return -ENOMEM;
	SSL_CTX_up_ref(r->ctx);
	return 0;
}

/* What to send; all zero for a check. */
struct content {
	const ProtobufCServiceDescriptor *service;
	const ProtobufCMethodDescriptor  *method;
	const ProtobufCMessage           *req;
	bool                              connect_only;
};

static int
start_request(struct rpc_channel *ch, struct content what, uint64_t deadline_ms, rpc_reply_cb cb,
	      void *arg, struct rpc_request **ret)
{
	struct rpc_request *r;
	int                 e;

	r = calloc(1, sizeof(*r));
	if (r == NULL)
		return -ENOMEM;
	atomic_init(&r->refs, 1);
	r->called           = what.method;
	r->connect_only     = what.connect_only;
	r->call_deadline_ms = deadline_ms != 0 ? rpc_now_ms() + deadline_ms : UINT64_MAX;
	r->deadline_ms      = r->call_deadline_ms;
	e                   = fill_request(r, ch, what.service, what.req);
	if (e < 0) {
		end_exchange(r);
		rpc_request_unref(r);
		return e;
	}
	atomic_fetch_add(&ch->refs, 1);
	r->ch          = ch;
	r->cb          = cb;
	r->arg         = arg;
	r->stream_id   = -1;
	r->grpc_status = -1;
	r->next        = ch->open;
	if (ch->open != NULL)
		ch->open->prev = r;
	ch->open = r;
	rpc_loop_post(ch->loop, &r->msg, rpc_connection_start_request);
	if (ret != NULL)
		*ret = r;
	return 0;
}

int
rpc_channel_call(struct rpc_channel *ch, const ProtobufCServiceDescriptor *service,
		 const char *method, const ProtobufCMessage *req, uint64_t deadline_ms,
		 rpc_reply_cb cb, void *arg, struct rpc_request **ret)
{
	const ProtobufCMethodDescriptor *desc =
	    protobuf_c_service_descriptor_get_method_by_name(service, method);

	if (desc == NULL)
		return -EINVAL;
	assert(req->descriptor == desc->input);
	return start_request(ch, (struct content){service, desc, req}, deadline_ms, cb, arg, ret);
}

int
rpc_channel_check(struct rpc_channel *ch, rpc_reply_cb cb, void *arg, struct rpc_request **ret)
{
	return start_request(ch, (struct content){0}, 0, cb, arg, ret);
}

static void
ignore_outcome(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
}

void
rpc_channel_connect(struct rpc_channel *ch)
{
	if (!atomic_load(&ch->unwelcome)) /* after a failure, the next call connects */
		(void)start_request(ch, (struct content){.connect_only = true}, 0, ignore_outcome,
				    NULL, NULL);
}

void
rpc_io_set_routine(struct rpc_io *io)
{
	io->is_routine = true;
}

void
rpc_io_set_system_id(struct rpc_io *io, rpc_system_id_fn fn, void *arg)
{
	io->system_id     = fn;
	io->system_id_arg = arg;
}

void
rpc_io_set_translator(struct rpc_io *io, const struct rpc_translator *t, void *arg)
{
	io->translator     = t;
	io->translator_arg = arg;
}

unsigned
rpc_io_connections_lost(const struct rpc_io *io)
{
	return atomic_load(&io->connections_lost);
}

bool
rpc_request_reused_connection(const struct rpc_request *r)
{
	return r->reused;
}

bool
rpc_request_server_is_current(const struct rpc_request *r)
{
	return r->reads_current;
}

bool
rpc_request_may_have_run(const struct rpc_request *r)
{
	return r->sent > 0 && r->method == r->called;
}

const char *
rpc_request_peer(const struct rpc_request *r)
{
	return r->peer;
}

/* Returns whether the translator has sent another step. */
static bool
continue_exchange(struct rpc_request *r)
{
	struct rpc_step step;

	if (r->status.code != RPC_OK)
		r->resp = NULL;
	if (!r->translator->next(r->exchange, &r->status, &r->resp, &step))
		return false;
	if (set_step(r, r->ch->io, &step) < 0) {
		rpc_status_set(&r->status, RPC_RESOURCE_EXHAUSTED, "out of memory");
		return false;
	}
	rpc_loop_post(r->ch->loop, &r->msg, rpc_connection_start_request);
	return true;
}

void
rpc_request_done(struct rpc_msg *m)
{
	struct rpc_request *r = container_of(m, struct rpc_request, msg);

	if (!r->cancelled && r->exchange != NULL && continue_exchange(r))
		return;
	if (!r->cancelled) {
		unlink_open(r);
		r->cb(&r->status, r->status.code == RPC_OK ? r->resp : NULL, r->arg);
	}
	end_exchange(r);
	rpc_request_unref(r);
}
