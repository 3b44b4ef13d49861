/* The checks of a stop. They add their reasons to a run of the module health. */
#pragma once

#include "health/health_run.h"
#include "maintenance/planned.h"

/* ---- ok_to_stop.c ---- */

/* Hosts that are to stop. */
struct health_stop {
	const bool     *hosts;          /* indexed like those of the facts */
	struct rank_set ranks;          /* theirs, in any state */
	struct rank_set volatile_ranks; /* those of them whose storage does not survive a reboot */
	enum health_purpose purpose;
	bool                is_question; /* ok-to-stop: like a hold, but nothing is reserved */
	bool is_final;  /* no later check follows, so pools that are in progress count too */
	bool is_notice; /* a drain is judged also where the pool's space is not known */
	struct health_removal *removal; /* gets the steps of a removal; NULL: all stop at once */
};

/* In removal_harms.c. Adds the reasons that concern the pools after a removal. */
void health_check_removal_harms(struct health_run *run, const struct health_stop *stop);
/* In removal_steps.c. Sets stop->removal, or adds a reason for each service that allows no steps. */
void health_plan_removal(struct health_run *run, const struct health_stop *stop);

/* Whether the pool is judged for this stop. Nothing needs one that is being destroyed. */
bool health_stop_judges(const struct health_stop *stop, const Health__Pool *pool);
/* In exclusion.c. Whether one of the ranks has a replica of the pool's service. */
bool health_has_service_on(const Health__Pool *pool, const struct rank_set *ranks);

void health_stop_init(struct health_stop *stop, struct health_run *run, const bool *hosts,
		      enum health_purpose purpose);
void health_stop_fini(struct health_stop *stop);
/* Adds a reason and returns false if the states of ranks cannot be trusted. */
bool health_check_known(struct health_run *run);
/* Whether a voter counts for the quorum: it runs, does not lag, and is not reserved. */
bool health_can_vote(const struct health_run *run, const Health__Host *host);
/* The quorum rule. The replicas of a removal leave the set; all others stay in it. */
void health_check_quorum(struct health_run *run, const struct health_stop *stop);
/* The management service and the pools. Returns false if the pools could not be judged. */
bool health_check_stop(struct health_run *run, const struct health_stop *stop);
/* Adds a reason with this id for each pool on these ranks that the database does not list. */
void health_check_unlisted(struct health_run *run, const char *id, const struct rank_set *ranks);

/* ---- planned.c ---- */

/* Call health_assume_reserved_down() first. It takes the stop's own ranks out of the reserved. */
void health_check_drain(struct health_run *run, const struct health_stop *stop);
/* How many fault domains and targets a drain may take from the pool, by that check. */
void health_drain_room(struct health_run *run, const Health__PoolStatus *status, int *ret_domains,
		       int *ret_targets);

/* ---- volatile.c ---- */

/* Adds reasons if a reboot of the hosts would erase what a pool or the database cannot spare. */
void health_check_volatile(struct health_run *run, const struct health_stop *stop);
/* Adds conditions if a reboot of the hosts may erase any pool data. */
void health_check_reboot(struct health_run *run, const struct health_stop *stop);

/* ---- mixed_stop.c ---- */

/* Adds a reason for each pool in which the stop needs a move between releases, or begins a mix. */
void health_check_mixed_stop(struct health_run *run, const struct health_stop *stop);

/* ---- eviction.c ---- */

/* Adds a reason and returns false if the pool would not evict the ranks. It must have a status. */
bool health_check_eviction(struct health_run *run, const char *id, const Health__Pool *pool,
			   const struct health_stop *stop);
/* The same if the pool's property reintegration would lose data when the ranks leave or return. */
bool health_check_data_movement(struct health_run *run, const char *id, const Health__Pool *pool,
				const struct health_stop *stop);

/* ---- next_start.c ---- */

/* Adds a reason for each host or rank that is known to be unable to start again. */
void health_check_next_start(struct health_run *run, const struct health_stop *stop);
/* The same for a rolling restart, whose servers keep their loaded settings. */
void health_check_launches(struct health_run *run, const struct health_stop *stop);
