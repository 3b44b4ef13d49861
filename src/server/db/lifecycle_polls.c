/*
 * What the state machine does with the result of a poll.
 *
 * Each decision tests one condition at a time and leaves its reason in the actions, for the log. The
 * rules are in other files: begin.c for a replica without a database, history.c and split_brain.c for
 * one with a copy, and takeover_vote.c for one with upstream's database.
 */
#include <assert.h>
#include <string.h>

#include "common/str.h"
#include "server/db/lifecycle_private.h"

/* Numbers of polls since the state was entered. */
#define QUICK_POLLS    150 /* A replica that waits polls more slowly after these. */
#define NOTICE_POLLS   10  /* It then logs what it waits for. */
#define LOST_POLLS     40  /* By then, a replica that no list names would have polled this one. */
#define ELECTION_POLLS 100 /* These first polls of a takeover are ELECTION_MS apart. */
#define ELECTION_MS    50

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

/* ---- what is remembered of the other replicas ---- */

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

struct srv_life_peer *
srv_life_find_or_add(struct srv_life *l, uint64_t host, const char *address)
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

/* Whether one of this host's replicas has a later database of the same system. */
static bool
has_successor(const struct srv_life *l, const struct srv_poll_result *r)
{
	for (const struct srv_report *p = r->reports; p < r->reports + r->n_reports; p++) {
		if (!p->is_listed || p->copy == NULL)
			continue;
		if (!srv_history_same_system(p->copy->generation.system_id,
					     l->generation.system_id))
			continue;
		if (p->copy->generation.number > l->generation.number)
			return true;
	}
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
	v->n_running = v->n_starting = v->n_away = v->n_blank = v->n_members = 0;
	for (size_t i = 0; i < r->n_reports; i++) {
		struct srv_life_peer *p =
		    srv_life_find_or_add(l, r->reports[i].host, r->reports[i].address);

		assert(p != NULL);
		remember(p, &r->reports[i]);
		if (p->host == l->paused_for && p->state == SRV_REPLICA_RUNNING)
			l->paused_for = 0;
		if (p->had_data)
			v->n_running++;
		else if (p->state == SRV_REPLICA_UNKNOWN)
			v->n_away++;
		else if (p->state == SRV_REPLICA_STARTING)
			v->n_starting++;
		else
			v->n_blank++;
		v->n_members += p->state == SRV_REPLICA_BLANK && r->reports[i].system_id != 0;
	}
	v->has_successor  = has_successor(l, r);
	v->is_bootstrap   = e->host.is_bootstrap;
	v->has_rank       = e->host.has_rank;
	v->is_replacement = e->host.replaces_rank;
	l->all_blank      = v->n_blank == r->n_reports;
	/* Such a format belongs to an existing system, also once the engine has its rank. */
	if (e->host.was_replaced)
		v->is_fresh = false;
}

static void
poll_again(struct srv_life_turn *t)
{
	srv_life_wake_in(t, ++t->l->view.rounds <= QUICK_POLLS ? SRV_LIFE_QUICK_MS
							       : SRV_LIFE_WAITING_MS);
}

/* Enters a state because of a decision. */
static void
enter_because(struct srv_life_turn *t, enum srv_life_state to, const char *reason)
{
	t->actions.reason = reason;
	srv_life_enter(t, to);
}

/* Makes the generation of that replica the one that this replica is going to receive. */
static void
set_target(struct srv_life *l, const struct srv_report *source)
{
	assert(source->state == SRV_REPLICA_RUNNING && source->copy != NULL);
	l->target = source->copy->generation;
	set_address(l->winner, source->address);
}

/* ---- a replica without a copy ---- */

