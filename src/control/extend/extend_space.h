/* What pools take on a rank that they are extended to, and whether they fit there. No I/O. */
#pragma once

#include <daos_control/storage.h>

#include "common/vec.h"

/* Of one pool on one rank. */
struct ctl_pool_demand {
	uint64_t scm_bytes;  /* with MD-on-SSD: the memory file */
	uint64_t meta_bytes; /* on drives; 0 without MD-on-SSD */
	uint64_t data_bytes;
	double   replicas; /* of the pool's service that the rank can expect: 0 to 1 */
};

struct ctl_drive_space {
	uint32_t roles; /* bits of daosctl_dev_role; 0: data, without MD-on-SSD */
	size_t   n_targets;
	bool     has_services; /* the system target, which holds the pool services, uses it */
	uint64_t cluster_bytes;
	uint64_t free_bytes, needed_bytes;
};

struct ctl_rank_space {
	uint32_t rank;
	uint64_t service_bytes; /* of one replica of a pool service */
	uint64_t scm_free_bytes, scm_needed_bytes;
	VEC(struct ctl_drive_space) drives;
	uint64_t homeless_bytes; /* of data for which the rank has no drive */
};

struct ctl_tier_space {
	const char *name; /* static */
	uint64_t    needed_bytes, free_bytes;
};
#define CTL_TIERS_MAX 10

/* Adds a pool to what is needed. */
void ctl_rank_space_add(struct ctl_rank_space *s, const struct ctl_pool_demand *d);
/* Forgets the pools that were added. */
void ctl_rank_space_clear(struct ctl_rank_space *s);
/* Whether the added pools fit, together with `also` unless that is NULL. */
bool ctl_rank_space_fits(const struct ctl_rank_space *s, const struct ctl_pool_demand *also);
/* Returns the number of tiers. A tier fits exactly if it needs no more than is free. */
size_t ctl_rank_space_tiers(const struct ctl_rank_space *s,
			    struct ctl_tier_space        ret[CTL_TIERS_MAX]);
