/* What `config check` and a start compare with this host. The file may be for another host. */
#include <net/if.h>
#include <stdio.h>
#include <string.h>

#include "common/fs.h"
#include "common/user_file.h"
#include "daos_agent.h"

#define DEFAULT_RUNTIME_DIR "/var/run/daos_agent" /* systemd creates it at the start */

static int
report(const struct cfg_agent *cfg, struct cfg_problems *problems, enum cfg_severity severity,
       const char *key, const char *value, const char *problem)
{
	struct fault f = FAULT_INIT;

	(void)fault_plain(&f, -EINVAL, "%s %s", value, problem);
	return cfg_problems_add_at(problems, cfg->source, key, severity, &f);
}

static int
check_log_file(const struct cfg_agent *cfg, enum cfg_severity broken, struct cfg_problems *problems)
{
	int r = str_empty(cfg->log_file) ? 0 : user_file_check_writable(cfg->log_file);

	if (r == -EACCES)
		return report(
		    cfg, problems, broken, "log_file", cfg->log_file,
		    "cannot be written by this user (Permission denied), so the agent would "
		    "not start; give the file and its directory to the agent's user");
	return r == 0 ? 0
		      : report(cfg, problems, CFG_NOTICE, "log_file", cfg->log_file,
			       "cannot be a file on this host, so the agent would not start");
}

static int
check_runtime_dir(const struct cfg_agent *cfg, struct cfg_problems *problems)
{
	const char *dir = cfg->runtime_dir, *problem = NULL;

	if (!fs_is_dir(dir) && !str_eq(dir, DEFAULT_RUNTIME_DIR))
		problem = "is not a directory on this host, so the agent would not start";
	else if (fs_is_dir(dir) && eaccess(dir, W_OK | X_OK) != 0)
		problem = "cannot be written by this user, so the agent would not start";
	return problem == NULL ? 0 : report(cfg, problems, CFG_NOTICE, "runtime_dir", dir, problem);
}

static int
check_probe(const struct cfg_agent *cfg, enum cfg_severity broken, struct cfg_problems *problems)
{
	_cleanup_(freep) char *program = fs_find_program("daos_hwprobe");

	if (program != NULL || cfg->fabric_ifaces.n > 0)
		return 0;
	return report(
	    cfg, problems, broken, "", "daos_hwprobe",
	    "is neither beside daos_agent nor on PATH, so no client would get a libfabric "
	    "interface; " MARK_FIX "install it, or list the interfaces in fabric_ifaces");
}

static int
check_interface(const struct cfg_agent *cfg, struct cfg_problems *problems, const char *key,
		const char *name)
{
	if (str_empty(name) || if_nametoindex(name) != 0)
		return 0;
	return report(cfg, problems, CFG_NOTICE, key, name,
		      str_eq(key, "exclude_fabric_ifaces")
			  ? "is not an interface of this host, so it excludes nothing; "
			    "patterns and domains do not count"
			  : "is not an interface of this host, so no client would get it");
}

static int
check_interfaces(const struct cfg_agent *cfg, struct cfg_problems *problems)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < cfg->include_fabric_ifaces.n; i++)
		r = check_interface(cfg, problems, "include_fabric_ifaces",
				    cfg->include_fabric_ifaces.v[i]);
	for (size_t i = 0; r == 0 && i < cfg->exclude_fabric_ifaces.n; i++)
		r = check_interface(cfg, problems, "exclude_fabric_ifaces",
				    cfg->exclude_fabric_ifaces.v[i]);
	for (size_t i = 0; i < cfg->fabric_ifaces.n; i++) {
		const struct cfg_numa_fabric *entry = &cfg->fabric_ifaces.v[i];

		for (size_t k = 0; r == 0 && k < entry->devices.n; k++) {
			char key[96];

			(void)snprintf(key, sizeof(key), "fabric_ifaces[%zu].devices[%zu].iface", i,
				       k);
			r = check_interface(cfg, problems, key, entry->devices.v[k].iface);
		}
	}
	return r;
}

int
da_check_host(const struct cfg_agent *cfg, enum cfg_severity broken, struct cfg_problems *problems)
{
	int r = check_log_file(cfg, broken, problems);

	if (r == 0)
		r = check_runtime_dir(cfg, problems);
	if (r == 0)
		r = check_probe(cfg, broken, problems);
	return r < 0 ? r : check_interfaces(cfg, problems);
}
