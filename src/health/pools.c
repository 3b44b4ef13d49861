/* Checks each pool: its service, its targets, its rebuild and its space. */
#include <stdio.h>

#include "health/closed_containers.h"
#include "health/health_private.h"
#include "health/pool_fixes.h"
#include "health/pool_space.h"

#define KIND(name) HEALTH_KIND_##name
#define FIX_KEEP   health_fix_for_last_copies()

struct pool_check {
	struct health_run      *run;
	const Health__Pool     *pool;
	struct health_pool_loss loss;
	char                    targets_out[32]; /* "2 of 16" */
	size_t                  first_item;      /* of the run, that is about this pool */
};

static void
report_finding(const struct pool_check *c, enum health_check check, struct health_finding finding)
{
	finding.pool = c->pool;
	if (finding.kind == KIND(TARGETS_OUT))
		finding.object = c->targets_out;
	health_add(c->run, check, finding);
}

static void
report(const struct pool_check *c, enum health_check check, enum health_kind kind,
       const char *summary, const struct rank_set *ranks, struct health_fix fix)
{
	report_finding(
	    c, check,
	    (struct health_finding){.summary = summary, .fix = fix, .ranks = ranks, .kind = kind});
}

static bool
is_maintained(const struct pool_check *c, const struct rank_set *ranks)
{
	return !rank_set_empty(ranks) && health_ranks_within(ranks, &c->run->maintained_ranks);
}

static bool
are_held(const struct pool_check *c, const struct rank_set *ranks)
{
	rank_set_foreach(ranks, rank)
	{
		if (!health_rank_is_held(c->run, (uint32_t)rank))
			return false;
	}
	return true;
}

/* Whether the pool is unavailable only because of a hold, and has all its data when that ends. */
static bool
is_outage_planned(const struct pool_check *c, const struct rank_set *down)
{
	const Health__PoolStatus *status = c->pool->status;

	if (rank_set_empty(down) || !are_held(c, down))
		return false;
	if (!are_held(c, &c->loss.down) || !are_held(c, &c->loss.service_down))
		return false; /* other ranks have failed */
	if (!rank_set_empty(&c->loss.no_shard))
		return false;
	if (status != NULL && status->single_copy &&
	    health_ranks_overlap(c->run, status->disabled_ranks, down))
		return false; /* the end of the hold does not bring those back */
	if (status != NULL)
		return status->single_copy || !status->degraded;
	return c->pool->history == NULL || !c->pool->history->degraded;
}

/* Only the end of a drain or of a degraded stop reintegrates ranks; that of a hold does not. */
static struct health_fix
fix_for_maintained(const struct pool_check *c, const struct rank_set *ranks)
{
	if (!health_ranks_within(ranks, &c->loss.disabled) ||
	    !health_ranks_within(ranks, &c->run->held_ranks))
		return FIX_EXIT;
	if (c->pool->status->single_copy)
		return FIX(
		    EXIT_MAINTENANCE,
		    "afterwards: " RUN_MAINTENANCE_EXIT_RANK_HOSTS
		    "; then, because the pool has excluded the ranks: " RUN_POOL_REINTEGRATE_RANKS);
	return FIX(EXIT_MAINTENANCE, "afterwards: " RUN_MAINTENANCE_EXIT_RANK_HOSTS
				     "; the pool has excluded the ranks, and " NAME_HEALTH
				     " then names their reintegration");
}

static enum health_check
outage_check(const struct pool_check *c, const struct rank_set *down)
{
	return is_outage_planned(c, down) ? HEALTH_POOL_HELD : HEALTH_POOL_UNAVAILABLE;
}

/* Leaves out the ranks that are only silent, which RANK_UNRESPONSIVE reports. */
static void
find_failed(const struct pool_check *c, const struct rank_set *down, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set doubtful = RANK_SET_INIT;

	health_doubtful_ranks(c->run, c->pool, down, &doubtful);
	health_note_error(c->run, rank_set_copy(ret, down) ?: health_ranks_remove(ret, &doubtful));
}

static bool
exceeds_redundancy(const struct pool_check *c)
{
	_cleanup_(rank_set_fini) struct rank_set failed  = RANK_SET_INIT;
	struct health_pool_loss                  certain = c->loss;

	if (!health_exceeds_redundancy(c->pool, &c->loss))
		return false;
	find_failed(c, &c->loss.down, &failed);
	if (health_ranks_within(&c->loss.down, &failed))
		return true;
	health_note_error(c->run, rank_set_merge(&failed, &c->loss.unrebuilt));
	certain.failed_domains = health_domains_of(c->run, c->pool, &failed);
	return health_exceeds_redundancy(c->pool, &certain);
}

