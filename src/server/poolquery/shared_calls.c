/* Decides when a pool's reading requests go to the engine, and hands each answer to its waiters. */
#include "server/poolquery/shared_calls.h"

#include <assert.h>
#include <string.h>
#include <sys/queue.h>

#include "common/der.h"

#define CALL_MS   (310 * 1000) /* the engine gives up first */
#define CALLS_MAX 4            /* of one kind */

struct srv_call_waiter {
	TAILQ_ENTRY(srv_call_waiter) link;
	struct srv_request request;
	uint64_t     first_call; /* the number of the first call that can serve it; 0: none yet */
	har_reply_cb cb;
	void        *arg;
};

struct call {
	TAILQ_ENTRY(call) link;
	struct srv_shared_calls *owner;
	struct srv_request       request;
	struct har_call         *engine;
	uint64_t                 number, started_ms;
	bool                     counts, is_overdue;
};

struct srv_shared_calls {
	struct loop        *loop;
	struct har_harness *harness;
	struct loop_timer  *timer;
	TAILQ_HEAD(, srv_call_waiter) waiters; /* both oldest first */
	TAILQ_HEAD(, call) calls;
	uint64_t epoch, n_started;
	uint64_t unanswered_ms[_SRV_CALL_KIND_MAX]; /* since when; 0: the latest was answered */
};

/* ---- answers ---- */

static void
call_free(struct call *c)
{
	TAILQ_REMOVE(&c->owner->calls, c, link);
	srv_request_fini(&c->request);
	free(c);
}

static void
serve(struct srv_shared_calls *s, struct srv_call_waiter *w, int err, const struct fault *f,
      const void *body, size_t len)
{
	har_reply_cb cb  = w->cb;
	void        *arg = w->arg;

	srv_shared_calls_leave(s, w);
	cb(err, f, body, len, arg);
}

static struct srv_call_waiter *
first_waiter_of(const struct call *c)
{
	struct srv_call_waiter *w;

	TAILQ_FOREACH(w, &c->owner->waiters, link)
	if (w->first_call != 0 && w->first_call <= c->number &&
	    srv_request_is_equal(&w->request, &c->request))
		return w;
	return NULL;
}

static bool
is_timeout(int err, const void *body, size_t len)
{
	return err == 0 ? srv_answer_status(body, len) == -DER_TIMEDOUT : err == -ETIMEDOUT;
}

static void
on_reply(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct call             *c = arg, *older;
	struct srv_shared_calls *s = c->owner;
	struct srv_call_waiter  *w;

	if (!is_timeout(err, body, len)) {
		s->unanswered_ms[c->request.kind] = 0;
		TAILQ_FOREACH(older, &s->calls, link)
		if (older->number < c->number &&
		    srv_request_is_same_kind(&older->request, &c->request))
			older->counts = false;
	}
	/* A callback can add and remove waiters. */
	while ((w = first_waiter_of(c)) != NULL)
		serve(s, w, err, f, body, len);
	call_free(c);
	loop_timer_start(s->timer, 0, 0);
}

/* ---- calls ---- */

static int
start_call(struct srv_shared_calls *s, const struct srv_request *request)
{
	struct call            *c = calloc(1, sizeof(*c));
	struct srv_call_waiter *w;
	int                     r;

	if (c == NULL || srv_request_init(&c->request, request->message) < 0) {
		free(c);
		return -ENOMEM;
	}
	c->owner      = s;
	c->number     = ++s->n_started;
	c->started_ms = loop_now_ms(s->loop);
	c->counts     = true;
	TAILQ_INSERT_TAIL(&s->calls, c, link);
	r = har_harness_call(s->harness, srv_call_method_of(request->message), request->message,
			     CALL_MS, on_reply, c, &c->engine);
	if (r < 0) {
		call_free(c);
		return r;
	}
	if (s->unanswered_ms[request->kind] == 0)
		s->unanswered_ms[request->kind] = c->started_ms;
	TAILQ_FOREACH(w, &s->waiters, link)
	if (w->first_call == 0 && srv_request_is_equal(&w->request, request))
		w->first_call = c->number;
	return 0;
}

/* When a call for this request may start. */
static uint64_t
turn_ms(const struct srv_shared_calls *s, const struct srv_request *request)
{
	const struct call *c;
	uint64_t           turn = 0;
	unsigned           n    = 0;

	TAILQ_FOREACH(c, &s->calls, link)
	if (c->counts && srv_request_is_same_kind(&c->request, request))
		turn = c->started_ms + (SRV_CALL_OVERDUE_MS << n++);
	return n < CALLS_MAX ? turn : UINT64_MAX;
}

