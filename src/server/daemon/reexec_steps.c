/*
 * From the check to the exec. Nothing in progress is interrupted: an attempt pauses the listeners
 * briefly, and if the server does not become idle in that time, it accepts again and tries later.
 * A stream of requests would leave no idle moment, so the changes of pools are paused beforehand,
 * and a leader that is still busy then hands its work to another replica.
 * Every step can be undone, because the exec happens in the running loop without a shutdown.
 */
#include <stdio.h>
#include <string.h>

#include "common/io_queue.h"
#include "common/log.h"
#include "drpc/server_socket.h"
#include "harness/handover.h"
#include "loop/job.h"
#include "rpc/listener.h"
#include "server/daemon/reexec_private.h"
#include "server/daemon/reexec_socket.h"
#include "server/db/handover.h"
#include "server/db/pause.h"
#include "server/eventlog/handover.h"
#include "server/host/failures.h"

#define CHECK_MS       30000
#define CHECK_VALID_MS 3000 /* files may change, so an older check is repeated */
#define DRAIN_MS       400  /* leaves most of an election timeout for the rest */
#define HISTORY_MS     150
#define TRANSFER_MS    1000
#define CLOSE_MS       2000
#define REOPEN_MS      10000
#define RETRY_MS       1000 /* between attempts */
#define BUSY_RETRY_MS  3000 /* the same while calls are in flight all the time */

#define FILE_OBSTACLE "a file operation has not ended"

static uint64_t
elapsed_ms(const struct srv_reexec *x, uint64_t since_ms)
{
	return loop_now_ms(x->loop) - since_ms;
}

/* ---- what a reexec would interrupt ---- */

static const char *
engine_activity(const struct srv_reexec *x, bool with_requests, char *buf, size_t size)
{
	const struct har_harness *harness = srv_engines_harness(x->deps.modules->engines);

	for (size_t i = 0; i < har_harness_count(harness); i++) {
		const char *activity = har_instance_activity(har_harness_get(harness, i));

		if (activity != NULL &&
		    (with_requests || !str_eq(activity, HAR_ACTIVITY_REQUEST))) {
			(void)snprintf(buf, size, "engine %zu is %s", i, activity);
			return buf;
		}
	}
	return NULL;
}

/*
 * Whether this replica has had no leader since the last reexec. Another one then loses nothing,
 * and is the only way back from a program that cannot reach the other replicas.
 */
static bool
is_cut_off(const struct srv_reexec *x)
{
	Handover__Database now;

	if (!x->found_no_leader)
		return false;
	srv_db_save(x->deps.modules->database, &now);
	return !now.serving && now.applied_index <= x->resumed_index;
}

static void
save_database(struct srv_reexec *x)
{
	srv_db_save(x->deps.modules->database, &x->database);
	if (is_cut_off(x)) { /* the next program must find a leader in its turn */
		x->database.serving       = true;
		x->database.applied_index = x->resumed_index;
	}
}

/* Work other than calls and upcalls, as a clause; NULL when there is none. */
static const char *
find_work(const struct srv_reexec *x, bool with_requests)
{
	const struct srv_modules *m = x->deps.modules;
	static char               buf[sizeof(x->obstacle)];
	const char               *slow = srv_health_slow_path(m->health);
	const char               *activity;

	if (slow != NULL) { /* an exec waits for all threads */
		(void)snprintf(buf, sizeof(buf), "the file system of %.100s does not answer", slow);
		return buf;
	}
	if (srv_ctl_is_formatting(m->ctl))
		return "storage is being formatted";
	activity = engine_activity(x, with_requests, buf, sizeof(buf));
	if (activity == NULL)
		activity = srv_db_activity(m->database, !is_cut_off(x));
	if (activity != NULL)
		return activity;
	if (srv_mgmt_has_unrecorded_events(m->mgmt))
		return "an event has not reached the management service";
	if (srv_backup_is_being_read(m->backup))
		return "a backup is being downloaded";
	return loop_has_jobs(x->loop) ? "a storage or device operation is running" : NULL;
}

