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
