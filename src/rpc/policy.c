/* Finds the row of a method. The table is short, and grouped for its readers, so it is scanned. */
#include "rpc/policy.h"

#include <string.h>

const struct rpc_policy *
rpc_policy_by_name(const char *name)
{
	for (size_t i = 0; name != NULL && i < rpc_policy_count; i++)
		if (strcmp(rpc_policies[i].name, name) == 0)
			return &rpc_policies[i];
	return NULL;
}

const struct rpc_policy *
rpc_policy_by_path(const char *path)
{
	const char              *slash = path != NULL ? strrchr(path, '/') : NULL;
	const struct rpc_policy *p     = slash != NULL ? rpc_policy_by_name(slash + 1) : NULL;

	return p != NULL && strcmp(p->path, path) == 0 ? p : NULL;
}

bool
rpc_policy_allows(const struct rpc_policy *p, enum sec_component caller)
{
	return p != NULL && (unsigned)caller < _SEC_COMPONENT_MAX &&
	       (p->roles & (1U << caller)) != 0;
}

bool
rpc_policy_has(const struct rpc_policy *p, enum rpc_policy_flag flag)
{
	return p != NULL && (p->flags & flag) != 0;
}

bool
rpc_policy_needs_scope(const struct rpc_policy *p, enum sec_component caller)
{
	return caller == SEC_COMPONENT_POOLS && rpc_policy_allows(p, caller) &&
	       !rpc_policy_allows(p, SEC_COMPONENT_VIEWER);
}
