/* The health module across daos_server reexec, and across a crash that the engines outlive. */
#pragma once

#include "handover/handover.pb-c.h"
#include "server/health/health.h"

/* Lends the pools that the engines could not start to the state, until the loop runs again. */
void srv_health_save(const struct srv_health *s, Handover__State *state);
/* Call it after the engines are restored. */
void srv_health_restore(struct srv_health *s, const Handover__State *state);
