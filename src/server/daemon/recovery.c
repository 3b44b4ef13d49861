/*
 * Reads what the crash handler noted, and waits if the server crashes repeatedly. It never gives up:
 * an exit would end the engines. All signals are blocked when it begins.
 */
#include "server/daemon/recovery.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/fs.h"
#include "common/inherit.h"
#include "common/log.h"
#include "common/log_queue.h"
#include "common/service_notify.h"
#include "common/timestamp.h"
#include "harness/handover.h"
#include "server/daemon/crash.h"
#include "server/daemon/resume_private.h"
#include "server/daemon/stop_signals.h"
#include "server/daemon/watchdog.h"
#include "server/host/orphans.h"

#define DELAY_MAX_S  30
#define STABLE_MS    (5 * 60 * 1000ULL) /* a server that ran this long recovers without delay */
#define DUMP_WAIT_MS 2000
#define DUMP_STEP_MS 2
/* Further cores would fill the disk, or overwrite the one that the health warning names. */
#define DUMP_INTERVAL_S (24 * 60 * 60)

static struct {
	bool   active;                     /* from the beginning until the server has taken over */
	pid_t  children[SRV_CHILDREN_MAX]; /* of the crashed program */
	size_t n_children;
} recovery;

/* ---- what happened ---- */

static void
describe_core_file(const struct srv_crash_note *note, struct strbuf *b)
{
	_cleanup_(freep) char *text     = NULL;
	_cleanup_(freep) char *uses_pid = NULL;
	const char            *pattern  = "core";

	if (fs_read_file("/proc/sys/kernel/core_pattern", 4096, &text, NULL) == 0)
		pattern = str_trim(text);
	if (pattern[0] == '|' || pattern[0] == '@') {
		strbuf_addf(b, "the core dump of pid %d went to %.*s", (int)note->dump_pid,
			    (int)strcspn(pattern + 1, " "), pattern + 1);
		return;
	}
	strbuf_add(b, "core file ");
	if (pattern[0] != '/')
		strbuf_addf(b, "%s/", str_eq(note->core_dir, "/") ? "" : note->core_dir);
	strbuf_add(b, pattern);
	if (strstr(pattern, "%p") == NULL &&
	    fs_read_file("/proc/sys/kernel/core_uses_pid", 16, &uses_pid, NULL) == 0 &&
	    uses_pid[0] != '0')
		strbuf_addf(b, ".%d", (int)note->dump_pid);
	else if (strchr(pattern, '%') != NULL)
		strbuf_addf(b, " of pid %d", (int)note->dump_pid);
}

/* The wait also gives the copy time to close its descriptors. False: there is no core. */
static bool
describe_dump(const struct srv_crash_note *note, struct strbuf *b)
{
	const struct timespec step   = {.tv_nsec = DUMP_STEP_MS * 1000000L};
	int                   status = 0;
	pid_t                 reaped = -1;

	for (int ms = 0; note->dump_pid > 0 && ms < DUMP_WAIT_MS; ms += DUMP_STEP_MS) {
		reaped = waitpid(note->dump_pid, &status, WNOHANG);
		if (reaped != 0)
			break;
		(void)nanosleep(&step, NULL);
	}
	if (reaped == 0) {
		strbuf_addf(b, "pid %d was still dumping core", (int)note->dump_pid);
		return true;
	}
	if (reaped > 0 && WIFSIGNALED(status) && WCOREDUMP(status)) {
		describe_core_file(note, b);
		return true;
	}
	strbuf_add(b, "no core file was written (see ulimit -H -c and kernel.core_pattern)");
	return false;
}

static void
note_dump(struct srv_crash_note *note, const char *time, struct strbuf *b)
{
	size_t start = b->len;

	if (note->dump_pid == 0) {
		strbuf_addf(b, "no new core dump after that of %s", note->dump);
	} else if (describe_dump(note, b) && strbuf_error(b) == 0) {
		note->next_dump_s = (time_t)(note->crashes.last_ms / 1000) + DUMP_INTERVAL_S;
		(void)snprintf(note->dump, sizeof(note->dump), "%s (%s)", time, b->s + start);
	}
}

static void
count_crash(struct srv_crash_note *note)
{
	_cleanup_(strbuf_fini) struct strbuf text    = STRBUF_INIT;
	struct srv_crashes                  *crashes = &note->crashes;
	const char                          *name    = sigabbrev_np(note->signum);
	char                                 time[TIMESTAMP_SIZE];

	note->signum = 0;
	crashes->count++;
	crashes->last_ms      = clock_ms(CLOCK_MONOTONIC);
	crashes->last_wall_ms = clock_ms(CLOCK_REALTIME);
	timestamp_utc(crashes->last_wall_ms / 1000 * 1000000000, time);
	if (note->hung)
		strbuf_addf(&text, "daos_server hung and was aborted at %s; ", time);
	else
		strbuf_addf(&text, "daos_server crashed with SIG%s at %s; ",
			    name != NULL ? name : "", time);
	note_dump(note, time, &text);
	if (crashes->count > 1)
		strbuf_addf(&text, "; %u crashes so far", crashes->count);
	(void)snprintf(crashes->last, sizeof(crashes->last), "%s", strbuf_str(&text));
}

/* ---- the back-off ---- */

