/*
 * `daos_server config generate`.
 */
#pragma once

#include "../generate_options.h"
#include "storage.h"

struct ds_generate_args {
	struct ds_nvme_args  nvme; /* how drives are looked for */
	struct generate_args generate;
};

extern const struct cli_option ds_generate_options[];
int ds_config_generate(struct cli_call *call, void *args, struct cli_error *e);
/* Scans this host and makes its configuration. */
int ds_generate(struct ds_generate_args *a, struct cfg_server **ret, struct cli_error *e);
