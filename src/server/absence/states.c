/* The states of a reservation: the table of moves, and when each move is made. */
#include <assert.h>
#include <stdio.h>

#include "server/absence/machine_private.h"
#include "server/request/message.h"

#define CHECK_MS        30000
#define ASK_AGAIN_MS    1000
#define NO_PROGRESS_MIN 5

#define TO(name) (1U << AVAIL_STATE(name))
/* By command, a reservation can be released in any state. */
#define RELEASE (TO(CONVERGING) | TO(REINTEGRATING) | TO(RESTORING))
#define STOP                                                                                       \
	(TO(DRAINING_POOLS) | TO(CHECKING) | TO(FLUSHING) | TO(EXCLUDING) | TO(RESIGNING) |        \
	 TO(STOPPING) | TO(EVICTING) | TO(REMOVING) | TO(RESTARTING))

static const struct {
	const char *name;
	void (*rule)(struct avail_step *s, struct avail_item *x);
	unsigned next;
} states[] = {
#define STATE(state, name, rule, next) [AVAIL_STATE(state)] = {name, rule, next}
    STATE(NEW, "new", NULL, TO(RESERVED) | TO(CHECKING) | RELEASE),
    STATE(RESERVED, "idle", avail_in_reserved,
	  TO(DRAINING_POOLS) | TO(CHECKING) | TO(EXPIRED) | RELEASE),
    STATE(DRAINING_POOLS, "draining", avail_in_draining, TO(CHECKING) | TO(RESERVED) | RELEASE),
    STATE(CHECKING, "checking", avail_in_checking,
	  TO(FLUSHING) | TO(RESIGNING) | TO(STOPPING) | TO(RESERVED) | RELEASE),
    STATE(FLUSHING, "flushing", avail_in_flushing,
	  TO(EXCLUDING) | TO(STOPPING) | TO(RESERVED) | RELEASE),
    STATE(EXCLUDING, "excluding", avail_in_excluding, TO(STOPPING) | TO(RESERVED) | RELEASE),
    STATE(RESIGNING, "resigning", avail_in_removal, TO(STOPPING) | TO(RESERVED) | RELEASE),
    STATE(STOPPING, "stopping", avail_in_stopping,
	  TO(EVICTING) | TO(RESTARTING) | TO(RESERVED) | RELEASE),
    STATE(EVICTING, "evicting", avail_in_evicting, TO(REMOVING) | TO(RESERVED) | RELEASE),
    STATE(REMOVING, "removing", avail_in_removal, TO(RESERVED) | RELEASE),
    STATE(RESTARTING, "restarting", avail_in_restarting, TO(EVICTING) | TO(RESERVED) | RELEASE),
    STATE(EXPIRED, "expired", avail_in_expired, TO(OVERDUE) | TO(CHECKING) | TO(NEW) | RELEASE),
    STATE(OVERDUE, "overdue", avail_in_overdue, TO(NEW) | RELEASE),
    STATE(CONVERGING, "converging", avail_in_converging, TO(OVERDUE) | TO(RESTORING)),
    STATE(REINTEGRATING, "reintegrating", avail_in_reintegrating, TO(OVERDUE) | TO(RESTORING)),
    STATE(RESTORING, "restoring", avail_in_restoring, 0),
#undef STATE
};

static bool
is_known(Admin__Reservation__State state)
{
	return (size_t)state < ARRAY_SIZE(states);
}

const char *
avail_state_name(Admin__Reservation__State state)
{
	return is_known(state) ? states[state].name : "unknown";
}

bool
avail_is_ending(Admin__Reservation__State state)
{
	return is_known(state) && ((1U << state) & RELEASE) != 0;
}

void
avail_set_state(Admin__Reservation *msg, Admin__Reservation__State to)
{
	assert(is_known(to));
	assert(!is_known(msg->state) || (states[msg->state].next & (1U << to)) != 0);
	if (avail_is_ending(to))
		msg->phase = ADMIN__RESERVATION__PHASE__ENDING;
	else if (to == AVAIL_STATE(OVERDUE))
		msg->phase = ADMIN__RESERVATION__PHASE__DOWN;
	/*
	 * `drive` asks the leader to do the remaining steps by itself. That request is over when
	 * the reservation is back in RESERVED, after a success or a failure, or when it ends.
	 */
	if (avail_is_ending(to) || (to == AVAIL_STATE(RESERVED) && msg->state != AVAIL_STATE(NEW)))
		msg->drive = false;
	/* From here on the pools may lack the ranks, so a refusal cannot restore the hold. */
	if (to == AVAIL_STATE(EXCLUDING) || to == AVAIL_STATE(OVERDUE) || reservation_is_drain(msg))
		msg->was_held = false;
	msg->state = to;
}

bool
avail_is_stopping(const Admin__Reservation *msg)
{
	return is_known(msg->state) && ((1U << msg->state) & STOP) != 0;
}

/* ---- what a state means for the pools ---- */

