/* Reports reservations: hosts in maintenance, ranks awaited after a power-off, a rolling restart. */
#include <stdio.h>

#include "common/timestamp.h"
#include "health/health_private.h"

static int
compare_address(const void *address, const void *element)
{
	return strcmp(address, (*(Health__Host *const *)element)->address);
}

/* Its place in facts->hosts; by its ranks if the host's address has changed meanwhile. */
static Health__Host *const *
find_host(const Health__SystemFacts *facts, const Admin__Reservation *r)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	Health__Host *const                     *found;

	if (!reservation_is_for_host(r) || facts->n_hosts == 0)
		return NULL;
	/* A server lists the hosts by address. Facts from elsewhere may have any order. */
	found =
	    bsearch(r->name, facts->hosts, facts->n_hosts, sizeof(Health__Host *), compare_address);
	if (found != NULL)
		return found;
	for (size_t i = 0; i < facts->n_hosts; i++)
		if (str_eq(facts->hosts[i]->address, r->name))
			return &facts->hosts[i];
	if (rank_set_parse(&ranks, r->ranks, NULL) < 0)
		return NULL;
	for (size_t i = 0; i < facts->n_ranks; i++)
		if (rank_set_has(&ranks, facts->ranks[i]->rank) &&
		    facts->ranks[i]->host < facts->n_hosts)
			return &facts->hosts[facts->ranks[i]->host];
	return NULL;
}

static const Health__Host *
host_of(const Health__SystemFacts *facts, const Admin__Reservation *r)
{
	Health__Host *const *found = find_host(facts, r);

	return found != NULL ? *found : NULL;
}

const Admin__Reservation **
health_reservations_by_host(const Health__SystemFacts *facts)
{
	const Admin__Reservation **all = calloc(facts->n_hosts + 1, sizeof(Admin__Reservation *));

	for (size_t i = facts->n_reservations; all != NULL && i-- > 0;) {
		Health__Host *const *found = find_host(facts, facts->reservations[i]);

		if (found != NULL)
			all[found - facts->hosts] = facts->reservations[i];
	}
	return all;
}

const Admin__Reservation *
health_host_reservation(const Health__SystemFacts *facts, size_t index)
{
	for (size_t i = 0; i < facts->n_reservations; i++)
		if (host_of(facts, facts->reservations[i]) == facts->hosts[index])
			return facts->reservations[i];
	return NULL;
}

void
health_assume_reserved_down(struct health_run *run)
{
	for (size_t i = 0; i < run->facts->n_reservations; i++) {
		_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
		const Admin__Reservation                *r     = run->facts->reservations[i];
		const Health__Host                      *host  = host_of(run->facts, r);

		if (host == NULL || reservation_is_ending(r))
			continue;
		health_note_error(run, rank_set_parse(&ranks, r->ranks, NULL) < 0 ? -EBADMSG : 0);
		health_note_error(run, rank_set_merge(&run->reserved_ranks, &ranks));
		/* A restart of engines leaves the server running. */
		if (reservation_takes_host(r))
			health_note_error(run, vec_push(&run->reserved_hosts, host));
	}
}

/* A held rank must leave its pools before it can be replaced. Any other has left them. */
struct health_fix
health_lost_storage_fix(const struct health_run *run, const Health__Host *host,
			struct health_fix usual)
{
	for (size_t i = 0; i < run->facts->n_reservations; i++) {
		const Admin__Reservation *r = run->facts->reservations[i];

		if (!reservation_is_in_force(r) || host_of(run->facts, r) != host)
			continue;
		if (reservation_has_left_pools(r))
			return FIXES(STEP(MOUNT_STORAGE, "on these hosts: " HEALTH_FIX_MOUNT),
				     STEP(REPLACE_RANKS,
					  "If that storage is lost for good, as after the reboot "
					  "of a host whose pools were only on a ramdisk, for one "
					  "host at a time: " HARM_STORAGE_FORMAT_REPLACE_HOST_WAIT
					  "; " RUN_MAINTENANCE_EXIT_HOST));
		return FIXES(
		    STEP(MOUNT_STORAGE, "on these hosts: " HEALTH_FIX_MOUNT),
		    STEP(EXIT_MAINTENANCE,
			 "Only if that storage is lost for good: " HARM_MAINTENANCE_EXIT_FORCE_HOSTS
			 "; then follow \"Replace a rank\" in docs/repair.md"));
	}
	return usual;
}

static bool
drain_has_stopped(const Admin__Reservation *r)
{
	return reservation_is_draining(r) && !r->degrade && !r->drive && !str_empty(r->error);
}