/* Ranks a replica as the source of the database. 0 means that it cannot or must not send it. */
static unsigned
preference(struct srv_life_turn *t, const struct srv_report *p)
{
	const struct srv_poll_result *r = t->e->result;
	size_t                        index;
	bool                          is_adopted;

	if (p->state != SRV_REPLICA_RUNNING || !p->is_leader)
		return 0;
	index = (size_t)(p->copy - r->copies);
	if (srv_history_must_discard(r->copies, r->n_copies, index).winner != NULL)
		return 0;
	/* A directory that was prepared for this generation outweighs the host's own identity. */
	is_adopted = t->l->generation.id == p->generation && p->generation != 0;
	if (!is_adopted &&
	    !srv_history_same_system(t->e->host.system_id, p->copy->generation.system_id)) {
		t->actions.notice = SRV_NOTICE_OTHER_SYSTEM;
		t->actions.peer   = p;
		return 0;
	}
	return 1U + is_adopted + (2U * p->copy->names_us);
}

/* Returns NULL if there is no such leader, or if leaders of two generations rank equally. */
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

/* What a poll means for a replica without a copy. */
struct outlook {
	const struct srv_report *leader;        /* It can send the database; may be NULL. */
	bool                     is_confirmed;  /* That leader has confirmed its leadership. */
	bool                     is_removed;    /* It says that a command removed this replica. */
	bool                     may_bootstrap; /* This replica may create a new database. */
};

static struct outlook
outlook_of(struct srv_life_turn *t)
{
	struct outlook o = {.leader        = leader_to_join(t),
			    .may_bootstrap = srv_begin_decide(&t->l->view) == SRV_BEGIN_ANEW};

	o.is_confirmed = o.leader != NULL && t->e->result->is_confirmed;
	o.is_removed   = o.is_confirmed && o.leader->membership == SRV_MEMBERSHIP_REMOVED;
	return o;
}

static void
decide_retired(struct srv_life_turn *t, const struct outlook *o)
{
	t->l->wake_ms = t->e->now_ms + SRV_LIFE_ROUTINE_MS;
	if (!o->is_confirmed || o->is_removed)
		return;
	t->l->next = SRV_LIFE_COMPARING;
	enter_because(t, SRV_LIFE_EXAMINING, "the leader no longer lists this replica as removed");
}

/* Why an open database without a log must be closed. NULL means that it goes on waiting for one. */
static const char *
reason_to_stop_receiving(const struct srv_life_turn *t, const struct outlook *o)
{
	if (t->l->state != SRV_LIFE_RECEIVING)
		return "the open database has no voters";
	if (o->is_removed)
		return srv_discard_reason_text(SRV_DISCARD_REMOVED);
	if (o->may_bootstrap)
		return "no replica has a database to send any more";
	if (t->actions.notice == SRV_NOTICE_OTHER_SYSTEM)
		return "the leader belongs to another system";
	if (o->leader != NULL && o->leader->generation != t->l->generation.id)
		return "the leader has another generation than the one that was expected";
	return NULL;
}

static void
decide_receiving(struct srv_life_turn *t, const struct outlook *o)
{
	t->actions.reason = reason_to_stop_receiving(t, o);
	if (t->actions.reason != NULL)
		srv_life_close(t, SRV_LIFE_EXAMINING);
}

/* Whether there has been a database, and no replica has it any more. */
static bool
is_database_lost(const struct srv_life *l)
{
	if (l->view.rounds < LOST_POLLS || !l->all_blank)
		return false;
	if (l->view.is_replacement)
		return true;
	if (l->view.is_fresh)
		return false;
	return l->view.had_database || l->view.has_rank;
}

static enum srv_life_notice
why_it_waits(const struct srv_life *l)
{
	if (is_database_lost(l))
		return SRV_NOTICE_LOST;
	if (l->view.is_bootstrap && l->view.is_fresh && l->view.n_running == 0 &&
	    l->view.n_members > 0 && l->view.rounds >= LOST_POLLS)
		return SRV_NOTICE_MEMBERS;
	return SRV_NOTICE_WAITING;
}

