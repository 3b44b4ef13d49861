/*
 * The leader compares the members with what it saw last, and records one event for all ranks that
 * entered a state. A large system is compared less often, so a short-lived state may be skipped.
 * It also remembers which ranks were stopped on purpose, since what follows for them is no error.
 */
#include <stdio.h>

#include "common/crc.h"
#include "common/rank_table.h"
#include "common/rank_text.h"
#include "server/eventlog/eventlog_private.h"
#include "system/reservation.h"

#define RANKS_PER_MS 128 /* the delay before a comparison */
#define STATE_BITS   12
#define GROUPS       (STATE_BITS * (size_t)SRV_SEV_NOTICE) /* by state and severity */

struct group {
	struct rank_set          ranks;
	const struct sys_member *first;
	bool                     many_hosts;
	enum srv_event_severity  severity;
};

/* `before` may be NULL. */
static bool
is_stopped_on_purpose(const struct sys_member *m, const struct srv_seen_rank *before)
{
	if (m->state & (SYS_MEMBER_STOPPING | SYS_MEMBER_STOPPED | SYS_MEMBER_ADMIN_EXCLUDED))
		return true;
	if (m->state & (SYS_MEMBER_JOINED | SYS_MEMBER_ERRORED | SYS_MEMBER_UNRESPONSIVE))
		return false;
	return before != NULL && before->stopped_on_purpose;
}

/* Unlike what this leader has seen, a reservation outlasts an election. */
static bool
is_in_planned_work(const struct sys_db *db, uint32_t rank)
{
	enum sys_rank_state state = sys_db_rank_state(db, rank);

	return state == SYS_RANK_HELD || state == SYS_RANK_DEGRADED || state == SYS_RANK_DRAINED ||
	       state == SYS_RANK_RESERVED;
}

static enum srv_event_severity
severity_of(const struct sys_db *db, const struct srv_seen_rank *seen)
{
	if (seen->state == SYS_MEMBER_ERRORED)
		return SRV_SEV_ERROR;
	if (seen->state == SYS_MEMBER_UNRESPONSIVE)
		return SRV_SEV_WARNING;
	if (seen->state != SYS_MEMBER_EXCLUDED || is_in_planned_work(db, seen->rank))
		return SRV_SEV_NOTICE;
	/* After a plain stop, nobody has checked that the pools can spare the rank. */
	if (seen->stopped_on_purpose && sys_db_rank_state(db, seen->rank) != SYS_RANK_OVERDUE)
		return SRV_SEV_WARNING;
	return SRV_SEV_ERROR;
}

/* A member has upstream's reason for every stop, whoever has asked for it. */
static const char *
reason_of(const struct sys_db *db, const struct sys_member *m)
{
	if (m->state == SYS_MEMBER_STOPPED && str_eq(m->info, "system stop") &&
	    is_in_planned_work(db, m->rank))
		return "maintenance";
	return srv_record_text(m->info);
}

static void
record_group(struct srv_eventlog *s, const struct sys_db *db, const struct group *g)
{
	const struct sys_member *m     = g->first;
	const char              *state = sys_member_state_name(m->state) ?: "unknown";
	size_t                   n     = rank_set_count(&g->ranks);
	_cleanup_(freep) char   *ranks = rank_set_text(&g->ranks);
	char                     id[48];
	char                     message[600];
	Admin__Event             e = srv_outbox_template(s, SRV_KIND_SYSTEM, id);

	(void)snprintf(id, sizeof(id), "rank_%s", state);
	if (n == 1)
		(void)snprintf(message, sizeof(message), "rank %u is %s%s%s", m->rank, state,
			       str_empty(m->info) ? "" : ": ", reason_of(db, m));
	else
		(void)snprintf(message, sizeof(message), "%zu ranks are %s", n, state);
	e.message  = message;
	e.severity = g->severity;
	e.ranks    = ranks;
	e.host     = NULL; /* members have no host name */
	e.address  = srv_record_text(g->many_hosts ? NULL : m->addr);
	srv_outbox_offer_take(s, srv_record_new(&e));
}

static void
add_member(struct group groups[GROUPS], const struct sys_member *m,
	   enum srv_event_severity severity)
{
	unsigned      state = (unsigned)__builtin_ffs((int)m->state) % STATE_BITS;
	struct group *g     = &groups[(state * SRV_SEV_NOTICE) + severity - SRV_SEV_ERROR];

	g->severity = severity;
	if (g->first == NULL)
		g->first = m;
	g->many_hosts = g->many_hosts || !str_eq(g->first->addr, m->addr);
	(void)rank_set_add(&g->ranks, m->rank); /* without memory the event lacks it */
}

