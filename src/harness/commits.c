/* Looks for the variable of synchronous commits. */
#include "harness/commits.h"

#include <stdio.h>
#include <string.h>

#include "common/engine_faults.h"
#include "common/fs.h"
#include "common/str.h"
#include "common/util.h"
#include "config/config.h"

#define ENVIRONMENT_MAX (4U << 20)

bool
har_commits_are_configured(const struct cfg_engine *engine)
{
	return cfg_env_get(&engine->env_vars, ENGINE_COMMITS_VARIABLE) != NULL ||
	       cfg_list_has(&engine->env_pass_through, ENGINE_COMMITS_VARIABLE);
}

bool
har_commits_are_chosen(pid_t pid, const struct cfg_engine *engine)
{
	_cleanup_(freep) char *entries = NULL;
	char                   path[48];
	size_t                 size = 0;

	(void)snprintf(path, sizeof(path), "/proc/%d/environ", (int)pid);
	if (fs_read_file(path, ENVIRONMENT_MAX, &entries, &size) < 0 || size == 0)
		return har_commits_are_configured(engine);
	for (const char *entry = entries; entry < entries + size; entry += strlen(entry) + 1)
		if (str_starts(entry, ENGINE_COMMITS_VARIABLE "="))
			return true;
	return false;
}
