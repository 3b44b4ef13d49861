/* What a leader knows about the replicas of its group. */
#pragma once

#include "replica/replica.h"

struct rep_progress {
	size_t n_replicas;
	struct {
		char     address[64];
		bool     voter;
		bool     active;      /* it answered within three election timeouts */
		uint64_t lag_entries; /* log entries that it has not acknowledged; only if active */
		uint64_t silent_ms;   /* since its last answer; UINT64_MAX: it gave none */
	} replicas[16];
};

/* The leader itself is active and has no lag. On any other replica the list is empty. */
void rep_node_progress(struct rep_node *n, struct rep_progress *ret);
