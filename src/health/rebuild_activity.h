/*
 * Tells from a pool's successive answers what its rebuild does. An answer has two counters, but no
 * total and no phase. So a stalled rebuild looks like a long scan, and like the cleanup after it.
 */
#pragma once

#include <stdbool.h>

#include "mgmt/pool.pb-c.h"

/* Zero-initialize it. */
struct health_rebuild_activity {
	/* Of the previous answer. */
	uint32_t version, targets_in_use;
	uint64_t objects, records;
	bool     is_busy;

	uint64_t changed_ms; /* when the map's version or is_busy last changed */
	uint64_t moved_ms;   /* the same, or a counter */
	bool     has_begun;
	bool has_restarted; /* an attempt was cancelled or has failed, and the pool is still busy */
	bool fills_targets; /* of a reintegration or an extension */
};

void health_rebuild_activity_add(struct health_rebuild_activity *a, const Mgmt__PoolQueryResp *map,
				 uint64_t now_ms);
/* 0 unless the pool is busy. */
uint64_t health_rebuild_unmoved_ms(const struct health_rebuild_activity *a, uint64_t now_ms);
/* False while the rebuild only waits for further changes, such as the next rank of a command. */
bool health_rebuild_has_begun(const struct health_rebuild_activity *a, uint64_t now_ms);
