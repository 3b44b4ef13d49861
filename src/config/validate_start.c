/*
 * What fails on every host, although a start notices it only after validation: when it listens,
 * resolves names or runs an engine. Only the strict check has these rules, so a start keeps the
 * errors and their order of DAOS 2.8. tests/e2e/check_and_start.py compares the two.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/marks.h"
#include "config/config_private.h"
#include "config/start_rules.h"

static void _printf_(3, 4) refuse(struct cfg_check *c, const char *key, const char *format, ...)
{
	struct fault f = {.set = true};
	va_list      ap;

	va_start(ap, format);
	(void)marks_vsnprintf(f.description, sizeof(f.description), format, ap);
	va_end(ap);
	cfg_check_report(c, key, NULL, &f);
}

static void
check_provider(struct cfg_check *c)
{
	const char *given = c->cfg->fabric.provider;
	const char *name  = given != NULL ? given + strspn(given, ", \t\r\n") : "";

	if (c->cfg->n_engines == 0 ? str_empty(name) : !str_empty(given) && str_empty(name))
		refuse(c, "provider", "provider not set; a server without engines needs one too");
	else if (c->cfg->n_engines > 0 && !str_empty(name) && !str_starts(name, "ofi+") &&
		 !str_starts(name, "ucx+"))
		refuse(c, "provider",
		       "there is no fabric provider \"%.60s\"; " MARK_FIX "use one such as ofi+tcp",
		       name);
}

static void
check_ports(struct cfg_check *c)
{
	const struct cfg_server *cfg = c->cfg;
	bool on_all_addresses = str_empty(cfg->control_addr) && str_empty(cfg->control_iface);
	char key[64];

	if (cfg->port > UINT16_MAX)
		refuse(c, "port", "port %" PRId64 " is above 65535", cfg->port);
	if (cfg->telemetry_port > UINT16_MAX)
		refuse(c, "telemetry_port", "telemetry_port %" PRId64 " is above 65535",
		       cfg->telemetry_port);
	if (cfg->telemetry_port > 0 && cfg->telemetry_port == cfg->port)
		refuse(c, "telemetry_port", "telemetry_port and port are both %" PRId64, cfg->port);
	for (size_t i = 0; on_all_addresses && i < cfg->n_engines; i++) {
		const struct cfg_fabric *fabric = &cfg->engines[i].fabric;
		int64_t                  port   = fabric->fabric_iface_port;

		(void)snprintf(key, sizeof(key), "engines[%zu].fabric_iface_port", i);
		if (port > 0 && (port == cfg->port || port == cfg->telemetry_port) &&
		    fabric->provider != NULL && str_starts(fabric->provider, "ofi+tcp"))
			refuse(c, key, "fabric_iface_port and %s are both %" PRId64,
			       port == cfg->port ? "port" : "telemetry_port", port);
	}
}

static void
check_replicas(struct cfg_check *c)
{
	for (size_t i = 0; i < c->cfg->mgmt_svc_replicas.n; i++) {
		const char *entry = c->cfg->mgmt_svc_replicas.v[i];
		char        key[48];
		int64_t     port;

		(void)snprintf(key, sizeof(key), "mgmt_svc_replicas[%zu]", i);
		if (entry[0] == ':' || strpbrk(entry, "[], \t") != NULL)
			refuse(c, key,
			       "\"%.100s\" in mgmt_svc_replicas is not the name or IPv4 address of "
			       "one host",
			       entry);
		else if (cfg_replica_port(entry, &port) == 0 && port > UINT16_MAX &&
			 port != c->cfg->port)
			refuse(c, key, "invalid MS replica port: \"%.100s\" is above 65535", entry);
	}
}

void
cfg_check_start(struct cfg_check *c)
{
	struct fault f   = FAULT_INIT;
	const char  *key = c->cfg->n_engines > 0 ? cfg_hugepages_conflict(c->cfg, &f) : NULL;

	if (key != NULL)
		cfg_check_report(c, key, NULL, &f);
	if (str_empty(c->cfg->socket_dir))
		refuse(c, "socket_dir",
		       "socket_dir is empty; " MARK_FIX "name a directory or remove the key");
	check_provider(c);
	check_ports(c);
	check_replicas(c);
	if (cfg_server_tune_env(c->cfg, c->problems) == -ENOMEM)
		c->error = -ENOMEM;
}

int
cfg_server_validate_start(struct cfg_server *cfg, struct cfg_problems *problems)
{
	struct cfg_check c      = {.cfg = cfg, .problems = problems};
	size_t           before = problems->n_errors;
	int              r      = cfg_server_validate(cfg, problems);

	if (r < 0)
		return r;
	cfg_check_start(&c);
	return c.error < 0 ? c.error : problems->n_errors > before ? -EINVAL : 0;
}
