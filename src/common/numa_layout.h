/*
 * The NUMA nodes in hwloc's order. Upstream's engine takes pinned_numa_node as an index into this list
 * for its cores, but as the kernel's number for its memory. See DEFECT_NUMA_ORDER.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define NUMA_LAYOUT_NODES_MAX 64

/* hwloc gives a node without processors the cores that are near it, so ranges can overlap. */
struct numa_layout_node {
	uint32_t id;         /* the kernel's number */
	uint32_t first_core; /* hwloc's index, as in the key first_core */
	uint32_t n_cores;    /* physical ones */
};

struct numa_layout {
	struct numa_layout_node nodes[NUMA_LAYOUT_NODES_MAX];
	size_t                  n; /* 0: not known */
};
