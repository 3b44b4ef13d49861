/*
 * Upstream's engine gives each rank of a pool as many targets as the engine that leads the pool's
 * service has, and an engine with another number aborts. The leader and dmg share this rule.
 * See DEFECT_TARGET_COUNTS.
 */
#pragma once

#include "common/fault.h"
#include "common/vec.h"
#include "health/health.pb-c.h"

struct health_target_count {
	uint32_t    rank;    /* DAOS_RANK_NIL: none yet */
	const char *host;    /* borrowed */
	uint32_t    targets; /* 0: not known, which fits every number */
};

struct health_target_counts {
	VEC(struct health_target_count) list;
};

void health_target_counts_fini(struct health_target_counts *counts);

/* All engines of a host have the same number. 0 if it is not reported, or status is NULL. */
uint32_t health_targets_of_host(const Health__HostStatusResp *status);
/* The smallest known number above `after`, or 0. */
uint32_t health_targets_next(const struct health_target_counts *counts, uint32_t after);
bool     health_targets_are_mixed(const struct health_target_counts *counts);
/* The known number that most of them have, or 0. */
uint32_t health_targets_of_most(const struct health_target_counts *counts);

/* Both return 0, -ENOMEM, or -EINVAL with a refusal that names the hosts and the remedy. */
int health_targets_check_creation(const struct health_target_counts *counts, struct fault *f);
/* pool_targets is the number of each rank of the pool; 0: not known. */
int health_targets_check_extension(const struct health_target_counts *added, uint32_t pool_targets,
				   struct fault *f);
/* For hosts with different numbers. The text has no marks. NULL without memory. */
char *health_targets_format_warning(const struct health_target_counts *counts);
