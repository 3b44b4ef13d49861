/* The state of one pool's checks, and the files that pools.c runs on it. */
#pragma once

#include "health/health_private.h"

#define KIND(name) HEALTH_KIND_##name

struct pool_check {
	struct health_run      *run;
	const Health__Pool     *pool;
	struct health_pool_loss loss;
	char                    targets_out[32]; /* "2 of 16" */
	size_t                  first_item;      /* of the run, that is about this pool */
};

/* ---- pool_check.c ---- */

/* Both add a finding about the pool. */
void health_pool_add(const struct pool_check *c, enum health_check check,
		     struct health_finding finding);
void health_pool_report(const struct pool_check *c, enum health_check check, enum health_kind kind,
			const char *summary, const struct rank_set *ranks, struct health_fix fix);
/* Whether it is true of all the ranks. Only health_are_held() is true of an empty set. */
bool health_are_maintained(const struct pool_check *c, const struct rank_set *ranks);
bool health_are_held(const struct pool_check *c, const struct rank_set *ranks);
bool health_are_not_members(const struct pool_check *c, const struct rank_set *ranks);
bool health_are_admin_excluded(const struct pool_check *c, const struct rank_set *ranks);
/* POOL_HELD if only a hold causes the outage, and otherwise POOL_UNAVAILABLE. */
enum health_check health_outage_check(const struct pool_check *c, const struct rank_set *down);
/* Leaves out the ranks that are only silent, which RANK_UNRESPONSIVE reports. */
void health_find_failed(const struct pool_check *c, const struct rank_set *down,
			struct rank_set *ret);

/* ---- pool_fixes.c ---- */

struct health_fix health_fix_for_maintained(const struct pool_check *c,
					    const struct rank_set   *ranks);
struct health_fix health_fix_for_non_members(const struct pool_check *c,
					     const struct rank_set   *ranks);
struct health_fix health_fix_for_down(const struct pool_check *c, const struct rank_set *down);

/* ---- pool_record.c ---- */

/* Returns whether the pool exists and is ready, so that the other checks apply. */
bool health_check_pool_record(const struct pool_check *c);
/* The pool must have a status. */
void health_check_pool_label(const struct pool_check *c);
void health_report_unlisted(struct health_run *run, const Health__UnlistedPool *unlisted);

/* ---- pool_service.c ---- */

/* Returns whether the pool can be expected to answer. */
bool health_check_pool_service(const struct pool_check *c);
void health_check_pool_leader(const struct pool_check *c);

/* ---- pool_availability.c and pool_targets.c; the pool must have a status ---- */

void health_check_availability(const struct pool_check *c);
/* After the checks that can report the pool as unavailable. */
void health_check_pool_targets(struct pool_check *c);
