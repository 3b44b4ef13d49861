/*
 * Requests to a pool's service: who leads answers, the others say where to ask.
 */
#include <string.h>

#include "common/message_bytes.h"
#include "common/str.h"
#include "embedded/pool_ext.h"
#include "engine/elog.h"
#include "engine/opcodes.h"
#include "engine/pool_call.h"

static void
call_free(struct eng_pool_call *c)
{
	if (c->msg != NULL)
		protobuf_c_message_free_unpacked(c->msg, NULL);
	if (c->extra != NULL)
		c->free_extra(c->extra);
	eng_notes_fini(&c->notes);
	free(c);
}

void
eng_pool_reply(struct eng_pool_call *c, ProtobufCMessage *resp)
{
	size_t                 len;
	_cleanup_(freep) void *buf = NULL;
	int                    r;

	eng_notes_attach(&c->notes, resp);
	buf = message_pack(resp, &len);
	pool_ext_clear(resp);
	r = fab_request_reply(c->req, buf != NULL ? 0 : -DER_NOMEM, buf, len);
	if (r < 0)
		eng_debug(mgmt, MGMT, "pool %s: answer not sent: %s", c->pool.s, strerror(-r));
	call_free(c);
}

void
eng_pool_reply_status(struct eng_pool_call *c, int32_t status)
{
	Eng__StatusResp resp = ENG__STATUS_RESP__INIT; /* every response has its status there */

	resp.status = status;
	eng_pool_reply(c, &resp.base);
}

void
eng_pool_ask_again(struct eng_pool_call *c)
{
	(void)fab_request_reply(c->req, -DER_AGAIN, NULL, 0); /* the asker may be gone */
	call_free(c);
}

/* Not the leader: where it is, as far as it is known here. */
static void
redirect(struct fab_request *req, struct eng_replica *r)
{
	Eng__PoolHint hint = ENG__POOL_HINT__INIT;
	uint8_t       buf[32];

	if (r->svc != NULL)
		hint.known =
		    str_to_u32(rep_node_leader(ps_svc_node(r->svc)), 10, &hint.leader) == 0;
	(void)fab_request_reply(req, -DER_NOTLEADER, buf, eng__pool_hint__pack(&hint, buf));
}

struct eng_replica *
eng_pool_leader(struct eng_pool_call *c)
{
	struct eng_replica *r = eng_replica_find(c->e, c->pool.s);

	if (r != NULL && r->svc != NULL && ps_svc_is_leader(r->svc))
		return r;
	if (r != NULL)
		redirect(c->req, r);
	else
		(void)fab_request_reply(c->req, -DER_NOTREPLICA, NULL,
					0); /* the asker may be gone */
	call_free(c);
	return NULL;
}

uint32_t *
eng_pool_ranks(const struct ps_state *s, size_t *ret_n)
{
	uint32_t *v = malloc((s->pool.map.ranks.n + 1) * sizeof(*v));

	for (size_t i = 0; v != NULL && i < s->pool.map.ranks.n; i++)
		v[i] = s->pool.map.ranks.v[i].rank;
	*ret_n = s->pool.map.ranks.n;
	return v;
}

/* ---- changes ---- */

struct change {
	struct eng_pool_call *c;
	ps_judge_fn           judge;
	void (*done)(struct eng_pool_call *c);
};

static int32_t
judge(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	const struct change *ch = arg;

	e->why = &ch->c->notes.why;
	return ch->judge(s, e, ch->c);
}

static void
changed(int32_t status, void *arg)
{
	struct change ch = *(struct change *)arg;

	free(arg);
	if (status == -DER_NOTLEADER || status == -DER_CANCELED) {
		(void)fab_request_reply(ch.c->req, -DER_NOTLEADER, NULL, 0); /* it is asked again */
		call_free(ch.c);
	} else if (status < 0 || ch.done == NULL) {
		eng_pool_reply_status(ch.c, status);
	} else {
		ch.done(ch.c);
	}
}

void
eng_pool_change(struct eng_pool_call *c, ps_judge_fn fn, void (*done)(struct eng_pool_call *c))
{
	struct eng_replica *r = eng_pool_leader(c);
	struct change      *ch;
	int                 n = -ENOMEM;

	if (r == NULL)
		return;
	ch = malloc(sizeof(*ch));
	if (ch != NULL) {
		*ch = (struct change){.c = c, .judge = fn, .done = done};
		n   = ps_svc_change(r->svc, "request", judge, changed, ch);
	}
	if (n == 0)
		return;
	free(ch);
	eng_pool_reply_status(c, der_from_errno(n));
}

/* ---- openings that ranks know ---- */

struct revocation {
	struct eng_pool_call *c;
	void (*done)(struct eng_pool_call *c);
};

