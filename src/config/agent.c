/* daos_agent.yml: loading it, and its rules. The keys are in fields.c. */
#include "config/agent.h"

#include <inttypes.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>

#include "common/hostlist.h"
#include "common/names.h"
#include "config/config_private.h"
#include "config/duration.h"

#define DEFAULT_USER "default"
#define KEY_MAX      160

struct check {
	struct cfg_agent    *cfg;
	struct cfg_problems *problems;
	int                  error; /* -ENOMEM once memory ran out */
};

/* A value of the wrong type is left empty, which would be reported as a second problem. */
static bool
failed_to_parse(const struct cfg_problems *problems, const char *key)
{
	for (size_t i = 0; i < problems->n; i++)
		if (problems->v[i].stage == CFG_STAGE_PARSE &&
		    problems->v[i].severity == CFG_ERROR && str_eq(problems->v[i].key, key))
			return true;
	return false;
}

static void _printf_(4, 5)
    report(struct check *c, enum cfg_severity severity, const char *key, const char *format, ...)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	struct fault                         f    = FAULT_INIT;
	va_list                              ap;

	if (failed_to_parse(c->problems, key))
		return;
	va_start(ap, format);
	strbuf_vaddf(&text, format, ap);
	va_end(ap);
	(void)fault_plain(&f, -EINVAL, "%s", strbuf_str(&text));
	if (cfg_problems_add_at(c->problems, c->cfg->source, key, severity, &f) < 0)
		c->error = -ENOMEM;
}

static void
check_name(struct check *c)
{
	if (!system_name_is_valid(c->cfg->name))
		report(c, CFG_ERROR, "name",
		       "invalid system name: \"%.60s\"; 1 to %d bytes are allowed", c->cfg->name,
		       SYSTEM_NAME_MAX);
	if (str_empty(c->cfg->runtime_dir))
		report(c, CFG_ERROR, "runtime_dir",
		       "runtime_dir is empty; " MARK_FIX "name a directory or remove the key");
}

static void
check_access_points(struct check *c)
{
	static const char *const fallback[] = {"localhost:10001"};
	struct cfg_agent        *cfg        = c->cfg;
	struct fault             f          = FAULT_INIT;
	unsigned                 line, column;
	bool                     given;
	int                      r;

	if (cfg->port < 1 || cfg->port > UINT16_MAX) {
		report(c, CFG_ERROR, "port", "port %" PRId64 " is not between 1 and 65535",
		       cfg->port);
		return;
	}
	cfg_source_find(cfg->source, "access_points", &line, &column);
	given = line > 0;
	r     = hostlist_with_port(given ? (const char *const *)cfg->access_points.v : fallback,
                               given ? cfg->access_points.n : 1, (unsigned)cfg->port, &cfg->hosts.v,
			       &cfg->hosts.n, &f);
	if (r == -ENOMEM)
		c->error = r;
	else if (r < 0)
		report(c, CFG_ERROR, "access_points", "Failed to parse config access_points: %s",
		       f.description);
	else if (cfg->hosts.n == 0)
		report(c, CFG_ERROR, "access_points",
		       "access_points is empty; " MARK_FIX "list the hosts of mgmt_svc_replicas");
}

static void
check_device(struct check *c, size_t entry, size_t index)
{
	const char *iface = c->cfg->fabric_ifaces.v[entry].devices.v[index].iface;
	char        key[KEY_MAX];

	(void)snprintf(key, sizeof(key), "fabric_ifaces[%zu].devices[%zu].iface", entry, index);
	if (str_empty(iface) || strlen(iface) >= IFNAMSIZ)
		report(c, CFG_ERROR, key, "iface must name a network interface, in 1 to %d bytes",
		       IFNAMSIZ - 1);
}

