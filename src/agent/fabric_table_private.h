/* The fabric interfaces of each NUMA node, and whose turn it is. No I/O. */
#pragma once

#include "agent/links_private.h"
#include "config/agent.h"
#include "hw/hw.h"
#include "hw/routes.h"

struct agent_iface {
	char *name;
	char *domain;
	bool  excluded;    /* by exclude_fabric_ifaces or include_fabric_ifaces */
	bool  lacks_route; /* to the ranks, while an interface that is up has one */

	enum agent_link_state state;         /* AGENT_LINK_DOWN until the first update */
	int                   index;         /* of the link when it was first seen; 0 before */
	int                   present_index; /* by which routes name it now */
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

/* Adds the interfaces of `previous` that a scan could not find because they are not up. -ENOMEM. */
int agent_fabric_table_keep_down(struct agent_fabric_table       *t,
				 const struct agent_fabric_table *previous);

/* Takes over the state of each interface. `changed`, unless NULL, hears of each that differs. */
void agent_fabric_table_update(struct agent_fabric_table *t, const struct agent_links *links,
			       void (*changed)(const struct agent_iface *iface));
/*
 * Sets lacks_route, given the links that lead to the ranks; `changed` hears of each difference.
 * Returns whether an interface that is up leads there. Call it again after each update.
 */
bool agent_fabric_table_prefer(struct agent_fabric_table *t, const struct hw_link_indexes *routed,
			       void (*changed)(const struct agent_iface *iface));
/* Whether only a new scan can tell if clients may use this link, which is up. */
bool agent_fabric_table_lacks(const struct agent_fabric_table *t, const struct cfg_agent *cfg,
			      const struct agent_link *link);

const struct agent_iface *agent_fabric_table_find(const struct agent_fabric_table *t,
						  const char                      *name);
/* The best state among the interfaces that are not excluded. */
enum agent_link_state agent_fabric_table_best(const struct agent_fabric_table *t);
/*
 * The next interface in that state, without lacks_route: of the node, else of the other nodes in
 * turn. NULL if none has an address.
 */
const struct agent_iface *agent_fabric_table_pick(struct agent_fabric_table *t, uint32_t node);