/* A rebuilt database lacks the ranks that have not joined it, so they have no lines of their own. */
static bool
are_not_members(const struct pool_check *c, const struct rank_set *ranks)
{
	rank_set_foreach(ranks, number)
	{
		if (health_find_rank(c->run, (uint32_t)number) != NULL)
			return false;
	}
	return !rank_set_empty(ranks);
}

/* No exclusion is advised while a member is down, since that member may have the other copies. */
static struct health_fix
fix_for_non_members(const struct pool_check *c, const struct rank_set *ranks)
{
	struct health_fix fix =
	    FIX(START_SERVER, "these ranks are not members: start the servers that had them",
		.hosts = "?");

	if (c->loss.service_has_quorum && health_ranks_within(ranks, &c->loss.down) &&
	    are_not_members(c, &c->loss.down))
		fix.steps[1] = (struct health_step)STEP(
		    EXCLUDE_RANKS, "Only if their storage is lost for good, which loses the data "
				   "of {pool} that only they had: " HARM_POOL_EXCLUDE_RANKS);
	else if (health_ranks_within(ranks, &c->loss.disabled) && c->pool->status->single_copy)
		fix.steps[1] = (struct health_step)STEP(
		    INSPECT,
		    "If their storage is lost for good, move the remaining values to a new pool");
	return fix;
}

static bool
are_admin_excluded(const struct pool_check *c, const struct rank_set *ranks)
{
	rank_set_foreach(ranks, number)
	{
		const Health__Rank *rank = health_find_rank(c->run, (uint32_t)number);

		if (rank == NULL || !str_eq(rank->state, "adminexcluded"))
			return false;
	}
	return !rank_set_empty(ranks);
}

/* A start does nothing for a rank that is recorded as joined, and fails for an excluded or wiped one. */
static struct health_fix
fix_for_down(const struct pool_check *c, const struct rank_set *down)
{
	size_t unreachable = 0, cut_off = 0;

	if (is_maintained(c, down))
		return FIX_EXIT;
	if (are_not_members(c, down))
		return fix_for_non_members(c, down);
	rank_set_foreach(down, number)
	{
		const Health__Rank *rank = health_find_rank(c->run, (uint32_t)number);

		if (rank == NULL || str_eq(rank->state, "joined") ||
		    str_eq(rank->state, "adminexcluded") ||
		    health_rank_lacks_engine(c->run, rank) ||
		    rank_set_has(&c->run->maintained_ranks, rank->rank))
			return FIX_RANKS;
		unreachable +=
		    health_rank_host(c->run, rank)->contact == HEALTH__HOST__CONTACT__UNREACHABLE;
		cut_off += health_rank_is_cut_off(c->run, rank);
	}
	if (cut_off > 0)
		return cut_off == rank_set_count(down) ? FIX(INSPECT, HEALTH_FIX_FABRIC)
						       : FIX_RANKS;
	return FIX(START_RANKS,
		   unreachable > 0 ? "once their servers run: " START_TEXT : START_TEXT);
}

static void
report_values(const struct pool_check *c, const char *ranks_text, const char *summary,
	      struct health_fix fix)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	if (rank_set_parse(&ranks, ranks_text, NULL) < 0)
		health_note_error(c->run, -EBADMSG);
	else if (is_maintained(c, &ranks))
		report(c, outage_check(c, &ranks), KIND(VALUES_UNREADABLE), summary, &ranks,
		       fix_for_maintained(c, &ranks));
	else if (are_not_members(c, &ranks))
		report(c, HEALTH_POOL_UNAVAILABLE, KIND(VALUES_UNREADABLE), summary, &ranks,
		       fix_for_non_members(c, &ranks));
	else if (!rank_set_empty(&ranks))
		report(c, HEALTH_POOL_UNAVAILABLE, KIND(VALUES_UNREADABLE), summary, &ranks, fix);
}

