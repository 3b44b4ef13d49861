/*
 * The engine may have a libfabric with Slingshot support that this program does not load, and this
 * program never loads UCX. So both are derived from the devices. That does not prove that UCX is
 * installed, so its providers rank after all of libfabric's, unless the engine has its plugin for UCX.
 */
#include "sysfs_providers.h"

#include <libgen.h>

#include "common/fs.h"
#include "common/str.h"
#include "hw/net_device.h"

#define PRIORITY_UCX_RDMA 20
#define PRIORITY_UCX_TCP  25
#define PRIORITY_UCX_ALL  99

const struct sysfs_provider sysfs_providers[] = {
    {.name = "ofi+cxi"},
    {.name = "ucx+dc", .priority = PRIORITY_UCX_RDMA, .needs_mlx5 = true},
    {.name = "ucx+dc_mlx5", .priority = PRIORITY_UCX_RDMA, .needs_mlx5 = true},
    {.name = "ucx+dc_x", .priority = PRIORITY_UCX_RDMA, .needs_mlx5 = true},
    {.name = "ucx+rc", .priority = PRIORITY_UCX_RDMA},
    {.name = "ucx+rc_mlx5", .priority = PRIORITY_UCX_RDMA, .needs_mlx5 = true},
    {.name = "ucx+rc_v", .priority = PRIORITY_UCX_RDMA},
    {.name = "ucx+rc_verbs", .priority = PRIORITY_UCX_RDMA},
    {.name = "ucx+rc_x", .priority = PRIORITY_UCX_RDMA, .needs_mlx5 = true},
    {.name = "ucx+ud", .priority = PRIORITY_UCX_RDMA},
    {.name = "ucx+ud_mlx5", .priority = PRIORITY_UCX_RDMA, .needs_mlx5 = true},
    {.name = "ucx+ud_v", .priority = PRIORITY_UCX_RDMA},
    {.name = "ucx+ud_verbs", .priority = PRIORITY_UCX_RDMA},
    {.name = "ucx+ud_x", .priority = PRIORITY_UCX_RDMA, .needs_mlx5 = true},
    {.name = "ucx+tcp", .priority = PRIORITY_UCX_TCP, .any_interface = true},
    {.name = "ucx+all", .priority = PRIORITY_UCX_ALL, .any_interface = true},
    {0},
};

/* udev may rename the device, as to rocep59s0f0, so the driver counts too. */
static bool
is_mlx5(const char *netdev)
{
	char device[80];

	hw_net_domain(NULL, "ofi+verbs", netdev, device, sizeof(device));
	return str_starts(device, "mlx5_") || hw_net_has_driver(NULL, netdev, "mlx5_core");
}

bool
sysfs_provider_is_on(const struct sysfs_provider *provider, const char *netdev, bool named)
{
	if (provider->any_interface)
		return named || hw_net_has_device(NULL, "ofi+verbs", netdev);
	return hw_net_has_device(NULL, provider->name, netdev) &&
	       (!provider->needs_mlx5 || is_mlx5(netdev));
}

static bool
has_ucx_plugin_in(const char *prefix, const char *dir)
{
	_cleanup_(freep) char *path = str_format("%s/%s/libna_plugin_ucx.so", prefix, dir);

	return path != NULL && fs_exists(path);
}

/* Mercury, the engine's network library, loads the plugins in NA_PLUGIN_PATH, or else those beside itself. */
static bool
has_ucx_plugin(void)
{
	static const char *const dirs[] = {"lib64/mercury", "lib/mercury",
					   "prereq/release/mercury/lib64/mercury"};
	const char              *chosen = getenv("NA_PLUGIN_PATH");
	_cleanup_(freep) char   *engine = fs_find_program("daos_engine");
	const char              *prefix = engine != NULL ? dirname(dirname(engine)) : "/usr";

	if (chosen != NULL)
		return has_ucx_plugin_in(chosen, ".");
	for (size_t i = 0; i < ARRAY_SIZE(dirs); i++)
		if (has_ucx_plugin_in(prefix, dirs[i]) || has_ucx_plugin_in("/usr", dirs[i]))
			return true;
	return false;
}

unsigned
sysfs_provider_priority(const struct sysfs_provider *provider, const struct hw_netif *nif)
{
	if (provider->priority == PRIORITY_UCX_RDMA && nif->net_class == HW_NET_CLASS_INFINIBAND &&
	    has_ucx_plugin())
		return 0;
	return provider->priority;
}
