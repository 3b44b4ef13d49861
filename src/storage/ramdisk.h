/*
 * The ramdisk of an engine with control metadata. Upstream's engine refills it from its drives at
 * each start. The embedded engine has no other copy of its pools, so its ramdisk must stay mounted.
 */
#pragma once

#include "storage_private.h"

/* Whether the embedded engine has run on this storage since its format. Blocks. */
bool stor_ramdisk_is_only_copy(const struct stor_engine *e);
/* Whether the engine fills its ramdisk from the drives at each start. Blocks. */
bool stor_ramdisk_is_cache(const struct stor_host *h, const struct stor_engine *e);
/* Refuses a mounted ramdisk with data that is not known to be this engine's. Blocks. */
int stor_ramdisk_check_owner(const struct stor_host *h, const struct stor_engine *e,
			     const struct stor_scm_state *s, struct fault *f);
/* Call it before a new ramdisk is mounted. Logs an error if the missing one was the only copy. */
void stor_ramdisk_report_loss(const struct stor_host *h, const struct stor_engine *e,
			      const struct stor_scm_state *s);
