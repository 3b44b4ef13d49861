/* `daos_server bundle create` and `bundle install`. */
#pragma once

#include "../bundle_command.h"
#include "bundle/create.h"
#include "cert.h"
#include "generate.h"

struct ds_bundle_create_args {
	struct ds_cert_args       cert; /* first, for the options of `cert create` */
	struct bundle_create_opts opts;
};

struct ds_bundle_install_args {
	struct bundle_args      bundle;
	struct ds_generate_args scan;
	bool                    skip_host_check;
};

extern const struct cli_option ds_bundle_create_options[], ds_bundle_install_options[];

int ds_bundle_create(struct cli_call *call, void *args, struct cli_error *e);
int ds_bundle_install(struct cli_call *call, void *args, struct cli_error *e);
