/*
 * A suspect stays until it is excluded, starts again, or nobody accuses it. Each report starts a new
 * poll, also while an earlier one waits for a silent host. Polls are numbered, and a poll judges only
 * suspects that are older than itself.
 */
#include "server/mgmt/suspects.h"

#include <stdio.h>

#include "common/crc.h"
#include "common/log.h"
#include "server/eventlog/eventlog.h"
#include "server/group/group.h"
#include "server/host/failures.h"
#include "server/mgmt/mgmt_private.h"
#include "server/mgmt/witness_poll.h"
#include "system/reservation.h"

/* Durations on the monotonic clock. */
#define GAP_MS           50 /* between the starts of two polls */
#define GAP_PER_HOST_MS  2
#define REPEAT_MIN_MS    1000 /* without new reports */
#define REPEAT_MAX_MS    10000
#define JUDGE_MS         5 /* answers that arrive within this time are judged together */
#define NOTICE_MS        3000
#define OVERDUE_MS       10000
#define LEGACY_REPORT_MS 60000 /* such a report counts for this long */

#define SPLIT_TEXT                                                                                 \
	"the fabric has split into equal halves, whose engines hold each other dead; no rank is "  \
	"excluded, and pools with ranks in both halves are unavailable"

struct suspect {
	uint32_t        rank;
	uint64_t        incarnation;
	uint64_t        first_poll; /* that started after the first report */
	uint64_t        last_poll;  /* and after the latest */
	uint64_t        since_ms;
	struct rank_set legacy_senders; /* hashes */
	uint64_t        legacy_ms;      /* of the latest of their reports */
	bool            committing;
	bool            logged;
	bool            tied; /* all hosts answer, and exactly half of them accuse it */
};

struct round {
	struct srv_witnesses *poll;
	uint64_t              number;
};

struct waiter {
	uint64_t    poll;
	sys_done_cb cb;
	void       *arg;
};

struct srv_suspects {
	struct srv_mgmt *s;
	VEC(struct suspect) list;
	VEC(struct round) rounds;
	VEC(struct waiter) waiters;
	struct loop_timer *poll_timer;
	struct loop_timer *judge_timer;
	uint64_t           next_poll;
	uint64_t           completed_poll; /* the highest */
	uint64_t           poll_allowed_ms;
	uint64_t           reported_ms;
	size_t             commits;
	bool               inheriting; /* the new leader has not asked its own engine yet */
};

struct commit {
	struct srv_suspects *x;
	uint32_t             rank;
	uint64_t             incarnation;
};

/* NULL unless this server leads. */
static struct sys_db *
leading_db(const struct srv_suspects *x)
{
	const struct srv_mgmt *s = x->s;

	return x->poll_timer != NULL && !s->host->stopping && srv_db_is_leading(s->database)
		   ? srv_db_get(s->database)
		   : NULL;
}

static bool
may_exclude(const struct srv_suspects *x)
{
	return leading_db(x) != NULL &&
	       sysprop_policy_has(srv_self_heal_policy(x->s->database), "exclude");
}

static bool
is_excludable(const struct srv_suspects *x, uint32_t rank, uint64_t incarnation)
{
	struct sys_members ms = sys_db_members(leading_db(x));

	return sys_event_rank_dead(&ms, rank, incarnation) == SYS_EVENT_APPLY &&
	       !sys_db_rank_is_protected(leading_db(x), rank);
}

static struct suspect *
find_suspect(const struct srv_suspects *x, uint32_t rank)
{
	vec_foreach (&x->list, c)
		if (c->rank == rank)
			return c;
	return NULL;
}

static void
drop_suspect(struct srv_suspects *x, size_t index)
{
	rank_set_fini(&x->list.v[index].legacy_senders);
	vec_remove(&x->list, index);
}

/* Answers the waiters for polls up to this one. */
static void
wake_waiters(struct srv_suspects *x, uint64_t poll, int err, const struct fault *f)
{
	while (x->waiters.n > 0 && x->waiters.v[0].poll <= poll) {
		struct waiter w = x->waiters.v[0];

		vec_remove(&x->waiters, 0);
		w.cb(err, f, w.arg);
	}
}

