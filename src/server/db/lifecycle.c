/*
 * The states, the allowed moves, and all events but the end of a poll. What follows from the answers
 * of the other replicas is in lifecycle_polls.c.
 *
 * The directory changes only in the busy states, one at a time, and is examined again afterwards.
 */
#include "server/db/lifecycle.h"

#include <assert.h>

#include "server/db/lifecycle_private.h"

#define TO(state) (1U << SRV_LIFE_##state)
/* Any state but SUSPENDED can close, and I/O can fail. */
#define FROM_IO   (TO(CLOSING) | TO(FAILED))
#define FROM_OPEN (TO(CLOSING) | TO(FAILED) | TO(DIVERGED))

enum kind { POLLS = 1, BUSY = 2, OPEN = 4 };

// clang-format off
static const struct {
	const char *name;
	unsigned    kind;
	unsigned    moves;
} states[_SRV_LIFE_STATE_MAX] = {
	[SRV_LIFE_UNMOUNTED]     = {"unmounted",     POLLS, TO(CLOSING) | TO(EXAMINING) | TO(RETIRED)},
	[SRV_LIFE_BLANK]         = {"blank",         POLLS, TO(CLOSING) | TO(BOOTSTRAPPING) | TO(ADOPTING) | TO(RETIRED)},
	[SRV_LIFE_UNLISTED]      = {"unlisted",      POLLS, TO(CLOSING) | TO(MOVING) | TO(OPENING) | TO(FAILED)},
	[SRV_LIFE_TAKEOVER]      = {"takeover",      POLLS, TO(CLOSING) | TO(CONVERTING) | TO(SETTING_ASIDE)},
	[SRV_LIFE_RETIRED]       = {"retired",       POLLS, TO(CLOSING) | TO(EXAMINING)},
	[SRV_LIFE_SUSPENDED]     = {"suspended",     0,     TO(UNMOUNTED) | TO(EXAMINING)},
	[SRV_LIFE_EXAMINING]     = {"examining",     BUSY,  FROM_IO | TO(BLANK) | TO(UNLISTED) | TO(TAKEOVER) | TO(OPENING)},
	[SRV_LIFE_BOOTSTRAPPING] = {"bootstrapping", BUSY,  FROM_IO | TO(EXAMINING)},
	[SRV_LIFE_MOVING]        = {"moving",        BUSY,  FROM_IO | TO(EXAMINING)},
	[SRV_LIFE_CONVERTING]    = {"converting",    BUSY,  FROM_IO | TO(EXAMINING)},
	[SRV_LIFE_SETTING_ASIDE] = {"setting aside", BUSY,  FROM_IO | TO(EXAMINING) | TO(RETIRED)},
	[SRV_LIFE_ADOPTING]      = {"adopting",      BUSY,  FROM_IO | TO(OPENING)},
	[SRV_LIFE_AMENDING]      = {"amending",      BUSY,  FROM_IO | TO(EXAMINING)},
	[SRV_LIFE_OPENING]       = {"opening",       BUSY,  FROM_IO | TO(RECEIVING) | TO(COMPARING) | TO(SERVING)},
	[SRV_LIFE_CLOSING]       = {"closing",       BUSY,  TO(SUSPENDED) | TO(EXAMINING) | TO(SETTING_ASIDE) | TO(AMENDING)},
	[SRV_LIFE_RECEIVING]     = {"receiving",     POLLS | OPEN, FROM_OPEN | TO(SERVING)},
	[SRV_LIFE_COMPARING]     = {"comparing",     POLLS | OPEN, FROM_OPEN | TO(SERVING) | TO(FENCED)},
	[SRV_LIFE_SERVING]       = {"serving",       POLLS | OPEN, FROM_OPEN | TO(COMPARING) | TO(FENCED)},
	[SRV_LIFE_FENCED]        = {"fenced",        POLLS | OPEN, FROM_OPEN | TO(SERVING)},
	[SRV_LIFE_DIVERGED]      = {"diverged",      POLLS, TO(CLOSING)},
	[SRV_LIFE_FAILED]        = {"failed",        0,     TO(CLOSING)},
};
// clang-format on