static void
check_fabric(struct check *c)
{
	const struct cfg_agent *cfg = c->cfg;
	char                    key[KEY_MAX];

	if (cfg->exclude_fabric_ifaces.n > 0 && cfg->include_fabric_ifaces.n > 0)
		report(c, CFG_ERROR, "include_fabric_ifaces",
		       "cannot specify both exclude_fabric_ifaces and include_fabric_ifaces");
	else if (cfg->fabric_ifaces.n > 0 &&
		 cfg->exclude_fabric_ifaces.n + cfg->include_fabric_ifaces.n > 0)
		report(c, CFG_NOTICE, "fabric_ifaces",
		       "exclude_fabric_ifaces and include_fabric_ifaces do not apply to "
		       "fabric_ifaces");
	for (size_t i = 0; i < cfg->fabric_ifaces.n; i++) {
		const struct cfg_numa_fabric *entry = &cfg->fabric_ifaces.v[i];

		(void)snprintf(key, sizeof(key), "fabric_ifaces[%zu].numa_node", i);
		if (entry->numa_node < 0 || entry->numa_node > CFG_AGENT_MAX_NUMA_NODE)
			report(c, CFG_ERROR, key, "numa_node %" PRId64 " is not between 0 and %d",
			       entry->numa_node, CFG_AGENT_MAX_NUMA_NODE);
		(void)snprintf(key, sizeof(key), "fabric_ifaces[%zu].devices", i);
		if (entry->devices.n == 0)
			report(c, CFG_NOTICE, key, "this entry of fabric_ifaces has no devices");
		for (size_t k = 0; k < entry->devices.n; k++)
			check_device(c, i, k);
	}
}

static void
read_duration(struct check *c, const char *key, const char *text, uint64_t *ret_ms)
{
	uint64_t ns;

	if (str_empty(text) || cfg_duration_parse(text, ret_ms) == 0)
		return;
	if (str_to_u64(text, 10, &ns) < 0 || ns > INT64_MAX) {
		report(c, CFG_ERROR, key, "\"%.60s\" is not a duration such as 30s, 5m or 1h30m",
		       text);
		return;
	}
	*ret_ms = (ns + 999999) / 1000000;
	report(c, CFG_NOTICE, key,
	       "%s has no unit, so it means nanoseconds; " MARK_FIX "write %ss or %sm", text, text,
	       text);
}

static void
check_telemetry(struct check *c)
{
	struct cfg_agent *cfg = c->cfg;

	read_duration(c, "telemetry_retain", cfg->telemetry_retain, &cfg->telemetry_retain_ms);
	if (cfg->telemetry_port < 0 || cfg->telemetry_port > UINT16_MAX)
		report(c, CFG_ERROR, "telemetry_port",
		       "telemetry_port %" PRId64 " is not between 0 and 65535",
		       cfg->telemetry_port);
	if (cfg->telemetry_retain_ms > 0 && !cfg->telemetry_enabled)
		report(c, CFG_ERROR, "telemetry_retain",
		       "telemetry_retain requires telemetry_enabled: true");
	if (cfg->telemetry_enabled && cfg->telemetry_port == 0)
		report(c, CFG_ERROR, "telemetry_enabled",
		       "telemetry_enabled requires telemetry_port");
	if (cfg->telemetry_enabled_procs != NULL && !cfg->telemetry_enabled)
		report(c, CFG_ERROR, "telemetry_enabled_procs",
		       "cannot specify telemetry_enabled_procs without telemetry_enabled");
	if (cfg->telemetry_disabled_procs != NULL && !cfg->telemetry_enabled)
		report(c, CFG_ERROR, "telemetry_disabled_procs",
		       "cannot specify telemetry_disabled_procs without telemetry_enabled");
	if (cfg->telemetry_enabled_procs != NULL && cfg->telemetry_disabled_procs != NULL)
		report(c, CFG_ERROR, "telemetry_disabled_procs",
		       "cannot specify both telemetry_enabled_procs and telemetry_disabled_procs");
}

static void
check_mapped_user(struct check *c, const struct cfg_mapped_user *entry)
{
	char     key[KEY_MAX];
	uint32_t uid = 0;

	(void)snprintf(key, sizeof(key), "credential_config.client_user_map.%.60s", entry->key);
	if (!str_eq(entry->key, DEFAULT_USER) && str_to_u32(entry->key, 10, &uid) < 0)
		report(c, CFG_ERROR, key,
		       "invalid uid %.60s; " MARK_FIX "write a number or default", entry->key);
	else if (uid == UINT32_MAX)
		report(c, CFG_ERROR, key, "uid %u is reserved", uid);
	else if (cfg_agent_mapped_user(c->cfg, str_eq(entry->key, DEFAULT_USER) ? UINT32_MAX
										: uid) != entry)
		report(c, CFG_ERROR, key, "client_user_map has %.60s twice", entry->key);
	if (str_empty(entry->user) || str_empty(entry->group))
		report(c, CFG_ERROR, key, "entry %.60s of client_user_map needs a user and a group",
		       entry->key);
}

