/*
 * What the state machine does with replies from the other replicas. The rules are elsewhere: begin.c for
 * a replica without a database, history.c for one with a copy, takeover_vote.c for upstream's.
 */
#include <assert.h>
#include <string.h>

#include "common/str.h"
#include "server/db/lifecycle_private.h"

#define QUICK_POLLS    150 /* of a replica that waits; later ones are slower */
#define NOTICE_POLLS   10  /* it says what it waits for from this round on */
#define LOST_POLLS     40  /* by then a replica that no list names would have called */
#define ELECTION_MS    50  /* between the first rounds of a takeover */
#define ELECTION_POLLS 100

static void
set_address(char to[SYS_ADDR_SIZE], const char *from)
{
	size_t len = strnlen(from, SYS_ADDR_SIZE - 1);

	memcpy(to, from, len);
	to[len] = '\0';
}

static const struct srv_report *
report_of(const struct srv_poll_result *r, const struct srv_copy *copy)
{
	for (size_t i = 0; i < r->n_reports; i++)
		if (r->reports[i].copy == copy)
			return &r->reports[i];
	assert(!"every other copy has a report");
	return NULL;
}

/* ---- what is remembered of the others ---- */

static void
remember(struct srv_life_peer *p, const struct srv_report *report)
{
	p->state          = report->state;
	p->in_conflict    = false;
	p->is_left_out    = false;
	p->is_other_group = false;
	p->is_caller      = p->is_caller && report->state == SRV_REPLICA_RUNNING;
	if (report->state == SRV_REPLICA_UNKNOWN || report->state == SRV_REPLICA_STARTING)
		return;
	p->had_data   = report->state != SRV_REPLICA_BLANK && report->state != SRV_REPLICA_NONE;
	p->generation = report->generation;
}

static struct srv_life_peer *
find_or_add(struct srv_life *l, uint64_t host, const char *address)
{
	const struct srv_life_peer *known = srv_life_find(l, host);
	struct srv_life_peer       *p;

	if (known != NULL)
		return &l->peers[known - l->peers];
	if (l->n_peers == SRV_PEERS_MAX)
		return NULL;
	p  = &l->peers[l->n_peers++];
	*p = (struct srv_life_peer){.host = host};
	set_address(p->address, address);
	return p;
}

static bool
was_polled(const struct srv_poll_result *r, uint64_t host)
{
	for (size_t i = 0; i < r->n_reports; i++)
		if (r->reports[i].host == host)
			return true;
	return false;
}

static bool
has_successor(const struct srv_life *l, const struct srv_poll_result *r)
{
	for (const struct srv_report *p = r->reports; p < r->reports + r->n_reports; p++)
		if (p->is_listed && p->copy != NULL &&
		    p->copy->generation.number > l->generation.number &&
		    srv_history_same_system(p->copy->generation.system_id, l->generation.system_id))
			return true;
	return false;
}

static void
record_reports(struct srv_life *l, const struct srv_life_event *e)
{
	const struct srv_poll_result *r = e->result;
	struct srv_begin_view        *v = &l->view;

	for (size_t i = l->n_peers; i-- > 0;)
		if (!was_polled(r, l->peers[i].host))
			l->peers[i] = l->peers[--l->n_peers];
	v->n_running = v->n_starting = v->n_away = v->n_blank = 0;
	for (size_t i = 0; i < r->n_reports; i++) {
		struct srv_life_peer *p = find_or_add(l, r->reports[i].host, r->reports[i].address);

		assert(p != NULL);
		remember(p, &r->reports[i]);
		if (p->had_data)
			v->n_running++;
		else if (p->state == SRV_REPLICA_UNKNOWN)
			v->n_away++;
		else if (p->state == SRV_REPLICA_STARTING)
			v->n_starting++;
		else
			v->n_blank++;
	}
	v->has_successor  = has_successor(l, r);
	v->is_bootstrap   = e->host.is_bootstrap;
	v->has_rank       = e->host.has_rank;
	v->is_replacement = e->host.replaces_rank;
	l->all_blank      = v->n_blank == r->n_reports;
}

static void
poll_again(struct srv_life_turn *t)
{
	srv_life_wake_in(t, ++t->l->view.rounds <= QUICK_POLLS ? SRV_LIFE_QUICK_MS
							       : SRV_LIFE_WAITING_MS);
}

