/* Whether the management service and every pool survive the stop of some hosts. */
#include <assert.h>
#include <stdio.h>

#include "health/upstream.h"
#include "maintenance/stop_private.h"

void
health_stop_init(struct health_stop *stop, struct health_run *run, const bool *hosts,
		 enum health_purpose purpose)
{
	*stop = (struct health_stop){.hosts = hosts, .purpose = purpose};
	for (size_t i = 0; i < run->facts->n_ranks; i++) {
		const Health__Rank      *rank = run->facts->ranks[i];
		const Health__HostFacts *host = health_host_facts(health_rank_host(run, rank));

		if (!hosts[rank->host])
			continue;
		health_note_error(run, rank_set_add(&stop->ranks, rank->rank));
		for (size_t k = 0; host != NULL && k < host->n_volatile_ranks; k++)
			if (host->volatile_ranks[k] == rank->rank)
				health_note_error(run,
						  rank_set_add(&stop->volatile_ranks, rank->rank));
	}
}

void
health_stop_fini(struct health_stop *stop)
{
	rank_set_fini(&stop->ranks);
	rank_set_fini(&stop->volatile_ranks);
}

bool
health_stop_judges(const struct health_stop *stop, const Health__Pool *pool)
{
	return !str_eq(pool->state, "Destroying") && (stop->is_final || !pool->in_progress);
}

/* Without a leader and a quorum, the recorded states of ranks cannot be trusted. */
bool
health_check_known(struct health_run *run)
{
	const char *why = NULL;

	if (run->facts->no_answer)
		why = "no server reported on the system";
	else if (!run->facts->has_database)
		why = "no system database could be read";
	else if (run->leader == NULL)
		why = "the management service has no leader, so the states of ranks are stale";
	else if (run->facts->checker_enabled)
		why = "the system checker is enabled";
	if (why != NULL)
		health_add_reason(
		    run, "STOP_UNKNOWN",
		    (struct health_finding){.summary = why, .fix = FIX(INSPECT, RUN_HEALTH)});
	return why == NULL;
}

bool
health_can_vote(const struct health_run *run, const Health__Host *host)
{
	vec_foreach (&run->reserved_hosts, reserved)
		if (*reserved == host)
			return false;
	return health_replica_runs(host) && !health_replica_lags(run, host);
}

static bool
remains_voter(const struct health_run *run, const bool *stop, size_t index)
{
	const Health__Host *host = run->facts->hosts[index];

	return !stop[index] && host->role == HEALTH__HOST__ROLE__VOTER &&
	       health_can_vote(run, host);
}

static bool
gets_no_answer(const Health__Host *from, const Health__Host *to)
{
	const Health__DatabaseCopy *copy = from->facts->copy;

	for (size_t i = 0; copy != NULL && i < copy->n_silent_replicas; i++)
		if (str_eq(copy->silent_replicas[i], to->address))
			return true;
	return false;
}

/*
 * The votes that a remaining replica could get, its own included. A link counts as cut only if both
 * ends say so: the report of one end may date from before the other's start.
 */
static size_t
count_votes(const struct health_run *run, const bool *stop, const Health__Host *candidate)
{
	size_t votes = 0;

	for (size_t i = 0; i < run->facts->n_hosts; i++) {
		const Health__Host *voter = run->facts->hosts[i];

		votes += remains_voter(run, stop, i) &&
			 !(gets_no_answer(candidate, voter) && gets_no_answer(voter, candidate));
	}
	return votes;
}

/* A leader that remains is known to reach the replicas that do not lag. */
static void
check_election(struct health_run *run, const bool *stop, size_t voters)
{
	const Health__SystemFacts *facts = run->facts;

	for (size_t i = 0; i < facts->n_hosts; i++)
		if (remains_voter(run, stop, i) &&
		    (facts->hosts[i] == run->leader ||
		     count_votes(run, stop, facts->hosts[i]) > voters / 2))
			return;
	for (size_t i = 0; i < facts->n_hosts; i++)
		if (remains_voter(run, stop, i))
			health_add_reason(
			    run, "STOP_MS_QUORUM",
			    (struct health_finding){
				.summary =
				    "the remaining replicas do not reach each other, so they "
				    "could not elect a leader",
				.host = facts->hosts[i],
				.fix =
				    FIX(INSPECT, "repair the network between these hosts first")});
}

