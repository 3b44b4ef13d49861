/* The fabric interfaces of each NUMA node, and whose turn it is. No I/O. */
#pragma once

#include "config/agent.h"
#include "hw/hw.h"

struct agent_iface {
	char *name;
	char *domain;
	bool  excluded; /* by exclude_fabric_ifaces or include_fabric_ifaces */
};

struct agent_numa_ifaces {
	VEC(struct agent_iface) ifaces;
	size_t next;
};

struct agent_fabric_table {
	VEC(struct agent_numa_ifaces)
	nodes;                /* indexed by node, up to the highest with an interface */
	size_t last_fallback; /* the node last tried for a client whose own has nothing */
};

/* Both fill a zeroed table. On failure (-ENOMEM) it still needs agent_fabric_table_fini(). */
int agent_fabric_table_from_config(struct agent_fabric_table *t, const struct cfg_agent *cfg);
/* Takes the interfaces of a class that support the provider, in the order of their domains. */
int  agent_fabric_table_from_scan(struct agent_fabric_table *t, const struct cfg_agent *cfg,
				  const struct hw_fabric *scan, const char *provider,
				  uint32_t net_class);
void agent_fabric_table_fini(struct agent_fabric_table *t);

/* The next usable interface of the node, else of the other nodes in turn, else NULL. */
const struct agent_iface *agent_fabric_table_pick(struct agent_fabric_table *t, uint32_t node,
						  bool (*is_usable)(const char *name));