static const char *
find_obstacle(const struct srv_reexec *x)
{
	return find_work(x, true);
}

/*
 * An exec waits for every thread, and the probes need seconds to notice a file system that hangs.
 * These operations are short and frequent, so only the last step before the exec waits for them.
 */
static bool
uses_files(const struct srv_reexec *x)
{
	return loop_has_work(x->loop) || io_queues_are_busy();
}

static bool
has_calls(const struct srv_reexec *x)
{
	struct rpc_server_stats stats;

	rpc_server_get_stats(x->deps.rpc, &stats);
	return stats.calls_in_flight > 0;
}

static void
note_obstacle(struct srv_reexec *x, const char *obstacle)
{
	char text[sizeof(x->obstacle) + 16];

	if (str_eq(x->obstacle, obstacle))
		return;
	(void)snprintf(x->obstacle, sizeof(x->obstacle), "%s", obstacle);
	(void)snprintf(text, sizeof(text), "Waiting: %s", obstacle);
	srv_reexec_reply_progress(x->requester_fd, text);
}

/* ---- while the server works as usual ---- */

void
srv_reexec_start_check(struct srv_reexec *x)
{
	const struct srv_opts *opts = x->deps.opts;
	_cleanup_(closep) int  fd   = -EBADF;
	struct fault           f    = FAULT_INIT;

	save_database(x);
	fd = srv_handover_write(opts, x->deps.host, x->deps.modules, &x->database);
	if (fd < 0)
		(void)fault_plain(&f, fd, "its state cannot be saved: %s", strerror(-fd));
	else if (srv_db_check_reopen(x->deps.modules->database, &f) == 0)
		(void)srv_reexec_check_start(&x->check, x->loop, opts->program, opts->argv, fd, &f);
	if (f.set)
		srv_reexec_refuse(x, &f);
	else
		srv_reexec_set_phase(x, SRV_REEXEC_CHECKING);
}

static void
await_check(struct srv_reexec *x)
{
	if (x->check.child != NULL && elapsed_ms(x, x->phase_ms) >= CHECK_MS)
		(void)fault_plain(&x->check.fault, -ETIMEDOUT,
				  "the new program did not finish its check within %d s",
				  CHECK_MS / 1000);
	if (x->check.fault.set) {
		srv_failure_set(SRV_FAILURE_REEXEC, x->check.fault.description);
		srv_reexec_refuse(x, &x->check.fault);
	} else if (x->check.child == NULL) {
		x->checked_ms = loop_now_ms(x->loop);
		if (x->deadline_ms == 0)
			x->deadline_ms = x->checked_ms + x->timeout_s * 1000ULL;
		srv_reexec_set_phase(x, SRV_REEXEC_WAITING);
	}
}

void
srv_reexec_pause_changes(struct srv_reexec *x, bool pauses)
{
	if (pauses == x->pauses_changes)
		return;
	x->pauses_changes = pauses;
	if (pauses)
		srv_pause_begin(x->deps.modules->database);
	else
		srv_pause_end(x->deps.modules->database);
}

/* Clients need not wait for other work, such as a format, unless it is short. */
static void
shed_requests(struct srv_reexec *x)
{
	struct srv_db *database = x->deps.modules->database;

	if (find_work(x, false) != NULL) {
		if (elapsed_ms(x, x->only_requests_ms) >= RETRY_MS)
			srv_reexec_pause_changes(x, false);
		return;
	}
	x->only_requests_ms = loop_now_ms(x->loop);
	srv_reexec_pause_changes(x, true);

	/* The leader's own work and its other calls move with the leadership. */
	if (srv_pause_has_drained(database) && (x->paused_ms != 0 || find_obstacle(x) != NULL) &&
	    elapsed_ms(x, x->resigned_ms) >= BUSY_RETRY_MS && srv_db_transfer_leadership(database))
		x->resigned_ms = loop_now_ms(x->loop);
}

