/*
 * Fabric interfaces of this host, from libfabric and sysfs.
 */
#pragma once

#include <jansson.h>

#include "common/util.h"

struct topology;

struct scan_opts {
	const char *provider; /* "ofi+tcp", or several with commas; NULL: all */
	bool        with_loopback;
	bool        any_layer; /* see struct hw_probe_opts */
	const char *topology;  /* "json", "text" or "numa": the topology is wanted instead */
};

/*
 * A JSON array with an object for each provider on each network interface. 0 or a negative errno; -EPROTONOSUPPORT when
 * a provider asked for is not there.
 */
int fabric_scan(const struct scan_opts *opts, const struct topology *topo, json_t **ret);
