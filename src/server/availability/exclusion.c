/* Runs failures.h: passes it reports and polls, and stores the exclusions that it decides. */
#include <assert.h>

#include "common/address.h"
#include "common/crc.h"
#include "common/deadline.h"
#include "common/log.h"
#include "common/str.h"
#include "common/sysprop.h"
#include "harness/harness.h"
#include "server/availability/availability_private.h"
#include "server/availability/engine_times.h"
#include "server/eventlog/eventlog.h"
#include "server/group/group.h"
#include "server/host/failures.h"

#define OWN_ENGINE_MS 10000
/*
 * These polls are half a timeout apart. A broadcast that waits for a dead rank delays the next by
 * one timeout.
 */
#define ISOLATION_POLLS 5

#define SPLIT_TEXT                                                                                 \
	"the fabric does not connect all engines: some consider others dead, but too few to "      \
	"exclude them, so pools with ranks on both sides are unavailable"

#define ISOLATION_TEXT                                                                             \
	"the fabric does not connect the leader's engine with the others: no engine of another "   \
	"host has got the group map from it"

struct commit {
	struct srv_availability *s;
	uint32_t                 rank;
	uint64_t                 incarnation;
};

static bool
may_exclude(const struct srv_availability *s)
{
	return srv_availability_db(s) != NULL &&
	       sysprop_policy_has(srv_self_heal_policy(s->deps.database), "exclude");
}

static enum sys_rank_state
state_of(uint32_t rank, const void *db)
{
	return sys_db_rank_state(db, rank);
}

static struct avail_failures_input
read_input(const struct srv_availability *s)
{
	const struct sys_db *db = srv_availability_db(s);

	return (struct avail_failures_input){.now_ms    = loop_now_ms(s->loop),
					     .next_poll = s->poller.next,
					     .members   = sys_db_members(db),
					     .state_of  = state_of,
					     .unproven  = &s->delivery.unproven,
					     .arg       = db};
}

/* Answers those who wait for polls up to this one. */
static void
wake_waiters(struct srv_exclusion *x, uint64_t poll, int err, const struct fault *f)
{
	while (x->waiters.n > 0 && x->waiters.v[0].poll <= poll) {
		struct srv_exclusion_waiter w = x->waiters.v[0];

		vec_remove(&x->waiters, 0);
		w.cb(err, f, w.arg);
	}
}

static void
report_split(struct srv_availability *s)
{
	const char *text = avail_failures_are_disputed(&s->exclusion.failures) ? SPLIT_TEXT : NULL;

	if (s->exclusion.isolated_polls >= ISOLATION_POLLS)
		text = ISOLATION_TEXT;
	if (text == NULL) {
		srv_failure_clear(SRV_FAILURE_FABRIC_SPLIT);
	} else if (!str_eq(srv_failure_text(SRV_FAILURE_FABRIC_SPLIT), text)) {
		srv_failure_log(SRV_FAILURE_FABRIC_SPLIT, "%s", text);
		srv_eventlog_note(s->deps.eventlog, "fabric_split", SRV_SEV_ERROR, "%s", text);
	}
}

void
srv_exclusion_reset(struct srv_availability *s)
{
	avail_failures_fini(&s->exclusion.failures);
	if (srv_availability_db(s) == NULL)
		s->exclusion.isolated_polls = 0;
	report_split(s);
	wake_waiters(&s->exclusion, UINT64_MAX, srv_availability_db(s) != NULL ? 0 : -ECANCELED,
		     NULL);
}

/* ---- verdicts ---- */

/* If the excluded engine is on this host, it may hang. Calls to it then fail at once. */
static void
fail_calls_to_engine(const struct commit *c)
{
	struct har_instance *i = har_harness_find_rank(c->s->deps.harness, c->rank);

	if (i != NULL && har_instance_incarnation(i) <= c->incarnation)
		har_instance_given_up(i);
}

static void
report_failure(struct srv_exclusion *x, uint32_t rank, int err, const struct fault *f)
{
	log_error("rank %u could not be excluded: %s", rank, strerror(-err));
	wake_waiters(x, UINT64_MAX, err, f);
}

static void
on_committed(int err, const struct fault *f, enum sys_event_verdict verdict, void *arg)
{
	_cleanup_(freep) struct commit *c = arg;
	struct srv_exclusion           *x = &c->s->exclusion;

	x->commits--;
	avail_failures_excluded(&x->failures, c->rank);
	if (err < 0) {
		report_failure(x, c->rank, err, f);
	} else if (verdict == SYS_EVENT_APPLY && srv_availability_db(c->s) != NULL) {
		fail_calls_to_engine(c);
		srv_group_update(c->s->deps.group, false);
	}
	if (x->commits == 0)
		wake_waiters(x, x->completed_poll, 0, NULL);
}

