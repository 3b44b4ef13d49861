/*
 * SIGINT, SIGQUIT and SIGTERM. A running server blocks them in all threads and never accepts one.
 * So a stop signal stays pending through every exec(), until the process ends.
 */
#pragma once

#include <signal.h>
#include <stdbool.h>

void srv_stop_signals(sigset_t *ret);
/*
 * Blocks them. Call it before threads start. Returns a descriptor that is readable while one is
 * pending and must not be read, or a negative errno.
 */
int srv_stop_signals_hold(void);
/*
 * Before the ordinary start of `program` in this process. Unless that is the running file, it
 * unblocks them, which another release would not do. A pending one then ends the process.
 */
void srv_stop_signals_pass_to(const char *program);
/* Async-signal-safe. */
bool srv_stop_signal_is_pending(void);
