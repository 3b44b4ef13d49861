/* Which configuration file names the system, and what errors say about that. */
#pragma once

#include "dmg.h"

/*
 * Fills in config_path of the globals from the environment, unless -o was given, and has advised
 * commands name that file. 0 or -ENOMEM.
 */
int dmg_choose_config(struct cli_call *call);
/* For the error of a context that could not be created. */
void dmg_explain_config(struct cli_error *e);
/* For an error that follows from the default settings, if dmg has found no file. */
void dmg_note_missing_config(struct cli_error *e);