/* A query excludes the targets of an empty rank. If they are in use again, the loss was accepted. */
static void
report_lost_values(const struct pool_check *c)
{
	_cleanup_(rank_set_fini) struct rank_set lost = RANK_SET_INIT, empty = RANK_SET_INIT,
						 accepted = RANK_SET_INIT;
	int r = rank_set_parse(&lost, c->pool->status->lost_ranks, NULL) < 0 ? -EBADMSG : 0;

	rank_set_foreach(&lost, rank)
	{
		bool disabled = rank_set_has(&c->loss.disabled, (uint32_t)rank);

		if (r == 0)
			r = rank_set_add(disabled ? &empty : &accepted, (uint32_t)rank);
	}
	if (r < 0)
		health_note_error(c->run, r);
	if (!rank_set_empty(&empty))
		report(c, HEALTH_POOL_UNAVAILABLE, KIND(VALUES_LOST),
		       "values on these ranks are lost", &empty,
		       FIXES(STEP(MOUNT_STORAGE, "bring back the newest storage of the ranks"),
			     STEP(REINTEGRATE, "Only if it is lost for good, accept the "
					       "loss in {pool}: " HARM_POOL_REINTEGRATE)));
	if (!rank_set_empty(&accepted))
		report(c, HEALTH_POOL_UNAVAILABLE, KIND(LOSS_ACCEPTED),
		       "containers have lost their values on these ranks", &accepted,
		       FIX(INSPECT, "copy the remaining values to new containers and destroy the "
				    "old ones; to list them: " RUN_POOL_QUERY));
}

static bool
are_up(const struct pool_check *c, const struct rank_set *ranks)
{
	rank_set_foreach(ranks, number)
	{
		const Health__Rank *rank = health_find_rank(c->run, (uint32_t)number);

		if (rank == NULL || !health_rank_is_up(c->run, rank))
			return false;
	}
	return true;
}

static bool
are_up_but_excluded(const struct pool_check *c, const char *ranks_text)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	return rank_set_parse(&ranks, ranks_text, NULL) >= 0 && are_up(c, &ranks) &&
	       health_ranks_within(&ranks, &c->loss.disabled);
}

static struct health_fix
fix_for_unreadable(const struct pool_check *c)
{
	struct health_fix fix = FIX(
	    START_RANKS, "start the ranks; if they run, their server's log names a missing device");

	if (are_up_but_excluded(c, c->pool->status->unavailable_ranks))
		return health_fix_for_excluded(c->pool, true);
	if (health_ranks_overlap(c->run, c->pool->status->unavailable_ranks, &c->loss.disabled))
		fix.steps[1] = health_fix_for_excluded(c->pool, false).steps[0];
	return fix;
}

static void
check_availability(const struct pool_check *c)
{
	const Health__PoolStatus *status = c->pool->status;
	char                      summary[HEALTH_TEXT_SIZE];

	if (status->single_copy) {
		report_values(c, status->unavailable_ranks, "values on these ranks cannot be read",
			      fix_for_unreadable(c));
		report_lost_values(c);
	} else if (exceeds_redundancy(c)) {
		(void)snprintf(summary, sizeof(summary),
			       "%zu fault domain%s failed and the pool tolerates %zu (rd_fac %u)",
			       c->loss.failed_domains,
			       c->loss.failed_domains == 1 ? " has" : "s have",
			       c->loss.tolerated_domains, status->rd_fac);
		if (are_admin_excluded(c, &c->loss.down))
			report(c, HEALTH_POOL_UNAVAILABLE, KIND(DOMAINS_FAILED), summary,
			       &c->loss.down, FIX_ADMIN_EXCLUDED);
		else if (!rank_set_empty(&c->loss.down))
			report(c, outage_check(c, &c->loss.down), KIND(DOMAINS_FAILED), summary,
			       &c->loss.down, fix_for_down(c, &c->loss.down));
		else
			report(c, HEALTH_POOL_UNAVAILABLE, KIND(DOMAINS_FAILED), summary,
			       &c->loss.unrebuilt, FIX_KEEP);
	} else if (!status->has_rd_fac && !rank_set_empty(&c->loss.unrebuilt) &&
		   !health_ranks_within(&c->loss.down, &c->loss.unrebuilt)) {
		report(c, HEALTH_POOL_UNAVAILABLE, KIND(LAST_COPIES),
		       "the pool is degraded and does not report its rd_fac, so these ranks, which "
		       "are down, may hold the last copies of its data",
		       &c->loss.down, FIX_NEEDED);
	}
}