/* Whether a confirmed leader has answered that. Its list of replicas counts then. */
static bool
leader_says(struct srv_life_turn *t, const struct srv_report *leader,
	    enum srv_membership membership)
{
	if (leader == NULL || !t->e->result->is_confirmed)
		return false;
	t->actions.replicas_from = leader;
	return leader->membership == membership;
}

static void
set_target(struct srv_life *l, const struct srv_report *source)
{
	l->target = source->copy->generation;
	set_address(l->winner, source->address);
}

/* ---- without a database ---- */

/* How much speaks for getting the database from that replica; 0: it cannot or must not send it. */
static unsigned
preference(struct srv_life_turn *t, const struct srv_report *p)
{
	const struct srv_poll_result *r = t->e->result;
	bool                          adopted;

	if (p->state != SRV_REPLICA_RUNNING || !p->is_leader ||
	    srv_history_must_discard(r->copies, r->n_copies, (size_t)(p->copy - r->copies))
		    .winner != NULL)
		return 0;
	/* A copy that was set aside for this generation has settled which system the replica serves. */
	adopted = t->l->generation.id == p->generation && p->generation != 0;
	if (!adopted &&
	    !srv_history_same_system(t->e->host.system_id, p->copy->generation.system_id)) {
		t->actions.notice = SRV_NOTICE_OTHER_SYSTEM;
		t->actions.peer   = p;
		return 0;
	}
	return 1U + adopted + (2U * p->copy->names_us);
}

/* NULL if there is none, or if two have the same claim. */
static const struct srv_report *
leader_to_join(struct srv_life_turn *t)
{
	const struct srv_poll_result *r    = t->e->result;
	const struct srv_report      *best = NULL;
	unsigned                      most = 0;

	for (const struct srv_report *p = r->reports; p < r->reports + r->n_reports; p++) {
		unsigned m = preference(t, p);

		if (m > most)
			best = p;
		else if (m == most && best != NULL && p->generation != best->generation)
			best = NULL;
		most = MAX(most, m);
	}
	if (best != NULL)
		t->actions.notice = SRV_NOTICE_NONE;
	return best;
}

static void
decide_without_copy(struct srv_life_turn *t)
{
	struct srv_life         *l       = t->l;
	const struct srv_report *leader  = leader_to_join(t);
	bool                     removed = leader_says(t, leader, SRV_MEMBERSHIP_REMOVED);
	bool                     anew    = srv_begin_decide(&l->view) == SRV_BEGIN_ANEW;

	poll_again(t);
	if (l->state == SRV_LIFE_RETIRED) {
		l->wake_ms = t->e->now_ms + SRV_LIFE_ROUTINE_MS;
		if (t->actions.replicas_from != NULL && !removed) {
			l->next = SRV_LIFE_COMPARING;
			srv_life_enter(t, SRV_LIFE_EXAMINING);
		}
	} else if (srv_life_is_open(l)) {
		if (l->state != SRV_LIFE_RECEIVING || removed || anew ||
		    t->actions.notice == SRV_NOTICE_OTHER_SYSTEM ||
		    (leader != NULL && leader->generation != l->generation.id))
			srv_life_close(t, SRV_LIFE_EXAMINING);
	} else if (removed) {
		srv_life_enter(t, SRV_LIFE_RETIRED);
	} else if (anew) {
		srv_life_enter(t, SRV_LIFE_BOOTSTRAPPING);
	} else if (leader != NULL) {
		set_target(l, leader);
		l->catch_up_index = leader->copy->applied_index;
		srv_life_enter(t, SRV_LIFE_ADOPTING);
	} else if (t->actions.notice == SRV_NOTICE_NONE && l->view.rounds >= NOTICE_POLLS) {
		bool lost = l->view.rounds >= LOST_POLLS && l->all_blank &&
			    (l->view.is_replacement ||
			     (!l->view.is_fresh && (l->view.had_database || l->view.has_rank)));

		t->actions.notice = lost ? SRV_NOTICE_LOST : SRV_NOTICE_WAITING;
	}
}

