/* The rules are those of dss_topo_init() in upstream's src/engine/init.c. */
#include "config/cores.h"

#include <inttypes.h>
#include <stdio.h>

#define SYSTEM_CORES  2
#define OVERSUBSCRIBE "DAOS_TARGET_OVERSUBSCRIBE"
#define SEE_MANUAL    "see docs/configure.md#numa-nodes"

static bool
has_variable(const struct cfg_engine *engine, const char *prefix)
{
	for (size_t i = 0; i < engine->env_vars.n; i++)
		if (str_starts(engine->env_vars.v[i], prefix))
			return true;
	for (size_t i = 0; i < engine->env_pass_through.n; i++)
		if (str_starts(engine->env_pass_through.v[i], prefix))
			return true;
	return false;
}

static uint32_t
end_of(const struct numa_layout_node *node)
{
	return node->first_core + node->n_cores;
}

/* 0: not known. hwloc's variables can show the engine another machine. */
static uint32_t
count_host_cores(const struct cfg_engine *engine, const struct numa_layout *layout)
{
	uint32_t n = 0;

	if (has_variable(engine, "HWLOC_"))
		return 0;
	for (size_t i = 0; i < layout->n; i++)
		n = MAX(n, end_of(&layout->nodes[i]));
	return n;
}

/* The node whose cores the engine takes. NULL: it is not pinned, or there is no such node. */
static const struct numa_layout_node *
find_taken(const struct cfg_engine *engine, const struct numa_layout *layout)
{
	if (!engine->pinned_numa_node.set || count_host_cores(engine, layout) == 0 ||
	    (uint64_t)engine->pinned_numa_node.value >= layout->n)
		return NULL;
	return &layout->nodes[engine->pinned_numa_node.value];
}

/* The node that the configuration means, or NULL. */
static const struct numa_layout_node *
find_intended(const struct cfg_engine *engine, const struct numa_layout *layout)
{
	for (size_t i = 0; i < layout->n; i++)
		if (layout->nodes[i].id == engine->pinned_numa_node.value)
			return &layout->nodes[i];
	return NULL;
}

int
cfg_cores_check(const struct cfg_engine *engine, const struct numa_layout *layout,
		long n_processors, struct fault *f)
{
	const struct numa_layout_node *node = find_taken(engine, layout);
	int64_t                        needed =
	    SYSTEM_CORES + engine->targets + MIN(engine->nr_xs_helpers, 2 * engine->targets);
	long found = count_host_cores(engine, layout);
	char supply[80];

	if (found == 0) {
		found = n_processors;
		(void)snprintf(supply, sizeof(supply), "this host has %ld processors", found);
	} else if (!engine->pinned_numa_node.set) {
		(void)snprintf(supply, sizeof(supply), "this host has %ld physical cores", found);
	} else if (node != NULL) {
		found = node->n_cores;
		(void)snprintf(supply, sizeof(supply), "NUMA node %u has %ld physical cores",
			       node->id, found);
	} else {
		(void)fault_plain(f, -ENODEV,
				  "upstream's engine cannot be pinned to NUMA node %" PRId64
				  ": it counts this host's nodes from 0 to %zu",
				  engine->pinned_numa_node.value, layout->n - 1);
		fault_resolve(f, "set another pinned_numa_node, or first_core; " SEE_MANUAL);
		return -ENODEV;
	}
	if (needed <= found || has_variable(engine, OVERSUBSCRIBE))
		return 0;
	(void)fault_plain(f, -ENODEV,
			  "upstream's engine needs %" PRId64
			  " cores for its targets, its helpers and itself, but %s",
			  needed, supply);
	fault_resolve(f, "lower targets and nr_xs_helpers; for a trial, put " OVERSUBSCRIBE
			 "=1 in env_vars");
	return -ENODEV;
}

void
cfg_cores_add_notes(const struct cfg_server *cfg, size_t index, const struct numa_layout *layout,
		    struct strbuf *notes)
{
	const struct numa_layout_node *taken    = find_taken(&cfg->engines[index], layout);
	const struct numa_layout_node *intended = find_intended(&cfg->engines[index], layout);

	if (taken == NULL)
		return;
	if (intended != NULL &&
	    (intended->first_core != taken->first_core || intended->n_cores != taken->n_cores))
		strbuf_addf(notes,
			    "engine %zu is pinned to NUMA node %u, whose first core is %u, but "
			    "upstream's engine counts the nodes in hwloc's order and takes the "
			    "cores of node %u; " SEE_MANUAL "\n",
			    index, intended->id, intended->first_core, taken->id);
	for (size_t i = 0; i < index; i++) {
		const struct numa_layout_node *other = find_taken(&cfg->engines[i], layout);

		if (other != NULL && other != taken && other->first_core < end_of(taken) &&
		    taken->first_core < end_of(other))
			strbuf_addf(notes,
				    "engines %zu and %zu can run on the same cores, because NUMA "
				    "node %u or %u has no processors of its own; " SEE_MANUAL "\n",
				    i, index, other->id, taken->id);
	}
}
