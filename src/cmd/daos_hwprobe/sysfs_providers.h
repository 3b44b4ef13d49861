/* Fabric providers that a scan finds in sysfs, without their libraries: Slingshot and UCX. */
#pragma once

#include "common/util.h"

struct sysfs_provider {
	const char *name; /* as in the configuration */
	unsigned    priority;
	bool        needs_mlx5;
	bool        any_interface; /* works without an RDMA or Slingshot device */
};

/* Ends with an entry without a name. */
extern const struct sysfs_provider sysfs_providers[];

/*
 * Whether a scan lists the provider on the interface. On an interface without an RDMA device,
 * UCX is listed only if the scan asked for that provider by name.
 */
bool sysfs_provider_is_on(const struct sysfs_provider *provider, const char *netdev, bool named);

struct hw_netif;

/* On InfiniBand, UCX ranks first if it is installed, as in upstream's scan. */
unsigned sysfs_provider_priority(const struct sysfs_provider *provider, const struct hw_netif *nif);
