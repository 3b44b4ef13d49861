/* Which events the history keeps after newer ones have evicted them from their ring. No I/O. */
#pragma once

#include "server/eventlog/record.h"

/*
 * Whether the event records a change of the system, as opposed to the routine use of pools, a
 * request without an effect, or a RAS event, which the system log has too.
 */
bool srv_retention_is_lasting(const Admin__Event *e);
