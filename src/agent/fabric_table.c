/* Building the table of interfaces, and the round robin over it. */
#include "agent/fabric_table_private.h"

#include "common/str.h"

static int
add(struct agent_fabric_table *t, size_t node, const char *name, const char *domain, bool excluded)
{
	struct agent_iface iface = {.name     = strdup(name),
				    .domain   = strdup(str_empty(domain) ? name : domain),
				    .excluded = excluded,
				    .state    = AGENT_LINK_DOWN};
	int                r     = iface.name == NULL || iface.domain == NULL ? -ENOMEM : 0;

	while (r == 0 && t->nodes.n <= node)
		r = vec_push(&t->nodes, (struct agent_numa_ifaces){0});
	if (r == 0)
		r = vec_push(&t->nodes.v[node].ifaces, iface);
	if (r < 0) {
		free(iface.name);
		free(iface.domain);
	}
	return r;
}

int
agent_fabric_table_from_config(struct agent_fabric_table *t, const struct cfg_agent *cfg)
{
	vec_foreach (&cfg->fabric_ifaces, entry)
		vec_foreach (&entry->devices, device)
			if (add(t, (size_t)entry->numa_node, device->iface, device->domain, false) <
			    0)
				return -ENOMEM;
	return 0;
}

static bool
is_excluded(const struct cfg_agent *cfg, const char *name)
{
	return cfg_list_has(&cfg->exclude_fabric_ifaces, name) ||
	       (cfg->include_fabric_ifaces.n > 0 &&
		!cfg_list_has(&cfg->include_fabric_ifaces, name));
}

static int
by_domain(const void *a, const void *b)
{
	const struct agent_iface *x = a, *y = b;
	int                       order = strcmp(x->domain, y->domain);

	return order != 0 ? order : strcmp(x->name, y->name);
}

static void
sort(struct agent_fabric_table *t)
{
	vec_foreach (&t->nodes, node)
		if (node->ifaces.n > 1)
			qsort(node->ifaces.v, node->ifaces.n, sizeof(node->ifaces.v[0]), by_domain);
}

int
agent_fabric_table_from_scan(struct agent_fabric_table *t, const struct cfg_agent *cfg,
			     const struct hw_fabric *scan, const char *provider, uint32_t net_class)
{
	vec_foreach (&scan->ifs, found) {
		if (found->net_class != net_class || found->numa_node > CFG_AGENT_MAX_NUMA_NODE ||
		    hw_fabric_find(scan, provider, found->netdev) != found)
			continue;
		if (add(t, found->numa_node, found->netdev, found->domain,
			is_excluded(cfg, found->netdev)) < 0)
			return -ENOMEM;
	}
	sort(t);
	return 0;
}

int
agent_fabric_table_keep_down(struct agent_fabric_table       *t,
			     const struct agent_fabric_table *previous)
{
	for (size_t node = 0; node < previous->nodes.n; node++) {
		vec_foreach (&previous->nodes.v[node].ifaces, old) {
			struct agent_numa_ifaces *own;

			if (old->state == AGENT_LINK_UP || old->state == AGENT_LINK_ABSENT ||
			    agent_fabric_table_find(t, old->name) != NULL)
				continue;
			if (add(t, node, old->name, old->domain, old->excluded) < 0)
				return -ENOMEM;
			own                                    = &t->nodes.v[node];
			own->ifaces.v[own->ifaces.n - 1].index = old->index;
		}
	}
	sort(t);
	return 0;
}

void
agent_fabric_table_fini(struct agent_fabric_table *t)
{
	vec_foreach (&t->nodes, node) {
		vec_foreach (&node->ifaces, iface) {
			free(iface->name);
			free(iface->domain);
		}
		vec_fini(&node->ifaces);
	}
	vec_fini(&t->nodes);
	t->last_fallback = 0;
}

void
agent_fabric_table_update(struct agent_fabric_table *t, const struct agent_links *links,
			  void (*changed)(const struct agent_iface *iface))
{
	vec_foreach (&t->nodes, node) {
		vec_foreach (&node->ifaces, iface) {
			const struct agent_link *link = agent_links_find(links, iface->name);
			enum agent_link_state    was  = iface->state;

			iface->state         = link != NULL ? link->state : AGENT_LINK_ABSENT;
			iface->present_index = link != NULL ? link->route_index : 0;
			if (link != NULL && iface->index == 0)
				iface->index = link->index;
			if (changed != NULL && iface->state != was && !iface->excluded)
				changed(iface);
		}
	}
}

static bool
is_routed(const struct agent_iface *iface, const struct hw_link_indexes *routed)
{
	return hw_link_indexes_has(routed, iface->present_index);
}

bool
agent_fabric_table_prefer(struct agent_fabric_table *t, const struct hw_link_indexes *routed,
			  void (*changed)(const struct agent_iface *iface))
{
	bool has_good = false;

	vec_foreach (&t->nodes, node)
		vec_foreach (&node->ifaces, iface)
			has_good |= !iface->excluded && iface->state == AGENT_LINK_UP &&
				    is_routed(iface, routed);
	vec_foreach (&t->nodes, node) {
		vec_foreach (&node->ifaces, iface) {
			bool was = iface->lacks_route;

			iface->lacks_route = has_good && !iface->excluded &&
					     iface->state == AGENT_LINK_UP &&
					     !is_routed(iface, routed);
			if (iface->lacks_route != was && iface->state == AGENT_LINK_UP)
				changed(iface);
		}
	}
	return has_good;
}

bool
agent_fabric_table_lacks(const struct agent_fabric_table *t, const struct cfg_agent *cfg,
			 const struct agent_link *link)
{
	const struct agent_iface *iface = agent_fabric_table_find(t, link->name);

	/* After the reload of a driver, the name can belong to another device. */
	return !is_excluded(cfg, link->name) && (iface == NULL || iface->index != link->index);
}

const struct agent_iface *
agent_fabric_table_find(const struct agent_fabric_table *t, const char *name)
{
	vec_foreach (&t->nodes, node)
		vec_foreach (&node->ifaces, iface)
			if (str_eq(iface->name, name))
				return iface;
	return NULL;
}

enum agent_link_state
agent_fabric_table_best(const struct agent_fabric_table *t)
{
	enum agent_link_state best = AGENT_LINK_ABSENT;

	vec_foreach (&t->nodes, node)
		vec_foreach (&node->ifaces, iface)
			if (!iface->excluded && iface->state > best)
				best = iface->state;
	return best;
}

static const struct agent_iface *
pick_on_node(struct agent_numa_ifaces *node, enum agent_link_state wanted)
{
	for (size_t i = 0; i < node->ifaces.n; i++) {
		const struct agent_iface *iface = &node->ifaces.v[node->next];

		node->next = (node->next + 1) % node->ifaces.n;
		if (!iface->excluded && !iface->lacks_route && iface->state == wanted)
			return iface;
	}
	return NULL;
}

const struct agent_iface *
agent_fabric_table_pick(struct agent_fabric_table *t, uint32_t node)
{
	enum agent_link_state     best  = agent_fabric_table_best(t);
	const struct agent_iface *iface = NULL;

	if (best < AGENT_LINK_DOWN)
		return NULL;
	if (node < t->nodes.n)
		iface = pick_on_node(&t->nodes.v[node], best);
	for (size_t i = 0; iface == NULL && i < t->nodes.n; i++) {
		t->last_fallback = (t->last_fallback + 1) % t->nodes.n;
		iface            = pick_on_node(&t->nodes.v[t->last_fallback], best);
	}
	return iface;
}
