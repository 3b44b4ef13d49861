/*
 * Bringing a request to the leader of a pool's service.
 *
 * All replicas are asked at once who leads, so that a dead or hanging one costs nothing; the request goes to the first that says it
 * does. When that fails the search starts again.
 */
#include <string.h>

#include "common/der.h"
#include "common/message_bytes.h"
#include "engine/elog.h"
#include "engine/opcodes.h"
#include "engine/pools.h"
#include "engine/ranks.h"

#define PROBE_MS     1000
#define REQUEST_MS   30000
#define PAUSE_MIN_MS 20
#define PAUSE_MAX_MS 500

struct search {
	struct engine     *e;
	eng_pool_answer_cb cb; /* NULL: answered */
	void              *arg;
	struct uuid        pool;
	void              *call; /* the request, packed as eng.PoolCall */
	size_t             call_len;
	size_t             n_ranks;
	size_t             under_way; /* calls that will come back */
	unsigned           round;
	size_t             waiting; /* probes of this round without answer */
	size_t             absent;  /* ranks without a replica, in this round */
	bool               found;   /* a leader, in this round */
	uint64_t           time_ms;
	uint64_t           give_up_ms;
	uint64_t           pause_ms;
	struct loop_timer *pause;
	struct search     *next;    /* of this engine */
	uint32_t           ranks[]; /* may be all ranks, if the service is not known */
};

static void
release(struct search *s)
{
	if (s->cb != NULL || s->under_way > 0)
		return;
	for (struct search **p = &s->e->pools->searches; *p != NULL; p = &(*p)->next) {
		if (*p == s) {
			*p = s->next;
			break;
		}
	}
	(void)loop_timer_free(s->pause); /* always NULL */
	free(s->call);
	free(s);
}

static void
finish(struct search *s, int32_t status, const void *body, size_t len)
{
	eng_pool_answer_cb cb = s->cb;

	if (status < 0)
		eng_log(mgmt, INFO, "pool %s: no answer of its service: %s", s->pool.s,
			der_name(status));
	s->cb = NULL;
	cb(status, body, len, s->arg);
	release(s);
}

static void
search_again(struct search *s)
{
	if (loop_now_ms(s->e->loop) >= s->give_up_ms) {
		finish(s, -DER_NO_SERVICE, NULL, 0);
		return;
	}
	loop_timer_start(s->pause, s->pause_ms, 0);
	s->pause_ms = MIN(2 * s->pause_ms, (uint64_t)PAUSE_MAX_MS);
}

static void
request_answered(int err, int32_t status, const void *data, size_t len, void *arg)
{
	struct search *s = arg;

	s->under_way--;
	if (s->cb == NULL) {
		release(s);
		return;
	}
	if (err == -EMSGSIZE) { /* the answer: it would be as large the next time */
		finish(s, -DER_OVERFLOW, NULL, 0);
		return;
	}
	/* Leadership moves. What may have been done already can be asked for again. */
	if (err < 0 || status == -DER_NOTLEADER || status == -DER_NOTREPLICA ||
	    status == -DER_GRPVER) {
		s->give_up_ms = loop_now_ms(s->e->loop) + ENG_SEARCH_MS;
		search_again(s);
	} else if (status == -DER_AGAIN) {
		search_again(s); /* for as long as is left: it may say so for ever */
	} else {
		finish(s, status, data, len);
	}
}

static void
send_request(struct search *s, uint32_t rank)
{
	const char *uri = eng_group_uri(&s->e->group, rank);

	s->found = true;
	if (s->call_len > FAB_MAX_MESSAGE)
		finish(s, -DER_OVERFLOW, NULL, 0);
	else if (uri != NULL && fab_call(s->e->fabric, uri, ENG_OP_POOL_SERVICE, s->call,
					 s->call_len, s->time_ms, request_answered, s) == 0)
		s->under_way++;
	else
		search_again(s);
}

/* ---- who leads ---- */

struct probe {
	struct search *s;
	unsigned       round;
	uint32_t       rank;
};