/* The disabled ranks, without those that were drained or retired and whose data is rebuilt. */
static void
find_missed_ranks(const struct pool_check *c, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set drained = RANK_SET_INIT;

	health_find_drained(c->run, c->pool, &drained);
	rank_set_foreach(&c->loss.disabled, number)
	{
		const Health__Rank *rank = health_find_rank(c->run, (uint32_t)number);
		bool intended            = rank == NULL || str_eq(rank->state, "adminexcluded") ||
				rank_set_has(&drained, (uint32_t)number);

		if (!intended || rank_set_has(&c->loss.unrebuilt, (uint32_t)number))
			health_note_error(c->run, rank_set_add(ret, (uint32_t)number));
	}
}

/* Its containers are still open, and its rebuild needs the ranks that are down. */
static bool
waits_for_ranks(const struct pool_check *c)
{
	if (c->pool->history != NULL && c->pool->history->exceeded != NULL)
		return false;
	return !rank_set_empty(&c->loss.down) && !are_admin_excluded(c, &c->loss.down);
}

/* Takes the ranks that it reports out of *missed. */
static void
report_blocked(const struct pool_check *c, const char *summary, struct rank_set *missed)
{
	_cleanup_(rank_set_fini) struct rank_set by_drive = RANK_SET_INIT, unopened = RANK_SET_INIT;

	rank_set_foreach(missed, rank)
	{
		enum health_exclusion_cause cause =
		    health_exclusion_cause(c->run, c->pool->status, (uint32_t)rank);

		if (cause != HEALTH_EXCLUDED_OTHERWISE)
			health_note_error(
			    c->run,
			    rank_set_add(cause == HEALTH_EXCLUDED_BY_DRIVE ? &by_drive : &unopened,
					 (uint32_t)rank));
	}
	if (!rank_set_empty(&by_drive))
		report_finding(c, HEALTH_POOL_DEGRADED,
			       (struct health_finding){.summary = summary,
						       .fix     = FIX(INSPECT, "see DEVICE_FAULTY"),
						       .ranks   = &by_drive,
						       .kind    = KIND(TARGETS_OUT),
						       .effect  = HEALTH_EFFECT_OF_DRIVE});
	if (!rank_set_empty(&unopened))
		report(c, HEALTH_POOL_DEGRADED, KIND(TARGETS_OUT), summary, &unopened,
		       FIX(ROLLING_RESTART,
			   "the engine started while their drive was faulty, or destroyed a pool "
			   "in that time, and opens them only at its next start. "
			   "Stop and start it: " HARM_ROLLING_RESTART_RANKS "; " NAME_HEALTH
			   " then names the next step"));
	health_note_error(c->run, health_ranks_remove(missed, &by_drive)
				      ?: health_ranks_remove(missed, &unopened));
}

/* Ranks that are back need not wait for those that are still away. */
static void
report_excluded(const struct pool_check *c, const char *summary, const struct rank_set *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set back = RANK_SET_INIT, away = RANK_SET_INIT;

	rank_set_foreach(ranks, number)
	{
		const Health__Rank *rank  = health_find_rank(c->run, (uint32_t)number);
		bool                is_up = rank != NULL && health_rank_is_up(c->run, rank);

		health_note_error(c->run, rank_set_add(is_up ? &back : &away, (uint32_t)number));
	}
	if (!rank_set_empty(&back))
		report(c, HEALTH_POOL_DEGRADED, KIND(TARGETS_OUT), summary, &back,
		       health_fix_for_excluded(c->pool, true));
	if (!rank_set_empty(&away))
		report(c, HEALTH_POOL_DEGRADED, KIND(TARGETS_OUT), summary, &away,
		       health_fix_for_excluded(c->pool, false));
}

