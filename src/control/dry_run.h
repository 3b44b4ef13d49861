/*
 * Runs the functions of a command without their last step. Between the two calls, no change goes to
 * the management service. Its counterpart in PlanSvc goes instead, which the leader checks in the same
 * way. Any other change is refused.
 */
#pragma once

#include <daos_control/control.h>

/* For a command that is a dry run as a whole: no change leaves this context any more. */
void ctl_forbid_changes(struct daosctl *c);

void ctl_dry_run_begin(struct daosctl *c);
/*
 * r is the outcome of those functions, and is returned. If they have failed only because the server
 * has no such dry run, the result is 0, and their responses are not set.
 */
int ctl_dry_run_end(struct daosctl *c, int r);
/* Whether the leader has checked all changes of the latest dry run. */
bool ctl_dry_run_was_checked(const struct daosctl *c);
