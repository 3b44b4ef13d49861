/* Rules about sets of ranks, which the health checks and the leader must apply alike. */
#pragma once

#include "common/ranks.h"

/* The fault domain of a rank. NULL: it is no member, and counts as a domain of its own. */
typedef const char *(*health_domain_fn)(uint32_t rank, const void *arg);

/* Both return 0 or -ENOMEM. */
int health_count_domains(const struct rank_set *ranks, health_domain_fn domain_of, const void *arg,
			 size_t *ret);
int health_ranks_remove(struct rank_set *set, const struct rank_set *other);
/* Whether a disabled rank still has targets in use: it is disabled from its first such target on. */
bool health_has_partly_disabled_ranks(uint64_t total_targets, uint64_t disabled_targets,
				      const struct rank_set *enabled,
				      const struct rank_set *disabled);
