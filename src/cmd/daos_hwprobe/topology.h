/*
 * NUMA layout and the place of devices in it, from hwloc.
 */
#pragma once

#include <hwloc.h>
#include <jansson.h>

#include "common/str.h"

struct hw_netif;

struct topology {
	hwloc_topology_t t;
};

/* 0 or a negative errno. HWLOC_XMLFILE names a recorded topology instead of the machine. */
int              topology_load(struct topology **ret);
struct topology *topology_free(struct topology *t);
unsigned         topology_numa_count(const struct topology *t);
/* Cores of the smallest node that has any. */
unsigned topology_cores_per_node(const struct topology *t);
/* The array for common/numa_layout.h; empty if hwloc fails, and NULL without memory. */
json_t *topology_numa_layout(void);
/* NUMA node whose cores are nearest to an object; 0 when hwloc does not know. */
unsigned topology_node_of(const struct topology *t, hwloc_obj_t obj);
/* The same for the hardware behind an interface. sysfs decides for a device that hwloc does not list. */
unsigned topology_netif_node(const struct topology *t, const struct hw_netif *nif);
/* NUMA nodes with cores, PCI buses and devices, and virtual interfaces, as `daos_server dump-topology` shows them with -j. */
int topology_describe(const struct topology *t, json_t **ret);
/* The same for people, made from that. */
int topology_format(const json_t *description, struct strbuf *out);
