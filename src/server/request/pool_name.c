/* Names of pools in log lines. */
#include "server/request/pool_name.h"

#include <stdio.h>

#include "common/str.h"

struct srv_pool_name
srv_pool_name_of(const char *uuid, const char *label)
{
	struct srv_pool_name name;

	if (str_empty(label))
		(void)snprintf(name.s, sizeof(name.s), "%.36s", uuid);
	else
		(void)snprintf(name.s, sizeof(name.s), "%.36s (%.*s)", uuid, SYS_POOL_LABEL_MAX,
			       label);
	return name;
}

struct srv_pool_name
srv_pool_name(const struct sys_db *db, const struct uuid *uuid)
{
	const struct sys_pool *pool = db == NULL ? NULL : sys_db_pool(db, uuid);

	return srv_pool_name_of(uuid->s, pool == NULL ? NULL : pool->label);
}
