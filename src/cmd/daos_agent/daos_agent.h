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

struct da_output_args {
	const char *output;
};

/* config.c */

/* Sets up the log; `cfg` may be NULL. */
int da_configure_log(const struct da_globals *g, const struct cfg_agent *cfg, struct cli_error *e);
/* Loads the file, opens its log and loads the certificates. Needs da_setup_fini() in any case. */
int  da_setup_init(struct da_setup *s, struct cli_call *call, struct cli_error *e);
void da_setup_fini(struct da_setup *s);
int  da_config_check(struct cli_call *call, void *args, struct cli_error *e);
int  da_config_sample(struct cli_call *call, void *args, struct cli_error *e);
/* cli_error_from_fault() for a fault that may not be set. */
int da_fail(struct cli_error *e, int err, const struct fault *f);

/* attach_info.c */

int da_server_version(struct cli_call *call, void *args, struct cli_error *e);
int da_dump_attach_info(struct cli_call *call, void *args, struct cli_error *e);

/* Adds a notice for each path or interface that this host lacks. 0 or -ENOMEM. */
int da_check_host(const struct cfg_agent *cfg, struct cfg_problems *problems);
