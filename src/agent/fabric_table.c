/* Building the table of interfaces, and the round robin over it. */
#include "agent/fabric_table_private.h"

#include "common/str.h"

static int
add(struct agent_fabric_table *t, size_t node, const char *name, const char *domain, bool excluded)
{
	struct agent_iface iface = {.name     = strdup(name),
				    .domain   = strdup(str_empty(domain) ? name : domain),
				    .excluded = excluded};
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
lists(const struct cfg_list *list, const char *name)
{
	vec_foreach (list, entry)
		if (str_eq(*entry, name))
			return true;
	return false;
}

static bool
is_excluded(const struct cfg_agent *cfg, const char *name)
{
	return lists(&cfg->exclude_fabric_ifaces, name) ||
	       (cfg->include_fabric_ifaces.n > 0 && !lists(&cfg->include_fabric_ifaces, name));
}

static int
by_domain(const void *a, const void *b)
{
	const struct agent_iface *x = a, *y = b;
	int                       order = strcmp(x->domain, y->domain);

	return order != 0 ? order : strcmp(x->name, y->name);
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
	vec_foreach (&t->nodes, node)
		if (node->ifaces.n > 1)
			qsort(node->ifaces.v, node->ifaces.n, sizeof(node->ifaces.v[0]), by_domain);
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

static const struct agent_iface *
pick_on_node(struct agent_numa_ifaces *node, bool (*is_usable)(const char *name))
{
	for (size_t i = 0; i < node->ifaces.n; i++) {
		const struct agent_iface *iface = &node->ifaces.v[node->next];

		node->next = (node->next + 1) % node->ifaces.n;
		if (!iface->excluded && is_usable(iface->name))
			return iface;
	}
	return NULL;
}

const struct agent_iface *
agent_fabric_table_pick(struct agent_fabric_table *t, uint32_t node,
			bool (*is_usable)(const char *name))
{
	const struct agent_iface *iface = NULL;

	if (node < t->nodes.n)
		iface = pick_on_node(&t->nodes.v[node], is_usable);
	for (size_t i = 0; iface == NULL && i < t->nodes.n; i++) {
		t->last_fallback = (t->last_fallback + 1) % t->nodes.n;
		iface            = pick_on_node(&t->nodes.v[t->last_fallback], is_usable);
	}
	return iface;
}
