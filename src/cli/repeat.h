/* The options of this call that are repeated in the commands which it advises (common/pasted.h). */
#pragma once

#include "cli/cli.h"

/* Whether a table has the option -o for a configuration file. Accepts NULL. */
bool cli_takes_config(const struct cli_option *options);
/* Whether both paths lead to one file. Accepts NULL. */
bool cli_is_same_file(const char *a, const char *b);
/*
 * From now on, each advised command of this program that takes a configuration gets `-o config`,
 * unless that is NULL, and -i if `insecure`. 0 or -ENOMEM.
 */
int cli_repeat_options(const struct cli_app *app, const char *config, bool insecure);
/* From now on, advice to run the call's command again has its kept options. NULL ends that. */
void cli_keep_options(const struct cli_call *call);
