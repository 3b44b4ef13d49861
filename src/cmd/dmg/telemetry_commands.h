/*
 * Options of the telemetry commands. Included by commands.c alone.
 */
#pragma once

#include "telemetry.h"

#define METRICS_HOST                                                                               \
	{                                                                                          \
		'l', "host", CLI_CUSTOM, offsetof(struct dmg_metrics_args, host),                  \
		    .kind = "host", .required = true, .parse = dmg_parse_host,                     \
		    .help = "The host to ask"                                                      \
	}
#define METRICS_PORT                                                                               \
	{                                                                                          \
		'p', "port", CLI_CUSTOM, offsetof(struct dmg_metrics_args, port),                  \
		    .kind = "port", .parse = dmg_parse_port,                                       \
		    .help = "Port of the metrics; 9191 when not given"                             \
	}

static const struct cli_option metrics_list_options[] = {METRICS_HOST, METRICS_PORT,
							 CLI_OPTIONS_END};

static const struct cli_option metrics_query_options[] = {
    METRICS_HOST,
    METRICS_PORT,
    {'m', "metrics", CLI_STRING, offsetof(struct dmg_metrics_args, names),
     .help = "Only these, separated by commas"},
    CLI_OPTIONS_END,
};

static const struct cli_option collector_options[] = {
    {'i', "install-dir", CLI_STRING, offsetof(struct dmg_collector_args, directory),
     .required = true, .value_name = "DIR", .help = "A writable directory in which to look for prometheus, besides PATH"},
    {'s', "system", CLI_STRING, offsetof(struct dmg_collector_args, system),
     .help = "The collector; only prometheus is supported"},
    CLI_OPTIONS_END,
};
