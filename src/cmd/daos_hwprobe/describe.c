/*
 * The whole topology as JSON, in the form of `daos_server dump-topology -j`: hwloc's NUMA nodes, cores, PCI buses and
 * devices, completed by the network devices that only sysfs knows (cxi, virtual ones). Every node is a JSON object
 * that is filled in place; a device below a bus and in its node's list is the same object.
 */
#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/fs.h"
#include "common/pci.h"
#include "common/str.h"
#include "hw/net_device.h"
#include "topology.h"

#define SYS_CLASS       "/sys/class"
#define SYS_VIRTUAL_NET "/sys/devices/virtual/net"

/* Numbers of the JSON form. */
enum device_type { DEVICE_UNKNOWN, DEVICE_NET, DEVICE_FABRIC, DEVICE_BLOCK };

/* ---- JSON helpers: memory errors show when the whole is looked at ---- */

/* The list or object at `key`, made when it is missing or null. */
static json_t *
member(json_t *o, const char *key, json_t *(*make)(void))
{
	json_t *v = json_object_get(o, key);

	if (v == NULL || json_is_null(v)) {
		(void)json_object_set_new(o, key, make());
		v = json_object_get(o, key);
	}
	return v;
}

static json_t *
address_json(const struct pci_addr *a)
{
	return json_pack("{s:i, s:i, s:i, s:i}", "domain", a->domain, "bus", a->bus, "device",
			 a->device, "function", a->function);
}

/* The shortest decimal that is this float, as an integer: link speeds have no fractions. */
static json_int_t
float_digits(float v)
{
	char text[32];

	for (int digits = 0; digits < 9; digits++) {
		(void)snprintf(text, sizeof(text), "%.*e", digits, (double)v);
		if (strtof(text, NULL) == v)
			break;
	}
	return (json_int_t)strtod(text, NULL);
}

/* ---- nodes ---- */

static json_t *
node_at(json_t *nodes, unsigned id)
{
	char    key[16];
	json_t *node;

	(void)snprintf(key, sizeof(key), "%u", id);
	node = json_object_get(nodes, key);
	if (node == NULL) {
		(void)json_object_set_new(nodes, key,
					  json_pack("{s:i, s:n, s:n, s:{}, s:n}", "id", (int)id,
						    "cores", "pci_buses", "pci_devices",
						    "block_devices"));
		node = json_object_get(nodes, key);
	}
	return node;
}

static void
add_nodes(const struct topology *t, json_t *nodes)
{
	for (hwloc_obj_t o = NULL;
	     (o = hwloc_get_next_obj_by_type(t->t, HWLOC_OBJ_NUMANODE, o)) != NULL;)
		(void)node_at(nodes, o->os_index);
	if (json_object_size(nodes) == 0)
		(void)node_at(nodes, 0);
	for (hwloc_obj_t o = NULL;
	     (o = hwloc_get_next_obj_by_type(t->t, HWLOC_OBJ_CORE, o)) != NULL;)
		(void)json_array_append_new(
		    member(node_at(nodes, topology_node_of(t, o)), "cores", json_array),
		    json_pack("{s:i}", "id", (int)o->logical_index));
}

static void
add_buses(const struct topology *t, json_t *nodes)
{
	for (hwloc_obj_t o = NULL;
	     (o = hwloc_get_next_obj_by_type(t->t, HWLOC_OBJ_BRIDGE, o)) != NULL;) {
		struct pci_addr low = {0}, high = {0};

		if (o->attr->bridge.upstream_type != HWLOC_OBJ_BRIDGE_HOST)
			continue;
		low.domain = high.domain = (uint16_t)o->attr->bridge.downstream.pci.domain;
		low.bus                  = o->attr->bridge.downstream.pci.secondary_bus;
		high.bus                 = o->attr->bridge.downstream.pci.subordinate_bus;
		(void)json_array_append_new(
		    member(node_at(nodes, topology_node_of(t, o)), "pci_buses", json_array),
		    json_pack("{s:o, s:o, s:{}}", "low_address", address_json(&low), "high_address",
			      address_json(&high), "pci_devices"));
	}
}

/* ---- devices ---- */

static bool
bus_holds(const json_t *bus, const struct pci_addr *a)
{
	int domain, low, high;

	return json_unpack((json_t *)(uintptr_t)bus, "{s:{s:i, s:i}, s:{s:i}}", "low_address",
			   "domain", &domain, "bus", &low, "high_address", "bus", &high) == 0 &&
	       domain == a->domain && low <= a->bus && a->bus <= high;
}