void
health_check_quorum(struct health_run *run, const struct health_stop *stop)
{
	const Health__SystemFacts *facts  = run->facts;
	bool                       leave  = stop->purpose == HEALTH_FOR_REMOVAL;
	size_t                     voters = 0, left = 0, down = 0;
	char                       summary[HEALTH_TEXT_SIZE];
	struct health_finding      finding = {.summary = summary};

	for (size_t i = 0; i < facts->n_hosts; i++) {
		if (facts->hosts[i]->role != HEALTH__HOST__ROLE__VOTER || (leave && stop->hosts[i]))
			continue;
		voters++;
		down += !health_can_vote(run, facts->hosts[i]);
		left += remains_voter(run, stop->hosts, i);
	}
	assert(left + down <= voters);
	if (left > voters / 2) {
		check_election(run, stop->hosts, voters);
		return;
	}
	(void)snprintf(summary, sizeof(summary),
		       "the management service would have %zu of %zu replicas and needs %zu%s%.0zu",
		       left, voters, voters / 2 + 1,
		       down > 0 ? "; already down, lagging or in maintenance: " : "", down);
	finding.fix =
	    down > 0 ? FIX(INSPECT, "bring the other replicas back first; see " NAME_HEALTH)
		     : FIX(ADD_REPLICA, "stop fewer replicas at once, or first: " RUN_REPLICA_ADD,
			   .hosts = "?");
	if (voters == 0) {
		finding.summary = "no replica would remain";
		finding.fix     = FIX(ADD_REPLICA, "first: " RUN_REPLICA_ADD, .hosts = "?");
	}
	for (size_t i = 0; i < facts->n_hosts; i++) {
		finding.host = facts->hosts[i];
		if (finding.host->role == HEALTH__HOST__ROLE__VOTER &&
		    !remains_voter(run, stop->hosts, i))
			health_add_reason(run, "STOP_MS_QUORUM", finding);
	}
}

/* The end of the fix for a pool that would be unavailable. */
static const char *
alternative(const struct health_stop *stop)
{
	return stop->purpose == HEALTH_FOR_DEGRADE
		   ? "; " MARK_OR "or leave out --degrade, so that the pool waits for the hosts"
		   : "";
}

static const char *
first_remedy(struct health_run *run, const Health__Pool *pool, bool rebuilding)
{
	if (health_rebuild_is_delayed(run, pool))
		return "end the other maintenance";
	if (health_rebuild_awaits_command(pool))
		return "start the delayed rebuild";
	if (pool->status->rebuild == HEALTH__POOL_STATUS__REBUILD__BUSY)
		return "wait for the rebuild";
	return rebuilding ? "repair the pool as " NAME_HEALTH " says" : "stop fewer hosts at once";
}

static void
report_redundancy(struct health_run *run, const Health__Pool *pool,
		  const struct health_pool_loss *loss, const struct health_stop *stop)
{
	const Health__PoolStatus *status = pool->status;
	char                      summary[HEALTH_TEXT_SIZE], fix[HEALTH_TEXT_SIZE];
	bool                      rebuilding = health_pool_lacks_redundancy(status);
	/* A drain needs every rank of the pool. */
	bool may_drain = !status->single_copy && health_ranks_within(&loss->down, &stop->ranks);

	struct health_fix steps = FIX(INSPECT, fix);

	assert(loss->failed_domains > loss->tolerated_domains);
	if (status->single_copy) {
		(void)snprintf(summary, sizeof(summary),
			       "the embedded engine keeps one copy, so values on these ranks would "
			       "be unavailable");
		health_format_fix(fix, sizeof(fix), "%s%s",
				  stop->is_question
				      ? "if the pool may be unavailable meanwhile, stop its "
					"clients; then: " HARM_MAINTENANCE_ENTER_ALLOW_UNAVAILABLE
				      : "move its containers to a pool on other ranks",
				  alternative(stop));
	} else {
		(void)snprintf(summary, sizeof(summary),
			       "%zu fault domain%s would be down%s and the pool tolerates %zu "
			       "(rd_fac %u)",
			       loss->failed_domains, loss->failed_domains == 1 ? "" : "s",
			       rebuilding ? " or not yet rebuilt" : "", loss->tolerated_domains,
			       status->rd_fac);
		if (may_drain)
			health_format_fix(fix, sizeof(fix), "%s, or first: " RUN_POOL_DRAIN "%s",
					  first_remedy(run, pool, rebuilding), alternative(stop));
		else
			health_format_fix(fix, sizeof(fix),
					  "first bring back the pool's other ranks that are down; "
					  "see " NAME_HEALTH "%s",
					  alternative(stop));
	}
	if (may_drain)
		steps = FIX(DRAIN_POOL, fix);
	else if (status->single_copy && stop->is_question)
		steps = FIX(ENTER_MAINTENANCE, fix, .hosts = "?");
	health_add_reason(
	    run, "STOP_POOL_REDUNDANCY",
	    (struct health_finding){
		.summary = summary, .fix = steps, .pool = pool, .ranks = &loss->down});
}

