/* The checks, and what only they share. */
#pragma once

#include "health/health_run.h"

void health_shared_loss_free(struct health_shared_loss *shared);

/* ---- fix_text.c ---- */

/* What the placeholders of a fix stand for. No text is NULL. */
struct health_fix_values {
	const char *hosts, *host, *rank_hosts, *ranks, *pool, *pool_uuid;
	const char *ips; /* the hosts without their ports, for ssh; may be NULL */
};

/* Joins the steps into the text of a fix. NULL without memory. */
char *health_fix_text(const struct health_item_step *steps, const struct health_fix_values *values);
bool  health_steps_equal(const struct health_item_step *a, const struct health_item_step *b);
bool  health_steps_name_rank_hosts(const struct health_item_step *steps);

/* ---- mutes.c and causes.c: called in this order after the last finding, not for ok-to-stop ---- */

/* The number that a mute stores for a finding's kind and object. It is never 0. */
uint32_t health_variant(enum health_kind kind, const char *object);
void     health_apply_mutes(struct health_run *run);
void     health_find_causes(struct health_run *run);

/* ---- reintegration.c: called after those ---- */

void health_merge_reintegrations(struct health_run *run);

/* ---- advice.c and next_steps.c: called by health_run_finish() ---- */

/* Bits of enum advice_need. */
unsigned health_known_facts(const struct health_run *run);
void     health_withhold_unsafe_advice(struct health_run *run, unsigned known);
/* Replaces the steps from `at` on by this one. -ENOMEM. */
int  health_end_fix(struct health_item *item, size_t at, enum advice_action action,
		    const char *text);
void health_find_next_steps(struct health_run *run, unsigned known, struct health_report *report);

/* ---- fault_domains.c ---- */

/* NULL unless the pool has another fault domain for the rank than its present one. */
const char *health_former_domain(const struct health_run *run, const Health__Pool *pool,
				 const Health__Rank *rank);

struct health_domain_view {
	const struct health_run *run;
	const Health__Pool      *pool;
};
/* A health_domain_fn. Its argument is such a view. */
const char *health_domain_in_view(uint32_t number, const void *arg);
bool        health_has_former_domains(const struct health_run *run, const Health__Pool *pool);

/* ---- closed_containers.c ---- */

/* Whether that forbids a format of these ranks. */
bool health_may_have_last_copies(struct health_run *run, const Health__Pool *pool,
				 const struct rank_set *ranks);
/* How to take back excluded ranks that may have the only copy of some data. */
struct health_fix health_fix_for_last_copies(void);
/* How to take back other excluded ranks. The pool must have a status. */
struct health_fix health_fix_for_excluded(const Health__Pool *pool, bool ranks_run);
/* Reports the failures in the pool's history. */
void health_check_closed_containers(struct health_run *run, const Health__Pool *pool);
/* Adds the finding with the ranks and the time of such a failure. */
void health_add_pool_failure(struct health_run *run, enum health_check check,
			     const Health__PoolFailure *failure, struct health_finding finding);

/* ---- corrections.c ---- */

void health_check_settings(struct health_run *run, const Health__Host *host);
void health_check_config_file(struct health_run *run, const Health__Host *host);
void health_check_corrections(struct health_run *run, const Health__Host *host,
			      const Health__Engine *engine);
void health_check_data_risks(struct health_run *run, const Health__Pool *pool);

/* ---- default_class.c ---- */

void health_check_default_class(struct health_run *run, const Health__Pool *pool);

/* ---- drives.c ---- */

/* The host must have facts. */
void health_check_drives(struct health_run *run, const Health__Host *host);
/* Whether the rank's engine cannot work until one of its drives is dealt with. */
bool health_drive_stops_rank(struct health_run *run, uint32_t rank);
bool health_has_faulty_drive(struct health_run *run, uint32_t rank);

/* Why all the targets that a pool has out on a rank stay out. */
enum health_exclusion_cause {
	HEALTH_EXCLUDED_OTHERWISE, /* some can be reintegrated, as far as is known */
	HEALTH_EXCLUDED_BY_DRIVE,
	HEALTH_EXCLUDED_UNTIL_RESTART, /* their drive works again, but the engine has not opened them */
};
enum health_exclusion_cause health_exclusion_cause(struct health_run        *run,
						   const Health__PoolStatus *status, uint32_t rank);

/* ---- pool_extension.c ---- */

void health_check_extension(struct health_run *run, const Health__Pool *pool);

