/* What `config check` compares with this host. These are notices: the file may be for another host. */
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "daos_agent.h"

#define DEFAULT_RUNTIME_DIR "/var/run/daos_agent" /* systemd creates it at the start */

static int
notice(const struct cfg_agent *cfg, struct cfg_problems *problems, const char *key,
       const char *value, const char *problem)
{
	struct fault f = FAULT_INIT;

	(void)fault_plain(&f, -EINVAL, "%s %s", value, problem);
	return cfg_problems_add_at(problems, cfg->source, key, CFG_NOTICE, &f);
}

static bool
is_directory(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

static int
check_log_file(const struct cfg_agent *cfg, struct cfg_problems *problems)
{
	const char            *slash = strrchr(cfg->log_file, '/');
	_cleanup_(freep) char *dir =
	    slash != NULL ? strndup(cfg->log_file, (size_t)(slash - cfg->log_file) + 1)
			  : strdup(".");

	if (dir == NULL)
		return -ENOMEM;
	if (is_directory(dir) && !is_directory(cfg->log_file))
		return 0;
	return notice(cfg, problems, "log_file", cfg->log_file,
		      "cannot be a file on this host, so the agent would not start");
}

static int
check_interface(const struct cfg_agent *cfg, struct cfg_problems *problems, const char *key,
		const char *name)
{
	if (str_empty(name) || if_nametoindex(name) != 0)
		return 0;
	return notice(cfg, problems, key, name,
		      "is not an interface of this host, so no client would get it");
}

static int
check_interfaces(const struct cfg_agent *cfg, struct cfg_problems *problems)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < cfg->include_fabric_ifaces.n; i++)
		r = check_interface(cfg, problems, "include_fabric_ifaces",
				    cfg->include_fabric_ifaces.v[i]);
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
da_check_host(const struct cfg_agent *cfg, struct cfg_problems *problems)
{
	int r = str_empty(cfg->log_file) ? 0 : check_log_file(cfg, problems);

	if (r == 0 && !str_eq(cfg->runtime_dir, DEFAULT_RUNTIME_DIR) &&
	    !is_directory(cfg->runtime_dir))
		r = notice(cfg, problems, "runtime_dir", cfg->runtime_dir,
			   "is not a directory on this host, so the agent would not start");
	return r < 0 ? r : check_interfaces(cfg, problems);
}
