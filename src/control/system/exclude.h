/* What dmg says before it excludes ranks from the system. */
#pragma once

#include <daos_control/system.h>

#include "common/str.h"

/*
 * Appends escaped lines that name the pools which the exclusion would harm, or that say what could
 * not be checked within about limit_ms. It appends nothing if the exclusion is going to be refused.
 */
void ctl_exclusion_warning(struct daosctl *c, struct daosctl_rank_filter filter, uint64_t limit_ms,
			   struct strbuf *out);
