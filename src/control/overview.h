/* The summary of a system for dmg system status. It takes the same requests as a health report. */
#pragma once

#include <daos_control/system_health.h>

#include "common/vec.h"

struct ctl_version_count {
	const char *daos;
	const char *release; /* of this project; empty: not reported */
	size_t      hosts;
};

/* Running engines of upstream. */
struct ctl_engine_count {
	const char *version; /* empty: it cannot be determined */
	bool        is_unqualified;
	size_t      ranks;
};

struct ctl_replica_state {
	const char *address;
	bool        is_up; /* it answers, and its database runs */
};

struct ctl_rank_group {
	const char *state;
	size_t      count;
};

struct ctl_rebuild {
	const char *pool, *state;
	uint64_t    objects; /* so far; the engine does not report how many remain */
};

struct ctl_maintenance {
	const char *host; /* empty for work on the whole system */
	const char *kind, *state, *ranks;
	const char *progress; /* in words; empty: the leader has nothing to do for it */
};

/* Of the pools that report their space. */
struct ctl_tier_space {
	uint64_t    total_bytes, free_bytes;
	const char *fullest_pool; /* NULL: no pool has this tier */
	unsigned    fullest_percent;
};

/* Texts are the servers': escape them for output. */
struct ctl_overview {
	const char                  *name;
	struct daosctl_health_report health;
	bool                         has_answer;
	const char                  *leader; /* NULL: none */
	VEC(struct ctl_version_count) versions;
	VEC(struct ctl_engine_count) engines;
	VEC(struct ctl_replica_state) replicas;

	bool has_database; /* false: the rest is not known */
	VEC(struct ctl_rank_group) rank_groups;
	size_t                n_ranks, n_unreachable; /* the latter are recorded as joined */
	size_t                n_pools, n_degraded, n_unanswered, n_with_space;
	struct ctl_tier_space tiers[2]; /* SCM and NVMe */
	VEC(struct ctl_rebuild) rebuilds;
	VEC(struct ctl_maintenance) maintenance;

	struct ctl_arena *memory;
};

/* An outage is no error. *ret must be zeroed, and released in any case. */
int  ctl_overview_read(struct daosctl *c, struct ctl_overview *ret, struct daosctl_error *e);
void ctl_overview_fini(struct ctl_overview *o);
