/* GetAttachInfo: the system's ranks, and the fabric interface that the caller should use. */
#pragma once

#include "agent/connection_private.h"
#include "agent/handles_private.h"
#include "drpc/drpc.h"

struct agent_attach;

int agent_attach_new(const struct cfg_agent *cfg, struct ctl_client *client,
		     const struct agent_handles *handles, struct agent_attach **ret,
		     struct fault *f);
/* Fails the calls that still wait. Call loop_drain() first. */
struct agent_attach *agent_attach_free(struct agent_attach *a);
void                 agent_attach_serve(struct agent_attach *a, struct drpc_call *call);
/* A pool handle was opened: the guard must learn of added hosts for as long as any is open. */
void agent_attach_follow(struct agent_attach *a);
/* The same for handles of an earlier agent, whose clients do not attach again. */
void agent_attach_resume(struct agent_attach *a);
/* Fetches and scans again whatever is cached. */
void agent_attach_refresh(struct agent_attach *a);
