/* dmg system maintenance, rolling-restart and remove. */
#pragma once

#include <daos_control/maintenance.h>

#include "dmg.h"

extern const struct cli_word   dmg_maintenance_words[];
extern const struct cli_option dmg_maintenance_enter_options[];
extern const struct cli_option dmg_maintenance_exit_options[];
extern const struct cli_option dmg_remove_options[];
extern const struct cli_option dmg_rolling_restart_options[];

/* The first three take a struct daosctl_maintenance_req. */
int dmg_maintenance_enter(struct cli_call *call, void *args, struct cli_error *e);
int dmg_maintenance_exit(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_remove(struct cli_call *call, void *args, struct cli_error *e);
int dmg_maintenance_list(struct cli_call *call, void *args, struct cli_error *e);
/* It takes a struct daosctl_rolling_restart_req. */
int dmg_rolling_restart(struct cli_call *call, void *args, struct cli_error *e);