static void
decide_blank(struct srv_life_turn *t, const struct outlook *o)
{
	struct srv_life *l = t->l;

	assert(l->state == SRV_LIFE_BLANK && l->view.found == SYS_DB_NOTHING);
	if (o->is_removed) {
		enter_because(t, SRV_LIFE_RETIRED, srv_discard_reason_text(SRV_DISCARD_REMOVED));
	} else if (o->may_bootstrap) {
		assert(l->view.is_bootstrap && !l->view.is_replacement);
		assert(l->view.n_running == 0);
		enter_because(
		    t, SRV_LIFE_BOOTSTRAPPING,
		    "it is the first host of mgmt_svc_replicas, and no replica reports one");
	} else if (o->leader != NULL) {
		set_target(l, o->leader);
		l->catch_up_index = o->leader->copy->applied_index;
		enter_because(t, SRV_LIFE_ADOPTING, "a leader can send the database");
	} else if (t->actions.notice == SRV_NOTICE_NONE && l->view.rounds >= NOTICE_POLLS) {
		t->actions.notice = why_it_waits(l);
	}
}

static void
decide_without_copy(struct srv_life_turn *t)
{
	struct outlook o = outlook_of(t);

	assert(!t->e->result->has_own);
	if (o.is_confirmed)
		t->actions.replicas_from = o.leader;
	poll_again(t);
	if (t->l->state == SRV_LIFE_RETIRED)
		decide_retired(t, &o);
	else if (srv_life_is_open(t->l))
		decide_receiving(t, &o);
	else
		decide_blank(t, &o);
}

/* ---- a copy that is not open yet ---- */

static void
decide_unmounted(struct srv_life_turn *t)
{
	if (t->l->all_blank)
		srv_life_wake_in(t, SRV_LIFE_ROUTINE_MS);
	else if (t->l->view.n_starting == 0)
		srv_life_wake_in(t, SRV_LIFE_WAITING_MS);
	else
		poll_again(t);
}

static void
decide_unlisted(struct srv_life_turn *t)
{
	const struct srv_begin_view *v = &t->l->view;

	assert(v->found == SYS_DB_UNLISTED);
	switch (srv_begin_decide(v)) {
	case SRV_BEGIN_AS_IT_IS:
		enter_because(t, SRV_LIFE_OPENING,
			      "another replica has a database to compare this copy with");
		break;
	case SRV_BEGIN_ANEW:
		assert(v->n_running == 0);
		enter_because(t, SRV_LIFE_MOVING,
			      "it had one replica, and no replica reports a database");
		break;
	case SRV_BEGIN_REFUSE:
		t->actions.notice = SRV_NOTICE_UNLISTED;
		enter_because(t, SRV_LIFE_FAILED,
			      "mgmt_svc_replicas names none of the other replicas of this copy");
		break;
	default:
		poll_again(t);
	}
}

static void
convert_upstream(struct srv_life_turn *t)
{
	const struct srv_vote *vote = &t->l->vote;

	/* A replica that has voted for another one must not convert too. */
	assert(vote->n_replicas == 1 || vote->own.is_candidate);
	enter_because(
	    t, SRV_LIFE_CONVERTING,
	    vote->n_replicas == 1
		? "it is the only replica"
		: "it has the newest log, and every replica that reports one voted for it");
}

/* `converter` is the address in one of the reports. */
static void
discard_upstream(struct srv_life_turn *t, const char *converter)
{
	const struct srv_poll_result *r      = t->e->result;
	const struct srv_report      *leader = NULL;

	for (size_t i = 0; i < r->n_reports; i++)
		if (r->reports[i].address == converter)
			leader = &r->reports[i];
	assert(leader != NULL && leader->is_leader);
	set_target(t->l, leader);
	t->l->reason = SRV_DISCARD_TAKEOVER;
	enter_because(t, SRV_LIFE_SETTING_ASIDE, srv_discard_reason_text(SRV_DISCARD_TAKEOVER));
}

