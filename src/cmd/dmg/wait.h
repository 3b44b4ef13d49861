/*
 * dmg: what is shown while a command waits.
 */
#pragma once

#include "dmg.h"

/*
 * Reports the cause of a delay, and stale answers, on standard error. A terminal also gets a line
 * that says how long a request has taken.
 */
void dmg_show_progress(const struct cli_call *call);
/* For a command that gives up soon, and whose error then names the cause with other advice. */
void dmg_hide_delay_notices(void);
/* Sets what that line says while nothing goes wrong. */
void dmg_show_activity(const char *text);