bool
avail_protects_ranks(const struct avail_item *x)
{
	if (reservation_is_drain(x->msg))
		return false;
	if (x->state == AVAIL_STATE(OVERDUE))
		return false;
	if (x->state == AVAIL_STATE(REINTEGRATING) || x->state == AVAIL_STATE(RESTORING))
		return false;
	if (!x->msg->degrade)
		return true;
	/* A degraded stop protects its ranks only until it begins to exclude them. */
	if (x->msg->stopped)
		return false;
	if (!avail_is_stopping(x->msg))
		return true;
	return x->state == AVAIL_STATE(CHECKING) || x->state == AVAIL_STATE(FLUSHING);
}

/*
 * Whether the ranks may stay down. They may not while the command can still be refused, or while a
 * drain needs their data.
 */
static bool
is_established(const struct avail_item *x)
{
	if (x->msg->phase == ADMIN__RESERVATION__PHASE__ENDING ||
	    x->msg->phase == ADMIN__RESERVATION__PHASE__DRAINING)
		return false;
	if (x->state == AVAIL_STATE(RESERVED))
		return !x->msg->drive;
	return x->state != AVAIL_STATE(NEW) && x->state != AVAIL_STATE(CHECKING) &&
	       x->state != AVAIL_STATE(FLUSHING) && x->state != AVAIL_STATE(OVERDUE);
}

void
avail_classify(struct avail_step *s, const struct avail_item *x)
{
	bool power_on = x->msg->kind == AVAIL_KIND(POWER_ON);

	s->moving |= x->msg->drive ||
		     (x->state != AVAIL_STATE(RESERVED) && x->state != AVAIL_STATE(OVERDUE));
	if (x->msg->kind == AVAIL_KIND(ROLLING_RESTART)) {
		s->lists_targets = x->msg->drive && (x->msg->degrade || x->msg->drain);
		s->watching |= s->lists_targets;
		return;
	}
	if (!power_on && is_established(x))
		avail_check(s, rank_set_merge(&s->reserved, &x->ranks));
	/* After an outage the pools cannot be asked, so none may exclude. */
	s->pausing |= avail_protects_ranks(x) && (power_on || x->state == AVAIL_STATE(NEW));
	s->watching |= power_on ? x->state == AVAIL_STATE(OVERDUE)
				: !reservation_is_drain(x->msg) ||
				      x->state == AVAIL_STATE(DRAINING_POOLS) ||
				      reservation_awaits_writes(x->msg);
	if (avail_protects_ranks(x) && !power_on)
		avail_check(s, rank_set_merge(&s->protected_ranks, &x->ranks));
	else if (x->state == AVAIL_STATE(OVERDUE))
		avail_check(s, rank_set_merge(&s->overdue, &x->ranks));
	else if (x->state == AVAIL_STATE(EXCLUDING))
		avail_check(s, rank_set_merge(&s->excluding, &x->ranks));
	else if (x->state == AVAIL_STATE(DRAINING_POOLS))
		avail_check(s, rank_set_merge(&s->draining, &x->ranks));
	else if (x->state == AVAIL_STATE(REINTEGRATING))
		avail_check(s, rank_set_merge(&s->returning, &x->ranks));
}

/* ---- helpers of the moves ---- */

/* In these states the note is that of avail_note_stall(). */
bool
avail_moves_data(Admin__Reservation__State state)
{
	return state == AVAIL_STATE(DRAINING_POOLS) || state == AVAIL_STATE(REINTEGRATING);
}

void
avail_move(struct avail_item *x, Admin__Reservation__State to)
{
	if ((avail_moves_data(x->msg->state) || avail_moves_data(to)) && !str_empty(x->msg->note))
		x->msg->note[0] = '\0';
	avail_set_state(x->msg, to);
	x->changed = true;
}

void
avail_move_because(struct avail_item *x, Admin__Reservation__State to, const char *reason)
{
	avail_move(x, to);
	x->reason = reason;
}

static void
set_text(struct avail_step *s, struct avail_item *x, char **field, const char *text)
{
	avail_check(s, text != NULL ? srv_set_text(field, text) : -ENOMEM);
	x->changed = true;
}

void
avail_set_ranks(struct avail_step *s, struct avail_item *x, char **field,
		const struct rank_set *ranks)
{
	_cleanup_(freep) char *text = rank_set_wire_text(ranks);

	set_text(s, x, field, text);
}

void
avail_append(struct avail_step *s, struct avail_item *x, char **field, const char *fmt, ...)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	char                                 cut[AVAIL_TEXT_SIZE];
	va_list                              ap;

	strbuf_addf(&text, "%s%s", *field, str_empty(*field) ? "" : "; ");
	va_start(ap, fmt);
	strbuf_vaddf(&text, fmt, ap);
	va_end(ap);
	(void)marks_snprintf(cut, sizeof(cut), "%s", strbuf_str(&text));
	set_text(s, x, field, cut);
}