static void
decide_takeover(struct srv_life_turn *t)
{
	struct srv_life    *l = t->l;
	struct mig_decision d =
	    srv_vote_step(&l->vote, t->e->host.address, t->e->result, t->e->now_ms);

	t->actions.election = d;
	if (d.step == MIG_CONVERT) {
		convert_upstream(t);
	} else if (d.step == MIG_FOLLOW) {
		discard_upstream(t, d.peer);
	} else {
		t->actions.notice = SRV_NOTICE_TAKEOVER;
		srv_life_wake_in(t, ++l->view.rounds <= ELECTION_POLLS ? ELECTION_MS
								       : SRV_LIFE_QUICK_MS);
	}
}

/* ---- discarding an open copy ---- */

/* Closes the copy and sets it aside. The replica then receives the generation of `winner`, or its own. */
static void
discard(struct srv_life_turn *t, enum srv_discard_reason reason, const struct srv_report *winner)
{
	struct srv_life *l = t->l;

	assert(t->e->result->has_own);
	assert(reason == SRV_DISCARD_LOG ? l->state == SRV_LIFE_DIVERGED : srv_life_is_open(l));
	assert((winner == NULL) == (reason == SRV_DISCARD_CONTENT));
	l->reason    = reason;
	l->target    = l->generation;
	l->winner[0] = '\0';
	if (winner != NULL)
		set_target(l, winner);
	t->actions.reason = srv_discard_reason_text(reason);
	srv_life_close(t, SRV_LIFE_SETTING_ASIDE);
}

/* Each discard_if function returns whether it has discarded the copy. */
static bool
discard_if_replaced(struct srv_life_turn *t)
{
	const struct srv_poll_result *r = t->e->result;
	struct srv_discard            d = srv_history_must_discard(r->copies, r->n_copies, 0);

	t->actions.keep_reason = d.keep_reason;
	if (d.winner == NULL)
		return false;
	assert(d.reason == SRV_DISCARD_SUCCESSOR || d.reason == SRV_DISCARD_CHOICE);
	/* If this copy never served, a running engine may have joined the winner already. */
	t->actions.restart_engines = t->l->has_served;
	t->actions.reset_replicas  = true;
	discard(t, d.reason, report_of(r, d.winner));
	return true;
}

static bool
discard_if_not_a_member(struct srv_life_turn *t, const struct srv_report *leader)
{
	const struct srv_poll_result *r = t->e->result;

	if (leader == NULL)
		return false;
	/* A replica that still receives the log may be needed to commit its own removal. */
	if (r->copies[0].leader != 0)
		return false;
	/* A deposed leader can report an outdated group. */
	if (!r->is_confirmed)
		return false;
	t->actions.replicas_from = leader;
	if (leader->membership == SRV_MEMBERSHIP_REMOVED) {
		discard(t, SRV_DISCARD_REMOVED, leader);
		return true;
	}
	if (leader->membership != SRV_MEMBERSHIP_NONE)
		return false;
	/* The leader may be about to add this replica. */
	if (!r->is_silent || !t->l->has_served)
		return false;
	assert(srv_history_same_group(leader->copy, &r->copies[0]));
	discard(t, SRV_DISCARD_EXPELLED, leader);
	return true;
}

static bool
discard_if_outvoted(struct srv_life_turn *t, enum srv_content content)
{
	if (content != SRV_CONTENT_OUTVOTED)
		return false;
	/* One mismatch proves nothing: a checksum may be taken while a snapshot is installed. */
	if (t->l->mismatches < 2)
		return false;
	discard(t, SRV_DISCARD_CONTENT, NULL);
	return true;
}

/* ---- a replica with an open copy ---- */

