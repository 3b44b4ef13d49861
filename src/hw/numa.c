/*
 * NUMA nodes, their sockets, and the PCI buses of a node, from /sys/devices/system/node and
 * /sys/bus/pci.
 */
#include "hw/hw.h"

#include <dirent.h>
#include <stdio.h>

#include "common/str.h"
#include "hw_private.h"

static int
add_id(uint32_t value, void *arg)
{
	struct hw_numa *n = arg;

	return vec_push(&n->ids, value);
}

int
hw_node_ids(const struct hw_env *env, struct hw_numa *ret)
{
	_cleanup_(hw_numa_fini) struct hw_numa n    = {0};
	_cleanup_(freep) char                 *text = NULL;
	char                                   path[HW_PATH_MAX];
	int r = hw_path(env, path, sizeof(path), "/sys/devices/system/node/online");

	if (r < 0)
		return r;
	r = hw_read_text(path, &text);
	if (r == 0)
		r = hw_list_each(text, add_id, &n);
	if (r < 0 && r != -ENOENT)
		return r;
	*ret = n;
	memset(&n, 0, sizeof(n));
	return 0;
}

int
hw_numa_socket(const struct hw_env *env, uint32_t node, uint64_t *ret)
{
	_cleanup_(freep) char *cpus = NULL;
	char                   path[HW_PATH_MAX];
	int r = hw_path(env, path, sizeof(path), "/sys/devices/system/node/node%u/cpulist", node);

	if (r == 0)
		r = hw_read_text(path, &cpus);
	if (r == 0)
		r = hw_path(env, path, sizeof(path),
			    "/sys/devices/system/cpu/cpu%.*s/topology/physical_package_id",
			    (int)strspn(cpus, "0123456789"), cpus);
	return r < 0 ? r : hw_read_u64(path, 10, ret);
}

void
hw_numa_fini(struct hw_numa *n)
{
	vec_fini(&n->ids);
}

/* Bus number of "0000:80:1f.0"; a domain beyond 16 bits (VMD) has no bus number of the host. */
static int
pci_bus(const char *addr, uint8_t *ret)
{
	char     bus[3] = {0};
	uint32_t value;

	if (strlen(addr) != 12 || addr[4] != ':' || addr[7] != ':' || addr[10] != '.')
		return -EINVAL;
	memcpy(bus, addr + 5, 2);
	if (str_to_u32(bus, 16, &value) < 0)
		return -EINVAL;
	*ret = (uint8_t)value;
	return 0;
}

/* The highest bus below a bridge, also if its slots are empty. 0 for any other device. */
static uint8_t
last_bus_below(const struct hw_env *env, const char *addr)
{
	char     path[HW_PATH_MAX];
	uint64_t bus;

	if (hw_path(env, path, sizeof(path), "/sys/bus/pci/devices/%s/subordinate_bus_number",
		    addr) < 0 ||
	    hw_read_u64(path, 10, &bus) < 0 || bus > UINT8_MAX)
		return 0;
	return (uint8_t)bus;
}

int
hw_pci_bus_range(const struct hw_env *env, uint32_t node, uint8_t *ret_begin, uint8_t *ret_end)
{
	char           path[HW_PATH_MAX];
	uint8_t        begin = 0xff, end = 0, bus;
	bool           found = false;
	DIR           *dir;
	struct dirent *d;
	int            r = hw_path(env, path, sizeof(path), "/sys/bus/pci/devices");

	if (r < 0)
		return r;
	dir = opendir(path);
	if (dir == NULL)
		return errno == ENOENT ? -ENODEV : -errno;
	while ((d = readdir(dir)) != NULL) {
		int64_t on = 0;

		if (pci_bus(d->d_name, &bus) < 0)
			continue;
		if (hw_path(env, path, sizeof(path), "/sys/bus/pci/devices/%s/numa_node",
			    d->d_name) < 0)
			continue;
		if (hw_read_i64(path, &on) < 0 || on < 0)
			on = 0;
		if (on != (int64_t)node)
			continue;
		begin = MIN(begin, bus);
		end   = MAX(end, bus);
		bus   = last_bus_below(env, d->d_name);
		end   = MAX(end, bus);
		found = true;
	}
	(void)closedir(dir); /* nothing is left to do when it fails */
	if (!found)
		return -ENODEV;
	*ret_begin = begin;
	*ret_end   = end;
	return 0;
}
