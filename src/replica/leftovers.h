/* Log segments that libraft was about to remove when the process was killed. */
#pragma once

#include "replica/replica_private.h"

/* A file of the log. */
struct segment {
	char     name[64];
	bool     open;
	uint64_t first; /* index, or counter of an open one */
	uint64_t last;
};

struct rep_stored_log {
	const char *dir;
	const struct segment
		*segments; /* the closed ones by first and last index, then the open ones */
	size_t   n_segments;
	uint64_t snapshot_index;
	uint64_t snapshot_term;
	uint64_t term; /* of the metadata */
};

/*
 * Returns how many segments are leftovers. They are the last closed ones and begin at *ret_first.
 * A segment that cannot be read is none. Changes nothing.
 */
size_t rep_leftovers_find(const struct rep_stored_log *log, size_t *ret_first);
/* Removes them. When this is interrupted, the rest are still leftovers. */
int rep_leftovers_remove(const char *dir, const struct segment *leftovers, size_t n,
			 struct fault *f);
/* After rep_guard_attach(): from now on a truncation is recorded before it begins. */
void rep_leftovers_attach(struct rep_io *rio);