/* The ranks of a single host can be tied for a moment while the news of its death spreads. */
static void
report_split(struct srv_suspects *x)
{
	const struct sys_db *db    = leading_db(x);
	struct sys_members   ms    = db != NULL ? sys_db_members(db) : (struct sys_members){0};
	const char          *first = NULL;
	bool                 split = false;

	vec_foreach (&x->list, c) {
		const struct sys_member *m = c->tied ? sys_members_by_rank(&ms, c->rank) : NULL;

		if (m != NULL && first == NULL)
			first = m->addr;
		split |= m != NULL && !str_eq(m->addr, first);
	}
	if (!split) {
		srv_failure_clear(SRV_FAILURE_FABRIC_SPLIT);
	} else if (str_empty(srv_failure_text(SRV_FAILURE_FABRIC_SPLIT))) {
		srv_failure_log(SRV_FAILURE_FABRIC_SPLIT, SPLIT_TEXT);
		srv_eventlog_note(x->s->eventlog, "fabric_split", SRV_SEV_ERROR, SPLIT_TEXT);
	}
}

static void
drop_all(struct srv_suspects *x)
{
	while (x->list.n > 0)
		drop_suspect(x, x->list.n - 1);
	vec_foreach (&x->rounds, round)
		srv_witnesses_free(round->poll);
	x->rounds.n = 0;
	srv_failure_clear(SRV_FAILURE_FABRIC_SPLIT);
	wake_waiters(x, UINT64_MAX, leading_db(x) != NULL ? 0 : -ECANCELED, NULL);
}

/* ---- excluding ---- */

/* An engine of this host may hang: calls to it should not wait for their deadline. */
static void
give_up_engine(struct srv_mgmt *s, const struct commit *c)
{
	struct har_instance *i = har_harness_find_rank(s->harness, c->rank);

	if (i != NULL && har_instance_incarnation(i) <= c->incarnation)
		har_instance_given_up(i);
}

static void
committed(int err, const struct fault *f, enum sys_event_verdict verdict, void *arg)
{
	_cleanup_(freep) struct commit *c       = arg;
	struct srv_suspects            *x       = c->x;
	struct suspect                 *suspect = find_suspect(x, c->rank);

	x->commits--;
	if (suspect != NULL)
		suspect->committing = false; /* the next poll finds it obsolete, or tries again */
	if (err < 0) {
		log_error("rank %u could not be excluded: %s", c->rank, strerror(-err));
		wake_waiters(x, UINT64_MAX, err, f);
	} else if (verdict == SYS_EVENT_APPLY && leading_db(x) != NULL) {
		give_up_engine(x->s, c);
		srv_group_update(x->s->group, false);
	}
	if (x->commits == 0)
		wake_waiters(x, x->completed_poll, 0, NULL);
}

static void
exclude(struct srv_suspects *x, struct suspect *suspect, const struct sys_ruling *ruling)
{
	struct commit *c = malloc(sizeof(*c));
	int            r = -ENOMEM;

	if (c != NULL) {
		*c = (struct commit){x, suspect->rank, suspect->incarnation};
		r  = sys_db_rank_dead(leading_db(x), c->rank, c->incarnation, committed, c);
	}
	if (r < 0) {
		log_error("rank %u could not be excluded: %s", suspect->rank, strerror(-r));
		free(c);
		wake_waiters(x, UINT64_MAX, r, NULL);
		return;
	}
	log_notice("excluding dead rank %u: accusing_hosts=%zu objecting=%zu unknown=%zu",
		   suspect->rank, ruling->accusing, ruling->objecting, ruling->unknown);
	suspect->committing = true;
	x->commits++;
}

/* ---- judging ---- */

static void
log_unconfirmed(struct suspect *c, const struct sys_ruling *ruling)
{
	log_notice(
	    "rank %u was reported dead but is not excluded, because too few hosts confirm it: "
	    "accusing_hosts=%zu objecting=%zu unknown=%zu; check the network, or run dmg "
	    "system exclude --ranks %u if the rank is gone",
	    c->rank, ruling->accusing, ruling->objecting, ruling->unknown, c->rank);
	c->logged = true;
}