static void
probed(int err, int32_t status, const void *data, size_t len, void *arg)
{
	struct probe   p = *(struct probe *)arg;
	struct search *s = p.s;

	free(arg);
	s->under_way--;
	if (s->cb == NULL) {
		release(s);
		return;
	}
	if (p.round != s->round || s->found)
		return;
	s->waiting--;
	s->absent += err == 0 && status == -DER_NOTREPLICA;
	if (err == 0 && status == 0)
		send_request(s, p.rank);
	else if (s->absent == s->n_ranks)
		finish(s, -DER_NOTREPLICA, NULL, 0);
	else if (s->waiting == 0)
		search_again(s);
}

static bool
probe_one(struct search *s, uint32_t rank, const void *buf, size_t len)
{
	const char   *uri = eng_group_uri(&s->e->group, rank);
	struct probe *p   = uri != NULL ? malloc(sizeof(*p)) : NULL;

	if (p == NULL)
		return false;
	*p = (struct probe){.s = s, .round = s->round, .rank = rank};
	if (fab_call(s->e->fabric, uri, ENG_OP_POOL_SERVICE, buf, len, PROBE_MS, probed, p) == 0)
		return true;
	free(p);
	return false;
}

static void
probe_all(struct loop_timer *t, void *arg)
{
	struct search *s    = arg;
	Eng__PoolCall  call = ENG__POOL_CALL__INIT; /* without a method it asks who leads */
	uint8_t        buf[2 * UUID_TEXT_LEN];
	size_t         len;

	(void)t;
	call.pool = s->pool.s;
	len       = eng__pool_call__pack(&call, buf);
	s->round++;
	s->found   = false;
	s->waiting = 0;
	s->absent  = 0;
	for (size_t i = 0; i < s->n_ranks; i++)
		s->waiting += probe_one(s, s->ranks[i], buf, len);
	s->under_way += s->waiting;
	if (s->waiting == 0)
		search_again(s);
}

/* ---- asking ---- */

static int
pack_call(struct search *s, const struct eng_pool_request *q)
{
	Eng__PoolCall call = ENG__POOL_CALL__INIT;

	call.pool      = s->pool.s;
	call.method    = q->method;
	call.body.data = (uint8_t *)q->body;
	call.body.len  = q->len;
	s->call        = message_pack(&call.base, &s->call_len);
	return s->call != NULL ? 0 : -ENOMEM;
}

int
eng_ask_pool(struct engine *e, const struct eng_pool_request *q, eng_pool_answer_cb cb, void *arg)
{
	struct search *s;
	int            r;

	if (q->n_svc_ranks == 0)
		return -EINVAL;
	s = calloc(1, sizeof(*s) + q->n_svc_ranks * sizeof(*s->ranks));
	if (s == NULL)
		return -ENOMEM;
	s->e          = e;
	s->arg        = arg;
	s->time_ms    = q->time_ms != 0 ? q->time_ms : REQUEST_MS;
	s->pause_ms   = PAUSE_MIN_MS;
	s->give_up_ms = loop_now_ms(e->loop) + ENG_SEARCH_MS;
	s->n_ranks    = q->n_svc_ranks;
	memcpy(s->ranks, q->svc_ranks, s->n_ranks * sizeof(*s->ranks));
	r = uuid_from_text(q->pool, &s->pool);
	if (r == 0)
		r = pack_call(s, q);
	if (r == 0)
		r = loop_timer_new(e->loop, probe_all, s, &s->pause);
	if (r < 0) {
		release(s);
		return r;
	}
	s->cb              = cb;
	s->next            = e->pools->searches;
	e->pools->searches = s;
	loop_timer_start(s->pause, 0, 0);
	return 0;
}

void
eng_searches_cancel(struct engine *e)
{
	for (struct search *s = e->pools->searches, *next; s != NULL; s = next) {
		next = s->next;
		loop_timer_stop(s->pause);
		if (s->cb != NULL)
			finish(s, -DER_SHUTDOWN, NULL, 0);
	}
}