static void
await_idle(struct srv_reexec *x)
{
	uint64_t     now = loop_now_ms(x->loop);
	struct fault f   = FAULT_INIT;
	const char  *obstacle;

	shed_requests(x);
	x->awaits_files = x->awaits_files && uses_files(x);
	obstacle        = find_obstacle(x) ?: x->awaits_files ? FILE_OBSTACLE : NULL;
	if (obstacle == NULL && !srv_pause_has_drained(x->deps.modules->database))
		obstacle = "a pool is being changed";
	if (obstacle != NULL)
		note_obstacle(x, obstacle);
	if (now >= x->deadline_ms && x->obstacle[0] != '\0') {
		(void)fault_plain(&f, -EBUSY, "it did not become idle within %u s: %s",
				  x->timeout_s, x->obstacle);
		fault_resolve(&f, "repeat the command later, or with a longer --timeout");
		srv_reexec_refuse(x, &f);
		return;
	}
	if (obstacle != NULL ||
	    (x->paused_ms != 0 &&
	     elapsed_ms(x, x->paused_ms) < (has_calls(x) ? BUSY_RETRY_MS : RETRY_MS)))
		return;
	if (elapsed_ms(x, x->checked_ms) > CHECK_VALID_MS ||
	    !srv_reexec_check_is_current(&x->check, x->deps.opts->program)) {
		srv_reexec_start_check(x);
		return;
	}
	/* A leader that has just died is still known for a while. Its next heartbeat rules that out. */
	if (srv_db_leader_is_silent(x->deps.modules->database, elapsed_ms(x, x->phase_ms)))
		return;
	x->paused_ms = now;
	rpc_server_pause(x->deps.rpc, true);
	srv_reexec_set_phase(x, SRV_REEXEC_DRAINING);
}

/* ---- while the listeners are paused ---- */

static void
try_later(struct srv_reexec *x, const char *obstacle)
{
	note_obstacle(x, obstacle);
	rpc_server_pause(x->deps.rpc, false);
	drpc_server_pause(x->deps.drpc, false);
	srv_reexec_set_phase(x, SRV_REEXEC_WAITING);
}

/* Upcalls are still served: a call in flight may depend on one. */
static void
drain(struct srv_reexec *x)
{
	if (rpc_server_is_drained(x->deps.rpc)) {
		drpc_server_pause(x->deps.drpc, true);
		srv_reexec_set_phase(x, SRV_REEXEC_QUIESCING);
	} else if (elapsed_ms(x, x->paused_ms) >= DRAIN_MS) {
		try_later(x, has_calls(x) ? "requests are in progress"
					  : "a client has not finished connecting");
	}
}

static void
on_closed(void *arg)
{
	struct srv_reexec *x = arg;

	x->database_closed = true;
}

static void
close_database(struct srv_reexec *x)
{
	save_database(x);
	x->database_closed = false;
	srv_db_close(x->deps.modules->database, on_closed, x);
	srv_reexec_set_phase(x, SRV_REEXEC_CLOSING);
}

/* Entries for the event history are worth a short wait, but not a refusal. */
static bool
awaits_event_history(const struct srv_reexec *x)
{
	const struct srv_modules *m = x->deps.modules;

	return !srv_eventlog_is_idle(m->eventlog) && elapsed_ms(x, x->phase_ms) < HISTORY_MS &&
	       (!srv_db_is_replica(m->database) || srv_db_is_serving(m->database));
}

static void
quiesce(struct srv_reexec *x)
{
	const char *obstacle =
	    drpc_server_is_idle(x->deps.drpc) ? find_obstacle(x) : "an engine waits for an answer";

	if (obstacle == NULL && awaits_event_history(x))
		return;
	if (obstacle == NULL && srv_db_transfer_leadership(x->deps.modules->database))
		srv_reexec_set_phase(x, SRV_REEXEC_TRANSFERRING);
	else if (obstacle == NULL)
		close_database(x);
	else if (elapsed_ms(x, x->paused_ms) >= DRAIN_MS)
		try_later(x, obstacle);
}