static const char *
describe_phase(const Admin__Reservation *r)
{
	if (reservation_is_removal(r))
		return "being removed";
	if (reservation_is_step(r))
		return "restarting its engines";
	if (r->degrade)
		return "in maintenance with degraded pools";
	if (drain_has_stopped(r))
		return "in maintenance, but not drained,";
	if (reservation_is_draining(r))
		return "being drained for maintenance";
	return reservation_is_drained(r) ? "drained and in maintenance" : "in maintenance";
}

/* After a boot clients write again, and only enter waits until those writes are safe. */
static bool
runs_again(const struct health_run *run, const Admin__Reservation *r)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	if (!r->stopped || !reservation_is_hold(r) || rank_set_parse(&ranks, r->ranks, NULL) < 0)
		return false;
	for (uint64_t number = 0; rank_set_next(&ranks, &number); number++) {
		const Health__Rank *rank = health_find_rank(run, (uint32_t)number);

		if (rank != NULL && health_rank_is_up(run, rank))
			return true;
	}
	return false;
}

static void
check_host(struct health_run *run, const Admin__Reservation *r, const char *end)
{
	bool                  overdue = run->facts->time_ms >= r->end_ms;
	char                  summary[HEALTH_TEXT_SIZE];
	struct health_finding finding = {
	    .summary = summary,
	    .fix     = FIX(EXIT_MAINTENANCE, "afterwards: " RUN_MAINTENANCE_EXIT_HOSTS),
	    .host    = host_of(run->facts, r),
	    .object  = end};

	if (finding.host == NULL)
		return;
	/* Nothing is stopped before the end of a drain, so a host that is down has failed. */
	finding.causes_only_rebuilds = reservation_is_draining(r) && !r->degrade;
	if (reservation_is_removal(r))
		finding.fix =
		    FIX(REMOVE_RANKS, "if the command has ended, finish the removal, which stops "
				      "the ranks: " HARM_REMOVE "; " MARK_OR
				      "or to keep the hosts: " RUN_MAINTENANCE_EXIT_HOSTS);
	else if (reservation_is_step(r))
		finding.fix =
		    FIX(EXIT_MAINTENANCE, "if the command has ended: " RUN_MAINTENANCE_EXIT_HOSTS);
	else if (reservation_is_draining(r) && !r->degrade &&
		 finding.host->contact == HEALTH__HOST__CONTACT__UNREACHABLE)
		finding.fix =
		    FIX(START_SERVER,
			"the drain needs these hosts: start daos_server on "
			"{hosts}, and do not reboot a host whose pools are only on a ramdisk");
	else if (drain_has_stopped(r))
		finding.fix = FIXES(
		    STEP(ENTER_MAINTENANCE, "remove the cause, and repeat the drain, which stops "
					    "the ranks: " HARM_MAINTENANCE_ENTER_HOSTS_DRAIN),
		    STEP(EXIT_MAINTENANCE, "afterwards, or instead: " RUN_MAINTENANCE_EXIT_HOSTS));
	else if (runs_again(run, r))
		finding.fix =
		    FIXES(STEP(ENTER_MAINTENANCE, "its ranks run again, so stop them before "
						  "another reboot: " HARM_MAINTENANCE_ENTER_HOSTS),
			  STEP(EXIT_MAINTENANCE, "afterwards: " RUN_MAINTENANCE_EXIT_HOSTS));
	(void)marks_snprintf(summary, sizeof(summary), "%s until %s, by %s%s%s%s%s",
			     describe_phase(r), end, r->owner, str_empty(r->reason) ? "" : ": ",
			     r->reason,
			     str_empty(r->error) ? "" : "; the last step failed: ", r->error);
	health_add(run, HEALTH_HOST_MAINTENANCE, finding);
	if (!overdue || reservation_keeps_data(r))
		return;
	finding.summary = "the maintenance is past its end, and the pools still lack these hosts";
	finding.kind    = HEALTH_KIND_PAST_END;
	finding.object  = NULL;
	health_add(run, HEALTH_MAINTENANCE_OVERDUE, finding);
}

static void
report_return(struct health_run *run, const Admin__Reservation *r)
{
	const Health__Host *host = host_of(run->facts, r);

	if (host != NULL)
		health_add(run, HEALTH_HOST_MAINTENANCE,
			   (struct health_finding){
			       .summary = "returning; each pool reintegrates the "
					  "ranks once all its other ranks run",
			       .fix     = FIX(WAIT, "wait, and bring back the ranks that are down"),
			       .host    = host});
}

const char *
health_reservation_stall(const Admin__Reservation *r)
{
	return reservation_moves_data(r) && !str_empty(r->note) ? r->note : NULL;
}

