/* What the corrections of wrong parity and wrong blocks share: aggregation.c. */
#pragma once

#include "corrections/correction_private.h"

#define IN_PROGRESS (-2018) /* DER_INPROGRESS: aggregation tries again, and logs nothing */

/* The beginning of the engine's parameters of a container's aggregation. */
struct parameters {
	const unsigned char *state; /* begins with the pool's UUID, or with zeroes until a pass */
	void                *container;
};

/* The epoch from which all shards are right, for the stripe of a pass; 0 for other addresses. */
uint64_t earliest_safe_epoch(const void *stripe);