/* Returns whether the rank stays a suspect. */
static bool
judge_suspect(struct srv_suspects *x, struct suspect *c, const struct round *round,
	      const struct sys_evidence *evidence)
{
	uint64_t              now = loop_now_ms(x->s->loop);
	struct sys_accusation a   = {.rank        = c->rank,
				     .incarnation = c->incarnation,
				     .overdue     = now - c->since_ms >= OVERDUE_MS};
	struct sys_ruling     ruling;

	if (c->committing || round->number < c->first_poll)
		return true;
	if (now - c->legacy_ms >= LEGACY_REPORT_MS)
		rank_set_fini(&c->legacy_senders);
	a.legacy_reports = rank_set_count(&c->legacy_senders);
	ruling           = sys_evidence_judge(evidence, &a);
	if (ruling.finding == SYS_FINDING_OBSOLETE || !is_excludable(x, c->rank, c->incarnation))
		return false;
	if (ruling.finding == SYS_FINDING_WITHDRAWN && round->number >= c->last_poll) {
		log_info("rank %u was reported dead, but no engine holds it dead now", c->rank);
		return false;
	}
	if (srv_witnesses_complete(round->poll))
		c->tied = ruling.finding == SYS_FINDING_UNCONFIRMED && ruling.unknown == 0 &&
			  ruling.accusing > 0 && ruling.accusing == ruling.objecting &&
			  now - c->since_ms >= NOTICE_MS;
	if (ruling.finding == SYS_FINDING_DEAD)
		exclude(x, c, &ruling);
	else if (!c->logged && srv_witnesses_complete(round->poll) &&
		 now - c->since_ms >= NOTICE_MS)
		log_unconfirmed(c, &ruling);
	return true;
}

static void
judge_round(struct srv_suspects *x, const struct round *round)
{
	struct sys_members        ms = sys_db_members(leading_db(x));
	size_t                    n;
	const struct sys_witness *hosts = srv_witnesses_get(round->poll, &n);
	struct sys_evidence      *evidence;

	if (sys_evidence_new(&ms, hosts, n, &evidence) < 0) {
		wake_waiters(x, round->number, -ENOMEM, NULL);
		return;
	}
	for (size_t i = x->list.n; i-- > 0;)
		if (!judge_suspect(x, &x->list.v[i], round, evidence))
			drop_suspect(x, i);
	sys_evidence_free(evidence);
}

static void
judge(struct loop_timer *t, void *arg)
{
	struct srv_suspects *x = arg;

	if (!may_exclude(x)) {
		drop_all(x);
		return;
	}
	for (size_t i = x->rounds.n; i-- > 0;) {
		struct round round = x->rounds.v[i];

		judge_round(x, &round);
		if (!srv_witnesses_complete(round.poll))
			continue;
		x->completed_poll = MAX(x->completed_poll, round.number);
		srv_witnesses_free(round.poll);
		vec_remove(&x->rounds, i);
	}
	report_split(x);
	if (x->commits == 0)
		wake_waiters(x, x->completed_poll, 0, NULL);
}

/* ---- polling ---- */

static void
on_answer(void *arg)
{
	struct srv_suspects *x = arg;

	if (!loop_timer_active(x->judge_timer))
		loop_timer_start(x->judge_timer, JUDGE_MS, 0);
}

static int
start_round(struct srv_suspects *x)
{
	struct sys_members ms    = sys_db_members(leading_db(x));
	struct round       round = {.number = x->next_poll++};
	size_t             n_hosts;
	int                r = vec_reserve(&x->rounds, x->rounds.n + 1);

	if (r == 0)
		r = srv_witnesses_poll(x->s->client, &ms, on_answer, x, &round.poll);
	if (r < 0)
		return r;
	x->rounds.v[x->rounds.n++] = round;
	(void)srv_witnesses_get(round.poll, &n_hosts);
	x->poll_allowed_ms = loop_now_ms(x->s->loop) + GAP_MS + GAP_PER_HOST_MS * n_hosts;
	return 0;
}

