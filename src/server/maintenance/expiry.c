/* The leader's timer. It makes at most one change at a time, and looks again afterwards. */
#include "common/log.h"
#include "config/config.h"
#include "server/eventlog/eventlog.h"
#include "server/maintenance/maintenance_private.h"
#include "server/mgmt/mgmt.h"

#define TICK_MS         1000
#define POWER_ON_WAIT_S 1800

static void
on_changed(int err, const struct fault *f, void *arg)
{
	struct srv_maintenance *s = arg;

	s->busy = false;
}

static void
submit(struct srv_maintenance *s, const struct sys_reservation_change *change, sys_done_cb cb)
{
	s->busy = sys_db_change_reservations(srv_maintenance_db(s), change, cb, s) == 0;
}

static void
put(struct srv_maintenance *s, uint32_t digest, const Admin__Reservation *msg)
{
	submit(s, &(struct sys_reservation_change){.seen = digest, .put = &msg, .n_put = 1},
	       on_changed);
}

static bool
protects_any(const struct sys_db *db, const struct sys_reservation *r)
{
	for (uint64_t rank = 0; rank_set_next(&r->ranks, &rank); rank++) {
		const struct sys_member *m = sys_db_member(db, (uint32_t)rank);

		if (m != NULL && sys_reservation_protects(r, m))
			return true;
	}
	return false;
}

/* Maintenance lasts until its command or its time: a host may boot several times. */
static bool
is_over(const struct sys_db *db, const struct sys_reservation *r)
{
	return r->msg->phase == ADMIN__RESERVATION__PHASE__ENDING ||
	       (sys_reservation_suspends_healing(r->msg) && r->msg->incarnation != UINT64_MAX &&
		!protects_any(db, r));
}

/* ---- end times ---- */

static void
on_started(int err, const struct fault *f, void *arg)
{
	struct srv_maintenance *s = arg;

	if (err < 0 && f != NULL)
		log_notice("%s", f->description);
	s->started_overdue = err != -ECANCELED;
	s->busy            = false;
}

/* Ranks with intact storage are started first: an exclusion would destroy data that has one copy. */
static void
expire(struct srv_maintenance *s, uint32_t digest, const struct sys_reservation *r)
{
	Admin__Reservation ending = *r->msg;

	if (ending.kind != ADMIN__RESERVATION__KIND__POWER_ON && !s->started_overdue) {
		s->busy = true;
		if (srv_maintenance_start(s, &r->ranks, on_started, s) < 0)
			s->busy = false;
		return;
	}
	s->started_overdue = false;
	ending.phase       = ADMIN__RESERVATION__PHASE__ENDING;
	log_notice("the reservation %s has expired", ending.name);
	srv_eventlog_note(s->deps.eventlog, "reservation_expired", SRV_SEV_WARNING,
			  "%s: those of ranks %.200s that do not run now count as failed",
			  ending.name, ending.ranks);
	put(s, digest, &ending);
}

static void
check_time(struct srv_maintenance *s, uint32_t digest, const struct sys_reservation *r)
{
	Admin__Reservation msg    = *r->msg;
	int64_t            wait_s = s->deps.host->cfg->power_on_wait;
	uint64_t           now    = loop_wall_ms(s->loop);
	const char        *name   = msg.name;

	if (msg.end_ms == 0) {
		msg.end_ms = now + (uint64_t)(wait_s > 0 ? wait_s : POWER_ON_WAIT_S) * 1000;
		put(s, digest, &msg);
	} else if (now >= msg.end_ms && msg.kind == ADMIN__RESERVATION__KIND__ROLLING_RESTART) {
		submit(s,
		       &(struct sys_reservation_change){.seen = digest, .drop = &name, .n_drop = 1},
		       on_changed);
	} else if (now >= msg.end_ms && sys_reservation_suspends_healing(&msg)) {
		expire(s, digest, r);
	}
}

/* ---- reservations that are over ---- */

static void
on_dropped(int err, const struct fault *f, void *arg)
{
	struct srv_maintenance *s = arg;

	s->busy = false;
	if (err < 0 || srv_maintenance_db(s) == NULL)
		return;
	/* Engines report a death only once. */
	srv_mgmt_examine_ranks(s->deps.mgmt, &s->settling.dead);
	srv_settle_reset(s);
	srv_pool_heal_resume(s);
}

static void
drop_when_settled(struct srv_maintenance *s, const struct sys_reservations *table)
{
	_cleanup_(freep) const char            **names  = calloc(table->list.n + 1, sizeof(*names));
	struct sys_reservation_change            change = {.seen = table->digest, .drop = names};
	_cleanup_(rank_set_fini) struct rank_set ranks  = RANK_SET_INIT;

	vec_foreach (&table->list, r)
		if (names != NULL && is_over(srv_maintenance_db(s), r) &&
		    rank_set_merge(&ranks, &r->ranks) == 0)
			names[change.n_drop++] = r->msg->name;
	if (change.n_drop == 0)
		srv_settle_reset(s);
	else if (srv_settle_step(s, &ranks, table->digest))
		submit(s, &change, on_dropped);
}

void
srv_maintenance_tick(struct loop_timer *t, void *arg)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	struct srv_maintenance                                  *s     = arg;
	struct sys_db                                           *db    = srv_maintenance_db(s);
	struct sys_members                                       ms;
	bool                                                     again, running;

	if (db == NULL)
		return;
	ms      = sys_db_members(db);
	again   = sys_reservations_read(db, &table) < 0 || table.list.n > 0;
	running = sys_members_any_available(&ms) && !srv_check_is_enabled(s->deps.database);
	vec_foreach (&table.list, r)
		if (running && !s->busy && srv_maintenance_db(s) != NULL && !is_over(db, r))
			check_time(s, table.digest, r);
	if (!s->busy && srv_maintenance_db(s) != NULL)
		drop_when_settled(s, &table);
	if (running && srv_maintenance_db(s) != NULL)
		again |= srv_pool_heal_step(s, sys_db_healing_is_suspended(db));
	/* A stopped system needs no timer: the first join is a change. */
	if (again && (running || s->busy || s->settling.since_ms != 0))
		loop_timer_start(t, TICK_MS, 0);
}