/* With `record` false it only notes the present states. */
static void
compare(struct srv_eventlog *s, const struct sys_db *db, bool record)
{
	struct srv_rank_watch *w              = &s->ranks;
	struct sys_members     members        = sys_db_members(db);
	__typeof__(w->seen)    now            = {0};
	struct group           groups[GROUPS] = {0};
	size_t                 old            = 0;

	if (vec_reserve(&now, members.n) < 0)
		return;
	for (size_t i = 0; i < members.n; i++) {
		const struct sys_member    *m      = members.v[i];
		struct srv_seen_rank        seen   = {m->rank, (uint16_t)m->state};
		const struct srv_seen_rank *before = NULL;

		/* A rank can restart and join again without leaving the state. */
		if (m->state == SYS_MEMBER_JOINED)
			seen.incarnation =
			    (uint16_t)crc32c(0, &m->incarnation, sizeof(m->incarnation));
		while (old < w->seen.n && w->seen.v[old].rank < m->rank)
			old++;
		if (old < w->seen.n && w->seen.v[old].rank == m->rank)
			before = &w->seen.v[old];
		seen.stopped_on_purpose = is_stopped_on_purpose(m, before);
		if (record && (before == NULL || before->state != seen.state ||
			       before->incarnation != seen.incarnation))
			add_member(groups, m, severity_of(db, &seen));
		now.v[now.n++] = seen;
	}
	vec_fini(&w->seen);
	w->seen        = now;
	w->map_version = sys_db_map_version(db);
	w->active      = true;
	for (size_t i = 0; i < GROUPS; i++) {
		if (groups[i].first != NULL)
			record_group(s, db, &groups[i]);
		rank_set_fini(&groups[i].ranks);
	}
}

/* NULL unless members have changed under this leader. */
static const struct sys_db *
changed_database(const struct srv_eventlog *s)
{
	const struct sys_db *db = s->detached ? NULL : srv_db_if_leading(s->database);

	return db != NULL && s->ranks.active && sys_db_map_version(db) != s->ranks.map_version
		   ? db
		   : NULL;
}

void
srv_rank_watch_flush(struct srv_eventlog *s)
{
	const struct sys_db *db = changed_database(s);

	if (db != NULL)
		compare(s, db, true);
}

static bool
is_expected_down(const struct srv_rank_watch *w, const struct sys_db *db, uint32_t rank)
{
	const struct sys_member    *m      = sys_db_member(db, rank);
	size_t                      at     = rank_table_position(&w->seen, rank);
	const struct srv_seen_rank *before = NULL;

	if (m == NULL)
		return false; /* a restore may have forgotten it */
	if (at < w->seen.n && w->seen.v[at].rank == rank)
		before = &w->seen.v[at];
	return is_stopped_on_purpose(m, before) || is_in_planned_work(db, rank);
}

bool
srv_rank_watch_expects(const struct srv_eventlog *s, const Admin__Event *e)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	const struct sys_db                     *db    = srv_db_get(s->database);

	if (db == NULL || !str_eq(e->id, srv_event_name(SRV_EVENT_SWIM_RANK_DEAD)) ||
	    str_empty(e->ranks) || !rank_text_read(e->ranks, &ranks) ||
	    rank_set_count(&ranks) > sys_db_members(db).n)
		return false;
	for (uint64_t rank = 0; rank_set_next(&ranks, &rank); rank++)
		if (!is_expected_down(&s->ranks, db, (uint32_t)rank))
			return false;
	return true;
}

static void
on_timer(struct loop_timer *t, void *arg)
{
	srv_rank_watch_flush(arg);
}

static void
on_change(void *arg)
{
	struct srv_eventlog *s  = arg;
	const struct sys_db *db = changed_database(s);
	uint64_t             delay;

	if (db == NULL || loop_timer_active(s->ranks.timer))
		return;
	delay = sys_db_members(db).n / RANKS_PER_MS;
	if (delay == 0)
		compare(s, db, true);
	else
		loop_timer_start(s->ranks.timer, delay, 0);
}

static void
on_step_up(void *arg)
{
	struct srv_eventlog *s = arg;

	if (!s->detached)
		compare(s, srv_db_get(s->database), false);
}

static void
on_step_down(void *arg)
{
	struct srv_eventlog *s  = arg;
	const struct sys_db *db = s->detached ? NULL : srv_db_get(s->database);

	if (db != NULL && s->ranks.active)
		compare(s, db, true);
	s->ranks.active = false;
	vec_fini(&s->ranks.seen);
}

int
srv_rank_watch_init(struct srv_eventlog *s)
{
	return loop_timer_new(s->loop, on_timer, s, &s->ranks.timer)
		   ?: srv_db_subscribe(s->database, SRV_DB_STEPPED_UP, on_step_up, s)
		   ?: srv_db_subscribe(s->database, SRV_DB_STEPPED_DOWN, on_step_down, s)
		   ?: srv_db_subscribe(s->database, SRV_DB_CHANGED, on_change, s);
}

void
srv_rank_watch_fini(struct srv_eventlog *s)
{
	s->ranks.timer = loop_timer_free(s->ranks.timer);
	vec_fini(&s->ranks.seen);
}