/* Such files can have several shards in one fault domain, whatever their container's rd_fac. */
static void
report_default_class(struct health_run *run, const Health__Pool *pool,
		     const struct health_pool_loss *loss)
{
	struct health_class_shortage s;
	char                         summary[HEALTH_TEXT_SIZE];

	if (!health_class_is_short(run, pool, &s))
		return;
	(void)snprintf(
	    summary, sizeof(summary),
	    "too few fault domains remain for the default class %s, so its files can be "
	    "unavailable during the stop, and may not survive an exclusion of these ranks",
	    s.class.name);
	health_add_condition(
	    run, HEALTH_STOP_CONTAINERS,
	    (struct health_finding){
		.summary = summary,
		.fix =
		    FIX(ENTER_MAINTENANCE,
			"stop the hosts without an exclusion: " HARM_MAINTENANCE_ENTER_RANK_HOSTS),
		.pool  = pool,
		.ranks = &loss->down});
}

/* A container may have any rd_fac. The engine reports only its UUID. */
static void
report_containers(struct health_run *run, const Health__Pool *pool,
		  const struct health_pool_loss *loss, const struct health_stop *stop)
{
	char summary[HEALTH_TEXT_SIZE], fix[HEALTH_TEXT_SIZE], by_rank[64] = "";
	bool is_volatile = !rank_set_empty(&stop->volatile_ranks) &&
			   health_pool_uses(run, pool->status, &stop->volatile_ranks);

	assert(loss->failed_domains <= loss->tolerated_domains);
	if (pool->status->has_containers && pool->status->containers == 0)
		return;
	report_default_class(run, pool, loss);
	if (loss->failed_ranks > loss->failed_domains)
		(void)snprintf(by_rank, sizeof(by_rank), " (%zu with rd_lvl rank)",
			       loss->failed_ranks);
	(void)snprintf(
	    summary, sizeof(summary),
	    "each container needs an rd_fac of at least %zu%s; one with less is unavailable during "
	    "the stop, and loses data if the pool excludes these ranks",
	    loss->failed_domains, by_rank);
	health_format_fix(
	    fix, sizeof(fix),
	    "stop the hosts without an exclusion%s: " HARM_MAINTENANCE_ENTER_RANK_HOSTS
	    "; or check each container on a client: " CMD(
		"daos_inspect containers --rd-fac %zu {pool}"),
	    is_volatile ? " (for a reboot add --drain, because it erases their ramdisks)" : "",
	    loss->failed_domains);
	health_add_condition(run, HEALTH_STOP_CONTAINERS,
			     (struct health_finding){.summary = summary,
						     .fix     = FIX(ENTER_MAINTENANCE, fix),
						     .pool    = pool,
						     .ranks   = &loss->down});
}

/* The engine does not let svc_rf change. */
static void
report_service(struct health_run *run, const Health__Pool *pool,
	       const struct health_pool_loss *loss, const struct health_stop *stop)
{
	char summary[HEALTH_TEXT_SIZE], fix[HEALTH_TEXT_SIZE];

	(void)snprintf(summary, sizeof(summary),
		       "%zu of %zu pool service replicas would be down, and it needs %zu",
		       rank_set_count(&loss->service_down), pool->n_service_ranks,
		       pool->n_service_ranks / 2 + 1);
	health_format_fix(
	    fix, sizeof(fix),
	    "keep a majority of the service ranks running; to list them: " RUN_POOL_LIST "%s",
	    alternative(stop));
	health_add_reason(run, "STOP_POOL_SERVICE",
			  (struct health_finding){.summary = summary,
						  .fix     = FIX(INSPECT, fix),
						  .pool    = pool,
						  .ranks   = &loss->service_down});
}

/*
 * A reintegration or an extension does not name its rank, which may be one of those that stop.
 * Upstream's engine does not finish the work then, so the pool would be more than unavailable.
 * The engine reports the same state for any queued task, such as the cleanup after a rebuild.
 * See DEFECT_RESTARTED_ADDITION.
 */