static void
decide_unlisted(struct srv_life_turn *t)
{
	switch (srv_begin_decide(&t->l->view)) {
	case SRV_BEGIN_AS_IT_IS:
		srv_life_enter(t, SRV_LIFE_OPENING);
		break;
	case SRV_BEGIN_ANEW:
		srv_life_enter(t, SRV_LIFE_MOVING);
		break;
	case SRV_BEGIN_REFUSE:
		t->actions.notice = SRV_NOTICE_UNLISTED;
		srv_life_enter(t, SRV_LIFE_FAILED);
		break;
	default:
		poll_again(t);
	}
}

static void
decide_takeover(struct srv_life_turn *t)
{
	struct srv_life              *l = t->l;
	const struct srv_poll_result *r = t->e->result;
	struct mig_decision d = srv_vote_step(&l->vote, t->e->host.address, r, t->e->now_ms);

	t->actions.election = d;
	if (d.step == MIG_CONVERT) {
		srv_life_enter(t, SRV_LIFE_CONVERTING);
	} else if (d.step == MIG_FOLLOW) {
		for (size_t i = 0; i < r->n_reports; i++)
			if (r->reports[i].address == d.peer)
				set_target(l, &r->reports[i]);
		l->reason = SRV_DISCARD_TAKEOVER;
		srv_life_enter(t, SRV_LIFE_SETTING_ASIDE);
	} else {
		t->actions.notice = SRV_NOTICE_TAKEOVER;
		srv_life_wake_in(t, ++l->view.rounds <= ELECTION_POLLS ? ELECTION_MS
								       : SRV_LIFE_QUICK_MS);
	}
}

/* ---- with a copy ---- */

static void
discard(struct srv_life_turn *t, enum srv_discard_reason reason, const struct srv_report *winner)
{
	struct srv_life *l = t->l;

	l->reason    = reason;
	l->target    = l->generation;
	l->winner[0] = '\0';
	if (winner != NULL)
		set_target(l, winner);
	if (reason <= SRV_DISCARD_CHOICE) {
		/* An engine that has just started may have joined the winner already. */
		t->actions.restart_engines = l->has_served;
		t->actions.reset_replicas  = true;
		t->actions.replicas_from   = NULL;
	}
	srv_life_close(t, SRV_LIFE_SETTING_ASIDE);
}

/* The leader of this replica's generation. A removal counts even if it left that one alone. */
static const struct srv_report *
own_leader(const struct srv_poll_result *r)
{
	for (const struct srv_report *p = r->reports; p < r->reports + r->n_reports; p++)
		if (p->state == SRV_REPLICA_RUNNING && p->is_leader &&
		    (srv_history_same_group(p->copy, &r->copies[0]) ||
		     (p->membership == SRV_MEMBERSHIP_REMOVED && p->generation != 0 &&
		      p->generation == r->copies[0].generation.id)))
			return p;
	return NULL;
}

static void
record_conflicts(struct srv_life *l, const struct srv_poll_result *r)
{
	for (size_t i = 1; i < r->n_copies; i++) {
		const struct srv_copy *c = &r->copies[i];
		struct srv_life_peer  *p = find_or_add(l, c->host, "");

		p->in_conflict    = srv_history_conflict(r->copies, r->n_copies, i);
		p->is_other_group = c->generation.id == r->copies[0].generation.id &&
				    !srv_history_same_group(c, &r->copies[0]);
		p->is_left_out = srv_history_leaves_out(&r->copies[0], c);
	}
}

/* A database that a replica holds is compared by the rules for copies, whether it runs or not. */
static void
record_split_brain(struct srv_life *l, const struct srv_poll_result *r)
{
	const struct sys_generation *own     = &r->copies[0].generation;
	uint64_t                     running = l->split_brain.other_running_id;

	for (size_t i = 1; i < r->n_copies; i++) {
		struct db_ref other = sys_generation_ref(&r->copies[i].generation);

		running = other.id == running ? 0 : running;
		if (r->copies[i].generation.system_id == own->system_id &&
		    db_ref_differs(other, sys_generation_ref(own)))
			l->other_number = MAX(l->other_number, other.number);
	}
	l->split_brain  = srv_split_brain_assess(r->members, r->n_members, own, running);
	l->other_number = MAX(l->other_number, l->split_brain.other_number);
}

static bool
is_chosen(const struct srv_poll_result *r, bool own_group)
{
	for (size_t i = 0; i < r->n_copies; i++)
		if (r->copies[i].chosen &&
		    srv_history_same_group(&r->copies[i], &r->copies[0]) == own_group)
			return true;
	return false;
}

