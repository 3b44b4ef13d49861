/*
 * Storage that would lose data later, whatever it holds now. A format refuses it also with force.
 * The functions block and only read.
 */
#pragma once

#include "storage_private.h"

/* Fails if a device of this engine shares bytes with another configured device. */
int stor_check_aliases(const struct stor_host *h, const struct stor_engine *e, struct fault *f);
/* Fails if a reboot would erase the control metadata, but not all drives. */
int stor_check_metadata_persists(const struct stor_host *h, struct fault *f);
/* Fails if the ramdisk has the only copy of pools, and would end with the service. */
int stor_check_ramdisk_outlives(const struct stor_host *h, const struct stor_engine *e,
				const struct stor_plan *scm, struct fault *f);
/* Fails if a loss of power would erase writes that a drive of this engine has acknowledged. */
int stor_check_write_caches(const struct stor_host *h, const struct stor_engine *e,
			    struct fault *f);
