/*
 * One request to many ranks, the answers collected.
 */
#include "engine/ranks.h"

#include <string.h>

#include "common/deadline.h"
#include "common/der.h"
#include "common/message_bytes.h"
#include "common/str.h"
#include "common/version.h"
#include "engine/elog.h"
#include "engine/opcodes.h"
#include "engine/pools.h"

#define MAP_PAUSE_MS 50

struct question {
	struct engine     *e;
	eng_answers_cb     cb;
	void              *arg;
	size_t             n;
	size_t             waiting;
	struct eng_answer *answers;
	uint64_t           end_ms;
	size_t             len; /* of the packed request */
	uint8_t           *request;
};

/* One rank's place in a question. */
struct eng_asked {
	struct question   *q;
	size_t             i;
	struct loop_timer *pause; /* before it is asked again */
	struct eng_asked  *next;  /* of those that wait for that */
};

int32_t
eng_status_of_call(int err)
{
	switch (err) {
	case -EHOSTUNREACH:
		return -DER_UNREACH;
	case -ESTALE:
		return -DER_GRPVER;
	case -EXDEV:
		return -DER_OOG;
	case -EOPNOTSUPP:
		return -DER_UNREG;
	case -EMSGSIZE:
		return -DER_OVERFLOW;
	default:
		return der_from_errno(err);
	}
}

int32_t
eng_check_asker(const struct engine *e, const struct fab_request *req)
{
	const char *from = fab_request_from(req);

	if (!fab_request_check_member(req)) /* the key comes with the rank */
		return e->group.rank == DAOS_RANK_NIL ? -DER_GRPVER : -DER_NO_PERM;
	if (eng_group_has_uri(&e->group, from) || str_eq(from, fab_node_uri(e->fabric)))
		return 0;
	if (fab_request_group_version(req) > e->group.version)
		return -DER_GRPVER;
	eng_log(mgmt, WARN, "%s is no rank of the group: its request is refused", from);
	return -DER_NO_PERM;
}

int32_t
eng_answers_status(const struct eng_answer *answers, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (answers[i].status != 0)
			return answers[i].status;
	return 0;
}

static void
question_free(struct question *q)
{
	free(q->request);
	free(q->answers);
	free(q);
}

static void
finish(void *arg)
{
	struct question *q = arg;

	if (--q->waiting > 0)
		return;
	q->cb(q->answers, q->n, q->arg);
	for (size_t i = 0; i < q->n; i++)
		if (q->answers[i].resp != NULL)
			eng__shard_resp__free_unpacked(q->answers[i].resp, NULL);
	question_free(q);
}

static void
asked_free(struct eng_asked *a)
{
	(void)loop_timer_free(a->pause); /* always NULL */
	free(a);
}

static void answered(int err, int32_t status, const void *data, size_t len, void *arg);

/* 0: answered() will be called. */
static int32_t
send_to(struct eng_asked *a)
{
	struct question   *q    = a->q;
	uint32_t           rank = q->answers[a->i].rank;
	const char        *uri  = eng_group_uri(&q->e->group, rank);
	uint64_t           now  = loop_now_ms(q->e->loop);
	struct swim_update known;
	int                r;

	if (uri == NULL)
		return -DER_OOG;
	if (swim_lookup(q->e->swim, rank, &known) == 0 && known.state == SWIM_DEAD)
		return -DER_UNREACH;
	r = fab_call(q->e->fabric, uri, ENG_OP_SHARD, q->request, q->len,
		     deadline_limit_ms(q->end_ms, now), answered, a);
	return r < 0 ? eng_status_of_call(r) : 0;
}

/* It waits no longer: 0: a call is under way, else its answer. */
static void
go_on(struct eng_asked *a, int32_t status)
{
	struct question   *q = a->q;
	struct eng_asked **p = &q->e->pools->paused;

	while (*p != a)
		p = &(*p)->next;
	*p                      = a->next;
	q->answers[a->i].status = status;
	if (status == 0)
		return;
	asked_free(a);
	finish(q);
}

static void
ask_again(struct loop_timer *t, void *arg)
{
	go_on(arg, send_to(arg));
}

void
eng_questions_cancel(struct engine *e)
{
	while (e->pools->paused != NULL)
		go_on(e->pools->paused, -DER_SHUTDOWN);
}

/* The group's map is on its way to a rank that does not know this one yet. */
static bool
waits_for_map(struct eng_asked *a, int32_t status)
{
	struct engine *e = a->q->e;

	if (status != -DER_GRPVER || e->state == ENG_STATE_STOPPING ||
	    loop_now_ms(e->loop) >= a->q->end_ms ||
	    (a->pause == NULL && loop_timer_new(e->loop, ask_again, a, &a->pause) < 0))
		return false;
	loop_timer_start(a->pause, MAP_PAUSE_MS, 0);
	a->next          = e->pools->paused;
	e->pools->paused = a;
	return true;
}

static void
answered(int err, int32_t status, const void *data, size_t len, void *arg)
{
	struct eng_asked  *a  = arg;
	struct question   *q  = a->q;
	struct eng_answer *to = &q->answers[a->i];

	if (err < 0) {
		to->status = eng_status_of_call(err);
	} else if (status != 0) {
		to->status = status;
	} else {
		to->resp   = eng__shard_resp__unpack(NULL, len, data);
		to->status = to->resp != NULL ? to->resp->status : -DER_PROTO;
	}
	if (to->status != 0)
		eng_debug(mgmt, MGMT, "rank %u: %s", to->rank, der_name(to->status));
	if (waits_for_map(a, to->status)) {
		if (to->resp != NULL)
			eng__shard_resp__free_unpacked(TAKE_PTR(to->resp), NULL);
		return;
	}
	asked_free(a);
	finish(q);
}

static int32_t
ask_one(struct question *q, size_t i)
{
	struct eng_asked *a = malloc(sizeof(*a));
	int32_t           status;

	if (a == NULL)
		return -DER_NOMEM;
	*a     = (struct eng_asked){.q = q, .i = i};
	status = send_to(a);
	if (status != 0)
		asked_free(a);
	return status;
}

int
eng_ask_ranks(struct engine *e, const uint32_t *ranks, size_t n, const Eng__ShardReq *req,
	      uint64_t timeout_ms, eng_answers_cb cb, void *arg)
{
	struct question *q = calloc(1, sizeof(*q));

	if (q == NULL)
		return -ENOMEM;
	*q         = (struct question){.e       = e,
				       .cb      = cb,
				       .arg     = arg,
				       .n       = n,
				       .waiting = 1,
				       .answers = calloc(n + 1, sizeof(*q->answers)),
				       .end_ms  = loop_now_ms(e->loop) + timeout_ms};
	q->request = message_pack(&req->base, &q->len);
	if (q->request == NULL || q->answers == NULL || loop_post(e->loop, finish, q) < 0) {
		question_free(q);
		return -ENOMEM;
	}
	for (size_t i = 0; i < n; i++) {
		q->answers[i].rank   = ranks[i];
		q->answers[i].status = ask_one(q, i);
		q->waiting += q->answers[i].status == 0;
	}
	return 0;
}

void
eng_reply(struct fab_request *req, const ProtobufCMessage *resp)
{
	size_t                 len;
	_cleanup_(freep) void *buf = message_pack(resp, &len);

	/* A caller that has gone needs no answer. */
	(void)fab_request_reply(req, buf != NULL ? 0 : -DER_NOMEM, buf, len);
}