static void
check_stall(struct health_run *run, const Admin__Reservation *r)
{
	struct health_finding finding = {
	    .summary = health_reservation_stall(r),
	    .kind    = HEALTH_KIND_STALLED,
	    .fix  = FIX(INSPECT, "bring back any rank of the pool that is down, and look for the "
				  "cause in the engine logs; the work goes on by itself"),
	    .host = host_of(run->facts, r)};

	if (finding.summary != NULL && finding.host != NULL)
		health_add(run, HEALTH_MAINTENANCE_OVERDUE, finding);
}

static bool
needs_other_uuid(const struct health_run *run, const Health__Rank *rank)
{
	return !str_empty(rank->other_uuid) &&
	       !health_host_is_foreign(run, health_rank_host(run, rank));
}

/* No boot or start brings back a rank that its host has no engine for, or one with another UUID. */
static struct health_step
step_to_bring_back(const struct health_run *run, const Health__Rank *rank)
{
	if (health_rank_host(run, rank)->contact == HEALTH__HOST__CONTACT__UNREACHABLE)
		return (struct health_step)STEP(
		    START_SERVER,
		    "boot the hosts, and start daos_server on them: " RUN_SYSTEMCTL_START);
	if (health_rank_host(run, rank)->contact == HEALTH__HOST__CONTACT__UNCHECKED)
		return (struct health_step)STEP(
		    START_RANKS, "boot the hosts if they are off; if they run: " RUN_START_RANKS);
	if (health_rank_lacks_engine(run, rank))
		return (struct health_step)STEP(MOUNT_STORAGE, "on these hosts: " HEALTH_FIX_MOUNT);
	if (needs_other_uuid(run, rank))
		return (struct health_step)STEP(INSPECT, "see RANK_NOT_JOINED");
	if (health_rank_is_cut_off(run, rank))
		return (struct health_step)STEP(INSPECT, HEALTH_FIX_FABRIC);
	return (struct health_step)STEP(START_RANKS, RUN_START_RANKS);
}

/*
 * Reports those of the ranks that do not run, with the step that brings each back and then `other`.
 * Only an error is reported for a rank without an engine; otherwise it is left to RANK_NOT_JOINED.
 */
static void
report_absent(struct health_run *run, const struct rank_set *ranks, enum health_check check,
	      const char *summary, struct health_step other)
{
	for (size_t i = 0; i < run->facts->n_ranks; i++) {
		const Health__Rank *rank = run->facts->ranks[i];

		if (!rank_set_has(ranks, rank->rank) || str_eq(rank->state, "adminexcluded") ||
		    health_rank_is_up(run, rank))
			continue;
		if (health_check_severity(check) == HEALTH_ERROR ||
		    !health_rank_lacks_engine(run, rank))
			health_add(run, check,
				   (struct health_finding){
				       .summary = summary,
				       .fix     = FIXES(step_to_bring_back(run, rank), other),
				       .host    = health_rank_host(run, rank),
				       .rank    = &rank->rank});
	}
}

static void
parse_ranks(struct health_run *run, const char *text, struct rank_set *ret)
{
	health_note_error(run, rank_set_parse(ret, text, NULL) < 0 ? -EBADMSG : 0);
}

/* Whether a pool is known to lack redundancy, so that ranks that are down may have last copies. */
static bool
is_any_pool_at_risk(struct health_run *run)
{
	for (size_t i = 0; i < run->facts->n_pools; i++) {
		_cleanup_(health_pool_loss_fini) struct health_pool_loss loss   = {0};
		_cleanup_(rank_set_fini) struct rank_set                 needed = RANK_SET_INIT;
		const Health__Pool *pool = run->facts->pools[i];

		if (pool->status == NULL) {
			health_find_needed_ranks(run, pool, &needed);
			if (!rank_set_empty(&needed))
				return true;
			continue;
		}
		health_pool_loss_init(&loss, run, pool, NULL);
		if (!pool->status->single_copy && !rank_set_empty(&loss.down) &&
		    (pool->status->degraded || health_exceeds_redundancy(pool, &loss)))
			return true;
	}
	return false;
}

/*
 * Nothing is late until the first rank is back: the system is simply stopped. Only an exclusion ends
 * the wait early. The pools often cannot be asked yet, so its text leaves their rd_fac to the reader.
 */
static void
check_power_on(struct health_run *run, const Admin__Reservation *r, const char *end)
{
	static const struct health_step wait =
	    STEP(WAIT, "Otherwise let the wait run out, because a pool may have its last copies on "
		       "these ranks. The pools whose rd_fac allows it then exclude them");
	static const struct health_step exclude =
	    STEP(EXCLUDE_RANKS,
		 "When the wait ends, the pools whose rd_fac allows it exclude these "
		 "ranks. Only if the rd_fac of every pool allows it, end the wait now, which "
		 "loses any data that only they have: " HARM_EXCLUDE_RANKS);
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	char                                     summary[HEALTH_TEXT_SIZE];

	parse_ranks(run, r->ranks, &ranks);
	(void)snprintf(summary, sizeof(summary),
		       "not back after an outage; no pool excludes a rank until %s", end);
	if (r->end_ms != 0)
		report_absent(run, &ranks, HEALTH_POWER_ON_WAIT, summary,
			      is_any_pool_at_risk(run) ? wait : exclude);
}

