/*
 * dmg: what is shown while a command waits.
 */
#pragma once

#include "dmg.h"

/*
 * Reports the cause of a delay and stale answers as notices, and normal waiting as progress: on a
 * terminal in one line that also counts the time, and elsewhere in a line for each step.
 */
void dmg_show_progress(const struct cli_call *call);
/* For a command that gives up soon, and whose error then names the cause with other advice. */
void dmg_hide_delay_notices(void);
/* Sets what that line says while nothing goes wrong. */
void dmg_show_activity(const char *text);
