/* Lists the storage hosts for the kernel's guard, and logs why if that is not possible. */
#pragma once

#include "agent/attach_cache_private.h"
#include "agent/handles_private.h"

struct agent_guard;

int agent_guard_new(struct loop *loop, struct agent_attach_cache *cache,
		    const struct agent_handles *handles, struct agent_guard **ret);
/* Free the cache first. */
struct agent_guard *agent_guard_free(struct agent_guard *g);
/* Call it before a client gets this information. A failure does not concern the client. */
void agent_guard_cover(struct agent_guard *g, struct agent_attach_info *info);
/* Looks for added hosts from time to time, until no pool handle is open. */
void agent_guard_follow(struct agent_guard *g);
/* The same before any client has attached. */
void agent_guard_resume(struct agent_guard *g);
