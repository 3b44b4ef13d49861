/*
 * Feeds the state machine and carries out its actions. It decides nothing. Work on the directory runs on
 * a thread (db_jobs.c). Only opening runs on the loop, because libraft loads its log there.
 *
 * Callbacks can arrive inside an action. Their events are queued and handled after it.
 */
#include "server/db/driver.h"

#include <assert.h>
#include <signal.h>
#include <string.h>

#include "common/deadline.h"
#include "common/log.h"
#include "loop/job.h"
#include "server/db/db_jobs.h"
#include "server/db/db_notices.h"
#include "server/db/db_private.h"

#define MAX_WAITERS 4 /* for a close: a format, an erase, a reexec and the shutdown */
#define MAX_QUEUED  16

struct close_waiter {
	loop_fn done;
	void   *arg;
};

/* The last write of the record of conflicts, or what EXAMINING has read. */
struct conflict_write {
	enum { WRITE_IDLE, WRITE_RUNNING, WRITE_DELAYS_CLOSE } state;
	const char           *dir;
	struct sys_generation generation;
	struct sys_conflicts  conflicts;
	int                   err, logged_err;
};

struct srv_db_driver {
	struct loop_timer    *timer;
	struct srv_life_event queue[MAX_QUEUED];
	size_t                n_queued;
	enum { IDLE, STEPPING } activity;
	enum { ON_THREAD, BLOCKING } jobs;
	/* Whether engine 0 waits for the database to be opened. */
	enum { ENGINE_FREE, ENGINE_ASKING, ENGINE_WAITING } engine;
	struct srv_db_job     job;
	struct rep_info       stored; /* the group in the directory */
	struct conflict_write write;
	struct close_waiter   waiters[MAX_WAITERS];
	size_t                n_waiters;
	int                   err; /* why the state is FAILED */
	struct fault          fault;
};

static void send_event(struct srv_db *s, struct srv_life_event e);

void
srv_driver_send(struct srv_db *s, enum srv_life_event_type type)
{
	send_event(s, (struct srv_life_event){.type = type});
}

static void
fail(struct srv_db *s, int err, const struct fault *f)
{
	s->driver->err   = err;
	s->driver->fault = *f;
	if (!f->set)
		(void)fault_plain(&s->driver->fault, err, "%s", strerror(-err));
	srv_notice_failure(s, &s->driver->fault);
}

/* ---- the open database ---- */

static void
on_change(uint32_t map_version, void *arg)
{
	struct srv_db *s = arg;

	if (s->life.state == SRV_LIFE_RECEIVING)
		srv_driver_send(s, SRV_LIFE_FILLED);
	srv_replicas_update(s);
	srv_voters_update(s);
	srv_subscribers_notify(&s->subscribers[SRV_DB_CHANGED]);
}

static void
on_lost_replica(const char *address, void *arg)
{
	srv_voters_lost(arg, address);
}

static void
on_fatal(const struct fault *f, void *arg)
{
	fail(arg, -EIO, f);
	srv_driver_send(arg, SRV_LIFE_ERROR);
}

static void
on_diverged(const struct sys_lost_entry *entries, size_t n, void *arg)
{
	srv_notice_lost_entries(arg, entries, n);
	srv_driver_send(arg, SRV_LIFE_CONTRADICTED);
}

static void
open_database(struct srv_db *s)
{
	struct fault       f    = FAULT_INIT;
	struct sys_db_opts opts = {
	    .dir             = stor_raft_dir(s->storage),
	    .address         = s->host->net.replica_addr,
	    .as_it_is        = true,
	    .transport       = srv_raft_transport(s),
	    .on_leadership   = srv_leadership_changed,
	    .on_fatal        = on_fatal,
	    .on_diverged     = on_diverged,
	    .on_change       = on_change,
	    .on_lost_replica = on_lost_replica,
	    .arg             = s,
	};
	int r = sys_db_open(s->loop, &opts, &s->db, &f);

	if (r < 0)
		fail(s, r, &f);
	else
		srv_notice_opened(s);
	srv_driver_send(s, r < 0 ? SRV_LIFE_ERROR : SRV_LIFE_DONE);
}