const struct avail_pool *
avail_slower(const struct avail_pool *a, const struct avail_pool *b)
{
	return a != NULL && a->progress_ms <= b->progress_ms ? a : b;
}

/* A new leader keeps the note until it has seen progress itself. */
void
avail_note_stall(struct avail_step *s, struct avail_item *x, const struct avail_pool *slowest)
{
	uint64_t since_ms = MAX(slowest->progress_ms, x->progress->since_ms);
	bool     stalls   = s->in->now_ms - since_ms >= NO_PROGRESS_MIN * 60000ULL;

	if (stalls && str_empty(x->msg->note)) {
		avail_append(s, x, &x->msg->note,
			     "the %s has made no progress in pool %s for over %d minutes",
			     reservation_is_drain(x->msg) ? "drain" : "reintegration",
			     slowest->stored->name, NO_PROGRESS_MIN);
		x->has_stalled = true;
	} else if (!stalls && !str_empty(x->msg->note) && since_ms > x->progress->since_ms) {
		set_text(s, x, &x->msg->note, "");
	}
}

uint64_t
avail_elapsed_ms(const struct avail_step *s, const struct avail_item *x)
{
	return s->in->now_ms - x->progress->since_ms;
}

bool
avail_all_run(const struct avail_step *s, const struct avail_item *x)
{
	return avail_hosts_are_current(s->a) &&
	       health_ranks_within(&x->ranks, &s->a->hosts.running) &&
	       health_ranks_within(&x->ranks, &s->joined);
}

void
avail_begin_return(struct avail_item *x)
{
	bool has_left = x->msg->degrade || reservation_is_drain(x->msg);

	avail_move(x, has_left ? AVAIL_STATE(REINTEGRATING) : AVAIL_STATE(CONVERGING));
}

bool
avail_may_use(const struct avail_pool *p, const struct avail_item *x)
{
	return !p->known || avail_overlap(&x->ranks, &p->map.used) ||
	       avail_overlap(&x->ranks, &p->map.disabled);
}

static bool
is_alike(const Admin__Reservation *a, const Admin__Reservation *b)
{
	return a->kind == b->kind && a->phase == b->phase && a->state == b->state &&
	       a->degrade == b->degrade && a->force == b->force &&
	       a->allow_unavailable == b->allow_unavailable;
}

/* The hosts of one command share a request. */
static void
request_verdict(struct avail_step *s, struct avail_item *x, const struct rank_set *ranks)
{
	struct avail_request request = {
	    .kind = AVAIL_JUDGE, .id = s->a->requests + 1, .name = x->msg->name};

	if (!avail_request(s, request, ranks))
		return;
	s->a->requests++;
	vec_foreach (&s->items, other)
		if (other->progress->request == 0 && !other->changed &&
		    (other == x || is_alike(x->msg, other->msg))) {
			other->progress->request       = request.id;
			other->progress->request_epoch = s->a->epoch;
		}
	x->progress->request       = request.id;
	x->progress->request_epoch = s->a->epoch;
}

/*
 * Clears the verdict of all reservations that shared the request, so that they share the next too.
 */
static void
forget_verdict(struct avail_step *s, uint64_t request)
{
	vec_foreach (&s->items, x)
		if (x->progress->request == request) {
			x->progress->answered = false;
			x->progress->request  = 0;
		}
}

enum avail_verdict
avail_may_stop(struct avail_step *s, struct avail_item *x, const struct rank_set *ranks)
{
	struct avail_progress *p             = x->progress;
	bool                   is_last_check = x->state == AVAIL_STATE(CHECKING);
	uint64_t limit = is_last_check && !p->awaited_step ? CHECK_MS : s->in->times.change_ms;

	if (p->answered && p->request_epoch == s->a->epoch) {
		if (p->verdict == AVAIL_UNSURE && s->in->now_ms - p->moved_ms >= limit)
			return AVAIL_REFUSE;
		if (p->verdict == AVAIL_EARLY &&
		    (!is_last_check || s->in->now_ms - p->moved_ms >= limit))
			return AVAIL_GO;
		if (p->verdict == AVAIL_GO || p->verdict == AVAIL_REFUSE)
			return p->verdict;
		if (p->verdict == AVAIL_WAIT)
			p->moved_ms = s->in->now_ms;
		if (s->in->now_ms - p->answered_ms < ASK_AGAIN_MS)
			return AVAIL_WAIT;
	}
	if (p->answered)
		forget_verdict(s, p->request);
	if (p->request == 0)
		request_verdict(s, x, ranks);
	return AVAIL_WAIT;
}

void
avail_advance(struct avail_step *s, struct avail_item *x)
{
	/* Release 0.3.0 stored only the phase. */
	if (x->msg->phase == ADMIN__RESERVATION__PHASE__ENDING && !avail_is_ending(x->state))
		avail_begin_return(x);
	else if (x->state == AVAIL_STATE(NEW) || !is_known(x->state))
		avail_move(x, AVAIL_STATE(RESERVED));
	else
		states[x->state].rule(s, x);
}