static void
report_missed(const struct pool_check *c, const char *summary, struct rank_set *missed)
{
	_cleanup_(rank_set_fini) struct rank_set reserved = RANK_SET_INIT, leader = RANK_SET_INIT;
	uint32_t                                 rank = c->pool->status->leader;
	enum health_gate_verdict                 verdict;

	report_blocked(c, summary, missed);
	if (rank_set_empty(missed))
		return;
	verdict = health_return_verdict(c->run->facts, c->pool, rank);
	if (health_may_have_last_copies(c->run, c->pool, &c->loss, missed)) {
		report(c, HEALTH_POOL_DEGRADED, KIND(TARGETS_OUT), summary, missed,
		       waits_for_ranks(c) ? FIX_WAIT : FIX_KEEP);
		return;
	}
	health_note_error(c->run, rank_set_copy(&reserved, missed)
				      ?: health_ranks_remove(missed, &c->run->maintained_ranks)
				      ?: health_ranks_remove(&reserved, missed));
	if (!rank_set_empty(&reserved))
		report(c, HEALTH_POOL_DEGRADED, KIND(TARGETS_OUT), summary, &reserved,
		       fix_for_maintained(c, &reserved));
	if (rank_set_has(missed, rank) && verdict != HEALTH_GATE_GO)
		health_note_error(c->run,
				  rank_set_add(&leader, rank) ?: rank_set_del(missed, rank));
	if (are_not_members(c, missed))
		report(c, HEALTH_POOL_DEGRADED, KIND(TARGETS_OUT), summary, missed,
		       fix_for_non_members(c, missed));
	else
		report_excluded(c, summary, missed);
	/* This comes last, because the restart can make one of the ranks above the leader. */
	if (!rank_set_empty(&leader))
		report(c, HEALTH_POOL_DEGRADED, KIND(TARGETS_OUT), summary, &leader,
		       verdict == HEALTH_GATE_MOVE_LEADER ? FIX_MOVE_LEADER : FIX_ONLY_LEADER);
}

static bool
is_reported_unavailable(const struct pool_check *c)
{
	for (size_t i = c->run->items.n; i-- > c->first_item;)
		if (c->run->items.v[i].check == HEALTH_POOL_UNAVAILABLE)
			return true;
	return false;
}

/*
 * A new client needs every rank that the pool uses, whatever its rd_fac. The pool excludes a failed
 * rank that it tolerates, but never a held one.
 */
static void
report_ranks_down(const struct pool_check *c, const struct rank_set *down)
{
	_cleanup_(rank_set_fini) struct rank_set held = RANK_SET_INIT, failed = RANK_SET_INIT;
	bool                                     is_unavailable = is_reported_unavailable(c);

	rank_set_foreach(down, rank)
	{
		bool is_held = !is_unavailable && health_rank_is_held(c->run, (uint32_t)rank) &&
			       !rank_set_has(&c->loss.no_shard, (uint32_t)rank);

		health_note_error(c->run, rank_set_add(is_held ? &held : &failed, (uint32_t)rank));
	}
	if (!rank_set_empty(&held))
		report(c, HEALTH_POOL_HELD, KIND(RANKS_DOWN),
		       c->pool->status->single_copy ? "ranks of the pool are held" : HELD_TEXT,
		       &held, FIX_EXIT);
	if (!health_ranks_within(&failed, &c->loss.no_shard))
		report(
		    c, HEALTH_POOL_DEGRADED, KIND(RANKS_DOWN),
		    c->pool->status->single_copy
			? "ranks of the pool are not running"
			: "ranks of the pool are not running, so new clients wait until they run "
			  "or are excluded",
		    &failed, fix_for_down(c, &failed));
}

static void
check_targets(struct pool_check *c)
{
	const Health__PoolStatus                *status = c->pool->status;
	_cleanup_(rank_set_fini) struct rank_set missed = RANK_SET_INIT, failed = RANK_SET_INIT;
	char                                     summary[HEALTH_TEXT_SIZE];

	find_missed_ranks(c, &missed);
	find_failed(c, &c->loss.down, &failed);
	report_ranks_down(c, &failed);
	(void)snprintf(c->targets_out, sizeof(c->targets_out), "%u of %u", status->disabled_targets,
		       status->total_targets);
	(void)snprintf(summary, sizeof(summary), "%s targets are excluded", c->targets_out);
	if (!rank_set_empty(&missed))
		report_missed(c, summary, &missed);
	else if (status->disabled_targets > 0 && rank_set_empty(&c->loss.disabled))
		report(c, HEALTH_POOL_DEGRADED, KIND(TARGETS_OUT), summary, NULL,
		       FIX(REINTEGRATE, RUN_POOL_REINTEGRATE_RANKS_ANY));
	else if (status->degraded && !status->single_copy && rank_set_empty(&c->loss.down))
		report(c, HEALTH_POOL_DEGRADED, KIND(REDUNDANCY_REDUCED),
		       "the data redundancy is reduced", NULL, FIX(INSPECT, RUN_POOL_QUERY));
}