/* A format, an erase or a reexec may follow, so no write may outlast the close. */
static void
closed(void *arg)
{
	struct srv_db *s = arg;

	if (s->driver != NULL && s->driver->write.state == WRITE_RUNNING)
		s->driver->write.state = WRITE_DELAYS_CLOSE;
	else
		srv_driver_send(s, SRV_LIFE_DONE);
}

/* ---- the record of conflicts ---- */

static void
write_conflicts(void *arg)
{
	struct conflict_write *w = &((struct srv_db *)arg)->driver->write;

	w->err = sys_conflicts_write(w->dir, &w->generation, &w->conflicts);
}

static void
conflicts_written(void *arg)
{
	struct srv_db         *s          = arg;
	struct conflict_write *w          = &s->driver->write;
	bool                   is_closing = w->state == WRITE_DELAYS_CLOSE;

	if (w->err < 0 && w->err != w->logged_err)
		log_error("the record of conflicts beside %s cannot be written, retrying: %s",
			  w->dir, strerror(-w->err));
	w->logged_err = w->err;
	w->state      = WRITE_IDLE;
	if (is_closing)
		closed(s);
}

/* Each poll calls it, and so repeats a write that failed or had to wait. */
static void
store_conflicts(struct srv_db *s)
{
	const struct sys_conflicts *seen = srv_notice_conflicts(s);
	struct conflict_write      *w    = &s->driver->write;

	if (w->state != WRITE_IDLE || (w->err == 0 && sys_conflicts_equal(seen, &w->conflicts)))
		return;
	w->dir        = stor_raft_dir(s->storage);
	w->generation = s->life.generation;
	w->conflicts  = *seen;
	if (loop_work_submit(s->loop, write_conflicts, conflicts_written, s) == 0)
		w->state = WRITE_RUNNING;
	else
		w->err = -ENOMEM;
}

/* ---- work on the directory ---- */

static void
job_done(void *arg)
{
	struct srv_db_job *job = arg;
	struct srv_db     *s   = job->arg;

	srv_notice_job(s, job);
	if (s->life.state == SRV_LIFE_EXAMINING && job->err == 0) {
		s->driver->stored = job->group;
		s->driver->write =
		    (struct conflict_write){.conflicts = job->conflicts, .err = job->conflicts_err};
		srv_member_poll_set_sample(s->members, &job->members, &job->superseded);
		s->takeover = TAKE_PTR(job->takeover);
	}
	srv_db_job_fini(job);
	if (job->err < 0)
		fail(s, job->err, &job->fault);
	send_event(s, (struct srv_life_event){.type = job->err < 0 ? SRV_LIFE_ERROR : SRV_LIFE_DONE,
					      .directory = &job->directory});
}

static void
start_job(struct srv_db *s)
{
	struct srv_db_job *job = &s->driver->job;

	assert(s->db == NULL); /* The directory changes only while the database is closed. */
	srv_db_job_init(job, s, TAKE_PTR(s->takeover));
	if (job->err == 0 && s->driver->jobs == ON_THREAD) {
		int r = loop_job_submit(s->loop, srv_db_job_run, job_done, job);

		if (r == 0)
			return;
		job->err = r;
	}
	if (job->err == 0)
		srv_db_job_run(job);
	job_done(job);
}

/* ---- polls ---- */

/* A server that stops or is erased polls no more, unless an engine waits for the result. */
static bool
is_ending(const struct srv_db *s)
{
	return (s->host->stopping || s->erasing) && s->driver->engine == ENGINE_FREE;
}

static void
poll_done(void *arg)
{
	struct srv_db *s = arg;

	/* A replica that does not serve yet also waits for the members' answers. */
	if (!is_ending(s) && s->poll.running == NULL &&
	    (s->life.state == SRV_LIFE_SERVING || !srv_member_poll_is_running(s->members)))
		srv_driver_send(s, SRV_LIFE_POLLED);
}

