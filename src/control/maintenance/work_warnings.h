/* Lets dmg tell the warnings of maintenance, removals and rolling restarts from their progress. */
#pragma once

#include <daos_control/maintenance.h>

/* From now on, warnings and overrides go to fn instead of the on_step of a request. */
void ctl_on_work_warning(struct daosctl *c, daosctl_step_fn fn, void *arg);

/* From now on, fn learns which hosts a request has taken; see control/health/host_selection.h. */
typedef void (*ctl_work_hosts_fn)(const char *label, const char *addresses, void *arg);
void ctl_on_work_hosts(struct daosctl *c, ctl_work_hosts_fn fn, void *arg);