static void
exclude(struct srv_availability *s, const struct avail_failure_verdict *v)
{
	struct sys_db *db = srv_availability_db(s);
	struct commit *c  = malloc(sizeof(*c));
	int            r  = -ENOMEM;

	assert(v->tally.finding == SYS_FINDING_DEAD);
	if (c != NULL) {
		*c = (struct commit){s, v->rank, v->incarnation};
		r  = sys_db_rank_dead(db, c->rank, c->incarnation, on_committed, c);
	}
	if (r < 0) {
		free(c);
		avail_failures_excluded(&s->exclusion.failures, v->rank);
		report_failure(&s->exclusion, v->rank, r, NULL);
		return;
	}
	log_notice(
	    "excluding dead rank %u, which was %s: dead_votes=%zu alive_votes=%zu unknown=%zu",
	    v->rank, sys_rank_state_name(sys_db_rank_state(db, v->rank)), v->tally.dead_votes,
	    v->tally.alive_votes, v->tally.unknown);
	s->exclusion.commits++;
}

static void
apply(struct srv_availability *s, const struct avail_failure_verdict *v)
{
	if (v->tally.finding == SYS_FINDING_DEAD)
		exclude(s, v);
	else if (v->tally.finding == SYS_FINDING_WITHDRAWN)
		log_info("rank %u was reported dead, but no engine considers it dead now", v->rank);
	else
		log_notice(
		    "rank %u was reported dead but is not excluded, because too few hosts confirm "
		    "it: dead_votes=%zu alive_votes=%zu unknown=%zu; check the network, and "
		    "see " CMD_NAME("dmg system health") ". Only if the rank is gone: " CMD_HARM(
			EXCLUDE_RANKS, "dmg system exclude --ranks %u"),
		    v->rank, v->tally.dead_votes, v->tally.alive_votes, v->tally.unknown, v->rank);
}

void
srv_exclusion_polled(struct srv_availability *s, const struct avail_poll *poll)
{
	struct srv_exclusion         *x        = &s->exclusion;
	struct avail_failure_verdicts verdicts = {0};
	struct avail_failures_input   in;
	int                           r;

	if (!may_exclude(s)) {
		srv_exclusion_reset(s);
		return;
	}
	in = read_input(s);
	r  = avail_failures_judge(&x->failures, &in, poll, &verdicts);
	report_split(s);
	vec_foreach (&verdicts.list, verdict)
		apply(s, verdict);
	vec_fini(&verdicts.list);
	if (r < 0)
		wake_waiters(x, poll->number, r, NULL);
	if (poll->complete)
		x->completed_poll = MAX(x->completed_poll, poll->number);
	if (x->commits == 0)
		wake_waiters(x, x->completed_poll, 0, NULL);
}

/* ---- polls ---- */

static void
schedule_poll(struct srv_availability *s)
{
	const struct avail_failures *f   = &s->exclusion.failures;
	uint64_t                     now = loop_now_ms(s->loop);

	loop_timer_start(s->exclusion.timer, deadline_left_ms(f->poll_due_ms, now), 0);
}

static void
on_poll_due(struct loop_timer *t, void *arg)
{
	struct srv_availability    *s = arg;
	struct avail_failures_input in;
	int                         r;

	if (may_exclude(s))
		in = read_input(s);
	if (!may_exclude(s) || !avail_failures_poll(&s->exclusion.failures, &in)) {
		srv_exclusion_reset(s);
		return;
	}
	r = srv_rank_poll(s, AVAIL_POLL, NULL, NULL);
	if (r < 0) {
		log_error("the hosts cannot be asked for dead ranks: %s", strerror(-r));
		wake_waiters(&s->exclusion, UINT64_MAX, r, NULL);
	}
	schedule_poll(s);
}

/* ---- reports ---- */

static int
report(struct srv_availability *s, uint32_t rank, uint64_t incarnation, const uint32_t *sender)
{
	struct avail_failures_input in = read_input(s);
	int r = avail_failures_report(&s->exclusion.failures, &in, rank, incarnation, sender);

	schedule_poll(s);
	return r;
}

/* False for a sender that is not recognised: a host may call from another of its addresses. */
static bool
is_excluded_host(const struct srv_availability *s, const char *ip)
{
	struct sys_members ms    = sys_db_members(srv_availability_db(s));
	bool               known = false;

	for (size_t i = 0; i < ms.n; i++) {
		if (!address_has_host(ms.v[i]->addr, ip))
			continue;
		if (sys_member_may_vote(ms.v[i]))
			return false;
		known = true;
	}
	return known;
}