/* Writes fail when one target is full, so the fullest target counts. */
static void
check_tier(const struct pool_check *c, const Health__PoolTier *tier)
{
	unsigned          percent;
	struct health_fix fix;
	char              summary[HEALTH_TEXT_SIZE];

	if (tier->total_bytes == 0 || health_pool_is_upgrading(c->pool->status))
		return; /* an upgrade frees the old copies at its end */
	percent = health_tier_used_percent(c->pool->status, tier);
	if (percent < HEALTH_NEARLY_FULL_PERCENT)
		return;
	(void)snprintf(summary, sizeof(summary), "the fullest target uses %u%% of its %s%s",
		       percent, tier->nvme ? "NVMe space" : "SCM or metadata space",
		       c->pool->status->single_copy ? "" : ", with the engine's reserves");
	fix = c->pool->status->single_copy
		  ? FIX(EXTEND_POOL,
			"delete data; added ranks take only new containers: " RUN_POOL_EXTEND)
		  : FIX(EXTEND_POOL, "delete data, or add ranks: " RUN_POOL_EXTEND);
	if (health_pool_is_closed(c->pool->status))
		fix = FIX(EXTEND_POOL,
			  "no client can delete data while the pool is closed, but it can get "
			  "more ranks: " RUN_POOL_EXTEND);
	report_finding(
	    c, percent >= HEALTH_FULL_PERCENT ? HEALTH_POOL_FULL : HEALTH_POOL_NEARLY_FULL,
	    (struct health_finding){.summary = summary,
				    .fix     = fix,
				    .kind    = tier->nvme ? KIND(NVME_TIER) : KIND(SCM_TIER),
				    .level   = percent / 5});
}

/* Returns whether the pool can be expected to answer. */
static bool
check_service(const struct pool_check *c)
{
	_cleanup_(rank_set_fini) struct rank_set failed = RANK_SET_INIT;
	char                                     summary[HEALTH_TEXT_SIZE];
	bool                                     has_quorum;

	find_failed(c, &c->loss.service_down, &failed);
	if (rank_set_empty(&failed))
		return true;
	has_quorum = rank_set_count(&failed) < (c->pool->n_service_ranks + 1) / 2;
	(void)snprintf(summary, sizeof(summary), "%zu of %zu pool service replicas are down%s",
		       rank_set_count(&failed), c->pool->n_service_ranks,
		       has_quorum ? "" : ", so the service has no quorum");
	/* Otherwise POOL_HELD reports these ranks, with the others that the pool waits for. */
	if (!has_quorum || !are_held(c, &failed))
		report(c, has_quorum ? HEALTH_POOL_DEGRADED : outage_check(c, &failed),
		       KIND(SERVICE_DOWN), summary, &failed, fix_for_down(c, &failed));
	return has_quorum;
}

/* The leader then finishes or removes a creation, unless the pool's service has no quorum. */
static bool
can_be_settled(const struct pool_check *c)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	if (c->run->leader == NULL || rank_set_parse(&ranks, c->pool->possible_ranks, NULL) < 0)
		return false;
	rank_set_foreach(&ranks, number)
	{
		const Health__Rank *rank = health_find_rank(c->run, (uint32_t)number);

		if (rank == NULL || !health_rank_is_up(c->run, rank))
			return false;
	}
	return !rank_set_empty(&ranks);
}

static void
report_unfinished(const struct pool_check *c)
{
	if (c->pool->held)
		report(c, HEALTH_POOL_NOT_READY, KIND(KEPT),
		       "it was unfinished in the restored or recovered database, and is kept "
		       "because it may hold data",
		       NULL,
		       FIXES(STEP(START_RANKS, "start all ranks"),
			     STEP(DESTROY_POOL,
				  "Only if the data of {pool} is not needed: " HARM_POOL_DESTROY)));
	else if (str_eq(c->pool->state, "Destroying"))
		report(c, HEALTH_POOL_NOT_READY, KIND(DESTROYING),
		       "its destruction has not finished", NULL,
		       FIXES(STEP(WAIT, "wait"),
			     STEP(DESTROY_POOL, "If it lasts, destroy the rest of the data of "
						"{pool}: " HARM_POOL_DESTROY)));
	else if (can_be_settled(c))
		report(
		    c, HEALTH_POOL_NOT_READY, KIND(CREATING),
		    "its creation has not finished although all its ranks run; it cannot finish if "
		    "it was interrupted before most of its service replicas existed",
		    NULL,
		    FIX(DESTROY_POOL,
			"unless the command that creates it still runs, destroy the unfinished "
			"pool {pool}: " HARM_POOL_DESTROY));
	else
		report(
		    c, HEALTH_POOL_NOT_READY, KIND(CREATING), "its creation has not finished", NULL,
		    FIXES(STEP(WAIT, "wait, and start its ranks if they are down"),
			  STEP(DESTROY_POOL, "If pool {pool} is not needed: " HARM_POOL_DESTROY)));
}