/* ---- pool_drain.c ---- */

void health_check_failed_drain(struct health_run *run, const Health__Pool *pool);
bool health_pool_is_draining(struct health_run *run, const Health__Pool *pool);
/* The ranks that a command has drained from the pool, or a maintenance that still lasts. */
void health_find_drained(struct health_run *run, const Health__Pool *pool, struct rank_set *ret);

/* ---- pool_rebuild.c ---- */

/* The pool must have a status. */
void health_check_rebuild(struct health_run *run, const Health__Pool *pool,
			  const struct health_pool_loss *loss);

/* ---- pool_silence.c ---- */

void health_check_missing_answers(struct health_run *run, const Health__Pool *pool,
				  const struct health_pool_loss *loss);

/* ---- pool_start.c ---- */

/* For a pool that does not answer. Returns whether it has reported that engines could not start it. */
bool health_check_pool_start(struct health_run *run, const Health__Pool *pool,
			     const struct health_pool_loss *loss);
/* Appends ": " and the errors of the engines that could not start the pool, if any are known. */
void health_add_start_errors(const Health__Pool *pool, char summary[HEALTH_TEXT_SIZE]);

/* ---- pool_upgrade.c ---- */

/* The pool must have a status. */
void health_check_upgrade(struct health_run *run, const Health__Pool *pool);
/* Fills in the notes. -ENOMEM. */
int health_note_layouts(const Health__SystemFacts *facts, struct health_report *report);

/* ---- pool_storage.c ---- */

void health_check_pool_storage(struct health_run *run, const Health__Pool *pool,
			       const struct health_pool_loss *loss);

/* ---- reservations.c ---- */

void health_check_reservations(struct health_run *run);
/* The ranks that the leader makes the pool wait for. */
void health_check_awaited(struct health_run *run, const Health__Pool *pool,
			  const struct health_pool_loss *loss);
/* For a host that has lost the storage of a rank. Returns `usual` unless it is in maintenance. */
struct health_fix health_lost_storage_fix(const struct health_run *run, const Health__Host *host,
					  struct health_fix usual);

/* ---- memory.c ---- */

/* The host must have facts. */
void health_check_memory(struct health_run *run, const Health__Host *host);

/* ---- mixed_engines.c ---- */

void health_check_releases(struct health_run *run);

/* ---- the checks ---- */

void health_check_replicas(struct health_run *run);
/* A description of the databases in conflict, if a replica reports one; otherwise NULL. */
const char *health_find_conflict(const struct health_run *run);
/* Whether a replica has a database that it cannot open, or may not open at its address. */
bool health_has_closed_copy(const struct health_run *run);
/* Whether a replica or a host of the client's host list has been part of a system. */
bool health_had_system(const struct health_run *run);
void health_check_hosts(struct health_run *run);
/* Sets *ret and returns true if a host refused because of the system's name, TLS or its disk. */
bool health_refusal_fix(const struct health_run *run, const Health__Host *host,
			struct health_fix *ret);
/* Called by health_check_hosts(): the first for every host, the second for those in use. */
void health_check_refused_engines(struct health_run *run, const Health__Host *host);
/* Whether its latest join was refused for an exclusion, which may be over. Accepts NULL. */
bool health_refused_as_excluded(const Health__Engine *engine);
void health_check_membership(struct health_run *run, const Health__Host *host);
void health_check_failures(struct health_run *run, const Health__Host *host);
/* Whether the mgmt_svc_replicas of a host has the address. */
bool health_host_lists(const Health__HostFacts *facts, const char *address);
/* Engines that run with a rank that the database does not give to their host. */
void health_check_unlisted_ranks(struct health_run *run);
/* Reports a host of another system that expects its database on this one's replicas. Returns whether it did. */
bool health_check_orphan(struct health_run *run, const Health__Host *host);
void health_check_certificates(struct health_run *run);
void health_check_fabric(struct health_run *run);
void health_check_shared_drives(struct health_run *run);
void health_check_shared_domains(struct health_run *run);
void health_check_fault_domains(struct health_run *run);
/* After the checks of ranks and pools, because it withholds some of their advice. */
void health_check_targets(struct health_run *run);
/* Like health_refusal_fix(), for a host that could not be asked because of TLS. */
bool health_tls_fix(const struct health_run *run, const Health__Host *host, struct health_fix *ret);
void health_check_ranks(struct health_run *run);
void health_check_pools(struct health_run *run);
