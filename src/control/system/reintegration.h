/* What dmg asks before a reintegration. */
#pragma once

#include <daos_control/system.h>

#include "common/str.h"

/*
 * Writes a warning to the empty `out` if the reintegration of the ranks can lose data.
 * `pool` is a label or a UUID, or NULL for all pools. It asks every pool, for up to 30 s.
 * A system that does not answer yields no warning. Fails for a bad filter, and for lack of memory.
 */
int ctl_reintegration_warning(struct daosctl *c, const char *pool,
			      struct daosctl_rank_filter filter, struct strbuf *out);