/* Servers that share this machine have one address and host name, so the process tells them apart. */
int
srv_rank_reported_dead(const struct srv_event *e, const char *legacy_ip, void *arg)
{
	struct srv_availability *s        = arg;
	bool                     loopback = legacy_ip != NULL && str_starts(legacy_ip, "127.");
	struct avail            *machine  = srv_availability_wake(s, s->term);
	uint32_t                 sender;

	if (machine != NULL)
		avail_rank_reported(machine, e->rank);
	if (!may_exclude(s))
		return 0;
	if (legacy_ip == NULL || (!loopback && is_excluded_host(s, legacy_ip)))
		return report(s, e->rank, e->incarnation, NULL);
	sender = crc32c(crc32c(0, legacy_ip, strlen(legacy_ip)), e->hostname, strlen(e->hostname));
	if (loopback)
		sender = crc32c(sender, &e->proc_id, sizeof(e->proc_id));
	return report(s, e->rank, e->incarnation, &sender);
}

int
srv_examine_ranks(const uint32_t *ranks, size_t n, sys_done_cb cb, void *cb_arg, void *arg)
{
	struct srv_availability *s = arg;
	int                      r = srv_availability_db(s) != NULL ? 0 : -ECANCELED;

	for (size_t i = 0; r == 0 && i < n; i++)
		r = report(s, ranks[i], 0, NULL);
	if (r == 0 && cb != NULL)
		r = vec_push(&s->exclusion.waiters,
			     (struct srv_exclusion_waiter){s->poller.next, cb, cb_arg});
	if (r == 0 && cb != NULL)
		loop_timer_start(s->exclusion.timer, 0, 0);
	return r;
}

/* ---- isolation: if no engine has ever reached the leader's, none reports a death ---- */

static void
schedule_map_poll(struct srv_availability *s)
{
	uint64_t rpc_ms = srv_engine_times(&s->deps).rpc_ms;

	if (!s->exclusion.map_has_left && !loop_timer_active(s->exclusion.map_timer))
		loop_timer_start(s->exclusion.map_timer, MAX(rpc_ms / 2, (uint64_t)5000), 0);
}

static bool
is_isolated(struct srv_availability *s, const struct avail_poll *poll)
{
	size_t n_here = 0, n_elsewhere = 0, n_without = 0;

	for (size_t i = 0; i < poll->n_hosts; i++)
		vec_foreach (&poll->hosts[i].engines, engine) {
			const struct sys_member *m =
			    sys_db_member(srv_availability_db(s), engine->rank);

			if (har_harness_find_rank(s->deps.harness, engine->rank) != NULL)
				n_here += engine->answered;
			else if (engine->answered)
				n_elsewhere++;
			else
				n_without += m != NULL && m->state == SYS_MEMBER_JOINED;
		}
	s->exclusion.map_has_left |= n_elsewhere > 0;
	return n_here > 0 && !s->exclusion.map_has_left && n_without > 0;
}

static void
on_map_polled(const struct avail_poll *poll, void *arg)
{
	struct srv_availability *s = arg;

	if (poll != NULL && is_isolated(s, poll)) {
		s->exclusion.isolated_polls++;
		schedule_map_poll(s);
	} else {
		s->exclusion.isolated_polls = 0;
	}
	report_split(s);
}

static void
on_map_poll_due(struct loop_timer *t, void *arg)
{
	if (srv_availability_db(arg) == NULL ||
	    srv_rank_poll(arg, AVAIL_POLL_MAP, on_map_polled, arg) < 0)
		on_map_polled(NULL, arg);
}

/* ---- a new leader ---- */

static void
on_own_view(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct srv_availability  *s = arg;
	Mgmt__GetGroupStatusResp *resp =
	    err == 0 ? mgmt__get_group_status_resp__unpack(NULL, len, body) : NULL;

	s->exclusion.inheriting =
	    resp == NULL || resp->status != 0 ||
	    srv_examine_ranks(resp->dead_ranks, resp->n_dead_ranks, NULL, NULL, s) < 0;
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
	struct srv_availability *s   = arg;
	Mgmt__GetGroupStatusReq  req = MGMT__GET_GROUP_STATUS_REQ__INIT;

	if (srv_availability_db(s) == NULL)
		return;
	schedule_map_poll(s);
	if (s->exclusion.inheriting)
		s->exclusion.inheriting =
		    har_harness_call(s->deps.harness, DRPC_MGMT_GROUP_STATUS_GET, &req.base,
				     OWN_ENGINE_MS, on_own_view, s, NULL) < 0;
}

static void
on_step_up(void *arg)
{
	struct srv_availability *s = arg;

	s->exclusion.inheriting   = true;
	s->exclusion.map_has_left = false;
}

int
srv_exclusion_init(struct srv_availability *s)
{
	return loop_timer_new(s->loop, on_poll_due, s, &s->exclusion.timer)
		   ?: loop_timer_new(s->loop, on_map_poll_due, s, &s->exclusion.map_timer)
		   ?: srv_db_subscribe(s->deps.database, SRV_DB_STEPPED_UP, on_step_up, s)
		   ?: srv_group_subscribe(s->deps.group, on_group_updated, s);
}