static void
check_rebuild(struct health_run *run, const Health__Pool *pool, struct health_pool_loss *loss,
	      const struct health_stop *stop)
{
	const char *fix = "wait; to follow the task: " RUN_POOL_QUERY;

	assert(pool->status != NULL);
	if (stop->purpose != HEALTH_FOR_HOLD || stop->is_question)
		return; /* the task counts as a failed fault domain instead */
	if (!loss->stop_affects_data)
		return;
	if (pool->status->single_copy)
		return; /* the embedded engine moves no data */
	if (pool->status->rebuild != HEALTH__POOL_STATUS__REBUILD__BUSY)
		return;
	if (!loss->counts_unnamed_rank)
		return; /* it rebuilds known ranks, whose fault domains are counted */
	if (health_rebuild_is_delayed(run, pool))
		fix = "first end the other maintenance; see " NAME_MAINTENANCE_LIST;
	health_add_reason(
	    run, "STOP_POOL_REBUILDING",
	    (struct health_finding){
		.summary =
		    "the pool reports a running or queued task, which may be only a cleanup; "
		    "a reintegration, an extension or a drain may not finish if these ranks "
		    "restart",
		.fix   = FIX(WAIT, fix),
		.pool  = pool,
		.ranks = &loss->down});
	/* This reason replaces the fault domain that was assumed for the task. */
	assert(loss->failed_domains > 0);
	loss->failed_domains--;
}

static const char *
why_unknown(const Health__Pool *pool)
{
	if (!str_eq(pool->state, "Ready"))
		return pool->in_progress ? "it is being created" : "its creation has not finished";
	return str_empty(pool->error) ? "no recent answer" : pool->error;
}

static void
report_unknown_redundancy(struct health_run *run, const Health__Pool *pool)
{
	char summary[HEALTH_TEXT_SIZE];

	(void)marks_snprintf(summary, sizeof(summary), "its redundancy is not known: %s",
			     why_unknown(pool));
	health_add_reason(run, "STOP_UNKNOWN",
			  (struct health_finding){
			      .summary = summary, .fix = FIX(INSPECT, RUN_HEALTH), .pool = pool});
}

/* With --degrade the pool excludes the ranks, also those that have stopped already. */
static bool
excludes_ranks(struct health_run *run, const Health__Pool *pool, const struct health_stop *stop)
{
	if (stop->purpose != HEALTH_FOR_DEGRADE)
		return false;
	if (pool->status == NULL)
		return false;
	return health_pool_uses(run, pool->status, &stop->ranks);
}

static void
check_pool(struct health_run *run, const Health__Pool *pool, const struct health_stop *stop)
{
	_cleanup_(health_pool_loss_fini) struct health_pool_loss loss   = {0};
	const Health__PoolStatus                                *status = pool->status;
	bool excludes = excludes_ranks(run, pool, stop);

	health_pool_loss_init(&loss, run, pool, stop->hosts);
	if ((loss.stop_affects_service || excludes) && !loss.service_has_quorum &&
	    stop->removal == NULL)
		report_service(run, pool, &loss, stop);
	if (status != NULL && (loss.stop_affects_data || excludes) &&
	    !health_check_upgrade_stop(run, pool))
		return;
	if (stop->purpose == HEALTH_FOR_DRAIN || stop->purpose == HEALTH_FOR_REMOVAL)
		return; /* health_check_drain() has judged its data */
	assert(stop->purpose == HEALTH_FOR_HOLD || stop->purpose == HEALTH_FOR_DEGRADE);
	if (status == NULL) {
		if (!health_pool_avoids(run, pool, &stop->ranks))
			report_unknown_redundancy(run, pool);
		return;
	}
	if (!loss.stop_affects_data && !excludes)
		return;
	check_rebuild(run, pool, &loss, stop);
	if (!status->has_rd_fac && !status->single_copy)
		report_unknown_redundancy(run, pool);
	else if (loss.failed_domains > loss.tolerated_domains)
		report_redundancy(run, pool, &loss, stop);
	else if (stop->is_question)
		report_containers(run, pool, &loss, stop);
}

