/* Commands with which a program describes itself. Implemented in version.c. */
#pragma once

#include "cli/cli.h"

struct show_version_args {
	bool build;
	bool as_flag; /* the command was given as --version */
};

/* Options of the `version` command. */
extern const struct cli_option show_version_options[];

/* `version --build`: prints the name of this implementation, its version and its commit. */
int show_build(struct cli_call *call);

/* After --version: adds this project's release. Scripts read standard output, so it goes to stderr. */
void show_release(const struct cli_call *call, const struct show_version_args *args);
/* The versions of DAOS and of this project, for a manual page. */
extern const char show_manual_version[];

/* The hidden command `manpage`: prints the program's manual page. */
int show_manpage(struct cli_call *call, void *args, struct cli_error *e);
