/*
 * The hardware behind a network interface. The server, the agent and the scans all find it here.
 */
#pragma once

#include <net/if.h>

#include "hw/hw.h"

/*
 * The physical interface below a VLAN, bond, bridge, InfiniBand partition or alias (eth0:1), at any
 * depth. Of several, it is the first by name that has an RDMA or Slingshot device, else the first
 * by name. An interface with no hardware below it is its own result.
 */
void hw_net_backing(const struct hw_env *env, const char *name, char ret[IFNAMSIZ]);
/* Whether the backing interface belongs to this RDMA or Slingshot device ("mlx5_0", "cxi0"). */
bool hw_net_is_on_device(const struct hw_env *env, const char *name, const char *device);
/* Whether the backing interface's device is bound to this kernel driver ("mlx5_core"). */
bool hw_net_has_driver(const struct hw_env *env, const char *name, const char *driver);
/* Whether a fabric provider reaches the interface through an RDMA or Slingshot device. */
bool hw_net_has_device(const struct hw_env *env, const char *provider, const char *name);
/* Whether the name is an address label such as eth0:1. No interface's own name has a colon. */
bool hw_net_is_alias(const char *name);