/* Silent pools must not take the places of other calls. Returns when to look again. */
static uint64_t
release_overdue(struct srv_shared_calls *s, uint64_t now_ms)
{
	struct call *c;

	TAILQ_FOREACH(c, &s->calls, link)
	{
		if (now_ms < c->started_ms + SRV_CALL_OVERDUE_MS)
			return c->started_ms + SRV_CALL_OVERDUE_MS;
		if (!c->is_overdue)
			har_call_release_place(c->engine);
		c->is_overdue = true;
	}
	return UINT64_MAX;
}

static void
dispatch(struct loop_timer *timer, void *arg)
{
	struct srv_shared_calls *s      = arg;
	uint64_t                 now_ms = loop_now_ms(s->loop), next_ms = UINT64_MAX, overdue_ms;
	struct srv_call_waiter  *w;

	TAILQ_FOREACH(w, &s->waiters, link)
	{
		uint64_t turn = w->first_call == 0 ? turn_ms(s, &w->request) : UINT64_MAX;
		int      r    = turn <= now_ms ? start_call(s, &w->request) : 0;

		if (r < 0) {
			struct fault f = FAULT_INIT;

			loop_timer_start(timer, 0, 0);
			serve(s, w, fault_plain(&f, r, "%s", strerror(-r)), &f, NULL, 0);
			return;
		}
		if (turn > now_ms)
			next_ms = MIN(next_ms, turn);
	}
	overdue_ms = release_overdue(s, now_ms);
	next_ms    = MIN(next_ms, overdue_ms);
	if (next_ms != UINT64_MAX)
		loop_timer_start(timer, next_ms - now_ms, 0);
}

/* ---- interface ---- */

int
srv_shared_calls_new(struct loop *loop, struct har_harness *harness, struct srv_shared_calls **ret)
{
	struct srv_shared_calls *s = calloc(1, sizeof(*s));

	if (s == NULL || loop_timer_new(loop, dispatch, s, &s->timer) < 0) {
		free(s);
		return -ENOMEM;
	}
	s->loop    = loop;
	s->harness = harness;
	TAILQ_INIT(&s->waiters);
	TAILQ_INIT(&s->calls);
	*ret = s;
	return 0;
}

struct srv_shared_calls *
srv_shared_calls_free(struct srv_shared_calls *s)
{
	if (s == NULL)
		return NULL;
	assert(TAILQ_EMPTY(&s->waiters));
	for (struct call *c = TAILQ_FIRST(&s->calls), *next; c != NULL; c = next) {
		next = TAILQ_NEXT(c, link);
		har_call_cancel(c->engine);
		call_free(c);
	}
	loop_timer_free(s->timer);
	free(s);
	return NULL;
}

bool
srv_shared_calls_are_idle(const struct srv_shared_calls *s)
{
	return TAILQ_EMPTY(&s->calls) && TAILQ_EMPTY(&s->waiters);
}

void
srv_shared_calls_set_epoch(struct srv_shared_calls *s, uint64_t epoch)
{
	struct call *c;

	if (epoch == s->epoch)
		return;
	s->epoch = epoch;
	memset(s->unanswered_ms, 0, sizeof(s->unanswered_ms));
	TAILQ_FOREACH(c, &s->calls, link)
	c->counts = false;
	loop_timer_start(s->timer, 0, 0);
}

uint64_t
srv_shared_calls_silent_ms(const struct srv_shared_calls *s, enum srv_call_kind kind)
{
	return s->unanswered_ms[kind] != 0 ? loop_now_ms(s->loop) - s->unanswered_ms[kind] : 0;
}

int
srv_shared_calls_join(struct srv_shared_calls *s, const ProtobufCMessage *req, har_reply_cb cb,
		      void *arg, struct srv_call_waiter **ret)
{
	struct srv_call_waiter *w = calloc(1, sizeof(*w));

	if (w == NULL || srv_request_init(&w->request, req) < 0) {
		free(w);
		return -ENOMEM;
	}
	w->cb  = cb;
	w->arg = arg;
	TAILQ_INSERT_TAIL(&s->waiters, w, link);
	loop_timer_start(s->timer, 0, 0);
	*ret = w;
	return 0;
}

void
srv_shared_calls_leave(struct srv_shared_calls *s, struct srv_call_waiter *w)
{
	if (w == NULL)
		return;
	TAILQ_REMOVE(&s->waiters, w, link);
	srv_request_fini(&w->request);
	free(w);
}