static void
revoked(const struct eng_answer *answers, size_t n, void *arg)
{
	struct revocation v = *(struct revocation *)arg;

	free(arg);
	for (size_t i = 0; i < n; i++)
		if (answers[i].status != 0)
			eng_debug(mgmt, MGMT, "pool %s: rank %u may serve closed handles: %s",
				  v.c->pool.s, answers[i].rank, der_name(answers[i].status));
	v.done(v.c);
}

void
eng_pool_revoke(struct eng_pool_call *c, void (*done)(struct eng_pool_call *c))
{
	struct eng_replica        *r     = eng_pool_leader(c);
	Eng__ShardReq              req   = ENG__SHARD_REQ__INIT;
	_cleanup_(freep) uint32_t *ranks = NULL;
	struct revocation         *v;
	size_t                     n;

	if (r == NULL)
		return;
	ranks    = eng_pool_ranks(ps_svc_state(r->svc), &n);
	v        = malloc(sizeof(*v));
	req.op   = ENG__SHARD_OP__SHARD_REVOKE;
	req.pool = c->pool.s;
	if (ranks != NULL && v != NULL) {
		*v = (struct revocation){.c = c, .done = done};
		if (eng_ask_ranks(c->e, ranks, n, &req, ENG_RANKS_MS, revoked, v) == 0)
			return;
	}
	free(v);
	eng_pool_reply_status(c, -DER_NOMEM);
}

/* ---- dispatch ---- */

static const struct eng_pool_method *
find_method(uint32_t number)
{
	static const struct eng_pool_method *const tables[] = {
	    eng_pool_admin_methods, eng_pool_grow_methods, eng_pool_query_methods,
	    eng_pool_client_methods};

	for (size_t i = 0; i < ARRAY_SIZE(tables); i++) {
		for (const struct eng_pool_method *m = tables[i]; m->number != 0; m++)
			if (m->number == number)
				return m;
	}
	return NULL;
}

static void
serve(struct engine *e, struct fab_request *req, const Eng__PoolCall *call)
{
	const struct eng_pool_method *m = find_method(call->method);
	struct eng_pool_call         *c = m != NULL ? calloc(1, sizeof(*c)) : NULL;

	if (c != NULL)
		c->msg = protobuf_c_message_unpack(m->type, NULL, call->body.len, call->body.data);
	if (c == NULL || c->msg == NULL) {
		free(c);
		/* An asker that has gone needs no answer. */
		(void)fab_request_reply(req, m == NULL ? -DER_NOSYS : -DER_PROTO, NULL, 0);
		return;
	}
	c->e      = e;
	c->req    = req;
	c->method = m;
	(void)uuid_from_text(call->pool, &c->pool); /* it has been found by it */
	if (m->judge != NULL)
		eng_pool_change(c, m->judge, m->done);
	else
		m->serve(c);
}

/* Clients have the methods of eng.PoolMethod; those of dRPC come from a server, by way of a rank. */
static int32_t
check_asker(const struct engine *e, const struct fab_request *req, uint32_t method)
{
	return method == ENG__POOL_METHOD__POOL_METHOD_NONE ||
		       method >= ENG__POOL_METHOD__POOL_CONNECT
		   ? 0
		   : eng_check_asker(e, req);
}

static void
pool_call(struct fab_request *req, const void *data, size_t len, void *arg)
{
	struct engine      *e       = arg;
	Eng__PoolCall      *call    = eng__pool_call__unpack(NULL, len, data);
	struct eng_replica *r       = call != NULL ? eng_replica_find(e, call->pool) : NULL;
	int32_t             refusal = call != NULL ? check_asker(e, req, call->method) : -DER_PROTO;

	/* The asker may be gone; then nobody needs these answers. */
	if (refusal != 0)
		(void)fab_request_reply(req, refusal, NULL, 0);
	else if (r == NULL && (e->pools->n_starting > 0 || e->state < ENG_STATE_SERVING))
		(void)fab_request_reply(req, -DER_AGAIN, NULL, 0);
	else if (r == NULL)
		(void)fab_request_reply(req, -DER_NOTREPLICA, NULL, 0);
	else if (r->svc == NULL || !ps_svc_is_leader(r->svc))
		redirect(req, r);
	else if (call->method == ENG__POOL_METHOD__POOL_METHOD_NONE)
		(void)fab_request_reply(req, 0, NULL, 0);
	else
		serve(e, req, call);
	if (call != NULL)
		eng__pool_call__free_unpacked(call, NULL);
}

int
eng_pool_calls_serve(struct engine *e)
{
	return fab_node_serve(e->fabric, ENG_OP_POOL_SERVICE, FAB_SERVE_ANY_VERSION, pool_call, e);
}
