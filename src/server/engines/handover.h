/* The engines module across daos_server reexec: the harness, restarts and recorded causes. */
#pragma once

#include "harness/handover.h"
#include "server/engines/engines.h"

struct srv_engines_saved {
	struct har_saved  instances[HAR_INSTANCES_MAX];
	Handover__Restart restarts[HAR_INSTANCES_MAX];
	Handover__Engine *list[HAR_INSTANCES_MAX];
	size_t            n;
};

/* *ret must be zeroed. It is valid until the loop runs again. Release it also on failure. */
int  srv_engines_save(const struct srv_engines *s, struct srv_engines_saved *ret);
void srv_engines_saved_fini(struct srv_engines_saved *saved);
/* Takes the engines over, in place of starting them. */
int srv_engines_restore(struct srv_engines *s, const Handover__State *state, struct fault *f);
/* Once the server runs: repeats joins and starts, logs the engines that are ready and notifies the subscribers. */
void srv_engines_announce(struct srv_engines *s);
