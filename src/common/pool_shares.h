/* What an engine allocates for one target's share of a pool. The leader and dmg share these rules. */
#pragma once

#include "common/util.h"

/* What a target needs to work. */
#define POOL_SCM_MIN_BYTES  (16 * MIB)
#define POOL_NVME_MIN_BYTES (1 * GIB)

/* A unit of 0 is not known, and rounds nothing. */
static inline uint64_t
pool_share_round_up(uint64_t bytes, uint64_t unit_bytes)
{
	return unit_bytes > 0 ? (bytes + unit_bytes - 1) / unit_bytes * unit_bytes : bytes;
}

/* With MD-on-SSD: the write-ahead log that goes with so much metadata. */
static inline uint64_t
pool_share_wal_bytes(uint64_t meta_bytes)
{
	return MIN(2 * meta_bytes, 6 * GIB);
}