static void
check_credentials(struct check *c)
{
	struct cfg_agent *cfg = c->cfg;

	read_duration(c, "credential_config.cache_expiration",
		      cfg->credential_config.cache_expiration, &cfg->credential_lifetime_ms);
	vec_foreach (&cfg->credential_config.client_user_map, entry)
		check_mapped_user(c, entry);
}

/* Settings that DAOS 2.8 accepts although they cannot do what they say. */
static void
check_ignored(struct check *c)
{
	const struct cfg_agent *cfg = c->cfg;

	if (cfg->disable_caching && cfg->cache_expiration > 0)
		report(c, CFG_NOTICE, "cache_expiration",
		       "cache_expiration has no effect: disable_caching is true");
	if (cfg->control_log_mask == LOG_LEVEL_DISABLED)
		report(c, CFG_NOTICE, "control_log_mask",
		       "control_log_mask has no effect: DISABLED counts as INFO; ERROR logs the "
		       "least");
	if (cfg->provideridx > 0)
		report(c, CFG_NOTICE, "provideridx",
		       "provideridx %" PRIu32 " names a secondary provider; servers of DAOS 2.8 "
		       "have none, so every client would fail; " MARK_FIX "remove the key",
		       cfg->provideridx);
}

static int
validate(struct cfg_agent *cfg, struct cfg_problems *problems)
{
	struct check c = {.cfg = cfg, .problems = problems};

	check_name(&c);
	check_fabric(&c);
	check_telemetry(&c);
	check_credentials(&c);
	check_access_points(&c);
	check_ignored(&c);
	return c.error;
}

int
cfg_agent_load_text(const char *name, const char *text, size_t len, struct cfg_agent **ret,
		    struct cfg_problems *problems)
{
	struct cfg_agent *cfg    = calloc(1, sizeof(*cfg));
	size_t            before = problems->n_errors;
	int               r      = cfg == NULL ? -ENOMEM : cfg_problems_set_file(problems, name);

	if (r == 0)
		r = cfg_schema_defaults(&cfg_agent_schema, cfg);
	if (r == 0)
		r = cfg_source_new(&cfg->source);
	if (r == 0)
		r = cfg_decode(text, len, &cfg_agent_schema, cfg, cfg->source, problems);
	if (r == 0)
		r = validate(cfg, problems);
	if (r == 0 && problems->n_errors > before)
		r = -EINVAL;
	if (r < 0)
		(void)cfg_agent_free(cfg);
	else
		*ret = cfg;
	return r;
}

int
cfg_agent_load(const char *path, struct cfg_agent **ret, struct cfg_problems *problems)
{
	_cleanup_(freep) char *text = NULL;
	size_t                 len  = 0;
	int                    r    = cfg_read_file(path, &text, &len, problems);

	return r < 0 ? r : cfg_agent_load_text(path, text, len, ret, problems);
}

int
cfg_agent_find(const char *option, char **ret_path, struct fault *f)
{
	if (option == NULL)
		return cfg_find_in_config_dirs("daos_agent.yml", "--config-path", ret_path, f);
	*ret_path = strdup(option);
	return *ret_path == NULL ? -ENOMEM : 0;
}

struct cfg_agent *
cfg_agent_free(struct cfg_agent *cfg)
{
	if (cfg == NULL)
		return NULL;
	cfg_schema_fini(&cfg_agent_schema, cfg);
	hostlist_free_hosts(cfg->hosts.v, cfg->hosts.n);
	(void)cfg_source_free(cfg->source);
	free(cfg);
	return NULL;
}

const struct cfg_mapped_user *
cfg_agent_mapped_user(const struct cfg_agent *cfg, uint32_t uid)
{
	const struct cfg_mapped_user *fallback = NULL;
	uint32_t                      key;

	vec_foreach (&cfg->credential_config.client_user_map, entry) {
		if (str_to_u32(entry->key, 10, &key) == 0 && key == uid)
			return entry;
		if (fallback == NULL && str_eq(entry->key, DEFAULT_USER))
			fallback = entry;
	}
	return fallback;
}
