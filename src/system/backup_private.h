/* A backup that has been read. */
#pragma once

#include "system/backup.h"
#include "system/state_private.h"

struct sys_backup {
	enum sys_backup_kind  kind;
	char                 *system; /* its name; NULL unless it is a backup file */
	uint64_t              time_ns;
	struct sys_generation generation; /* what is not known is zero */
	/*
	 * Whether generation.system_id is certain to be the system's identity. In release 0.2, a restore
	 * into an empty directory changed it.
	 */
	bool             has_identity;
	struct sys_state state;
};

/* ---- image.c ---- */

/* Into uninitialised *ret. */
int sys_image_to_state(const struct sys_image *img, struct sys_state *ret, struct fault *f);
