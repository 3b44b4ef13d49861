/* Lets dmg tell the warnings of maintenance, removals and rolling restarts from their progress. */
#pragma once

#include <daos_control/maintenance.h>

/* From now on, warnings and overrides go to fn instead of the on_step of a request. */
void ctl_on_work_warning(struct daosctl *c, daosctl_step_fn fn, void *arg);