static void
drop_obsolete(struct srv_suspects *x)
{
	for (size_t i = x->list.n; i-- > 0;)
		if (!is_excludable(x, x->list.v[i].rank, x->list.v[i].incarnation))
			drop_suspect(x, i);
}

static void
poll_hosts(struct loop_timer *t, void *arg)
{
	struct srv_suspects *x     = arg;
	uint64_t             now   = loop_now_ms(x->s->loop);
	uint64_t             pause = MIN(now - x->reported_ms, (uint64_t)REPEAT_MAX_MS);
	int                  r;

	if (may_exclude(x))
		drop_obsolete(x);
	if (!may_exclude(x) || x->list.n == 0) {
		drop_all(x);
		return;
	}
	r = start_round(x);
	if (r < 0) {
		log_error("the hosts cannot be asked for dead ranks: %s", strerror(-r));
		wake_waiters(x, UINT64_MAX, r, NULL);
	}
	loop_timer_start(t, MAX(pause, (uint64_t)REPEAT_MIN_MS), 0);
}

static void
poll_soon(struct srv_suspects *x)
{
	uint64_t now = loop_now_ms(x->s->loop);

	x->reported_ms = now;
	loop_timer_start(x->poll_timer, x->poll_allowed_ms > now ? x->poll_allowed_ms - now : 0, 0);
}

/* ---- reports ---- */

/* incarnation 0: the one that joined last. *ret is NULL if the report is stale. -ENOMEM. */
static int
add_suspect(struct srv_suspects *x, uint32_t rank, uint64_t incarnation, struct suspect **ret)
{
	struct sys_members ms = sys_db_members(leading_db(x));
	struct suspect    *c  = find_suspect(x, rank);

	*ret = NULL;
	if (!is_excludable(x, rank, incarnation))
		return 0;
	if (incarnation == 0)
		incarnation = sys_members_by_rank(&ms, rank)->incarnation;
	if (c != NULL && c->incarnation < incarnation) { /* it has been alive in between */
		drop_suspect(x, (size_t)(c - x->list.v));
		c = NULL;
	}
	if (c == NULL) {
		if (vec_push(&x->list, (struct suspect){.rank        = rank,
							.incarnation = incarnation,
							.first_poll  = x->next_poll,
							.since_ms = loop_now_ms(x->s->loop)}) < 0)
			return -ENOMEM;
		c = &x->list.v[x->list.n - 1];
	}
	c->last_poll = x->next_poll;
	poll_soon(x);
	*ret = c;
	return 0;
}

/* False for a sender that is not recognised: a host may call from another of its addresses. */
static bool
is_excluded_host(const struct srv_suspects *x, const char *ip)
{
	struct sys_members ms    = sys_db_members(leading_db(x));
	bool               known = false;

	for (size_t i = 0; i < ms.n; i++) {
		if (!str_starts(ms.v[i]->addr, ip) || ms.v[i]->addr[strlen(ip)] != ':')
			continue;
		if (sys_member_may_testify(ms.v[i]))
			return false;
		known = true;
	}
	return known;
}

/* Servers that share this machine have one address and host name, so the process tells them apart. */
static int
add_legacy_report(struct srv_suspects *x, struct suspect *c, const struct srv_event *e,
		  const char *ip)
{
	bool     loopback = str_starts(ip, "127.");
	uint32_t sender   = crc32c(0, ip, strlen(ip));

	if (e->incarnation < c->incarnation || (!loopback && is_excluded_host(x, ip)))
		return 0;
	sender = crc32c(sender, e->hostname, strlen(e->hostname));
	if (loopback)
		sender = crc32c(sender, &e->proc_id, sizeof(e->proc_id));
	c->legacy_ms = loop_now_ms(x->s->loop);
	return rank_set_add(&c->legacy_senders, sender % RANK_MAX);
}

int
srv_suspects_report(struct srv_suspects *x, const struct srv_event *e, const char *legacy_ip)
{
	struct suspect *c = NULL;
	int             r = may_exclude(x) ? add_suspect(x, e->rank, e->incarnation, &c) : 0;

	return c != NULL && legacy_ip != NULL ? add_legacy_report(x, c, e, legacy_ip) : r;
}

