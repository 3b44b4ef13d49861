/*
 * The crash handler. A copy of the process dumps core, and the process executes its own program
 * again. It keeps its pid and its children, so the engines do not notice.
 */
#pragma once

#include <limits.h>
#include <stdbool.h>
#include <sys/types.h>

#include "server/host/crashes.h"

/* Shared memory that outlives the exec. Only this program reads it, so it has no version. */
struct srv_crash_note {
	/* Written by the handler. */
	int   signum; /* 0: no crash since the note was last read */
	bool  hung;
	pid_t dump_pid; /* the copy; negative: it could not be made; 0: none was wanted */

	time_t next_dump_s; /* no core dump before; CLOCK_MONOTONIC */
	char   dump[400];   /* the time and place of the latest one */

	uint32_t           attempts;   /* recoveries in a row */
	uint64_t           attempt_ms; /* when the latest one began; CLOCK_MONOTONIC */
	struct srv_crashes crashes;
	char               core_dir[PATH_MAX];
};

/* The inherited note, or a new one. NULL if it cannot be mapped. */
struct srv_crash_note *srv_crash_note(void);

/*
 * From now on a crash executes this program with argv and the descriptors that inherit_plan_new()
 * finds, unless a stop signal is pending. After a failure, the previous plan stays.
 */
int srv_crash_arm(char *const *argv);
/* From now on a crash ends the process, and with it the engines. */
void srv_crash_disarm(void);
/* For the exec of a reexec: no handler exists until the new program has set one. */
void srv_crash_ignore_signals(bool ignore);

/* Makes the main thread crash. Any thread. */
void srv_crash_abort_hung(void);
/* Executes the plan without a crash. Returns only on failure. */
int srv_crash_try_again(void);
