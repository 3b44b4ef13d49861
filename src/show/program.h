/* Commands with which a program describes itself. Implemented in version.c. */
#pragma once

#include "cli/cli.h"

struct show_version_args {
	bool build;
};

/* Options of the `version` command. */
extern const struct cli_option show_version_options[];

/* `version --build`: prints the name of this implementation, its version and its commit. */
int show_build(struct cli_call *call);

/* The hidden command `manpage`: prints the program's manual page. */
int show_manpage(struct cli_call *call, void *args, struct cli_error *e);
