/* The one rule for which pool a request names. */
#pragma once

#include "rpc/rpc.h"
#include "system/system.h"

/*
 * The UUID for which an id stands. 32 hex digits and `urn:uuid:...` can be a label as well as a UUID,
 * and name the pool that has either. A UUID need not be a pool's. -ENOENT for an unknown label, and
 * -EINVAL for an id that is empty or fits two pools; *ret_failed then has the answer for the caller.
 */
int srv_pool_id_resolve(const struct sys_db *db, const char *id, struct uuid *ret,
			struct rpc_status *ret_failed);
