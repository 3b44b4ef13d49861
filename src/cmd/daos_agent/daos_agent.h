/* What the files of the daos_agent program share. */
#pragma once

#include "agent/daemon.h"
#include "cli/cli.h"

struct da_globals {
	bool        allow_proxy; /* accepted; no connection ever uses a proxy */
	bool        debug;
	bool        json;
	bool        json_logging;
	bool        insecure;
	const char *config_path;
	const char *runtime_dir;
	const char *log_file;
};

/* The configuration with the options applied, and its certificates. */
struct da_setup {
	char             *path;
	struct cfg_agent *cfg;
	struct sec_tls   *tls;
};

/* Only the service opens log_file: a query by root would create a file that the service cannot write. */
enum da_purpose {
	DA_SERVICE,
	DA_QUERY,   /* logs to the file of -l, if any */
	DA_COLLECT, /* needs no certificates */
};

struct da_output_args {
	const char *output;
};

/* config.c */

/* Sets up the log; `cfg` and `file` may be NULL. */
int da_configure_log(const struct da_globals *g, const struct cfg_agent *cfg, const char *file,
		     struct cli_error *e);
/* Loads the file, sets up the log and loads the certificates. Needs da_setup_fini() in any case. */
int  da_setup_init(struct da_setup *s, struct cli_call *call, enum da_purpose purpose,
		   struct cli_error *e);
void da_setup_fini(struct da_setup *s);
int  da_config_check(struct cli_call *call, void *args, struct cli_error *e);
int  da_config_sample(struct cli_call *call, void *args, struct cli_error *e);
/* cli_error_from_fault() for a fault that may not be set. */
int da_fail(struct cli_error *e, int err, const struct fault *f);

/* attach_info.c */

int da_server_version(struct cli_call *call, void *args, struct cli_error *e);
int da_dump_attach_info(struct cli_call *call, void *args, struct cli_error *e);

/*
 * Adds a notice for each path or interface that this host lacks. A broken installation, such as a
 * missing daos_hwprobe or a log that belongs to root, gets the severity `broken`. 0 or -ENOMEM.
 */
int da_check_host(const struct cfg_agent *cfg, enum cfg_severity broken,
		  struct cfg_problems *problems);