/* Without a leader there is an obstacle, so this also waits for the new one: it may need our vote. */
static void
await_transfer(struct srv_reexec *x)
{
	const char *obstacle = srv_db_is_elected(x->deps.modules->database)
				   ? "no other replica has taken over leadership"
				   : find_obstacle(x);

	if (obstacle == NULL)
		close_database(x);
	else if (elapsed_ms(x, x->phase_ms) >= TRANSFER_MS)
		try_later(x, obstacle);
}

static void
reopen_database(struct srv_reexec *x)
{
	rpc_server_pause(x->deps.rpc, false);
	srv_warmup_start(&x->warmup, x->deps.drpc, loop_now_ms(x->loop));
	srv_reexec_set_phase(x, SRV_REEXEC_REOPENING);
}

static void
await_close(struct srv_reexec *x)
{
	const char *obstacle = "the system database is slow to close";

	x->exec_fault = (struct fault)FAULT_INIT;
	if (x->database_closed)
		obstacle = find_obstacle(x); /* an engine may have exited meanwhile */
	else if (elapsed_ms(x, x->phase_ms) < CLOSE_MS)
		return;
	if (obstacle == NULL && uses_files(x)) {
		if (elapsed_ms(x, x->phase_ms) < DRAIN_MS)
			return;
		x->awaits_files = true;
		obstacle        = FILE_OBSTACLE;
	}
	if (obstacle == NULL && !srv_reexec_check_is_current(&x->check, x->deps.opts->program))
		obstacle = "the program changed after it was checked";
	if (obstacle != NULL) {
		note_obstacle(x, obstacle);
	} else if (!srv_reexec_is_abandoned(x)) {
		srv_eventlog_release_held(x->deps.modules->eventlog);
		(void)srv_reexec_exec(x, &x->exec_fault); /* the fault is reported later */
	}
	reopen_database(x);
}

static void
await_reopen(struct srv_reexec *x)
{
	struct srv_db *database = x->deps.modules->database;

	srv_warmup_advance(&x->warmup, loop_now_ms(x->loop));
	if (srv_db_is_closing(database) || srv_ctl_is_formatting(x->deps.modules->ctl))
		return;
	if (x->database_closed) {
		x->database_closed = false;
		srv_db_reopen(database, &x->database);
	}
	if (x->database.serving && !srv_db_is_serving(database) &&
	    elapsed_ms(x, x->phase_ms) < REOPEN_MS)
		return;
	srv_warmup_end(&x->warmup);
	if (x->exec_fault.set) {
		srv_failure_set(SRV_FAILURE_REEXEC, x->exec_fault.description);
		srv_reexec_refuse(x, &x->exec_fault);
	} else {
		srv_reexec_set_phase(x, SRV_REEXEC_WAITING);
	}
}

void
srv_reexec_step(struct srv_reexec *x)
{
	static void (*const steps[])(struct srv_reexec *x) = {
	    [SRV_REEXEC_CHECKING]     = await_check,
	    [SRV_REEXEC_WAITING]      = await_idle,
	    [SRV_REEXEC_DRAINING]     = drain,
	    [SRV_REEXEC_QUIESCING]    = quiesce,
	    [SRV_REEXEC_TRANSFERRING] = await_transfer,
	    [SRV_REEXEC_CLOSING]      = await_close,
	    [SRV_REEXEC_REOPENING]    = await_reopen,
	};
	struct fault f = FAULT_INIT;

	if (x->phase <= SRV_REEXEC_WAITING && srv_reexec_is_abandoned(x)) {
		(void)fault_plain(&f, -ECANCELED, "the reexec command was interrupted");
		srv_reexec_refuse(x, &f);
	} else {
		steps[x->phase](x);
	}
}