/* After a power failure, a rank that is not back is still recorded as joined. */
static bool
is_late(struct health_run *run, const Health__Rank *rank)
{
	struct rank_range range = {rank->rank, rank->rank};

	if (health_rank_host(run, rank)->contact != HEALTH__HOST__CONTACT__UNREACHABLE)
		return false;
	for (size_t i = 0; i < run->facts->n_reservations; i++) {
		const Admin__Reservation *r = run->facts->reservations[i];

		if (reservation_is_power_on(r))
			return health_ranks_overlap(run, r->ranks,
						    &(struct rank_set){&range, 1, 1});
	}
	return false;
}

/* Whether the stop takes a rank away from the pools. */
static bool
affects_ranks(struct health_run *run, const struct health_stop *stop)
{
	if (stop->purpose == HEALTH_FOR_DEGRADE)
		return !rank_set_empty(&stop->ranks); /* stopped ranks are excluded too */
	for (size_t i = 0; i < run->facts->n_ranks; i++) {
		const Health__Rank *rank = run->facts->ranks[i];

		if (!stop->hosts[rank->host])
			continue;
		if (!str_eq(rank->state, "joined"))
			continue;
		if (stop->purpose == HEALTH_FOR_HOLD && is_late(run, rank))
			continue;
		return true;
	}
	return false;
}

static void
check_pools(struct health_run *run, const struct health_stop *stop)
{
	const Health__SystemFacts *facts = run->facts;

	assert(run->leader != NULL); /* health_check_known(): the states of ranks are current */
	if (!affects_ranks(run, stop))
		return;
	health_check_unlisted(run, "STOP_UNKNOWN", &stop->ranks);
	if (facts->n_pools == 0)
		return;
	for (size_t i = 0; i < facts->n_ranks; i++) {
		const Health__Rank *rank = facts->ranks[i];
		const Health__Host *host = health_rank_host(run, rank);

		if (!stop->hosts[rank->host] && str_eq(rank->state, "joined") &&
		    host->contact == HEALTH__HOST__CONTACT__UNCHECKED)
			health_add_reason(run, "STOP_UNKNOWN",
					  (struct health_finding){
					      .summary = "it is not known whether these ranks run",
					      .fix     = FIX(INSPECT, RUN_HEALTH_REFRESH),
					      .host    = host,
					      .rank    = &rank->rank});
	}
	for (size_t i = 0; i < facts->n_pools; i++)
		if (health_stop_judges(stop, facts->pools[i]))
			check_pool(run, facts->pools[i], stop);
	if (stop->removal != NULL)
		health_plan_removal(run, stop);
}

bool
health_check_stop(struct health_run *run, const struct health_stop *stop)
{
	bool known;

	if (!health_check_hostlist(run))
		return false;
	known = health_check_known(run);
	if (known)
		check_pools(run, stop);
	if (run->facts->has_database)
		health_check_quorum(run, stop);
	health_check_volatile(run, stop);
	health_check_next_start(run, stop);
	health_check_mixed_stop(run, stop);
	return known;
}

/*
 * The pools name no condition for ranks that count as down already, but a reboot may erase them. A
 * host that did not answer may have a ramdisk.
 */
static bool
needs_reboot_check(const struct health_run *run, const struct health_stop *stop)
{
	bool is_plain_yes = run->items.n == 0;

	for (size_t i = 0; i < run->facts->n_ranks; i++) {
		const Health__Rank *rank = run->facts->ranks[i];

		if (stop->hosts[rank->host] && rank_set_has(&run->reserved_ranks, rank->rank))
			return true;
		if (is_plain_yes && rank_set_has(&stop->volatile_ranks, rank->rank) &&
		    !health_rank_is_up(run, rank))
			return true;
		if (is_plain_yes && stop->hosts[rank->host] &&
		    health_host_facts(health_rank_host(run, rank)) == NULL)
			return true;
	}
	return false;
}

int
health_ok_to_stop(const Health__SystemFacts *facts, const bool *hosts, struct health_report *ret)
{
	_cleanup_(health_stop_fini) struct health_stop stop = {0};
	struct health_run                              run;
	int                                            r = health_run_init(&run, facts);

	if (r < 0)
		return r;
	health_stop_init(&stop, &run, hosts, HEALTH_FOR_HOLD);
	stop.is_question = stop.is_final = true;
	health_assume_reserved_down(&run);
	(void)health_check_stop(&run, &stop);
	health_warn_of_unreported(&run, stop.hosts);
	if (needs_reboot_check(&run, &stop))
		health_check_reboot(&run, &stop);
	health_warn_of_memory(&run, stop.hosts);
	return health_run_finish(&run, ret);
}
