/* Who a uid and gid are. Blocking, because the user database may be remote. Any thread. */
#pragma once

#include <sys/types.h>

#include "common/str.h"
#include "config/agent.h"
#include "drpc/blob.h"

/*
 * The packed auth.Sys of a caller, from the user database or else client_user_map. Errors come
 * with a plain fault; -ENOENT means that the user or one of its groups has no name.
 */
int agent_identity_pack(const struct cfg_agent *cfg, uid_t uid, gid_t gid, const char *context,
			struct drpc_blob **ret, struct fault *f);
