/* The NUMA node that a process runs on. */
#pragma once

#include <sched.h>

#include "hw/hw.h"

#define HW_CPUS_MAX 8192

/* Enough cpu_set_t for HW_CPUS_MAX processors; use the CPU_*_S macros with its size. */
struct hw_cpu_mask {
	cpu_set_t sets[HW_CPUS_MAX / CPU_SETSIZE];
};

struct hw_node_cpus {
	uint32_t           node;
	struct hw_cpu_mask cpus;
};

struct hw_cpu_map {
	VEC(struct hw_node_cpus) nodes; /* ascending; empty on a kernel without NUMA */
};

int  hw_cpu_map_read(const struct hw_env *env, struct hw_cpu_map *ret);
void hw_cpu_map_fini(struct hw_cpu_map *map);
/* The first node that shares a processor with the mask; 0 if none does. */
uint32_t hw_cpu_map_node(const struct hw_cpu_map *map, const struct hw_cpu_mask *mask);
/* The same for the affinity of a process; 0 if it cannot be read. */
uint32_t hw_cpu_map_node_of_pid(const struct hw_cpu_map *map, pid_t pid);
