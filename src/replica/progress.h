/* What a leader knows about the replicas of its group. */
#pragma once

#include "replica/replica.h"

/* The reserve is the space allocated ahead for the log. A majority needs this much for a change. */
#define REP_RESERVE_MIN_BYTES (512 * KIB)

struct rep_progress {
	size_t n_replicas;
	struct {
		char     address[64];
		bool     voter;
		bool     active;      /* it answered within three election timeouts */
		uint64_t lag_entries; /* log entries that it has not acknowledged; only if active */
		uint64_t silent_ms;   /* since its last answer; UINT64_MAX: it gave none */
		uint64_t reserve_bytes; /* by its last answer; UINT64_MAX: it gave none */
	} replicas[16];
};

/* The leader itself is active and has no lag. On any other replica the list is empty. */
void rep_node_progress(struct rep_node *n, struct rep_progress *ret);
/* This replica's own reserve. */
uint64_t rep_node_reserve_bytes(const struct rep_node *n);