/* Whether p leads this replica's group, or has removed this replica from it. */
static bool
is_own_leader(const struct srv_report *p, const struct srv_copy *own)
{
	if (p->state != SRV_REPLICA_RUNNING || !p->is_leader)
		return false;
	if (srv_history_same_group(p->copy, own))
		return true;
	/* After removals, the leader's group can have too few of this copy's voters to look the same. */
	if (p->membership != SRV_MEMBERSHIP_REMOVED)
		return false;
	return p->generation != 0 && p->generation == own->generation.id;
}

static const struct srv_report *
own_leader(const struct srv_poll_result *r)
{
	assert(r->has_own);
	for (const struct srv_report *p = r->reports; p < r->reports + r->n_reports; p++)
		if (is_own_leader(p, &r->copies[0]))
			return p;
	return NULL;
}

static void
record_conflicts(struct srv_life *l, const struct srv_poll_result *r)
{
	for (size_t i = 1; i < r->n_copies; i++) {
		const struct srv_copy *c = &r->copies[i];
		struct srv_life_peer  *p = srv_life_find_or_add(l, c->host, "");

		assert(p != NULL); /* record_reports() has added it. */
		p->in_conflict    = srv_history_conflict(r->copies, r->n_copies, i);
		p->is_other_group = c->generation.id == r->copies[0].generation.id &&
				    !srv_history_same_group(c, &r->copies[0]);
		p->is_left_out = srv_history_leaves_out(&r->copies[0], c);
	}
}

/* Whether an administrator has chosen this replica's group. Two choices at once cancel each other. */
static bool
is_own_group_chosen(const struct srv_poll_result *r)
{
	bool is_chosen = false;

	for (const struct srv_copy *c = r->copies; c < r->copies + r->n_copies; c++) {
		if (!c->chosen)
			continue;
		if (!srv_history_same_group(c, &r->copies[0]))
			return false;
		is_chosen = true;
	}
	return is_chosen;
}

static void
record_split_brain(struct srv_life *l, const struct srv_poll_result *r)
{
	const struct sys_generation *own        = &r->copies[0].generation;
	uint64_t                     running_id = l->split_brain.other_running_id;

	/* A chosen copy takes the hosts of a database that has stopped. */
	if (is_own_group_chosen(r))
		running_id = 0;
	for (size_t i = 1; i < r->n_copies; i++) {
		struct db_ref other = sys_generation_ref(&r->copies[i].generation);

		/* If a replica has that database, history.c decides, whether it runs or not. */
		if (other.id == running_id)
			running_id = 0;
		if (r->copies[i].generation.system_id != own->system_id)
			continue;
		if (db_ref_differs(other, sys_generation_ref(own)))
			l->other_number = MAX(l->other_number, other.number);
	}
	l->split_brain  = srv_split_brain_assess(r->members, r->n_members, own, running_id);
	l->other_number = MAX(l->other_number, l->split_brain.other_number);
}

/*
 * Hosts move only to a higher number. A chosen replica therefore raises its number above those of all
 * other databases, and the rest of its group copies that. Returns whether the number is raised.
 */
static bool
raise_number_if_due(struct srv_life_turn *t)
{
	struct srv_life              *l        = t->l;
	const struct srv_poll_result *r        = t->e->result;
	const struct srv_copy        *own      = &r->copies[0];
	uint32_t                      number   = own->generation.number;
	uint32_t                      in_group = number;

	assert(number == l->generation.number);
	if (own->chosen && is_own_group_chosen(r) && l->other_number > 0)
		number = MAX(number, l->other_number + 1);
	for (size_t i = 1; i < r->n_copies; i++)
		if (srv_history_same_group(&r->copies[i], own))
			in_group = MAX(in_group, r->copies[i].generation.number);
	if (MAX(number, in_group) == l->generation.number)
		return false;
	t->actions.reason = number > in_group ? "an administrator chose this database"
					      : "another replica of its group has that number";
	l->target         = l->generation;
	l->target.number  = MAX(number, in_group);
	srv_life_close(t, SRV_LIFE_AMENDING);
	return true;
}

