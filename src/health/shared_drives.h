/* Finds the drives that several hosts have, by their model and serial number. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "common/vec.h"

/* A drive as one host sees it. The texts are borrowed, and none is NULL. */
struct health_drive {
	const char *model, *serial, *slot;
	uint32_t    host; /* any number that tells the hosts apart */
	uint32_t    rank; /* only passed on */
};

struct health_drives {
	VEC(struct health_drive) list;
};

/*
 * Removes all but the shared drives. Those remain once for each host, sorted by drive and then by host.
 * Serial numbers that virtual drives have in common do not count. 0 or -ENOMEM.
 */
int  health_keep_shared_drives(struct health_drives *drives);
bool health_is_same_drive(const struct health_drive *a, const struct health_drive *b);
