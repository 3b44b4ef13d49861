/* `daos_server forget-system`. */
#pragma once

#include "daos_server.h"

struct ds_forget_args {
	struct ds_config_args config;
	bool                  force;
};

extern const struct cli_option ds_forget_options[];
int                            ds_forget(struct cli_call *call, void *args, struct cli_error *e);
