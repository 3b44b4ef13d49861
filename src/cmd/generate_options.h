/*
 * Options of `dmg config generate` and `daos_server config generate`, which are the same. Included by the file of each
 * program that has its command table.
 */
#pragma once

#include <daos_control/config.h>

#include "cli/cli.h"

/* Member of the command's struct. */
struct generate_args {
	struct daosctl_generate_req req;
	const char                 *access_points; /* former name of replicas */
	const char                 *net_class;
	bool                        numa_imbalance;
};

static const char *const generate_classes[] = {"ethernet", "infiniband", NULL};

/* What was asked for, former names and defaults applied. */
static inline struct daosctl_generate_req
generate_request(const struct generate_args *a)
{
	struct daosctl_generate_req req = a->req;

	if (!str_empty(a->access_points)) {
		cli_print_notice("access-points is deprecated; please use ms-replicas instead");
		if (!str_empty(req.replicas))
			cli_print_notice("ms-replicas has no effect beside access-points");
		req.replicas = a->access_points;
	}
	req.net_class = str_eq(a->net_class, "ethernet") ? 1 : 32;
	return req;
}

#define GENERATE_OPTION(type_, member_, letter_, name_, kind_, field_, help_)                      \
	{                                                                                          \
		letter_, name_, kind_, offsetof(type_, member_.field_), .help = help_              \
	}
#define GENERATE_OPTIONS(type_, member_)                                                           \
	GENERATE_OPTION(type_, member_, 'r', "ms-replicas", CLI_STRING, req.replicas,              \
			"Hosts of the management service, separated by commas; localhost when "    \
			"not given"),                                                              \
	    GENERATE_OPTION(type_, member_, 'a', "access-points", CLI_STRING, access_points,       \
			    "Same as --ms-replicas (deprecated)"),                                 \
	    GENERATE_OPTION(type_, member_, 'n', "allow-numa-imbalance", CLI_BOOL, numa_imbalance, \
			    "Share all drives equally among the engines, across NUMA nodes"),      \
	    GENERATE_HARDWARE_OPTIONS(type_, member_)
#define GENERATE_HARDWARE_OPTIONS(type_, member_)                                                  \
	    GENERATE_OPTION(type_, member_, 'e', "num-engines", CLI_U32, req.engines,              \
			    "Engines of a host; one a NUMA node when not given, fewer where the "  \
			    "hardware is uneven"),                                                 \
	    GENERATE_OPTION(type_, member_, 's', "scm-only", CLI_BOOL, req.scm_only,               \
			    "Use no NVMe drives"),                                                 \
	    {'c',                                                                                  \
	     "net-class",                                                                          \
	     CLI_STRING,                                                                           \
	     offsetof(type_, member_.net_class),                                                   \
	     .choices = generate_classes,                                                          \
	     .help    = "Kind of network; infiniband when not given"},                                \
	    GENERATE_OPTION(type_, member_, 'p', "net-provider", CLI_STRING, req.provider,         \
			    "Fabric provider; the best one when not given"),                       \
	    GENERATE_OPTION(type_, member_, 't', "use-tmpfs-scm", CLI_BOOL, req.tmpfs_scm,         \
			    "SCM in memory instead of PMem"),                                      \
	    GENERATE_OPTION(type_, member_, 'm', "control-metadata-path", CLI_STRING,              \
			    req.metadata_path,                                                     \
			    "Keep metadata on SSDs and the control plane's in this directory; "    \
			    "with --use-tmpfs-scm"),                                               \
	    GENERATE_OPTION(type_, member_, 'f', "fabric-ports", CLI_STRING, req.fabric_ports,     \
			    "Port of each engine, separated by commas")
