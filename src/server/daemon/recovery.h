/* The start of a program that the crash handler has executed. It then takes over as after a reexec. */
#pragma once

#include "server/daemon/modules.h"
#include "server/host/crashes.h"

/*
 * Call it after inherit_init(), before any thread or child starts. Returns false unless this start
 * follows a crash. Otherwise it records the crash and backs off; a stop signal then ends the process.
 */
bool srv_recovery_begin(char *const *argv);
/* The start has failed: executes this program again. Returns at once after any other start. */
void srv_recovery_try_again(const char *reason);
/* The server has taken over: reports the crash. */
void srv_recovery_finish(const struct srv_modules *m);
/* Reaps the helpers that the crashed program left, once they have exited. Call it now and then. */
void srv_recovery_reap(void);
/* Never NULL. */
const struct srv_crashes *srv_recovery_crashes(void);

/* The wait before a recovery that follows `attempts` others in a row. */
uint32_t srv_recovery_delay_s(uint32_t attempts);