static void
check_restored(const struct pool_check *c)
{
	if (c->pool->history != NULL && c->pool->history->restored)
		report(
		    c, HEALTH_POOL_UNCHECKED, KIND(RESTORED),
		    "its record was restored or imported, so a rank whose storage was set back "
		    "to a "
		    "snapshot or a copy is not noticed, and would serve outdated data",
		    NULL,
		    FIXES(
			STEP(INSPECT, "if a host was set back, keep clients away and see "
				      "\"Storage from an older copy\" in docs/repair.md"),
			STEP(
			    ACKNOWLEDGE_POOL,
			    "Only if all ranks have their newest storage: " RUN_POOL_ACKNOWLEDGE)));
}

/* Clients find a pool by the label in its record. */
static void
check_label(const struct pool_check *c)
{
	const char *own = c->pool->status->label;
	char        summary[HEALTH_TEXT_SIZE];

	if (str_empty(own) || str_eq(own, c->pool->label) || c->pool->is_locked)
		return;
	(void)snprintf(summary, sizeof(summary),
		       "the pool's own label is %s, so clients that name it may reach another pool",
		       own);
	report_finding(
	    c, HEALTH_POOL_LABEL_MISMATCH,
	    (struct health_finding){
		.summary = summary,
		.object  = own,
		.fix = FIX(IMPORT_POOL, "list it with its own label: " RUN_POOL_IMPORT_POOL_UUID)});
}

/* Without redundancy an exclusion rebuilds nothing, so waiting for a failed rank is a valid choice. */
static void
check_self_heal(const struct pool_check *c)
{
	const Health__PoolStatus *status = c->pool->status;
	bool waits_by_choice = status->has_rd_fac && status->rd_fac == 0 && !status->excludes;

	if (status->self_heal_off && !c->pool->policy_overridden && !waits_by_choice)
		report(
		    c, HEALTH_SELF_HEAL_DISABLED, KIND(NO_SELF_HEAL),
		    "the pool property self_heal lacks exclude or rebuild, so the pool does not "
		    "recover from a failed rank by itself",
		    NULL,
		    rank_set_empty(&c->loss.down)
			? FIX(SET_SELF_HEAL, RUN_POOL_SET_PROP_SELF_HEAL)
			: FIXES(STEP(INSPECT, "first bring back the pool's ranks that are down"),
				STEP(SET_SELF_HEAL, "Only afterwards, or if the pool is to exclude "
						    "them: " HARM_POOL_SET_PROP_SELF_HEAL)));
	if (status->reintegration == HEALTH__POOL_STATUS__REINTEGRATION__NO_DATA_SYNC)
		report(
		    c, HEALTH_SELF_HEAL_DISABLED, KIND(NO_DATA_SYNC),
		    "the pool property reintegration is no_data_sync, so the pool is read-only and "
		    "never rebuilds",
		    NULL,
		    FIX(SET_REINTEGRATION,
			"once its ranks are back in the pool: " RUN_POOL_SET_PROP_REINTEGRATION
			"; " RUN_POOL_REBUILD_START HEALTH_REPEAT_CLAUSE));
}

static bool
is_timed_out(const Health__Host *host)
{
	return host->contact == HEALTH__HOST__CONTACT__UNREACHABLE &&
	       host->failure == HEALTH__HOST__FAILURE__TIMED_OUT;
}

/*
 * The engine that leads a pool has its server check each new client, and waits for that without a
 * limit. The pool then answers nobody, so any of its service ranks may be the leader.
 */