/* Why the copy must not serve. NULL means that it may. */
static const char *
reason_to_fence(const struct srv_life *l, const struct srv_poll_result *r)
{
	if (l->split_brain.is_superseded && !is_own_group_chosen(r))
		return l->split_brain.reason;
	/* A takeover that no majority has yet accepts no changes, and must be able to add replicas. */
	if (r->awaits_majority)
		return NULL;
	if (srv_history_may_serve(r->copies, r->n_copies, r->n_reports + 1))
		return NULL;
	return "another replica has a different database, and this one has no majority";
}

static void
serve_or_fence(struct srv_life_turn *t, enum srv_content content)
{
	struct srv_life    *l      = t->l;
	const char         *reason = reason_to_fence(l, t->e->result);
	enum srv_life_state to     = SRV_LIFE_SERVING;

	if (reason != NULL) {
		to = SRV_LIFE_FENCED;
	} else if (content == SRV_CONTENT_OUTVOTED) {
		to     = l->state == SRV_LIFE_FENCED ? SRV_LIFE_FENCED : SRV_LIFE_COMPARING;
		reason = "its checksum differs from the majority's, and the next poll decides";
	} else {
		reason = "no replica or member has a database that stops this one";
	}
	t->actions.reason = reason;
	if (to != l->state)
		srv_life_enter(t, to);
}

static void
decide_with_copy(struct srv_life_turn *t)
{
	struct srv_life              *l           = t->l;
	const struct srv_poll_result *r           = t->e->result;
	const struct srv_report      *leader      = own_leader(r);
	enum srv_content              content     = srv_history_content(r->copies, r->n_copies);
	bool                          was_serving = l->state == SRV_LIFE_SERVING;

	assert(srv_life_is_open(l));
	l->generation = r->copies[0].generation;
	if (l->state == SRV_LIFE_RECEIVING)
		srv_life_enter(t, SRV_LIFE_SERVING);
	l->mismatches = content == SRV_CONTENT_GOOD ? 0 : l->mismatches + 1;
	record_split_brain(l, r);

	if (discard_if_replaced(t))
		return;
	if (discard_if_not_a_member(t, leader))
		return;
	if (discard_if_outvoted(t, content))
		return;
	if (raise_number_if_due(t))
		return;

	record_conflicts(l, r);
	t->actions.conflicts_known = true;
	if (l->state != SRV_LIFE_SERVING && leader != NULL)
		l->catch_up_index = leader->copy->applied_index;
	serve_or_fence(t, content);

	if (l->mismatches > 1)
		t->actions.notice = SRV_NOTICE_DISPUTED;
	else if (!r->is_silent)
		t->actions.notice = SRV_NOTICE_ALL_WELL;
	else if (leader == NULL && was_serving)
		t->actions.notice = SRV_NOTICE_NO_LEADER;

	if (l->mismatches == 1)
		srv_life_wake_in(t, SRV_LIFE_QUICK_MS);
	else if (srv_life_has_conflict(l) || l->split_brain.exists)
		srv_life_wake_in(t, SRV_LIFE_WAITING_MS);
	else
		srv_life_wake_in(t, SRV_LIFE_ROUTINE_MS);
}

/*
 * A leader has contradicted committed entries. They are discarded only for the leader of this replica's
 * own group. A leader of another group loses its raft link when the copy is opened again.
 */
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
	if (srv_life_has_conflict(t->l)) {
		t->actions.reason =
		    "the copy is kept, because it is in a conflict with another group";
		srv_life_close(t, SRV_LIFE_EXAMINING);
	} else if (t->l->view.rounds >= NOTICE_POLLS) {
		t->actions.reason = "the copy is kept, because its own group has no leader";
		srv_life_close(t, SRV_LIFE_EXAMINING);
	} else {
		poll_again(t);
	}
}

/* ---- the event ---- */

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
	if (l->state == SRV_LIFE_UNMOUNTED)
		decide_unmounted(t);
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
