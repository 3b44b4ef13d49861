/* dmg system maintenance, rolling-restart and remove. */
#pragma once

#include <daos_control/maintenance.h>

#include "dmg.h"

/* The request comes first: options address its members by their offsets in it. */
struct dmg_enter_args {
	struct daosctl_maintenance_req req;
	bool                           degrade, allow_unavailable, dry_run;
};

struct dmg_remove_args {
	struct daosctl_maintenance_req req;
	bool                           dry_run;
};

struct dmg_restart_args {
	struct daosctl_rolling_restart_req req;
	bool                               degrade, drain, force;
	uint32_t                           max_hosts;
};

struct dmg_plan_args {
	const char *hosts;
	bool        degrade, drain, allow_unavailable;
	uint32_t    max_hosts;
};

extern const struct cli_word   dmg_maintenance_words[];
extern const struct cli_option dmg_maintenance_enter_options[];
extern const struct cli_option dmg_maintenance_exit_options[];
extern const struct cli_word   dmg_maintenance_plan_words[];
extern const struct cli_option dmg_maintenance_plan_options[];
extern const struct cli_option dmg_remove_options[];
extern const struct cli_option dmg_rolling_restart_options[];

/* The word that text has for a state of the JSON, which calls a hold "reserved". */
const char *dmg_maintenance_state(const char *state, bool is_of_host);

/* The first three take a struct daosctl_maintenance_req. */
int dmg_maintenance_enter(struct cli_call *call, void *args, struct cli_error *e);
int dmg_maintenance_exit(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_remove(struct cli_call *call, void *args, struct cli_error *e);
int dmg_maintenance_list(struct cli_call *call, void *args, struct cli_error *e);
int dmg_maintenance_plan(struct cli_call *call, void *args, struct cli_error *e);
/* It takes a struct daosctl_rolling_restart_req. */
int dmg_rolling_restart(struct cli_call *call, void *args, struct cli_error *e);
