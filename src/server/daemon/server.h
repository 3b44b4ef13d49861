/*
 * The running daos_server: everything between a loaded configuration and the end by a signal
 * (server-lifecycle.md).
 */
#pragma once

#include "common/fault.h"
#include "common/str.h"
#include "config/config.h"

struct srv_resume;

struct srv_opts {
	struct cfg_server *cfg;        /* loaded, command line applied; completed here; borrowed */
	const char        *executable; /* this program's file, absolute */
	bool               auto_format;
	char *const       *argv_to_wait; /* argv without --auto-format; borrowed */
	/* As in struct srv_invocation. */
	int (*apply_options)(struct cfg_server *cfg, const void *arg);
	const void *options;

	/* For daos_server reexec. All borrowed. */
	const char              *program;     /* the path to execute */
	char *const             *argv;        /* this program's */
	const char              *config_path; /* the file that the next program will read */
	const struct srv_resume *resume;      /* NULL: an ordinary start */
};

/*
 * Makes sure that no other server runs on its socket directory, then serves until SIGINT, SIGQUIT or
 * SIGTERM and returns 0 then; otherwise a negative errno with f saying why the server did not come up
 * or had to end. After an erasure of the system it returns 0 with *ret_again: the program is to start
 * over in a fresh process image with those arguments. Logs through common/log.h; notices of the configuration are logged too.
 */
int srv_run(const struct srv_opts *opts, char *const **ret_again, struct fault *f);