static bool
is(const struct srv_life *l, enum kind kind)
{
	return (states[l->state].kind & kind) != 0;
}

/* ---- moves ---- */

void
srv_life_wake_in(struct srv_life_turn *t, uint64_t ms)
{
	t->l->wake_ms = MIN(t->l->wake_ms, t->e->now_ms + ms);
}

static void
start_poll(struct srv_life_turn *t)
{
	assert(is(t->l, POLLS));
	t->l->poll            = SRV_POLL_RUNNING;
	t->l->polled_ms       = t->e->now_ms;
	t->l->wake_ms         = UINT64_MAX;
	t->actions.start_poll = true;
}

/* What was learned about one copy does not apply to the next. */
static void
forget_copy(struct srv_life *l)
{
	l->has_served   = false;
	l->split_brain  = (struct srv_split_brain){0};
	l->other_number = 0;
	l->paused_for   = 0;
}

/* Whether the state starts a new database or stops one from serving, which the log must explain. */
static bool
needs_reason(enum srv_life_state state)
{
	return state == SRV_LIFE_BOOTSTRAPPING || state == SRV_LIFE_MOVING ||
	       state == SRV_LIFE_CONVERTING || state == SRV_LIFE_FENCED;
}

void
srv_life_enter(struct srv_life_turn *t, enum srv_life_state to)
{
	struct srv_life *l        = t->l;
	bool             was_busy = is(l, BUSY);
	bool             was_open = is(l, OPEN);

	assert((states[l->state].moves & (1U << to)) != 0);
	assert(to != SRV_LIFE_SETTING_ASIDE || l->reason != SRV_DISCARD_NONE);
	assert(!needs_reason(to) || t->actions.reason != NULL);
	l->state = to;
	if (to == SRV_LIFE_COMPARING || to == SRV_LIFE_SERVING || to == SRV_LIFE_TAKEOVER) {
		l->view.had_database = true;
		l->view.is_fresh     = false;
		l->is_forced         = false;
	}
	l->has_served = l->has_served || to == SRV_LIFE_SERVING;
	if (was_open && is(l, OPEN))
		return; /* Polling continues while the database stays open. */

	t->actions.cancel_poll = l->poll != SRV_POLL_IDLE;
	t->actions.start_io    = is(l, BUSY) && !(was_busy && to == SRV_LIFE_CLOSING);
	l->poll                = SRV_POLL_IDLE;
	l->wake_ms             = UINT64_MAX;
	l->view.rounds         = 0;
	l->mismatches          = 0;
	for (size_t i = 0; i < l->n_peers; i++)
		l->peers[i].in_conflict = false;
	if (is(l, POLLS))
		start_poll(t);
	else if (to == SRV_LIFE_FAILED)
		srv_life_wake_in(t, SRV_LIFE_ROUTINE_MS);
}

void
srv_life_close(struct srv_life_turn *t, enum srv_life_state next)
{
	assert((states[SRV_LIFE_CLOSING].moves & (1U << next)) != 0);
	assert(next == SRV_LIFE_SUSPENDED || next == SRV_LIFE_EXAMINING ||
	       t->actions.reason != NULL);
	t->l->next = next;
	if (t->l->state != SRV_LIFE_CLOSING)
		srv_life_enter(t, SRV_LIFE_CLOSING);
}

/* memory is NULL unless the database was open a moment ago. */
static void
examine(struct srv_life_turn *t, const struct srv_life_memory *memory)
{
	bool was_serving = memory != NULL && memory->was_serving;

	t->l->next           = was_serving ? SRV_LIFE_SERVING : SRV_LIFE_COMPARING;
	t->l->catch_up_index = was_serving ? memory->applied_index : 0;
	t->l->resume_to      = SRV_LIFE_EXAMINING;
	srv_life_enter(t, SRV_LIFE_EXAMINING);
}

/* ---- the end of I/O ---- */

