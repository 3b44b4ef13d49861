/*
 * What a rolling restart checks before it submits its plan, by the facts that w has. `like` has the
 * plan's options. Each function returns -EBUSY with the reason in w->e, and overwrites w->chosen.
 */
#pragma once

#include "control/maintenance/planned_work.h"

/*
 * For a new plan of w->ranks. Returns HEALTH_REACHED, or HEALTH_IN_PROGRESS after a warning if the
 * leader has to wait for a rebuild.
 */
int ctl_restart_check_ready(struct ctl_work *w, const Admin__Reservation *like);
/* So that a pool that cannot be degraded or drained does not stop the restart halfway. */
int ctl_restart_check_steps(struct ctl_work *w, const Admin__Reservation *like,
			    const struct daosctl_restart_step *steps, size_t n);
/* For the ranks that a continued plan has left. Without a later step, they only have to start. */
int ctl_restart_check_remainder(struct ctl_work *w, const Admin__Reservation *like,
				const struct rank_set *ranks, bool has_later_step);
