/* How the log names a pool: "UUID (label)", or the UUID alone when no label is known. */
#pragma once

#include "system/system.h"

struct srv_pool_name {
	char s[sizeof(struct uuid) + SYS_POOL_LABEL_MAX + sizeof(" ()")];
};

/* label may be NULL. */
struct srv_pool_name srv_pool_name_of(const char *uuid, const char *label);
/* Takes the label from the pool's record. db may be NULL. */
struct srv_pool_name srv_pool_name(const struct sys_db *db, const struct uuid *uuid);