static void
add_device(json_t *node, const struct pci_addr *a, json_t *device)
{
	char    key[PCI_ADDR_TEXT_MAX];
	json_t *bus;
	size_t  i;

	(void)pci_addr_format(a, key);
	(void)json_array_append(member(json_object_get(node, "pci_devices"), key, json_array),
				device);
	json_array_foreach(json_object_get(node, "pci_buses"), i, bus)
	{
		if (!bus_holds(bus, a))
			continue;
		(void)json_array_append(
		    member(json_object_get(bus, "pci_devices"), key, json_array), device);
		break;
	}
}

static json_t *
device_json(const char *name, enum device_type type, const struct pci_addr *a, float speed)
{
	json_t *device = json_pack("{s:s, s:i, s:o, s:i}", "name", name, "type", (int)type,
				   "pci_address", address_json(a), "port_id", 0);

	if (speed > 0)
		(void)json_object_set_new(device, "link_neg_speed",
					  json_integer(float_digits(speed)));
	return device;
}

static json_t *
block_json(hwloc_obj_t o)
{
	static const struct {
		const char *info, *key;
		unsigned    unit; /* 0: a text */
	} rows[] = {
	    {"SectorSize", "sector_size", 1},
	    {"Size", "size", 1024},
	    {"LinuxDeviceID", "linux_device_id", 0},
	    {"Vendor", "vendor", 0},
	    {"Model", "model", 0},
	    {"Revision", "revision", 0},
	    {"SerialNumber", "serial_number", 0},
	};
	json_t *block = json_pack("{s:s, s:s}", "type",
				  str_empty(o->subtype) ? "unknown" : o->subtype, "name", o->name);

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		const char *v = hwloc_obj_get_info_by_name(o, rows[i].info);
		uint64_t    n;

		if (str_empty(v))
			continue;
		if (rows[i].unit == 0)
			(void)json_object_set_new(block, rows[i].key, json_string(v));
		else if (str_to_u64(v, 10, &n) == 0 && n > 0)
			(void)json_object_set_new(block, rows[i].key,
						  json_integer((json_int_t)(n * rows[i].unit)));
	}
	return block;
}

static enum device_type
type_of(hwloc_obj_t o)
{
	switch (o->attr->osdev.type) {
	case HWLOC_OBJ_OSDEV_NETWORK:
		return DEVICE_NET;
	case HWLOC_OBJ_OSDEV_OPENFABRICS:
		return DEVICE_FABRIC;
	case HWLOC_OBJ_OSDEV_BLOCK:
		return DEVICE_BLOCK;
	default:
		return DEVICE_UNKNOWN;
	}
}

static void
add_os_device(const struct topology *t, json_t *nodes, hwloc_obj_t o)
{
	enum device_type type   = type_of(o);
	hwloc_obj_t      pci    = hwloc_get_ancestor_obj_by_type(t->t, HWLOC_OBJ_PCI_DEVICE, o);
	json_t          *node   = node_at(nodes, topology_node_of(t, o));
	json_t          *device = NULL, *block;
	struct pci_addr  a      = {0};

	if (type == DEVICE_UNKNOWN || (pci == NULL && !str_eq(o->subtype, "NVDIMM")))
		return;
	if (!str_eq(o->subtype, "NVDIMM")) {
		a.domain   = (uint16_t)pci->attr->pcidev.domain;
		a.bus      = pci->attr->pcidev.bus;
		a.device   = pci->attr->pcidev.dev;
		a.function = pci->attr->pcidev.func;
		device     = device_json(o->name, type, &a, pci->attr->pcidev.linkspeed * 1e9F);
		add_device(node, &a, device);
	}
	if (type == DEVICE_BLOCK) {
		block = block_json(o);
		if (device != NULL)
			(void)json_object_set(block, "backing_device", device);
		(void)json_array_append_new(member(node, "block_devices", json_array), block);
	}
	json_decref(device);
}

/* A PCI device by name; borrowed. */
static json_t *
find_device(json_t *nodes, const char *name)
{
	const char *key, *at;
	json_t     *node, *list, *device;
	size_t      i;

	json_object_foreach(nodes, key, node)
	    json_object_foreach(json_object_get(node, "pci_devices"), at, list) json_array_foreach(
		list, i, device) if (str_eq(json_string_value(json_object_get(device, "name")),
					    name)) return device;
	return NULL;
}

