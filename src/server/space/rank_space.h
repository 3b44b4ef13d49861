/*
 * Pure: whether a new pool fits a rank. A rank's free space is measured rarely. In between it follows
 * the records of the pools that have come and gone since.
 */
#pragma once

#include "server/space/rank_choice.h"

/* A pool's part on one rank. */
struct srv_shard {
	double bytes[SYS_POOL_TIERS];
	float  mem_ratio;
	bool   has_replica; /* every rank of the pool gets a replica of its service */
};

struct srv_space_request {
	struct srv_shard shard;
	size_t           n_ranks;
	size_t           n_domains;   /* as in struct srv_rank_demand */
	uint64_t         total_bytes; /* of --size; 0: the sizes were given for each rank */
};

/* What pools take of each target of a rank, and the replicas of their services on that rank. */
struct srv_usage {
	double scm_bytes, data_bytes, meta_bytes, wal_bytes;
	double replicas;
};

struct srv_drive_space {
	bool     has_data, has_meta, has_wal;
	bool     has_services; /* it holds the replicas of the pools' services */
	uint32_t n_targets;
	uint64_t free_bytes;
};

/* A measurement of one rank. */
struct srv_rank_space {
	uint32_t n_targets; /* at least 1 */
	uint64_t scm_total_bytes, scm_free_bytes;
	bool     scm_is_shared;  /* others write to that file system too */
	uint64_t scm_unit_bytes; /* a target's file has whole units */
	uint64_t cluster_bytes;  /* and its blobs have whole clusters */
	uint64_t service_bytes;  /* of one replica of a pool's service */
	bool     has_faulty_drive;
	VEC(struct srv_drive_space) drives; /* the working ones */
	struct srv_usage usage;             /* by the records at that time */
};

struct srv_space_row {
	uint32_t                     rank;
	const char                  *domain;
	const struct srv_rank_space *space;       /* NULL: not known */
	struct srv_usage             usage;       /* counted only if `space` is set */
	uint64_t                     digest;      /* of its pools */
	bool                         is_changing; /* one of them is being created or destroyed */
};

/* Some ranks with their present pools. */
struct srv_space_view {
	VEC(struct srv_space_row) rows; /* by rank */
};

/* The tier of a rank that has the least room for a pool. */
struct srv_bottleneck {
	const char *name; /* static; it completes "3 GB of" */
	double      needed_bytes, free_bytes;
};

/* Adds the members that `ranks` has, and borrows their domains. The caller sets `space`. -ENOMEM. */
int  srv_space_view_init(struct srv_space_view *view, const struct sys_members *members,
			 const struct rank_set *ranks);
void srv_space_view_fini(struct srv_space_view *view);
/* Counts the record on each of these ranks, and on its service ranks. */
void srv_space_view_add_pool(struct srv_space_view *view, const struct sys_pool *pool,
			     const struct rank_set *ranks);
/* srv_rank_choice_make() with the known space. The choice has the same ranks and pools as the view. */
struct srv_choice_merit srv_space_choose(const struct srv_space_view    *view,
					 const struct srv_space_request *req,
					 struct srv_rank_choice         *choice,
					 const struct srv_refusals *refusals, uint32_t *ret);

/* A rank with unknown space fits every pool. */
enum srv_fit srv_space_row_fit(const struct srv_space_row *row, const struct srv_shard *shard);
/*
 * Whether nothing speaks against the pool on this one of its ranks. The leader cannot tell which of its
 * n_shared ranks with a shared file system have the same one.
 */
bool srv_space_row_is_safe(const struct srv_space_row *row, const struct srv_shard *shard,
			   size_t n_shared);
/* For a known space and SRV_FIT_NO. */
struct srv_bottleneck srv_space_row_bottleneck(const struct srv_space_row *row,
					       const struct srv_shard     *shard);
/* Whether the engine refuses a shard that is so small. */
bool srv_space_row_needs_more(const struct srv_space_row *row, const struct srv_shard *shard);

static inline struct srv_shard
srv_shard_scaled(const struct srv_shard *shard, double factor)
{
	struct srv_shard scaled = *shard;

	for (size_t t = 0; t < SYS_POOL_TIERS; t++)
		scaled.bytes[t] *= factor;
	return scaled;
}
