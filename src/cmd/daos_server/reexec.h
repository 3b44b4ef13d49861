/* `daos_server reexec`. */
#pragma once

#include "daos_server.h"

struct ds_reexec_args {
	struct ds_config_args config;
	const char           *socket_dir;
	struct ds_opt_u16     timeout_s;
	bool                  if_running;
};

extern const struct cli_option ds_reexec_options[];
int                            ds_reexec(struct cli_call *call, void *args, struct cli_error *e);
