/* Passes the list of the health module on to dmg, which does not see that module. */
#include "control/health/health_ids.h"

#include "health/health.h"

const char *
ctl_health_id_at(size_t i)
{
	return i < _HEALTH_CHECK_MAX ? health_check_id((enum health_check)i) : NULL;
}