static void
on_examined(struct srv_life_turn *t, const struct srv_life_directory *d)
{
	struct srv_life *l = t->l;

	l->view.found        = d->found;
	l->view.n_voters     = d->n_voters;
	l->view.is_in_group  = d->is_in_group;
	l->view.had_database = l->view.had_database || d->has_traces;
	if (d->generation.id != l->generation.id || d->found == SYS_DB_NOTHING) {
		forget_copy(l);
		l->split_brain.other_running_id = d->other_running_id;
	}
	l->generation = d->generation;
	if (d->is_upstream) {
		l->vote = (struct srv_vote){.own.position = d->position,
					    .data_version = d->data_version,
					    .system_id    = t->e->host.system_id};
		srv_life_enter(t, SRV_LIFE_TAKEOVER);
	} else if (d->found == SYS_DB_GROUP) {
		srv_life_enter(t, SRV_LIFE_OPENING);
	} else {
		srv_life_enter(t, d->found == SYS_DB_NOTHING ? SRV_LIFE_BLANK : SRV_LIFE_UNLISTED);
	}
}

static void
on_done(struct srv_life_turn *t)
{
	struct srv_life *l = t->l;

	assert(is(l, BUSY));
	switch (l->state) {
	case SRV_LIFE_EXAMINING:
		on_examined(t, t->e->directory);
		break;
	case SRV_LIFE_ADOPTING:
		l->generation = l->target;
		l->next       = SRV_LIFE_RECEIVING;
		srv_life_enter(t, SRV_LIFE_OPENING);
		break;
	case SRV_LIFE_OPENING:
	case SRV_LIFE_CLOSING:
		if (l->next == SRV_LIFE_EXAMINING)
			examine(t, NULL);
		else
			srv_life_enter(t, l->next);
		break;
	default:
		if (l->state == SRV_LIFE_SETTING_ASIDE && l->reason == SRV_DISCARD_REMOVED)
			srv_life_enter(t, SRV_LIFE_RETIRED);
		else
			examine(t, NULL);
	}
}

static void
on_error(struct srv_life_turn *t)
{
	if (t->l->state == SRV_LIFE_CLOSING)
		on_done(t); /* It only waited for that I/O to end. */
	else if (is(t->l, BUSY) || is(t->l, OPEN))
		srv_life_enter(t, SRV_LIFE_FAILED);
}

/* ---- other events ---- */

static void
on_timer(struct srv_life_turn *t)
{
	struct srv_life *l = t->l;

	if (t->e->now_ms < l->wake_ms)
		return;
	l->wake_ms = UINT64_MAX;
	if (l->state == SRV_LIFE_FAILED) {
		srv_life_close(t, SRV_LIFE_EXAMINING);
	} else if (is(l, POLLS) && l->poll == SRV_POLL_IDLE) {
		start_poll(t);
	} else if (is(l, POLLS)) {
		l->wake_ms = t->e->now_ms + SRV_LIFE_QUICK_MS; /* A poll still runs. */
	}
}

static void
on_resume(struct srv_life_turn *t)
{
	struct srv_life     *l   = t->l;
	enum srv_life_resume how = t->e->resume;

	if (l->state != SRV_LIFE_SUSPENDED)
		return;
	if (how == SRV_LIFE_RESUME_KEPT && l->resume_to == SRV_LIFE_EXAMINING) {
		examine(t, &t->e->memory);
		return;
	}
	if (how != SRV_LIFE_RESUME_KEPT && how != SRV_LIFE_RESUME_GONE) {
		l->view.is_fresh          = true;
		t->actions.reset_replicas = true;
	}
	/* The other replicas were probably formatted too, so their earlier reports are void. */
	if (how == SRV_LIFE_RESUME_FORCED) {
		l->n_peers   = 0;
		l->is_forced = true;
	}
	l->resume_to = SRV_LIFE_UNMOUNTED;
	srv_life_enter(t, SRV_LIFE_UNMOUNTED);
}

static void
on_handed_over(struct srv_life_turn *t, const struct srv_life_memory *memory)
{
	struct srv_life *l = t->l;

	assert(l->state == SRV_LIFE_UNMOUNTED);
	l->view.is_fresh     = memory->is_fresh;
	l->view.had_database = memory->had_database;
	if (memory->was_retired) {
		l->resume_to = SRV_LIFE_EXAMINING;
		srv_life_enter(t, SRV_LIFE_RETIRED);
	} else if (memory->was_mounted) {
		examine(t, memory);
	}
}