/* Two choices at once cancel each other. */
static bool
is_own_group_chosen(const struct srv_poll_result *r)
{
	return is_chosen(r, true) && !is_chosen(r, false);
}

/* A choice raises the number above every rival's, so that hosts change over. The others copy it. */
static uint32_t
due_number(const struct srv_life *l, const struct srv_poll_result *r)
{
	const struct srv_copy *own    = &r->copies[0];
	uint32_t               number = own->generation.number;

	if (own->chosen && is_own_group_chosen(r) && l->other_number > 0)
		number = MAX(number, l->other_number + 1);
	for (size_t i = 1; i < r->n_copies; i++)
		if (srv_history_same_group(&r->copies[i], own))
			number = MAX(number, r->copies[i].generation.number);
	return number;
}

/* Returns whether the copy is given up or amended. */
static bool
resolve_conflict(struct srv_life_turn *t, const struct srv_report *leader, enum srv_content content)
{
	struct srv_life              *l       = t->l;
	const struct srv_poll_result *r       = t->e->result;
	struct srv_discard            verdict = srv_history_must_discard(r->copies, r->n_copies, 0);
	/* A replica that still gets the log may be needed to confirm its own removal. */
	const struct srv_report *distant = r->copies[0].leader == 0 ? leader : NULL;

	if (verdict.winner != NULL) {
		discard(t, verdict.reason, report_of(r, verdict.winner));
	} else if (leader_says(t, distant, SRV_MEMBERSHIP_REMOVED)) {
		discard(t, SRV_DISCARD_REMOVED, leader);
	} else if (r->is_silent && l->has_served && leader_says(t, distant, SRV_MEMBERSHIP_NONE)) {
		discard(t, SRV_DISCARD_EXPELLED, leader);
	} else if (content == SRV_CONTENT_OUTVOTED && l->mismatches > 1) {
		discard(t, SRV_DISCARD_CONTENT, NULL);
	} else if (due_number(l, r) > l->generation.number) {
		l->target        = l->generation;
		l->target.number = due_number(l, r);
		srv_life_close(t, SRV_LIFE_AMENDING);
	}
	return l->state == SRV_LIFE_CLOSING;
}

static void
decide_with_copy(struct srv_life_turn *t)
{
	struct srv_life              *l           = t->l;
	const struct srv_poll_result *r           = t->e->result;
	const struct srv_report      *leader      = own_leader(r);
	enum srv_content              content     = srv_history_content(r->copies, r->n_copies);
	bool                          was_serving = l->state == SRV_LIFE_SERVING;
	enum srv_life_state           to          = SRV_LIFE_SERVING;

	assert(r->has_own && srv_life_is_open(l));
	l->generation = r->copies[0].generation;
	if (l->state == SRV_LIFE_RECEIVING)
		srv_life_enter(t, SRV_LIFE_SERVING);
	/* A checksum counts from the second round on: one may be taken while a snapshot is installed. */
	l->mismatches = content == SRV_CONTENT_GOOD ? 0 : l->mismatches + 1;
	if (is_own_group_chosen(r))
		l->split_brain.other_running_id = 0;
	record_split_brain(l, r);
	if (resolve_conflict(t, leader, content))
		return;
	record_conflicts(l, r);
	t->actions.conflicts_known = true;
	/* An unconfirmed takeover accepts no changes, and must be able to win a majority. */
	if ((!r->awaits_majority &&
	     !srv_history_may_serve(r->copies, r->n_copies, r->n_reports + 1)) ||
	    (l->split_brain.is_superseded && !is_own_group_chosen(r)))
		to = SRV_LIFE_FENCED;
	else if (content == SRV_CONTENT_OUTVOTED)
		to = l->state == SRV_LIFE_FENCED ? SRV_LIFE_FENCED : SRV_LIFE_COMPARING;
	if (l->state != SRV_LIFE_SERVING && leader != NULL)
		l->catch_up_index = leader->copy->applied_index;
	if (to != l->state)
		srv_life_enter(t, to);

	if (l->mismatches > 1)
		t->actions.notice = SRV_NOTICE_DISPUTED;
	else if (!r->is_silent)
		t->actions.notice = SRV_NOTICE_ALL_WELL;
	else if (leader == NULL && was_serving)
		t->actions.notice = SRV_NOTICE_NO_LEADER;
	if (l->mismatches == 1)
		srv_life_wake_in(t, SRV_LIFE_QUICK_MS);
	srv_life_wake_in(t, srv_life_has_conflict(l) || l->split_brain.exists
				? SRV_LIFE_WAITING_MS
				: SRV_LIFE_ROUTINE_MS);
}

