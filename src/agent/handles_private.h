/* The open pool handles of local processes. Those that a process leaves behind are evicted. */
#pragma once

#include "agent/evictor_private.h"
#include "drpc/drpc.h"

struct agent_handles;

int agent_handles_new(struct loop *loop, struct agent_evictor *evictor,
		      const struct agent_records *records, struct agent_handles **ret);
/* Goes on with a handle of an earlier agent. `handles` is a struct agent_handles. */
void agent_handles_adopt(const struct agent_record *record, void *handles);
/* Evicts nothing, and keeps the records. */
struct agent_handles *agent_handles_free(struct agent_handles *h);
/* NotifyPoolConnect, NotifyPoolDisconnect and NotifyExit. None waits for an eviction. */
void agent_handles_serve_connect(struct agent_handles *h, struct drpc_call *call);
void agent_handles_serve_disconnect(struct agent_handles *h, struct drpc_call *call);
void agent_handles_serve_exit(struct agent_handles *h, struct drpc_call *call);
bool agent_handles_is_empty(const struct agent_handles *h);
/* Evicts and forgets all handles, also those of running processes. */
void agent_handles_evict_all(struct agent_handles *h);
