/* The time limits that follow from the settings of this host's engines. */
#pragma once

#include "server/absence/times.h"
#include "server/availability/availability.h"

struct avail_times srv_engine_times(const struct srv_availability_deps *deps);