/* ---- what only sysfs knows ---- */

/* The nearest PCI address on the way up from a device's directory. */
static bool
sysfs_address(const char *dir, struct pci_addr *ret)
{
	char  path[PATH_MAX];
	char *slash;

	if (realpath(dir, path) == NULL)
		return false;
	while ((slash = strrchr(path, '/')) != NULL) {
		if (pci_addr_parse(slash + 1, ret, NULL) == 0)
			return true;
		*slash = '\0';
	}
	return false;
}

static unsigned
sysfs_node(const char *dir)
{
	_cleanup_(freep) char *path = str_format("%s/numa_node", dir);
	_cleanup_(freep) char *text = NULL;
	uint32_t               node = 0;

	if (path != NULL && fs_read_file(path, 64, &text, NULL) == 0)
		(void)str_to_u32(str_trim(text), 10, &node); /* -1: not told, which is node 0 */
	return node;
}

/* Directory entries without the two of every directory, sorted; freed by the caller. */
static int
list_dir(const char *path, struct dirent ***ret)
{
	int n = scandir(path, ret, NULL, alphasort);

	return n < 0 ? 0 : n;
}

static void
add_sysfs_device(json_t *nodes, const char *class, const char *name)
{
	_cleanup_(freep) char *dir = str_format(SYS_CLASS "/%s/%s/device", class, name);
	_cleanup_(freep) char *net = str_format("%s/net", dir ? dir : "");
	struct pci_addr        a;
	json_t                *device;

	if (dir == NULL || net == NULL || !fs_is_dir(net) || find_device(nodes, name) != NULL ||
	    !sysfs_address(dir, &a))
		return;
	device = device_json(name, str_eq(class, "net") ? DEVICE_NET : DEVICE_FABRIC, &a, 0);
	add_device(node_at(nodes, sysfs_node(dir)), &a, device);
	json_decref(device);
}

static void
add_sysfs_devices(json_t *nodes)
{
	static const char *const classes[] = {"cxi", "infiniband", "net"};

	for (size_t i = 0; i < ARRAY_SIZE(classes); i++) {
		_cleanup_(freep) char *path = str_format(SYS_CLASS "/%s", classes[i]);
		struct dirent        **list = NULL;
		int                    n    = path ? list_dir(path, &list) : 0;

		for (int k = 0; k < n; k++) {
			if (list[k]->d_name[0] != '.')
				add_sysfs_device(nodes, classes[i], list[k]->d_name);
			free(list[k]);
		}
		free(list);
	}
}

/* The PCI device below a virtual interface; borrowed. */
static json_t *
backing_device(json_t *nodes, const char *name)
{
	char backing[IFNAMSIZ];

	hw_net_backing(NULL, name, backing);
	return find_device(nodes, backing);
}

static json_t *
virtual_devices(json_t *nodes)
{
	struct dirent **list = NULL;
	json_t         *v    = json_null();
	int             n    = list_dir(SYS_VIRTUAL_NET, &list);

	for (int k = 0; k < n; k++) {
		const char *name = list[k]->d_name;

		if (name[0] != '.') {
			if (json_is_null(v))
				v = json_array();
			(void)json_array_append_new(
			    v, json_pack("{s:s, s:i, s:O?}", "name", name, "type", (int)DEVICE_NET,
					 "backing_device", backing_device(nodes, name)));
		}
		free(list[k]);
	}
	free(list);
	return v;
}

int
topology_describe(const struct topology *t, json_t **ret)
{
	json_t *nodes = json_object();
	bool    here  = hwloc_topology_is_thissystem(t->t);

	if (nodes == NULL)
		return -ENOMEM;
	add_nodes(t, nodes);
	add_buses(t, nodes);
	for (hwloc_obj_t o = NULL; (o = hwloc_get_next_osdev(t->t, o)) != NULL;)
		add_os_device(t, nodes, o);
	if (here)
		add_sysfs_devices(nodes);
	*ret = json_pack("{s:o, s:o}", "numa_nodes", nodes, "virtual_devices",
			 here ? virtual_devices(nodes) : json_null());
	return *ret ? 0 : -ENOMEM;
}
