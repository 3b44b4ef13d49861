/*
 * What this host is made of: `daos_server network scan` and `dump-topology`. Both ask daos_hwprobe.
 */
#include <stdio.h>
#include <string.h>

#include "../local_hardware.h"
#include "common/str.h"
#include "daos_server.h"

const struct cli_option ds_network_options[] = {
    DS_OPTION_CONFIG,
    DS_OPTION_IGNORE_CONFIG,
    {.short_name = 'p',
     .long_name  = "provider",
     .type       = CLI_STRING,
     .offset     = offsetof(struct ds_network_args, provider),
     .help = "Show interfaces that this fabric provider can use, or `all` for every provider; "
	     "without this "
	     "option the provider of the configuration"},
    CLI_OPTIONS_END,
};

const struct cli_option ds_topology_options[] = {
    {.short_name = 'o',
     .long_name  = "output",
     .type       = CLI_STRING,
     .offset     = offsetof(struct ds_topology_args, output),
     .help       = "File to write instead of standard output",
     .value_name = "PATH"},
    CLI_OPTIONS_END,
};

int
ds_network_scan(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_network_args *a        = args;
	struct cfg_server            *cfg      = NULL;
	struct fault                  f        = FAULT_INIT;
	_cleanup_(freep) char        *provider = NULL;
	int                           r        = ds_load_config_if_any(&a->config, &cfg, e);

	if (r < 0)
		return r;
	if (a->provider != NULL)
		provider = str_eq_nocase(a->provider, "all") ? NULL : strdup(a->provider);
	else if (cfg != NULL && !str_empty(cfg->fabric.provider)) /* the first of several */
		provider = str_format("%.*s", (int)strcspn(cfg->fabric.provider, ","),
				      cfg->fabric.provider);
	(void)cfg_server_free(cfg);
	r = local_hardware_print_fabric(call, provider, &f);
	if (r < 0) {
		(void)ds_error_from_fault(e, r, &f);
		cli_error_wrap(e, "get local fabric interfaces");
	}
	return r;
}

int
ds_dump_topology(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_topology_args *a = args;
	struct fault                   f = FAULT_INIT;
	int                            r = local_hardware_dump_topology(call, a->output, &f);

	return r < 0 ? ds_error_from_fault(e, r, &f) : 0;
}
