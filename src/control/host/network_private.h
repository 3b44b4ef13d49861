/* What a network scan finds beyond the structs of the public API. */
#pragma once

#include <daos_control/network.h>

#include "common/numa_layout.h"

/* daosctl_network_scan(). `layout` becomes that of the first host that reports one. */
int ctl_network_scan(struct daosctl *c, const char *provider, struct daosctl_network_resp *ret,
		     struct numa_layout *layout, struct daosctl_error *e);