uint32_t
srv_recovery_delay_s(uint32_t attempts)
{
	return attempts == 0 ? 0 : MIN(1U << MIN(attempts - 1, 16U), (uint32_t)DELAY_MAX_S);
}

/* The engines end by their parent-death signal. */
static void
exit_if_stopped_within(time_t seconds)
{
	const struct timespec limit = {.tv_sec = seconds};
	sigset_t              stop;

	srv_stop_signals(&stop);
	if (sigtimedwait(&stop, NULL, &limit) <= 0)
		return;
	log_flush();
	_exit(0);
}

static bool
is_listening(int port)
{
	int       listens = 0;
	socklen_t len     = sizeof(listens);

	return getsockopt(port, SOL_SOCKET, SO_ACCEPTCONN, &listens, &len) == 0 && listens != 0;
}

/* The port refuses connections meanwhile, so that clients turn to other servers at once. */
static void
back_off(uint32_t delay_s)
{
	_cleanup_(closep) int port = inherit_claim(SRV_FD_GRPC);

	log_notice("daos_server tries again in %u s; the engines keep running", delay_s);
	har_enlarge_inherited_pipes();
	/* A second shutdown would outlast listen(), and every accepted socket would inherit it. */
	if (is_listening(port))
		(void)shutdown(port, SHUT_RD); /* without it, clients wait in the backlog */
	for (uint32_t s = 0; s < delay_s; s++) {
		srv_watchdog_beat();
		exit_if_stopped_within(1);
	}
	if (port >= 0 && listen(port, SOMAXCONN) != 0)
		srv_recovery_try_again("another process has taken its port");
}

/* ---- the steps ---- */

bool
srv_recovery_begin(char *const *argv)
{
	_cleanup_(closep) int  fd   = inherit_claim(SRV_FD_CRASH);
	struct srv_crash_note *note = fd >= 0 ? srv_crash_note() : NULL;
	bool                   crashed;
	uint32_t               delay_s;
	int                    r;

	if (note == NULL)
		return false;
	recovery.active = true;
	(void)prctl(PR_SET_NAME, basename(argv[0])); /* the kernel calls it "exe" */
	if (clock_ms(CLOCK_MONOTONIC) - note->attempt_ms >= STABLE_MS)
		note->attempts = 0;
	delay_s          = srv_recovery_delay_s(note->attempts++);
	note->attempt_ms = clock_ms(CLOCK_MONOTONIC);
	crashed          = note->signum != 0;
	if (crashed)
		count_crash(note);
	r = srv_crash_arm(argv);
	if (r < 0) /* the first checkpoint tries again */
		log_error("daos_server exits if this recovery fails: cannot prepare another: %s",
			  strerror(-r));
	srv_resume_block_signals(NULL);
	exit_if_stopped_within(0);
	(void)srv_watchdog_start(NULL); /* the server's start reports a failure */
	recovery.n_children = srv_list_children(recovery.children);
	if (crashed)
		service_notify_status("Recovering, engines keep running", note->crashes.last);
	if (delay_s > 0 && crashed)
		log_error("%s", note->crashes.last);
	if (delay_s > 0)
		back_off(delay_s);
	return true;
}

void
srv_recovery_try_again(const char *reason)
{
	int r;

	if (!recovery.active)
		return;
	log_error("daos_server cannot start again after its crash: %s; fix the cause; the engines "
		  "keep running and the server tries again",
		  reason);
	service_notify_status("Cannot start after a crash, engines keep running", reason);
	r = srv_crash_try_again();
	log_error("daos_server cannot be executed: %s", strerror(-r));
	recovery.active = false;
}

static void
forget_child(size_t i)
{
	recovery.children[i] = recovery.children[--recovery.n_children];
}

void
srv_recovery_finish(const struct srv_modules *m)
{
	const struct har_harness *harness = srv_engines_harness(m->engines);
	const char               *crash   = srv_recovery_crashes()->last;
	size_t                    n       = har_harness_count(harness);
	size_t                    running = 0;
	char                      outcome[96];

	if (!recovery.active)
		return;
	recovery.active = false;
	service_notify_status(NULL, NULL);
	for (size_t e = 0; e < n; e++) {
		const struct har_instance *engine = har_harness_get(harness, e);

		running += har_instance_state(engine) == HAR_STATE_READY;
		for (size_t i = recovery.n_children; i-- > 0;)
			if (recovery.children[i] == har_instance_pid(engine))
				forget_child(i);
	}
	(void)snprintf(outcome, sizeof(outcome), "it recovered and took over %zu of %zu engines",
		       running, n);
	log_error("%s; %s", crash, outcome);
	srv_eventlog_note(m->eventlog, "server_crashed", SRV_SEV_ERROR, "%s; %s", crash, outcome);
}

/* None is killed: the script that started the server may have left a child of its own. */
void
srv_recovery_reap(void)
{
	for (size_t i = recovery.n_children; i-- > 0;)
		if (waitpid(recovery.children[i], NULL, WNOHANG) != 0)
			forget_child(i);
}

const struct srv_crashes *
srv_recovery_crashes(void)
{
	static const struct srv_crashes none;
	const struct srv_crash_note    *note = srv_crash_note();

	return note != NULL ? &note->crashes : &none;
}
