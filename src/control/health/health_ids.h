/* For dmg's completion: the ids of the health checks. */
#pragma once

#include <stddef.h>

/* A static text; NULL behind the last. */
const char *ctl_health_id_at(size_t i);
