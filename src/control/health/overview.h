/*
 * The summary of a system, with the words and figures that the status, the pool list and the console
 * share. It takes the same requests as a health report.
 */
#pragma once

#include <daos_control/pool.h>
#include <daos_control/system_health.h>

#include "common/vec.h"

/* The servers, or the running engines of upstream, that have one version. */
struct ctl_version_count {
	const char *daos;           /* empty: an engine's cannot be determined */
	const char *release;        /* of this project; empty: not reported, or an engine */
	bool        is_unqualified; /* only an engine can be */
	size_t      count;
};

struct ctl_versions {
	VEC(struct ctl_version_count) list;
};

struct ctl_replica_state {
	const char *address;
	bool        is_up; /* it answers, and its database runs */
};

/* How many ranks or pools a word applies to. */
struct ctl_word_count {
	const char *word;
	size_t      count;
};

struct ctl_word_counts {
	VEC(struct ctl_word_count) list;
};

/* A rank whose condition is not its recorded state; see health/conditions.h. */
struct ctl_rank_condition {
	uint32_t    rank;
	const char *condition;
};

#define CTL_TIERS 2 /* SCM and NVMe */

struct ctl_pool_summary {
	const char *uuid, *condition;
	bool        is_impaired; /* by its ranks, which a query of the pool does not show */
	int         fullest_percent[CTL_TIERS]; /* of its fullest target; -1: not known */
};

struct ctl_rebuild {
	const char *pool, *state;
	uint64_t    objects; /* so far; the engine does not report how many remain */
};

struct ctl_maintenance {
	const char *host; /* empty for work on the whole system */
	const char *kind, *state, *ranks, *reason;
	const char *progress; /* in words; empty: the leader has nothing to do for it */
	const char *outage;   /* why the ranks are awaited after a stop or an outage; else NULL */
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
	struct ctl_versions          servers, engines;
	VEC(struct ctl_replica_state) replicas;

	bool                   has_database; /* false: the rest is not known */
	struct ctl_word_counts rank_states, rank_conditions;
	struct ctl_word_counts pool_conditions; /* the gravest first */
	VEC(struct ctl_rank_condition) marked_ranks;
	VEC(struct ctl_pool_summary) pools;
	size_t n_ranks, n_unreachable; /* the latter are recorded as joined */
	size_t n_pools, n_degraded, n_unanswered, n_with_space;
	size_t n_without_space; /* like n_unanswered, without the pools in progress */
	struct ctl_tier_space tiers[CTL_TIERS];
	bool                  md_on_ssd;
	VEC(struct ctl_rebuild) rebuilds;
	VEC(struct ctl_maintenance) maintenance;

	struct ctl_arena *memory;
};

/* An outage is no error. *ret must be zeroed, and released in any case. */
int  ctl_overview_read(struct daosctl *c, struct ctl_overview *ret, struct daosctl_error *e);
void ctl_overview_fini(struct ctl_overview *o);
/*
 * The same after daosctl_pool_list() has succeeded. Returns false unless a leader has given the facts:
 * unlike ctl_overview_read(), it does not collect them itself under upstream's server.
 */
bool ctl_overview_read_brief(struct daosctl *c, bool ask_pools, struct ctl_overview *ret);
/* False if the server that has answered last, or else the first of the list, is upstream's. */
bool ctl_server_may_have_facts(struct daosctl *c);

/* "SCM" or "NVMe", and with MD-on-SSD "Meta" or "Data", as in the list of pools. */
const char *ctl_overview_tier_name(const struct ctl_overview *o, size_t tier);
/* The figure "used". `total` may be 0. */
unsigned ctl_used_percent(uint64_t total, uint64_t free_bytes);

/* The pool's condition if its ranks impair it, and else NULL. It takes precedence over the next. */
const char *ctl_overview_impairment(const struct ctl_overview *o, const char *uuid);
/* The condition that the answer of a listed pool shows by itself. */
const char *ctl_answered_condition(const struct daosctl_pool *pool);
