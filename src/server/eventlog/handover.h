/* The eventlog module across daos_server reexec. */
#pragma once

#include "handover/handover.pb-c.h"
#include "server/eventlog/eventlog.h"

/* Queues the summaries and the failures that wait for their time, so that they can be saved. */
void srv_eventlog_release_held(struct srv_eventlog *s);
/* Lends the queued events to the state, until the loop runs again. */
void srv_eventlog_save(const struct srv_eventlog *s, Handover__State *state);
/* Queues them again. The leader skips those that it already has. */
void srv_eventlog_restore(struct srv_eventlog *s, const Handover__State *state);