/* Committed entries are given up only to this replica's own group. Another group loses its link. */
static void
decide_diverged(struct srv_life_turn *t)
{
	const struct srv_poll_result *r      = t->e->result;
	const struct srv_report      *leader = r->has_own ? own_leader(r) : NULL;

	if (leader != NULL && srv_history_same_group(leader->copy, &r->copies[0])) {
		discard(t, SRV_DISCARD_LOG, leader);
		return;
	}
	if (r->has_own)
		record_conflicts(t->l, r);
	if (srv_life_has_conflict(t->l) || t->l->view.rounds >= NOTICE_POLLS)
		srv_life_close(t, SRV_LIFE_EXAMINING);
	else
		poll_again(t);
}

/* ---- events ---- */

void
srv_life_on_polled(struct srv_life_turn *t)
{
	struct srv_life *l     = t->l;
	bool             stale = l->poll == SRV_POLL_STALE;

	l->poll = SRV_POLL_IDLE;
	if (stale) {
		srv_life_wake_in(t, 0);
		return;
	}
	record_reports(l, t->e);
	if (l->state == SRV_LIFE_UNMOUNTED && l->all_blank)
		srv_life_wake_in(t, SRV_LIFE_ROUTINE_MS);
	else if (l->state == SRV_LIFE_UNMOUNTED && l->view.n_starting == 0)
		srv_life_wake_in(t, SRV_LIFE_WAITING_MS);
	else if (l->state == SRV_LIFE_UNMOUNTED)
		poll_again(t);
	else if (l->state == SRV_LIFE_UNLISTED)
		decide_unlisted(t);
	else if (l->state == SRV_LIFE_TAKEOVER)
		decide_takeover(t);
	else if (l->state == SRV_LIFE_DIVERGED)
		decide_diverged(t);
	else if (t->e->result->has_own)
		decide_with_copy(t);
	else
		decide_without_copy(t);
}

void
srv_life_on_asked(struct srv_life_turn *t)
{
	struct srv_life             *l = t->l;
	const struct srv_life_asker *a = t->e->asker;
	uint64_t                     system_id =
            l->generation.system_id != 0 ? l->generation.system_id : t->e->host.system_id;
	uint64_t              generation = a->generation != NULL ? a->generation->id : 0;
	struct srv_life_peer *p          = NULL;

	assert(!a->has_data || a->generation != NULL);
	/* A replica of this system is heard even if no list here names it. */
	if (srv_life_find(l, a->host) != NULL ||
	    (a->has_data && !l->is_forced &&
	     srv_history_same_system(system_id, a->generation->system_id)))
		p = find_or_add(l, a->host, a->address);
	/* The leader asks a retired replica before it takes it back. */
	if (l->state == SRV_LIFE_RETIRED ||
	    (p != NULL && (p->state == SRV_REPLICA_UNKNOWN || a->chosen ||
			   (a->generation != NULL &&
			    (generation != p->generation || p->state == SRV_REPLICA_STARTING)))))
		l->wake_ms = MIN(l->wake_ms, l->polled_ms + SRV_LIFE_QUICK_MS);
	if (p == NULL || !a->has_data)
		return;
	p->is_caller =
	    !l->is_forced && srv_history_same_system(system_id, a->generation->system_id);
	if (p->had_data && p->generation == generation)
		return;
	/* It has a database that the last round did not show. */
	p->had_data   = true;
	p->generation = generation;
	p->state      = SRV_REPLICA_UNKNOWN;
	l->all_blank  = false;
	if (l->poll == SRV_POLL_RUNNING)
		l->poll = SRV_POLL_STALE;
	srv_life_wake_in(t, 0);
	if (l->state == SRV_LIFE_SERVING &&
	    sys_generation_covers(a->generation, l->generation.id, t->e->host.admin_ns))
		srv_life_enter(t, SRV_LIFE_COMPARING);
}
