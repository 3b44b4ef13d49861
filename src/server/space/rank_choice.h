/*
 * Chooses some of the ranks for a new pool: as many fault domains as possible, equally many ranks from
 * each, and then the ranks with the most free space. It leaves out ranks where the pool does not fit,
 * as far as enough ranks and domains remain. Ranks with unknown space follow the others, ordered by
 * what the pools have taken of them. Equal input gives an equal choice.
 */
#pragma once

#include "common/ranks.h"
#include "common/vec.h"
#include "system/member.h"
#include "system/pool.h"

struct srv_candidate;

/* From the best to the worst. */
enum srv_fit {
	SRV_FIT_YES,      /* or the space is not known */
	SRV_FIT_DOUBTFUL, /* not with a replica of the pool's service, or a drive is faulty */
	SRV_FIT_NO,
};

struct srv_rank_choice {
	struct srv_candidate *v; /* by rank, and one more as the end */
	size_t                n;
};

struct srv_refused_rank {
	uint32_t rank;
	double   bytes; /* of all its pools, with the refused one */
};

/*
 * A rank can refuse pools for a cause that the leader does not know. It then stays the emptiest, and the
 * engines do not say which rank has refused. So each rank of a refused pool is suspected until it has
 * taken as much. Meanwhile it gets such pools only as often as a random draw would give it one.
 */
struct srv_refusals {
	VEC(struct srv_refused_rank) ranks; /* by rank */
	uint64_t seed;
};

struct srv_rank_demand {
	size_t n_ranks;               /* at most as many as there are candidates */
	double bytes[SYS_POOL_TIERS]; /* the pool's size in each tier */
	size_t n_domains;             /* that its rd_fac needs; they come before the space */
};

/* Compares the choices that one demand gets among different candidates. */
struct srv_choice_merit {
	size_t       n_needed_domains; /* of those that the demand has */
	enum srv_fit fit;              /* the worst of the chosen ranks */
	size_t       n_domains;
	double       load;        /* the sum over the chosen ranks */
	bool         is_narrowed; /* the space has cost it a fault domain */
};

static inline bool
srv_choice_is_better(struct srv_choice_merit a, struct srv_choice_merit b)
{
	if (a.n_needed_domains != b.n_needed_domains)
		return a.n_needed_domains > b.n_needed_domains;
	if (a.fit != b.fit)
		return a.fit < b.fit;
	return a.n_domains != b.n_domains ? a.n_domains > b.n_domains : a.load < b.load;
}

/* The candidates are the members that `usable` has. Their fault domains are borrowed. -ENOMEM. */
int  srv_rank_choice_init(struct srv_rank_choice *c, const struct sys_members *members,
			  const struct rank_set *usable);
void srv_rank_choice_fini(struct srv_rank_choice *c);
/* Counts the sizes of the record on each of these ranks. */
void srv_rank_choice_add_pool(struct srv_rank_choice *c, const struct sys_pool *pool,
			      const struct rank_set *ranks);
/* The candidate with this index, in the order of the ranks, has room for so many shards of the pool. */
void srv_rank_choice_set_space(struct srv_rank_choice *c, size_t index, enum srv_fit fit,
			       double shards);
/* Writes demand->n_ranks ranks, in no order. Afterwards c can only be released. */
struct srv_choice_merit srv_rank_choice_make(struct srv_rank_choice       *c,
					     const struct srv_rank_demand *demand,
					     const struct srv_refusals *refusals, uint32_t *ret);
/*
 * Records the engines' answer to a creation. The candidates are the pool's ranks, and the pool has been
 * counted. Afterwards c can only be released. -ENOMEM.
 */
int srv_rank_choice_note_answer(struct srv_rank_choice *c, bool is_refused,
				struct srv_refusals *refusals);

/* What a pool takes of a tier on each rank. With MD-on-SSD, the first tier is the ramdisk. */
static inline double
srv_tier_share(size_t tier, double bytes, float mem_ratio)
{
	return tier == 0 && mem_ratio > 0 && mem_ratio < 1 ? bytes * mem_ratio : bytes;
}