static void
on_nudge(struct srv_life_turn *t)
{
	if (is(t->l, POLLS))
		t->l->wake_ms = MIN(t->l->wake_ms, t->l->polled_ms + SRV_LIFE_QUICK_MS);
}

/* Whether the asker has a copy of this system's database. It is then polled even if no list names it. */
static bool
has_copy_of_own_system(const struct srv_life_turn *t, const struct srv_life_asker *a)
{
	const struct srv_life *l = t->l;
	uint64_t               system_id =
            l->generation.system_id != 0 ? l->generation.system_id : t->e->host.system_id;

	if (!a->has_data || l->is_forced)
		return false;
	return srv_history_same_system(system_id, a->generation->system_id);
}

/* Whether the request suggests that the last poll is outdated. p is NULL for an unknown asker. */
static bool
needs_early_poll(const struct srv_life *l, const struct srv_life_peer *p,
		 const struct srv_life_asker *a)
{
	/* The leader asks a retired replica before it adds it again. */
	if (l->state == SRV_LIFE_RETIRED)
		return true;
	if (p == NULL)
		return false;
	if (p->state == SRV_REPLICA_UNKNOWN || a->chosen)
		return true;
	if (a->generation == NULL)
		return false;
	return p->state == SRV_REPLICA_STARTING || a->generation->id != p->generation;
}

/* Whether most replicas had a copy of this group in the last poll. */
static bool
had_majority(const struct srv_life *l)
{
	size_t n_copies = 1;

	for (const struct srv_life_peer *p = l->peers; p < l->peers + l->n_peers; p++)
		n_copies += p->state == SRV_REPLICA_RUNNING && p->generation == l->generation.id &&
			    !p->is_other_group;
	return n_copies > (l->n_peers + 1) / 2;
}

/*
 * Whether the service must pause, because the next poll may fence this copy for the asker's. A poll
 * can take seconds. An engine of the asker that joined meanwhile would make its own copy superseded.
 */
static bool
must_pause_for(const struct srv_life *l, const struct srv_life_peer *p,
	       const struct srv_life_asker *a)
{
	if (l->state != SRV_LIFE_SERVING || !p->is_caller || a->generation->id == l->generation.id)
		return false;
	if (p->state == SRV_REPLICA_RUNNING && p->generation == a->generation->id)
		return false; /* The last poll has compared the two copies. */
	if (l->paused_for != 0)
		return false; /* An asker that no poll reaches must not stop the service each time. */
	if (sys_generation_covers(&l->generation, a->generation->id, a->admin_ns))
		return false; /* The asker discards its copy. */
	return !had_majority(l);
}

static void
on_asked(struct srv_life_turn *t)
{
	struct srv_life             *l = t->l;
	const struct srv_life_asker *a = t->e->asker;
	struct srv_life_peer        *p = NULL;
	bool                         must_pause;

	assert(!a->has_data || a->generation != NULL);
	if (srv_life_find(l, a->host) != NULL || has_copy_of_own_system(t, a))
		p = srv_life_find_or_add(l, a->host, a->address);
	if (needs_early_poll(l, p, a))
		l->wake_ms = MIN(l->wake_ms, l->polled_ms + SRV_LIFE_QUICK_MS);
	if (p == NULL || !a->has_data)
		return;
	p->is_caller = has_copy_of_own_system(t, a);
	must_pause   = must_pause_for(l, p, a);
	if (p->had_data && p->generation == a->generation->id && !must_pause)
		return;

	/* The asker has a database that the last poll did not show. A running poll may miss it too. */
	p->had_data   = true;
	p->generation = a->generation->id;
	p->state      = SRV_REPLICA_UNKNOWN;
	l->all_blank  = false;
	if (l->poll == SRV_POLL_RUNNING)
		l->poll = SRV_POLL_STALE;
	srv_life_wake_in(t, 0);
	if (l->state != SRV_LIFE_SERVING)
		return;
	if (sys_generation_covers(a->generation, l->generation.id, t->e->host.admin_ns))
		t->actions.reason = "another replica reports a successor";
	else if (must_pause)
		t->actions.reason = "another replica reports a different database";
	else
		return;
	srv_life_enter(t, SRV_LIFE_COMPARING);
	if (must_pause)
		l->paused_for = a->host;
}