static int
add_suspects(struct srv_suspects *x, const uint32_t *ranks, size_t n)
{
	struct suspect *c;
	int             r = 0;

	for (size_t i = 0; r == 0 && i < n; i++)
		r = add_suspect(x, ranks[i], 0, &c);
	return r;
}

int
srv_suspects_examine(struct srv_suspects *x, const uint32_t *ranks, size_t n, sys_done_cb cb,
		     void *arg)
{
	int r = leading_db(x) != NULL ? add_suspects(x, ranks, n) : -ECANCELED;

	if (r == 0)
		r = vec_push(&x->waiters, (struct waiter){x->next_poll, cb, arg});
	if (r == 0)
		poll_soon(x);
	return r;
}

void
srv_mgmt_examine_ranks(struct srv_mgmt *s, const struct rank_set *ranks)
{
	struct suspect *c;

	for (uint64_t rank = 0; may_exclude(s->suspects) && rank_set_next(ranks, &rank); rank++)
		if (add_suspect(s->suspects, (uint32_t)rank, 0, &c) < 0)
			log_error("no memory to examine rank %u", (uint32_t)rank);
}

/* ---- a new leader ---- */

static void
own_engine_answered(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct srv_suspects      *x = arg;
	Mgmt__GetGroupStatusResp *resp =
	    err == 0 ? mgmt__get_group_status_resp__unpack(NULL, len, body) : NULL;

	x->inheriting =
	    resp == NULL || resp->status != 0 ||
	    (may_exclude(x) && add_suspects(x, resp->dead_ranks, resp->n_dead_ranks) < 0);
	if (resp != NULL)
		mgmt__get_group_status_resp__free_unpacked(resp, NULL);
}

/*
 * Engines report a death once, and the previous leader may not have acted on it. An engine that has
 * just accepted the group map knows the present incarnations.
 */
static void
on_group_updated(void *arg)
{
	struct srv_suspects    *x   = arg;
	Mgmt__GetGroupStatusReq req = MGMT__GET_GROUP_STATUS_REQ__INIT;

	if (x->inheriting && leading_db(x) != NULL)
		x->inheriting =
		    har_harness_call(x->s->harness, DRPC_MGMT_GROUP_STATUS_GET, &req.base,
				     REPEAT_MAX_MS, own_engine_answered, x, NULL) < 0;
}

static void
on_step_up(void *arg)
{
	struct srv_suspects *x = arg;

	x->inheriting = true;
}

static void
on_step_down(void *arg)
{
	drop_all(arg);
}

/* ---- lifetime ---- */

int
srv_suspects_new(struct srv_mgmt *s, struct srv_suspects **ret)
{
	struct srv_suspects *x = calloc(1, sizeof(*x));
	int                  r;

	if (x == NULL)
		return -ENOMEM;
	*x = (struct srv_suspects){.s = s, .next_poll = 1};
	r  = loop_timer_new(s->loop, poll_hosts, x, &x->poll_timer);
	if (r == 0)
		r = loop_timer_new(s->loop, judge, x, &x->judge_timer);
	if (r == 0)
		r = srv_db_subscribe(s->database, SRV_DB_STEPPED_UP, on_step_up, x);
	if (r == 0)
		r = srv_db_subscribe(s->database, SRV_DB_STEPPED_DOWN, on_step_down, x);
	if (r == 0)
		r = srv_group_subscribe(s->group, on_group_updated, x);
	if (r < 0) {
		srv_suspects_detach(x);
		srv_suspects_free(x);
		return r;
	}
	*ret = x;
	return 0;
}

void
srv_suspects_detach(struct srv_suspects *x)
{
	if (x == NULL)
		return;
	x->poll_timer  = loop_timer_free(x->poll_timer);
	x->judge_timer = loop_timer_free(x->judge_timer);
	drop_all(x);
}

struct srv_suspects *
srv_suspects_free(struct srv_suspects *x)
{
	if (x != NULL) {
		vec_fini(&x->list);
		vec_fini(&x->rounds);
		vec_fini(&x->waiters);
		free(x);
	}
	return NULL;
}
