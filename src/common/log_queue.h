/* For a daemon that must go on while its log cannot be written. */
#pragma once

/*
 * From now on other threads write the lines, and a caller waits only briefly. Lines for a sink that
 * hangs are kept up to a limit, and then counted. Call it once, after the last log_configure().
 */
int log_use_queues(void);
/*
 * Waits until the queued lines are written, but only 2 s for one line and 10 s in all. exit() does
 * this too; call it before an exec or _exit(). Async-signal-safe.
 */
void log_flush(void);
