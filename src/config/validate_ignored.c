/* Settings that DAOS 2.8 accepts although they have no effect. Each gets a notice. */
#include <stdio.h>
#include <string.h>

#include "config/config_private.h"

struct ignorable {
	const char *key;
	bool        is_ignored;
	const char *why;
};

/* `parent` is the path of the keys, with its dot. */
static void
report(struct cfg_check *c, const char *parent, const struct ignorable *rows, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		struct fault f = FAULT_INIT;
		char         key[128];

		if (!rows[i].is_ignored)
			continue;
		(void)snprintf(key, sizeof(key), "%s%s", parent, rows[i].key);
		(void)fault_plain(&f, -EINVAL, "%s has no effect: %s", key, rows[i].why);
		cfg_check_notice(c, key, &f);
	}
}

static void
report_old_range(struct cfg_check *c, const char *parent, const struct cfg_bus_range *range)
{
	struct fault f = FAULT_INIT;
	char         key[128];

	(void)snprintf(key, sizeof(key), "%sbdev_busid_range", parent);
	(void)fault_plain(&f, -EINVAL,
			  "bdev_busid_range is deprecated, and from engine 2.8.2 has no effect "
			  "outside PCI domain 0000; " MARK_FIX
			  "write bdev_hotplug_range: [\"0000:%02x-%02x\"], with the drives' domain",
			  range->low, range->high);
	cfg_check_notice(c, key, &f);
}

static void
check_tier(struct cfg_check *c, size_t engine, size_t index)
{
	static const char      why[] = "the class of this tier does not use it";
	const struct cfg_tier *t     = &c->cfg->engines[engine].storage[index];
	bool                   scm = cfg_class_is_scm(t->class), bdev = cfg_class_is_bdev(t->class);
	const struct ignorable rows[] = {
	    {"scm_mount", bdev && !str_empty(t->scm_mount), why},
	    {"scm_size", (bdev || t->class == CFG_CLASS_DIR) && t->scm_size > 0, why},
	    {"scm_list", bdev && t->scm_list.n > 0, why},
	    {"bdev_list", scm && t->bdev_list.n > 0, "start a new entry of storage for it"},
	    {"bdev_roles", scm && t->bdev_roles != 0, why},
	    {"bdev_busid_range", scm && cfg_bus_range_is_used(&t->bdev_busid_range), why},
	    {"bdev_hotplug_range", scm && t->bdev_hotplug_range.n > 0, why},
	    {"bdev_size", (scm || bdev) && t->class != CFG_CLASS_FILE && t->bdev_size > 0, why},
	    {"bdev_number", t->bdev_number != 0, "bdev_list names the devices"},
	};
	char parent[64];

	(void)snprintf(parent, sizeof(parent), "engines[%zu].storage[%zu].", engine, index);
	report(c, parent, rows, ARRAY_SIZE(rows));
	if (bdev && cfg_bus_range_is_used(&t->bdev_busid_range) && t->bdev_hotplug_range.n == 0)
		report_old_range(c, parent, &t->bdev_busid_range);
}

/* Why an entry of env_vars does not reach the engine, or NULL. See harness/launch.c. */
static const char *
why_not_passed(const struct cfg_engine *e, size_t index)
{
	const struct {
		const char *start;
		bool        is_replaced;
		const char *why;
	} derived[] = {
	    {"CRT_TIMEOUT=", true, "crt_timeout replaces it, also when that key is not set"},
	    {"D_PROVIDER=", true, "provider replaces it"},
	    {"D_INTERFACE=", true, "fabric_iface replaces it"},
	    {"D_PORT=", true, "fabric_iface_port replaces it"},
	    {"D_LOG_MASK=", !str_empty(e->log_mask), "log_mask replaces it"},
	    {"D_LOG_FILE=", !str_empty(e->log_file), "log_file replaces it"},
	    {"D_PROVIDER_AUTH_KEY=", !str_empty(e->fabric.fabric_auth_key),
	     "fabric_auth_key replaces it"},
	};
	const char *entry = e->env_vars.v[index];
	size_t      len   = strcspn(entry, "=");

	if (entry[len] == '\0' || entry[len + 1] == '\0')
		return "write NAME=VALUE";
	for (size_t i = 0; i < index; i++)
		if (strncmp(e->env_vars.v[i], entry, len + 1) == 0 &&
		    e->env_vars.v[i][len + 1] != '\0')
			return "an earlier entry sets the same variable";
	for (size_t i = 0; i < ARRAY_SIZE(derived); i++)
		if (derived[i].is_replaced && str_starts(entry, derived[i].start))
			return derived[i].why;
	return NULL;
}

static bool
uses_first_core(const struct cfg_server *cfg)
{
	for (size_t i = 0; i < cfg->n_engines; i++)
		if (cfg->engines[i].first_core.set && !cfg->engines[i].pinned_numa_node.set)
			return true;
	return false;
}

static void
check_engine(struct cfg_check *c, size_t index)
{
	const struct cfg_engine *e      = &c->cfg->engines[index];
	const char              *shared = c->cfg->fabric.provider;
	const struct ignorable   rows[] = {
            {"modules", !str_empty(e->modules),
	       "use the option --modules of " CMD_NAME("daos_server start")},
            {"provider", !str_empty(shared) && !str_eq(e->fabric.provider, shared),
	       "all engines use the provider of the top level"},
            {"pinned_numa_node", e->pinned_numa_node.set && uses_first_core(c->cfg),
	       "another engine sets first_core"},
            {"secondary_provider_endpoints", e->fabric.secondary_provider_endpoints.n > 0,
	       "secondary providers are not supported"},
        };
	char parent[32], key[32];

	(void)snprintf(parent, sizeof(parent), "engines[%zu].", index);
	report(c, parent, rows, ARRAY_SIZE(rows));
	for (size_t i = 0; i < MIN(e->env_vars.n, (size_t)CFG_PROBLEMS_MAX); i++) {
		const char *why = why_not_passed(e, i);

		(void)snprintf(key, sizeof(key), "env_vars[%zu]", i);
		report(c, parent, &(struct ignorable){key, why != NULL, why}, 1);
	}
	for (size_t i = 0; i < e->n_storage; i++)
		check_tier(c, index, i);
}

void
cfg_check_ignored(struct cfg_check *c)
{
	const struct cfg_server *cfg    = c->cfg;
	const struct ignorable   rows[] = {
            {"hyperthreads", cfg->hyperthreads, "engines choose their cores themselves"},
            {"kernel_config_path", !str_empty(cfg->kernel_config_path),
	       "the server does not read the kernel's configuration"},
            {"bypass_health_chk", cfg->fabric.bypass_health_chk == CFG_TRUE,
	       "set it in each entry of engines"},
            {"control_log_mask", cfg->control_log_mask == LOG_LEVEL_DISABLED,
	       "DISABLED counts as INFO; ERROR logs the least"},
        };

	/* Notices must not push errors out of the bounded list, so this is the last rule. */
	report(c, "", rows, ARRAY_SIZE(rows));
	for (size_t i = 0; i < cfg->n_engines; i++)
		check_engine(c, i);
}