static void
members_answered(void *arg)
{
	struct srv_db *s = arg;

	if (s->life.poll != SRV_POLL_IDLE)
		poll_done(s);
	else if (!is_ending(s) && srv_member_poll_has_changed(s->members))
		srv_driver_send(s, SRV_LIFE_NUDGE);
}

static void
start_poll(struct srv_db *s)
{
	if (s->db != NULL)
		sys_db_info(s->db, &s->driver->stored);
	if (is_ending(s))
		return;
	(void)srv_poll_start(&s->poll, s,
			     &s->driver->stored); /* poll_done() checks whether it runs. */
	if (srv_life_is_open(&s->life) && s->driver->stored.n_servers > 0)
		srv_member_poll_start(s->members);
	poll_done(s);
}

static void
on_timer(struct loop_timer *t, void *arg)
{
	if (!is_ending(arg))
		srv_driver_send(arg, SRV_LIFE_TIMER);
}

/* ---- actions ---- */

/* Engines that have joined a discarded database must join its replacement. */
static void
restart_joined_engines(struct srv_db *s)
{
	for (size_t i = 0; i < har_harness_count(s->harness); i++) {
		struct har_instance *engine = har_harness_get(s->harness, i);
		enum har_state       state  = har_instance_state(engine);

		if (state != HAR_STATE_SETTING_UP && state != HAR_STATE_READY)
			continue;
		(void)har_instance_stop(engine, SIGKILL); /* it may have exited already */
		har_instance_request_restart(engine);
	}
}

/* On failure the old list stays until the next poll. */
static void
update_replicas(struct srv_db *s, const struct srv_life_actions *a)
{
	if (a->reset_replicas) {
		s->driver->stored = (struct rep_info){0};
		s->poll.leader[0] = '\0';
		(void)srv_replicas_set(s, (const char *const *)s->host->net.configured.v,
				       s->host->net.configured.n);
	} else if (a->replicas_from != NULL) {
		const Replicas__ReplicaStatusResp *m =
		    srv_poll_find(&s->poll, a->replicas_from->address)->status;

		(void)srv_replicas_set(s, (const char *const *)m->replicas, m->n_replicas);
	}
}

static void
carry_out(struct srv_db *s, const struct srv_life_actions *a)
{
	if (a->notice == SRV_NOTICE_UNLISTED) {
		struct fault f = FAULT_INIT;

		fail(s, sys_db_unlisted_fault(stor_raft_dir(s->storage), &s->driver->stored, &f),
		     &f);
	}
	if (a->cancel_poll)
		srv_poll_cancel(&s->poll);
	update_replicas(s, a);
	srv_leadership_update(s);
	if (a->restart_engines)
		restart_joined_engines(s);
	if (a->start_io && s->life.state == SRV_LIFE_OPENING) {
		open_database(s);
	} else if (a->start_io && s->life.state == SRV_LIFE_CLOSING) {
		s->leader.raft_leads = false;
		s->takeover          = srv_takeover_free(s->takeover);
		sys_db_close(TAKE_PTR(s->db), closed, s);
	} else if (a->start_io) {
		start_job(s);
	}
	if (a->start_poll)
		start_poll(s);
}

/* The first engine opens the database, while the superblocks of the others may not have been read yet. */
static bool
may_have_rank(const struct srv_db *s)
{
	for (size_t i = 1; i < har_harness_count(s->harness); i++) {
		enum har_state state = har_instance_state(har_harness_get(s->harness, i));

		if (state == HAR_STATE_CHECKING || state == HAR_STATE_PREPARING)
			return true;
	}
	return har_harness_has_rank(s->harness);
}

static bool
has_replaced_engine(const struct srv_db *s)
{
	for (size_t i = 0; i < har_harness_count(s->harness); i++)
		if (har_instance_was_replaced(har_harness_get(s->harness, i)))
			return true;
	return false;
}

