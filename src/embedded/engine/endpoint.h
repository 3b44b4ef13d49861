/* The engine's place on the fabric, as the environment names it: provider, interface, port. */
#pragma once

#include "common/fault.h"
#include "engine/environment.h"
#include "fabric/fabric.h"

/*
 * Opens a node on D_INTERFACE, an interface or its IPv4 address. -EINVAL, -ENOTSUP, -ENODEV, -EADDRINUSE,
 * -EADDRNOTAVAIL with a plain fault naming variable, interface and port.
 */
int eng_endpoint_open(struct loop *l, const struct eng_environment *env, const char *group,
		      struct fab_node **ret, struct fault *f);
