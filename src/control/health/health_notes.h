/* For dmg: the notes of a health report, which are no problems and do not change its status. */
#pragma once

#include <daos_control/system_health.h>

/* It belongs to the report. The names of the pools are the servers': escape them for output. */
struct ctl_health_note {
	const char        *id, *summary, *advice;
	const char *const *pools;
	size_t             n_pools;
};

/* NULL behind the last. */
const struct ctl_health_note *ctl_health_note_at(const struct daosctl_health_report *report,
						 size_t                              index);