struct srv_life_actions
srv_life_step(struct srv_life *l, const struct srv_life_event *e)
{
	struct srv_life_turn t = {.l = l, .e = e};

	switch (e->type) {
	case SRV_LIFE_TIMER:
		on_timer(&t);
		break;
	case SRV_LIFE_POLLED:
		assert(is(l, POLLS) && l->poll != SRV_POLL_IDLE);
		srv_life_on_polled(&t);
		break;
	case SRV_LIFE_ASKED:
		if (is(l, POLLS))
			on_asked(&t);
		break;
	case SRV_LIFE_NUDGE:
		on_nudge(&t);
		break;
	case SRV_LIFE_MOUNTED:
		if (l->state == SRV_LIFE_UNMOUNTED)
			examine(&t, NULL);
		break;
	case SRV_LIFE_FORMATTED:
		l->view.is_fresh = true;
		break;
	case SRV_LIFE_DONE:
		on_done(&t);
		break;
	case SRV_LIFE_ERROR:
		on_error(&t);
		break;
	case SRV_LIFE_CONTRADICTED:
		if (is(l, OPEN))
			srv_life_enter(&t, SRV_LIFE_DIVERGED);
		break;
	case SRV_LIFE_FILLED:
		if (l->state == SRV_LIFE_RECEIVING)
			srv_life_enter(&t, SRV_LIFE_SERVING);
		break;
	case SRV_LIFE_SUSPEND:
		if (l->state != SRV_LIFE_SUSPENDED)
			srv_life_close(&t, SRV_LIFE_SUSPENDED);
		break;
	case SRV_LIFE_RESUME:
		on_resume(&t);
		break;
	case SRV_LIFE_HANDED_OVER:
		on_handed_over(&t, &e->memory);
		break;
	}
	/* The machine cannot get stuck: unless it is suspended, I/O, a poll or a timer is pending. */
	assert(is(l, BUSY) || l->state == SRV_LIFE_SUSPENDED || l->poll != SRV_POLL_IDLE ||
	       l->wake_ms != UINT64_MAX);
	assert(is(l, POLLS) || l->poll == SRV_POLL_IDLE);
	return t.actions;
}

void
srv_life_init(struct srv_life *l)
{
	*l = (struct srv_life){.state = SRV_LIFE_UNMOUNTED, .resume_to = SRV_LIFE_UNMOUNTED};
}

/* ---- questions ---- */

const char *
srv_life_state_name(enum srv_life_state state)
{
	return states[state].name;
}

bool
srv_life_is_busy(const struct srv_life *l)
{
	return is(l, BUSY);
}

bool
srv_life_is_open(const struct srv_life *l)
{
	return is(l, OPEN);
}

bool
srv_life_has_conflict(const struct srv_life *l)
{
	for (size_t i = 0; i < l->n_peers; i++)
		if (l->peers[i].in_conflict)
			return true;
	return false;
}

const struct srv_life_peer *
srv_life_find(const struct srv_life *l, uint64_t host)
{
	for (size_t i = 0; i < l->n_peers; i++)
		if (l->peers[i].host == host)
			return &l->peers[i];
	return NULL;
}

bool
srv_life_may_add(const struct srv_life *l, uint64_t host)
{
	const struct srv_life_peer *p = srv_life_find(l, host);

	return l->state == SRV_LIFE_SERVING && p != NULL && !p->in_conflict && !p->is_left_out &&
	       p->generation == l->generation.id &&
	       (p->state == SRV_REPLICA_BLANK || p->state == SRV_REPLICA_RUNNING);
}

bool
srv_life_may_link(const struct srv_life *l, uint64_t host)
{
	const struct srv_life_peer *p = srv_life_find(l, host);

	/* Many systems have generation 0. Only a poll tells their identities apart. */
	if (l->state == SRV_LIFE_COMPARING && l->generation.id == 0 && l->generation.system_id != 0)
		return false;
	return is(l, OPEN) && (p == NULL || !p->is_other_group);
}