static void
report_awaited(struct health_run *run, const struct rank_set *ranks)
{
	static const struct health_step exclude = STEP(
	    EXCLUDE_RANKS,
	    "Only if their storage is gone for good, which loses that data: " HARM_EXCLUDE_RANKS);

	report_absent(run, ranks, HEALTH_RANK_AWAITED,
		      "pools that would lose data without these ranks wait for them, and go on by "
		      "themselves when they return",
		      exclude);
}

static void
check_overdue(struct health_run *run, const Admin__Reservation *r)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	parse_ranks(run, r->ranks, &ranks);
	report_awaited(run, &ranks);
}

/* A pool that does not answer may use any rank that it was not seen to exclude. */
static void
find_missing(struct health_run *run, const Health__Pool *pool, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set excluded = RANK_SET_INIT;

	if (pool->history != NULL)
		parse_ranks(run, pool->history->excluded_ranks, &excluded);
	for (size_t i = 0; i < run->facts->n_ranks; i++) {
		const Health__Rank *rank = run->facts->ranks[i];

		if (!health_rank_is_up(run, rank) && !rank_set_has(&excluded, rank->rank))
			health_note_error(run, rank_set_add(ret, rank->rank));
	}
}

/* A pool that is held for a maintenance waits for its end, and the maintenance has its own line. */
void
health_check_awaited(struct health_run *run, const Health__Pool *pool,
		     const struct health_pool_loss *loss)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT, maintained = RANK_SET_INIT;

	if (!pool->policy_overridden || (pool->status != NULL && pool->status->excludes))
		return;
	if (pool->status != NULL)
		health_note_error(run, rank_set_copy(&ranks, &loss->down));
	else
		find_missing(run, pool, &ranks);
	health_note_error(run, rank_set_intersect(&ranks, &run->maintained_ranks, &maintained));
	if (rank_set_empty(&maintained))
		report_awaited(run, &ranks);
}

void
health_plan_options(const Admin__Reservation *plan, char out[HEALTH_PLAN_OPTIONS_SIZE])
{
	(void)snprintf(out, HEALTH_PLAN_OPTIONS_SIZE, "%s%s%.0u",
		       plan->drain     ? " --drain"
		       : plan->degrade ? " --degrade"
				       : "",
		       plan->max_hosts != 0 ? " --max-hosts " : "", plan->max_hosts);
}

static void
check_rolling_restart(struct health_run *run, const Admin__Reservation *r)
{
	char summary[HEALTH_TEXT_SIZE], fix[HEALTH_TEXT_SIZE], options[HEALTH_PLAN_OPTIONS_SIZE];

	health_plan_options(r, options);
	health_format_fix(
	    fix, sizeof(fix),
	    "continue it, which stops and starts the remaining ranks: " CMD_HARM(
		ROLLING_RESTART,
		"dmg system rolling-restart%s") "; " MARK_OR
						"or cancel it: " RUN_ROLLING_RESTART_ABORT,
	    options);
	(void)marks_snprintf(summary, sizeof(summary),
			     "the rolling restart by %s has not finished%s%s", r->owner,
			     str_empty(r->error) ? "" : ": ", r->error);
	health_add(
	    run, HEALTH_ROLLING_RESTART,
	    (struct health_finding){
		.summary = summary,
		.fix     = r->drive ? FIX(WAIT,
					  "wait; to end it after this step: " RUN_ROLLING_RESTART_ABORT)
				    : FIX(ROLLING_RESTART, fix)});
}

void
health_check_reservations(struct health_run *run)
{
	for (size_t i = 0; i < run->facts->n_reservations; i++) {
		const Admin__Reservation *r = run->facts->reservations[i];
		char                      end[TIMESTAMP_SIZE];

		timestamp_utc(r->end_ms / 1000 * 1000000000, end);
		check_stall(run, r);
		if (reservation_is_reintegrating(r))
			report_return(run, r);
		if (reservation_is_ending(r))
			continue;
		if (reservation_is_overdue(r))
			check_overdue(run, r);
		else if (reservation_is_for_host(r))
			check_host(run, r, end);
		else if (reservation_is_power_on(r))
			check_power_on(run, r, end);
		else
			check_rolling_restart(run, r);
	}
}
