/* The leader's calls. A request or a reply can be lost, doubled, delayed or garbled. */
#include <inttypes.h>

#include "rpc/message.h"
#include "sim.h"

#define LATE_MS 4000 /* twice the deadline of a call */

struct ctl_fanout {
	uint64_t               id;
	struct ctl_fanout_opts opts;
};

struct message {
	uint64_t          call_id;
	struct host      *from, *to;
	task_fn           receive;
	enum rpc_code     code;
	ProtobufCMessage *body; /* NULL with a failure */
};

struct rpc_call {
	uint64_t     id;
	struct host *caller, *callee;
};

static uint64_t last_call_id;

void
network_partition(unsigned side)
{
	note("partition %#x", side);
	vec_foreach (&world.hosts, h)
		h->reaches = (side & BIT(h->index)) != 0 ? side : ALL_HOSTS & ~side;
}

static bool
reaches(const struct host *from, const struct host *to)
{
	return to->log != NULL && (from->reaches & BIT(to->index)) != 0;
}

bool
network_links(const struct host *a, const struct host *b)
{
	return reaches(a, b) && reaches(b, a);
}

/* ---- messages ---- */

/* Changes a number or a flag anywhere in a message. */
static void
garble(ProtobufCMessage *m)
{
	while (m != NULL && m->descriptor->n_fields > 0) {
		const ProtobufCFieldDescriptor *f =
		    &m->descriptor->fields[draw(MIN(m->descriptor->n_fields, 6U))];
		void   *value = (char *)m + f->offset;
		size_t *count = (size_t *)((char *)m + f->quantifier_offset);

		if (f->type == PROTOBUF_C_TYPE_UINT64 || f->type == PROTOBUF_C_TYPE_FIXED64)
			*(uint64_t *)value = chance(20) ? UINT64_MAX - draw(2) : draw(40);
		else if (f->type == PROTOBUF_C_TYPE_BOOL)
			*(protobuf_c_boolean *)value = !*(protobuf_c_boolean *)value;
		if (f->type != PROTOBUF_C_TYPE_MESSAGE)
			return;
		if (f->label != PROTOBUF_C_LABEL_REPEATED)
			m = *(ProtobufCMessage **)value;
		else
			m = *count > 0 ? (*(ProtobufCMessage ***)value)[draw(*count)] : NULL;
	}
}

static void
arrive(struct host *none, void *arg)
{
	struct message *m = arg;

	if (reaches(m->from, m->to))
		m->receive(m->to, m);
	protobuf_c_message_free_unpacked(m->body, NULL);
	free(m);
	world.n_in_flight--;
}

static void
transmit(struct message m, const ProtobufCMessage *body)
{
	unsigned copies = chance(world.fault_percent) ? 2 : 1;

	for (unsigned i = 0; i < copies && m.from->log != NULL; i++) {
		struct message *copy;

		if (chance(world.fault_percent))
			continue;
		copy       = must_have(malloc(sizeof(*copy)));
		*copy      = m;
		copy->body = body != NULL ? must_have(rpc_message_copy(body)) : NULL;
		if (world.garbles && chance(15))
			garble(copy->body);
		world.n_in_flight++;
		schedule(NULL, 1 + draw(i > 0 || chance(world.fault_percent) ? LATE_MS : 10),
			 arrive, copy);
	}
}

static void
note_batch(const struct message *m, const Admin__EventBatch *b)
{
	if (b == NULL)
		return;
	note("host %u gets %zu events after %" PRIu64 " from host %u", m->to->index, b->n_events,
	     b->after, m->from->index);
	occasions[SAW_PARTIAL_BATCH] += !b->complete;
}

static void
receive_request(struct host *h, void *arg)
{
	const struct message *m    = arg;
	struct rpc_call      *call = must_have(malloc(sizeof(*call)));

	*call = (struct rpc_call){m->call_id, m->from, h};
	if (m->body->descriptor == &admin__events_fetch_req__descriptor) {
		srv_eventlog_handle_fetch(call, m->body, h->log);
		return;
	}
	note_batch(m, ((const Admin__EventsAppendReq *)m->body)->batch);
	srv_eventlog_handle_append(call, m->body, h->log);
}

static void
finish_call(struct ctl_fanout *call, const struct rpc_status *status, const ProtobufCMessage *resp)
{
	unschedule(call);
	call->opts.on_result(0, "", status, resp, call->opts.arg);
	call->opts.on_done(call->opts.arg);
	free(call);
}

static void
time_out(struct host *h, void *arg)
{
	finish_call(arg, &(struct rpc_status){.code = RPC_DEADLINE_EXCEEDED, .local = true}, NULL);
}

/* A call is pending for as long as its deadline is. */
static struct ctl_fanout *
find_call(uint64_t id)
{
	vec_foreach (&world.tasks, t)
		if (t->fn == time_out && ((struct ctl_fanout *)t->arg)->id == id)
			return t->arg;
	return NULL;
}

static void
receive_reply(struct host *h, void *arg)
{
	const struct message *m    = arg;
	struct ctl_fanout    *call = find_call(m->call_id);

	if (call == NULL)
		return;
	note("host %u gets status %d for %s from host %u", h->index, (int)m->code,
	     call->opts.method, m->from->index);
	if (m->body != NULL && m->body->descriptor == &admin__events_fetch_resp__descriptor) {
		const Admin__EventBatch *batch = ((const Admin__EventsFetchResp *)m->body)->batch;

		note_batch(m, batch);
		occasions[SAW_ADOPTION] += batch != NULL;
	}
	occasions[SAW_EXCUSE] += m->code == RPC_RESOURCE_EXHAUSTED;
	finish_call(call, &(struct rpc_status){.code = m->code}, m->body);
}

static void
answer(struct rpc_call *c, enum rpc_code code, const ProtobufCMessage *resp)
{
	transmit((struct message){c->id, c->callee, c->caller, receive_reply, code}, resp);
	free(c);
}

/* ---- what the product calls ---- */

__typeof__(ctl_client_sys)    __wrap_ctl_client_sys;
__typeof__(ctl_fanout_start)  __wrap_ctl_fanout_start;
__typeof__(ctl_fanout_cancel) __wrap_ctl_fanout_cancel;
__typeof__(rpc_call_reply)    __wrap_rpc_call_reply;
__typeof__(rpc_call_fail)     __wrap_rpc_call_fail;

const char *
__wrap_ctl_client_sys(const struct ctl_client *c)
{
	return "daos_server";
}

int
__wrap_ctl_fanout_start(struct ctl_client *c, const struct ctl_fanout_opts *opts,
			struct ctl_fanout **ret, struct fault *f)
{
	struct host       *from = (struct host *)c;
	struct host       *to   = &world.hosts.v[opts->hosts[0][0] - '0'];
	struct ctl_fanout *call = must_have(malloc(sizeof(*call)));

	*call = (struct ctl_fanout){++last_call_id, *opts};
	schedule(from, opts->deadline_ms, time_out, call);
	transmit((struct message){call->id, from, to, receive_request}, opts->req);
	*ret = call;
	return 0;
}

struct ctl_fanout *
__wrap_ctl_fanout_cancel(struct ctl_fanout *call)
{
	if (call != NULL)
		unschedule(call);
	free(call);
	return NULL;
}

void
__wrap_rpc_call_reply(struct rpc_call *c, const ProtobufCMessage *resp)
{
	answer(c, RPC_OK, resp);
}

void
__wrap_rpc_call_fail(struct rpc_call *c, const struct rpc_status *status)
{
	answer(c, status->code, NULL);
}