static void
step(struct srv_db *s, struct srv_life_event *e)
{
	const struct har_instance *first = har_harness_get(s->harness, 0);
	enum srv_life_state        from  = s->life.state;
	struct srv_life_actions    a;

	if (e->type == SRV_LIFE_POLLED && s->life.poll == SRV_POLL_IDLE)
		return; /* cancelled while it was queued */
	if (e->type == SRV_LIFE_POLLED)
		e->result = srv_poll_get_result(&s->poll, s);
	e->now_ms = loop_now_ms(s->loop);
	e->host =
	    (struct srv_life_host){.address       = s->host->net.replica_addr,
				   .system_id     = har_harness_system_id(s->harness),
				   .admin_ns      = s->db != NULL ? sys_db_admin_ns(s->db) : 0,
				   .has_rank      = may_have_rank(s),
				   .replaces_rank = first != NULL && har_instance_replace(first),
				   .was_replaced  = has_replaced_engine(s),
				   .is_bootstrap  = s->host->net.is_bootstrap};
	a = srv_life_step(&s->life, e);
	if (a.conflicts_known)
		srv_member_poll_store(s->members);
	srv_notice_step(s, from, e, &a);
	if (a.conflicts_known)
		store_conflicts(s);
	carry_out(s, &a);
	if (e->type == SRV_LIFE_POLLED)
		srv_voters_update(s);
}

static bool
is_opening(const struct srv_db *s)
{
	return srv_life_is_busy(&s->life) || s->life.state == SRV_LIFE_UNLISTED;
}

static int
opening_result(const struct srv_db *s, struct fault *f)
{
	if (s->life.state != SRV_LIFE_FAILED)
		return 0;
	*f = s->driver->fault;
	return s->driver->err;
}

/* Calls back those who wait for the current state. They may send further events. */
static void
release_waiters(struct srv_db *s)
{
	struct srv_db_driver *h = s->driver;

	if (h->engine == ENGINE_WAITING && !is_opening(s)) {
		struct fault f = FAULT_INIT;
		int          r = opening_result(s, &f);

		h->engine = ENGINE_FREE;
		har_instance_storage_checked(har_harness_get(s->harness, 0), r, &f);
	}
	while (s->life.state == SRV_LIFE_SUSPENDED && h->n_waiters > 0) {
		struct close_waiter w = h->waiters[--h->n_waiters];

		w.done(w.arg);
	}
}

static void
send_event(struct srv_db *s, struct srv_life_event e)
{
	struct srv_db_driver *h   = s->driver;
	uint64_t              now = loop_now_ms(s->loop);

	if (h == NULL || !s->host->net.is_replica)
		return;
	assert(h->n_queued < MAX_QUEUED);
	h->queue[h->n_queued++] = e;
	if (h->activity == STEPPING)
		return;
	h->activity = STEPPING;
	while (h->n_queued > 0) {
		e = h->queue[0];
		memmove(h->queue, h->queue + 1, --h->n_queued * sizeof(e));
		step(s, &e);
	}
	h->activity = IDLE;
	if (s->life.wake_ms == UINT64_MAX)
		loop_timer_stop(h->timer);
	else
		loop_timer_start(h->timer, deadline_left_ms(s->life.wake_ms, now), 0);
	release_waiters(s);
}

/* ---- what other files ask for ---- */

int
srv_driver_mounted(struct srv_db *s, struct fault *f)
{
	if (s->erasing)
		return fault_plain(f, -ESHUTDOWN, "the system is being erased");
	if (!s->host->net.is_replica || s->life.state != SRV_LIFE_UNMOUNTED)
		return 0;
	s->driver->engine = ENGINE_ASKING;
	srv_driver_send(s, SRV_LIFE_MOUNTED);
	s->driver->engine = is_opening(s) ? ENGINE_WAITING : ENGINE_FREE;
	return is_opening(s) ? -EINPROGRESS : opening_result(s, f);
}

