/* For dmg: the notes of a health report, which are no problems and do not change its status. */
#pragma once

#include <daos_control/system_health.h>

#include "admin/reports.pb-c.h"

/* NULL behind the last. It belongs to the report. Escape the names of the pools for output. */
const Admin__HealthNote *ctl_health_note_at(const struct daosctl_health_report *report,
					    size_t                              index);
