/* The processors of each NUMA node, from /sys/devices/system/node. */
#include "hw/affinity.h"

#include "hw_private.h"

static int
add_cpu(uint32_t cpu, void *arg)
{
	struct hw_cpu_mask *mask = arg;

	CPU_SET_S(cpu, sizeof(*mask), mask->sets); /* ignores a number beyond the mask */
	return 0;
}

static int
add_node(const struct hw_env *env, uint32_t id, struct hw_cpu_map *map)
{
	_cleanup_(freep) char *list = NULL;
	struct hw_node_cpus    node = {.node = id};
	char                   path[HW_PATH_MAX];
	int r = hw_path(env, path, sizeof(path), "/sys/devices/system/node/node%u/cpulist", id);

	if (r == 0)
		r = hw_read_text(path, &list);
	if (r == 0)
		r = hw_list_each(list, add_cpu, &node.cpus);
	return r < 0 ? r : vec_push(&map->nodes, node);
}

int
hw_cpu_map_read(const struct hw_env *env, struct hw_cpu_map *ret)
{
	_cleanup_(hw_numa_fini) struct hw_numa numa = {0};
	struct hw_cpu_map                      map  = {0};
	int                                    r    = hw_node_ids(env, &numa);

	for (size_t i = 0; r == 0 && i < numa.ids.n; i++)
		r = add_node(env, numa.ids.v[i], &map);
	if (r < 0)
		hw_cpu_map_fini(&map);
	else
		*ret = map;
	return r;
}

void
hw_cpu_map_fini(struct hw_cpu_map *map)
{
	vec_fini(&map->nodes);
}

uint32_t
hw_cpu_map_node(const struct hw_cpu_map *map, const struct hw_cpu_mask *mask)
{
	vec_foreach (&map->nodes, node) {
		struct hw_cpu_mask both;

		CPU_AND_S(sizeof(both), both.sets, node->cpus.sets, mask->sets);
		if (CPU_COUNT_S(sizeof(both), both.sets) > 0)
			return node->node;
	}
	return 0;
}

uint32_t
hw_cpu_map_node_of_pid(const struct hw_cpu_map *map, pid_t pid)
{
	struct hw_cpu_mask mask;

	if (map->nodes.n == 1)
		return map->nodes.v[0].node;
	if (pid <= 0 || sched_getaffinity(pid, sizeof(mask), mask.sets) != 0)
		return 0;
	return hw_cpu_map_node(map, &mask);
}
