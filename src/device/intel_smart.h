/*
 * The additional SMART attributes of Intel's drives, such as wear and written bytes.
 */
#pragma once

#include "session.h"

/* Sets the attributes that the drive has. Only for a drive whose vendor is Intel. */
void dev_intel_smart_read(const struct dev_session *s, struct pbin_nvme_health *health);