static void
check_leader(const struct pool_check *c)
{
	_cleanup_(rank_set_fini) struct rank_set hung   = RANK_SET_INIT;
	const Health__PoolStatus                *status = c->pool->status;

	if (status != NULL && (status->single_copy || !status->has_leader))
		return;
	rank_set_foreach(&c->loss.service_down, number)
	{
		const Health__Rank *rank = health_find_rank(c->run, (uint32_t)number);

		if (rank != NULL && str_eq(rank->state, "joined") &&
		    (status != NULL ? status->leader == rank->rank : !c->pool->not_asked) &&
		    !rank_set_has(&c->run->maintained_ranks, rank->rank) &&
		    is_timed_out(health_rank_host(c->run, rank)))
			health_note_error(c->run, rank_set_add(&hung, rank->rank));
	}
	if (rank_set_empty(&hung))
		return;
	report(c, HEALTH_POOL_UNAVAILABLE, KIND(LEADER_HUNG),
	       status != NULL
		   ? "the server of the pool's leader does not answer; while it hangs, "
		     "no new client can connect"
		   : "neither the pool nor the servers of these service ranks answer; while "
		     "the server of its leader hangs, no new client can connect",
	       &hung,
	       FIXES(STEP(INSPECT, "check the hosts {rank_hosts} and their network"),
		     STEP(RESTART_SERVER, "If only the server hangs, " HEALTH_FIX_RESTART)));
}

static void
check_pool(struct pool_check *c)
{
	const Health__PoolStatus *status = c->pool->status;

	if (c->pool->missing) {
		report(
		    c, HEALTH_POOL_MISSING, KIND(ONLY),
		    "the system database lists the pool, but no engine has it", NULL,
		    FIXES(
			STEP(MOUNT_STORAGE,
			     "check that the ranks have their newest storage: not a snapshot, "
			     "and not with the pool in daos_sys/outdated-*"),
			STEP(DESTROY_POOL,
			     "Only if pool {pool} was destroyed after the restored backup, or its "
			     "storage is lost for good, remove its record: " HARM_POOL_DESTROY)));
		return;
	}
	if (!str_eq(c->pool->state, "Ready")) {
		if (!c->pool->in_progress)
			report_unfinished(c);
		return;
	}
	check_restored(c);
	health_check_closed_containers(c->run, c->pool);
	health_check_data_risks(c->run, c->pool);
	if (status == NULL && health_check_pool_start(c->run, c->pool, &c->loss))
		return;
	health_check_pool_storage(c->run, c->pool, &c->loss);
	health_check_awaited(c->run, c->pool, &c->loss);
	if (!check_service(c))
		return;
	check_leader(c);
	health_check_failed_drain(c->run, c->pool);
	if (status == NULL) {
		health_check_missing_answers(c->run, c->pool, &c->loss);
		return;
	}
	check_label(c);
	check_availability(c);
	check_targets(c);
	health_check_extension(c->run, c->pool);
	health_check_upgrade(c->run, c->pool);
	health_check_rebuild(c->run, c->pool, &c->loss);
	health_check_default_class(c->run, c->pool);
	check_self_heal(c);
	health_check_incremental(c->run, c->pool);
	for (size_t i = 0; i < status->n_tiers; i++)
		check_tier(c, status->tiers[i]);
	health_check_missing_answers(c->run, c->pool, &c->loss);
}

static void
report_unlisted(struct health_run *run, const Health__UnlistedPool *unlisted)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	Health__Pool                             pool  = HEALTH__POOL__INIT;

	pool.uuid = unlisted->uuid;
	if (rank_set_parse(&ranks, unlisted->ranks, NULL) < 0) {
		health_note_error(run, -EBADMSG);
		return;
	}
	report(&(struct pool_check){.run = run, .pool = &pool}, HEALTH_POOL_UNLISTED, KIND(ONLY),
	       "engines hold this pool, but the system database does not list it", &ranks,
	       FIX(IMPORT_POOL, "list it again: " RUN_POOL_IMPORT));
}

void
health_check_pools(struct health_run *run)
{
	if (run->facts->checker_enabled)
		return;
	for (size_t i = 0; i < run->facts->n_pools; i++) {
		struct pool_check c = {
		    .run = run, .pool = run->facts->pools[i], .first_item = run->items.n};

		health_pool_loss_init(&c.loss, run, c.pool, NULL);
		check_pool(&c);
		health_pool_loss_fini(&c.loss);
	}
	for (size_t i = 0; i < run->facts->n_unlisted_pools; i++)
		report_unlisted(run, run->facts->unlisted_pools[i]);
}
