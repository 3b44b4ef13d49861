/* What the leader asks before it stops ranks. No I/O. */
#pragma once

#include "maintenance/planned.h"

/* The reason against the restart of a rank whose storage has failed. */
#define HEALTH_STOP_STORAGE "STOP_STORAGE_FAILED"
#define HEALTH_STOP_START   "STOP_CANNOT_START"

/* Why the hosts of a reservation stop. */
enum health_purpose health_purpose_of(const Admin__Reservation *r);
/* Whether the reason is that something could not start again. */
bool health_prevents_start(const struct health_problem *reason);
/* Whether the options that a reservation records pass a reason of health_may_stop(). */
bool health_reason_passes(const Admin__Reservation *r, const struct health_problem *reason);
/* Adds its id, pool and summary. */
void health_describe_reason(struct strbuf *why, const struct health_problem *p);
/* Identifies a problem across reports, for Reservation.known_errors. */
uint32_t health_problem_key(const struct health_problem *p);

/*
 * Whether the reservation with this name may stop its ranks now. The other hosts of its command count
 * too. For the plan of a rolling restart, `next` are the ranks of the next step, and the pools must be
 * whole after the earlier ones. Returns enum health_progress or a negative errno; REACHED is a yes.
 */
int health_judge_stop(const Health__SystemFacts *facts, const char *name,
		      const struct rank_set *next, struct strbuf *why);
/*
 * Call it before that. If the reservation is a plan with max_hosts, it reduces *ranks, those that have
 * yet to restart, to the next step. For a removal, *ranks become those of its next step, or none if
 * all may go; it returns 1 if that step is early (removal_steps.h). Errors as for health_evaluate().
 */
int health_choose_step(const Health__SystemFacts *facts, const char *name, struct rank_set *ranks);
