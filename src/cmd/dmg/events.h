/* dmg system events. */
#pragma once

#include <daos_control/events.h>

#include "dmg.h"

struct dmg_events_args {
	struct daosctl_events_req req;
	bool                      has_count;
	bool                      follow;
};

extern const struct cli_option dmg_events_options[];

int dmg_system_events(struct cli_call *call, void *args, struct cli_error *e);
/* Adds the members that say where the history begins to an open object. */
void dmg_json_events_extent(struct cli_json *j, const struct daosctl_events *events);
