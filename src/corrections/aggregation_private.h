/* What the corrections of wrong parity and wrong blocks share: aggregation.c. */
#pragma once

#include "corrections/correction_private.h"

#define IN_PROGRESS (-2018) /* DER_INPROGRESS: aggregation tries again, and logs nothing */

/* The beginning of the engine's parameters of a container's aggregation. */
struct parameters {
	const unsigned char *state; /* begins with the pool's UUID, or with zeroes until a pass */
	void                *container;
};

/* A part of the state of a container on a target. Its place differs among builds. */
struct container {
	uint64_t snapshot_destroyed; /* when the latest was, or 0; it causes each full scan */
	uint64_t limit;              /* all ones, or the time while a snapshot is being taken */
	uint64_t snapshots, unused[4];
	uint64_t parity_complete, scanned; /* up to these epochs, on all targets and on this one */
	uint64_t reports[2], written;
};

struct container *epochs_of(void *state); /* NULL unless it is certain */
uint64_t          early_boundary_since(void *state);
/* The epoch from which all shards are right, for the stripe of a pass; 0 for other addresses. */
uint64_t earliest_safe_epoch(const void *stripe);
