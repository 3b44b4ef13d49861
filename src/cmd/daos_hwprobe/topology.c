/*
 * hwloc behind four questions. I/O objects are kept so that devices have a place; everything else
 * is hwloc's default.
 */
#include "topology.h"

#include <string.h>

#include "hw/net_device.h"

int
topology_load(struct topology **ret)
{
	struct topology *t = calloc(1, sizeof(*t));

	if (t == NULL)
		return -ENOMEM;
	if (hwloc_topology_init(&t->t) != 0) {
		free(t);
		return -ENOMEM;
	}
	if (hwloc_topology_set_all_types_filter(t->t, HWLOC_TYPE_FILTER_KEEP_ALL) != 0 ||
	    hwloc_topology_load(t->t) != 0) {
		(void)topology_free(t); /* always NULL */
		return -EIO;
	}
	*ret = t;
	return 0;
}

struct topology *
topology_free(struct topology *t)
{
	if (t != NULL) {
		hwloc_topology_destroy(t->t);
		free(t);
	}
	return NULL;
}

unsigned
topology_numa_count(const struct topology *t)
{
	int n = hwloc_get_nbobjs_by_type(t->t, HWLOC_OBJ_NUMANODE);

	return n > 0 ? (unsigned)n : 1;
}

unsigned
topology_cores_per_node(const struct topology *t)
{
	unsigned least = UINT32_MAX;

	for (hwloc_obj_t node = NULL;
	     (node = hwloc_get_next_obj_by_type(t->t, HWLOC_OBJ_NUMANODE, node)) != NULL;) {
		int cores =
		    hwloc_get_nbobjs_inside_cpuset_by_type(t->t, node->cpuset, HWLOC_OBJ_CORE);

		if (cores > 0)
			least = MIN(least, (unsigned)cores);
	}
	return least == UINT32_MAX ? 0 : least;
}

static json_t *
list_nodes(hwloc_topology_t t)
{
	json_auto_t *list = json_array();

	for (hwloc_obj_t node = NULL;
	     (node = hwloc_get_next_obj_by_type(t, HWLOC_OBJ_NUMANODE, node)) != NULL;) {
		hwloc_obj_t first =
		    hwloc_get_obj_inside_cpuset_by_type(t, node->cpuset, HWLOC_OBJ_CORE, 0);
		int cores = hwloc_get_nbobjs_inside_cpuset_by_type(t, node->cpuset, HWLOC_OBJ_CORE);
		json_t *entry = json_pack(
		    "{s:I, s:i, s:i}", "id", (json_int_t)node->os_index, "first_core",
		    first != NULL ? (int)first->logical_index : 0, "cores", MAX(cores, 0));

		if (json_array_append_new(list, entry) != 0)
			return NULL;
	}
	return json_incref(list);
}

/* Of the whole machine: a login session may be confined to fewer cores than the engines. */
json_t *
topology_numa_layout(void)
{
	hwloc_topology_t t;
	json_t          *list;

	if (hwloc_topology_init(&t) != 0)
		return NULL;
	if (hwloc_topology_set_flags(t, HWLOC_TOPOLOGY_FLAG_WHOLE_SYSTEM) == 0 &&
	    hwloc_topology_load(t) == 0)
		list = list_nodes(t);
	else
		list = json_array();
	hwloc_topology_destroy(t);
	return list;
}

unsigned
topology_node_of(const struct topology *t, hwloc_obj_t obj)
{
	hwloc_obj_t place = hwloc_get_non_io_ancestor_obj(t->t, obj);

	for (hwloc_obj_t node = NULL;
	     place != NULL && place->cpuset != NULL &&
	     (node = hwloc_get_next_obj_by_type(t->t, HWLOC_OBJ_NUMANODE, node)) != NULL;)
		if (node->cpuset != NULL && hwloc_bitmap_isincluded(place->cpuset, node->cpuset))
			return node->os_index;
	return 0;
}

unsigned
topology_netif_node(const struct topology *t, const struct hw_netif *nif)
{
	char name[IFNAMSIZ];

	hw_net_backing(NULL, nif->name, name);
	for (hwloc_obj_t dev = NULL; (dev = hwloc_get_next_osdev(t->t, dev)) != NULL;)
		if (dev->name != NULL && strcmp(dev->name, name) == 0)
			return topology_node_of(t, dev);
	return hwloc_topology_is_thissystem(t->t) ? nif->numa_node : 0;
}
