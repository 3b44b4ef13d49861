/* What dmg needs to know about progress, beyond daosctl_set_progress(). */
#pragma once

#include <daos_control/control.h>

/* For the callback: whether its text is a normal step of the work, and no trouble. */
bool ctl_progress_is_step(const struct daosctl *c);
