/*
 * Calls under way. While no answer comes, the peer is asked from time to time whether it has the
 * request; when it says no the request goes again.
 */
#include <assert.h>
#include <string.h>

#include "common/sorted.h"
#include "fabric/node_private.h"

#define ASK_FIRST_MS 1000
#define ASK_LAST_MS  16000

struct fab_call {
	struct fab_node   *node;
	uint64_t           sequence;
	uint64_t           end_ms;
	uint64_t           ask_ms; /* pause before the next question */
	struct fab_packet *request;
	struct loop_timer *timer;
	fab_reply_cb       cb;
	void              *arg;
};

static struct fab_call **
find(struct fab_node *n, uint64_t sequence)
{
	size_t low = sorted_position(i, n->calls.n, n->calls.v[i]->sequence < sequence);

	return low < n->calls.n && n->calls.v[low]->sequence == sequence ? &n->calls.v[low] : NULL;
}

static struct fab_call *
call_free(struct fab_call *c)
{
	loop_timer_free(c->timer);
	if (c->request != NULL)
		c->request->expires_ms = 0; /* if it waits to be sent, it needs not be */
	fab_packet_unref(c->request);
	free(c);
	return NULL;
}

static void
finish(struct fab_call *c, int err, const struct fab_message *reply)
{
	struct fab_node  *n     = c->node;
	struct fab_call **place = find(n, c->sequence);
	fab_reply_cb      cb    = c->cb;
	void             *arg   = c->arg;

	assert(place != NULL);
	vec_remove(&n->calls, (size_t)(place - n->calls.v));
	call_free(c);
	if (reply != NULL)
		cb(err, reply->status, reply->data, reply->len, arg);
	else
		cb(err, 0, NULL, 0, arg);
}

static void
wait_on(struct fab_call *c, uint64_t now)
{
	loop_timer_start(c->timer, MIN(c->end_ms - now, c->ask_ms), 0);
	c->ask_ms = MIN(c->ask_ms * 2, (uint64_t)ASK_LAST_MS);
}

static void
ask(struct fab_call *c)
{
	struct fab_message m = {.kind      = FAB_KIND_ASK,
				.sequence  = c->sequence,
				.instance  = c->node->instance,
				.is_signed = c->request->is_signed};
	struct fab_packet *k = fab_packet_new(c->request->peer, &m, c->end_ms);

	if (k != NULL) /* without memory: next time */
		fab_packet_send(k);
	fab_packet_unref(k);
}

static void
timer_fired(struct loop_timer *t, void *arg)
{
	struct fab_call *c   = arg;
	uint64_t         now = loop_now_ms(c->node->loop);

	if (now >= c->end_ms) {
		finish(c, c->request->was_sent ? -ETIMEDOUT : -EHOSTUNREACH, NULL);
		return;
	}
	if (!c->request->travelling)
		ask(c);
	wait_on(c, now);
}

int
fab_call(struct fab_node *n, const char *uri, uint16_t opcode, const void *data, size_t len,
	 uint64_t timeout_ms, fab_reply_cb cb, void *arg)
{
	uint64_t           now = loop_now_ms(n->loop);
	struct fab_message m   = {.kind         = FAB_KIND_REQUEST,
				  .opcode       = opcode,
				  .sequence     = n->last_sequence + 1,
				  .instance     = n->instance,
				  .remaining_ms = (uint32_t)MIN(timeout_ms, (uint64_t)UINT32_MAX),
				  .is_signed    = n->auth.key_len > 0,
				  .data         = data,
				  .len          = len};
	struct fab_peer   *p;
	struct fab_call   *c;
	int                r;

	if (len > FAB_MAX_MESSAGE)
		return -EMSGSIZE;
	if (n->calls.n >= FAB_CALLS_MAX)
		return -EBUSY;
	r = fab_peer_get(n, uri, strlen(uri), &p);
	if (r < 0)
		return r;
	c = calloc(1, sizeof(*c));
	if (c == NULL)
		return -ENOMEM;
	*c         = (struct fab_call){.node     = n,
				       .sequence = m.sequence,
				       .end_ms   = now + m.remaining_ms,
				       .ask_ms   = ASK_FIRST_MS,
				       .cb       = cb,
				       .arg      = arg};
	c->request = fab_packet_new(p, &m, c->end_ms);
	r = c->request == NULL ? -ENOMEM : loop_timer_new(n->loop, timer_fired, c, &c->timer);
	if (r == 0)
		r = vec_push(&n->calls, c);
	if (r < 0) {
		call_free(c);
		return r;
	}
	n->last_sequence = m.sequence;
	fab_packet_send(c->request);
	wait_on(c, now);
	return 0;
}

/* Only the peer that was called can answer a signed request. */
static bool
may_answer(const struct fab_packet *request, const struct fab_message *m)
{
	const char *uri = request->peer->uri;

	return !request->is_signed || (m->is_signed && m->from_len == strlen(uri) &&
				       memcmp(m->from, uri, m->from_len) == 0);
}

/* The call that a message is about. */
static struct fab_call *
called(struct fab_node *n, const struct fab_message *m)
{
	struct fab_call **c = m->instance == n->instance ? find(n, m->sequence) : NULL;

	return c != NULL && may_answer((*c)->request, m) ? *c : NULL;
}

void
fab_call_take_reply(struct fab_node *n, const struct fab_message *m)
{
	struct fab_call *c = called(n, m);

	if (c != NULL) /* otherwise it comes too late, or twice */
		finish(c, m->error, m);
}

void
fab_call_repeat(struct fab_node *n, const struct fab_message *m)
{
	struct fab_call *c = called(n, m);

	if (c == NULL)
		return;
	if (c->request->is_signed) {
		struct fab_session *s = &c->request->peer->session;

		s->send_nonce      = m->nonce;
		s->send_counter    = MAX(s->send_counter, m->counter);
		c->request->resend = true;
	}
	fab_packet_send(c->request);
}

void
fab_calls_give_up(struct fab_node *n, const struct fab_peer *p)
{
	uint64_t last = n->last_sequence; /* callbacks may make new calls */

	for (size_t i = 0; i < n->calls.n && n->calls.v[i]->sequence <= last;) {
		if (n->calls.v[i]->request->peer == p)
			finish(n->calls.v[i], -EHOSTUNREACH, NULL);
		else
			i++;
	}
}

void
fab_calls_cancel(struct fab_node *n)
{
	while (n->calls.n > 0)
		finish(n->calls.v[n->calls.n - 1], -ECANCELED, NULL);
	vec_fini(&n->calls);
}