void
srv_db_open_without_engine(struct srv_db *s)
{
	enum har_state first = har_instance_state(har_harness_get(s->harness, 0));

	if (!s->host->net.is_replica || s->host->net.replicas.n != 1 || is_ending(s) ||
	    s->life.state != SRV_LIFE_UNMOUNTED || !har_harness_is_started(s->harness) ||
	    (first != HAR_STATE_STOPPED && first != HAR_STATE_AWAIT_FORMAT))
		return;
	if (sys_db_exists(stor_raft_dir(s->storage)) && !stor_superblock_is_erased(s->storage, 0))
		srv_driver_send(s, SRV_LIFE_MOUNTED);
}

int
srv_driver_restore(struct srv_db *s, struct srv_life_memory memory, struct fault *f)
{
	s->driver->jobs = BLOCKING;
	send_event(s, (struct srv_life_event){.type = SRV_LIFE_HANDED_OVER, .memory = memory});
	s->driver->jobs = ON_THREAD;
	return opening_result(s, f);
}

void
srv_db_close(struct srv_db *s, loop_fn done, void *arg)
{
	struct srv_db_driver *h = s->driver;

	if (!s->host->net.is_replica) {
		done(arg);
		return;
	}
	assert(h->n_waiters < MAX_WAITERS);
	h->waiters[h->n_waiters++] = (struct close_waiter){done, arg};
	srv_driver_send(s, SRV_LIFE_SUSPEND);
}

void
srv_driver_resume(struct srv_db *s, enum srv_life_resume how, struct srv_life_memory memory)
{
	if (!s->host->stopping && !s->erasing)
		send_event(s, (struct srv_life_event){
				  .type = SRV_LIFE_RESUME, .resume = how, .memory = memory});
}

void
srv_db_resume(struct srv_db *s, enum srv_db_format format)
{
	static const enum srv_life_resume without_directory[] = {
	    [SRV_DB_FORMAT_NONE]   = SRV_LIFE_RESUME_GONE,
	    [SRV_DB_FORMAT_PLAIN]  = SRV_LIFE_RESUME_FORMATTED,
	    [SRV_DB_FORMAT_FORCED] = SRV_LIFE_RESUME_FORCED,
	};

	if (s->host->net.is_replica)
		srv_driver_resume(s,
				  sys_db_exists(stor_raft_dir(s->storage))
				      ? SRV_LIFE_RESUME_KEPT
				      : without_directory[format],
				  (struct srv_life_memory){0});
}

void
srv_driver_asked(struct srv_db *s, const Replicas__ReplicaStatusReq *req)
{
	struct sys_generation generation;
	struct srv_life_asker asker = {.address = req->address, .host = rep_id(req->address)};

	/* The event borrows from this frame, so it cannot wait in the queue. */
	if (!srv_poll_is_other_replica(s, req->address) || is_ending(s) || s->driver == NULL ||
	    s->driver->activity == STEPPING)
		return;
	if (req->history != NULL) {
		srv_generation_from_wire(req->history, &generation);
		asker.generation = &generation;
		asker.admin_ns   = req->history->admin_ns;
		asker.has_data   = req->history->voters > 0;
		asker.chosen     = req->history->chosen;
	}
	send_event(s, (struct srv_life_event){.type = SRV_LIFE_ASKED, .asker = &asker});
}

int
srv_driver_init(struct srv_db *s)
{
	int r;

	srv_life_init(&s->life);
	s->driver = calloc(1, sizeof(*s->driver));
	if (s->driver == NULL)
		return -ENOMEM;
	s->poll.done = poll_done;
	s->poll.arg  = s;
	r            = srv_member_poll_new(s, members_answered, s, &s->members);
	if (r == 0)
		r = loop_timer_new(s->loop, on_timer, s, &s->driver->timer);
	if (r == 0 && s->host->net.is_replica)
		loop_timer_start(s->driver->timer, 0, 0);
	return r;
}

void
srv_driver_fini(struct srv_db *s)
{
	struct srv_db_driver *h = TAKE_PTR(s->driver);

	if (h == NULL)
		return;
	srv_poll_reset(&s->poll);
	s->members  = srv_member_poll_free(s->members);
	s->takeover = srv_takeover_free(s->takeover);
	(void)loop_timer_free(h->timer); /* always NULL */
	free(h);
}
