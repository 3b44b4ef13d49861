/* Whether hosts can be drained, and how far the pools have come. */
#include "maintenance/planned.h"

#include <assert.h>
#include <stdio.h>

#include "health/pool_space.h"
#include "health/rank_sets.h"
#include "maintenance/drain.h"
#include "maintenance/steps.h"
#include "maintenance/stop_private.h"

#define CANNOT_MOVE "the embedded engine cannot move the values of these ranks"
#define REFUSED     "STOP_POOL_DRAIN"
/* For the fullest target. It is below POOL_FULL, because the data that moves spreads unevenly too. */
#define DRAINED_PERCENT_MAX 90

/* ---- draining ---- */

static void
refuse(struct health_run *run, const Health__Pool *pool, const struct rank_set *ranks,
       const char *summary, struct health_fix fix)
{
	health_add_reason(
	    run, REFUSED,
	    (struct health_finding){.summary = summary, .fix = fix, .pool = pool, .ranks = ranks});
}

/* The targets in use on these ranks, all of which the pool uses. */
static size_t
count_targets(const Health__PoolStatus *status, const struct rank_set *ranks)
{
	size_t per_rank = MAX(health_targets_per_rank(status), 1U);
	size_t count    = per_rank * rank_set_count(ranks);

	for (size_t i = 0; i < status->n_partial_targets; i++) {
		_cleanup_(rank_set_fini) struct rank_set out  = RANK_SET_INIT;
		uint32_t                                 rank = status->partial_targets[i]->rank;

		if (rank_set_has(ranks, rank) && health_out_targets(status, rank, &out) == 0)
			count -= rank_set_count(&out);
	}
	return count;
}

static bool
fits(const Health__PoolStatus *status, size_t before, size_t after)
{
	for (size_t i = 0; i < status->n_tiers; i++) {
		const Health__PoolTier *tier = status->tiers[i];

		if (tier->total_bytes == 0)
			continue;
		if (after == 0 ||
		    health_tier_future_percent(status, tier, (double)before / (double)after) >=
			DRAINED_PERCENT_MAX)
			return false;
	}
	return true;
}

static size_t
needed_domains(const Health__PoolStatus *status)
{
	return status->single_copy ? 1 : (size_t)status->rd_fac + 1;
}

void
health_drain_room(struct health_run *run, const Health__PoolStatus *status, int *ret_domains,
		  int *ret_targets)
{
	_cleanup_(rank_set_fini) struct rank_set used = RANK_SET_INIT;
	size_t                                   before, lo = 0, hi;

	health_note_error(run, health_used_ranks(status, &used));
	before = hi = count_targets(status, &used);
	while (!status->single_copy && lo < hi) { /* the fewest targets that suffice */
		size_t mid = lo + (hi - lo) / 2;

		if (fits(status, before, mid))
			hi = mid;
		else
			lo = mid + 1;
	}
	*ret_targets = (int)(before - lo);
	*ret_domains = (int)health_domains_up_to(run, NULL, &used,
						 needed_domains(status) + HEALTH_STEP_HOSTS_MAX) -
		       (int)needed_domains(status);
}

static void
check_remainder(struct health_run *run, const Health__Pool *pool, const struct rank_set *leaving)
{
	_cleanup_(rank_set_fini) struct rank_set rest   = RANK_SET_INIT;
	const Health__PoolStatus                *status = pool->status;
	size_t                                   before, domains, needed = needed_domains(status);
	char                                     summary[HEALTH_TEXT_SIZE];
	const char                              *fix = "first add other ranks: " RUN_POOL_EXTEND;

	health_note_error(run, health_used_ranks(status, &rest));
	before = count_targets(status, &rest);
	health_note_error(run, health_ranks_remove(&rest, leaving));
	health_note_error(run, health_ranks_remove(&rest, &run->reserved_ranks));
	domains = health_domains_up_to(run, NULL, &rest, needed);
	if (domains >= needed)
		domains = health_domains_up_to(run, pool, &rest, needed);
	if (domains < needed) {
		(void)snprintf(summary, sizeof(summary),
			       "%zu fault domain%s would remain, and its data needs %zu", domains,
			       domains == 1 ? "" : "s", needed);
		refuse(run, pool, leaving, summary, FIX(EXTEND_POOL, fix));
	} else if (!status->single_copy && !fits(status, before, count_targets(status, &rest))) {
		refuse(run, pool, leaving, "the remaining ranks have too little space for its data",
		       FIX(EXTEND_POOL, fix));
	}
}

/* Whether ranks that the pool has excluded may have the only copy of some data. */
static bool
has_unrebuilt_data(struct health_run *run, const Health__Pool *pool, const struct rank_set *ranks,
		   const struct health_pool_loss *loss)
{
	_cleanup_(rank_set_fini) struct rank_set unrebuilt = RANK_SET_INIT;
	const Health__PoolFailure               *exceeded =
            pool->history != NULL ? pool->history->exceeded : NULL;

	assert(pool->status != NULL);
	if (exceeded != NULL && health_ranks_overlap(run, exceeded->ranks, ranks))
		return true;
	health_note_error(run, rank_set_intersect(&loss->unrebuilt, ranks, &unrebuilt));
	if (rank_set_empty(&unrebuilt))
		return false;
	if (pool->status->rebuild != HEALTH__POOL_STATUS__REBUILD__BUSY)
		return true;
	/* A running rebuild is no obstacle: the drain waits for it. */
	return health_rebuild_awaits_command(pool);
}

/* A running rank is in the pool's group also after a drain or an exclusion by command. */
static bool
needs_eviction(struct health_run *run, const Health__Pool *pool, const struct rank_set *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set disabled = RANK_SET_INIT;

	if (health_has_service_on(pool, ranks) || health_pool_uses(run, pool->status, ranks))
		return true;
	health_note_error(run, health_ranks_among(pool->status->disabled_ranks, ranks, &disabled));
	rank_set_foreach(&disabled, number)
	{
		const Health__Rank *rank = health_find_rank(run, (uint32_t)number);

		if (rank != NULL && health_rank_is_up(run, rank))
			return true;
	}
	return false;
}

static void
refuse_unanswered(struct health_run *run, const Health__Pool *pool)
{
	const char *summary =
	    pool->not_asked ? "the pool has not been asked yet" : "the pool does not answer";

	health_add_reason(run, "STOP_UNKNOWN",
			  (struct health_finding){
			      .summary = summary, .fix = FIX(INSPECT, RUN_HEALTH), .pool = pool});
}

static void
check_pool_drain(struct health_run *run, const Health__Pool *pool, const struct health_stop *stop)
{
	const struct rank_set                                   *ranks    = &stop->ranks;
	_cleanup_(rank_set_fini) struct rank_set                 leaving  = RANK_SET_INIT;
	_cleanup_(rank_set_fini) struct rank_set                 excluded = RANK_SET_INIT;
	_cleanup_(health_pool_loss_fini) struct health_pool_loss loss     = {0};
	const Health__PoolStatus                                *status   = pool->status;

	if (status == NULL) {
		if (!health_pool_avoids(run, pool, ranks))
			refuse_unanswered(run, pool);
		return;
	}
	if (status->single_copy && (health_ranks_overlap(run, status->used_ranks, ranks) ||
				    health_ranks_overlap(run, status->unavailable_ranks, ranks))) {
		refuse(
		    run, pool, ranks, CANNOT_MOVE,
		    FIX(INSPECT,
			"copy the containers to a pool on other ranks, and destroy the originals"));
		return;
	}
	if (stop->hosts != NULL && needs_eviction(run, pool, ranks) &&
	    !health_check_eviction(run, REFUSED, pool, stop))
		return;
	health_note_error(run, health_used_among(status, ranks, &leaving));
	if (!rank_set_empty(&leaving) && !health_check_data_movement(run, REFUSED, pool, stop))
		return;
	health_pool_loss_init(&loss, run, pool, NULL);
	health_note_error(run, rank_set_intersect(&loss.disabled, ranks, &excluded));
	if (has_unrebuilt_data(run, pool, rank_set_empty(&leaving) ? ranks : &excluded, &loss)) {
		refuse(run, pool, ranks, "the data of these ranks has not been rebuilt elsewhere",
		       FIX(INSPECT, "first repair the pool; see " NAME_HEALTH));
		return;
	}
	if (rank_set_empty(&leaving))
		return;
	if (!rank_set_empty(&loss.no_shard))
		refuse(run, pool, &loss.no_shard, "these ranks run without the pool's storage",
		       FIX(INSPECT, "first repair the pool; see " NAME_HEALTH));
	else if (!rank_set_empty(&loss.down))
		refuse(run, pool, &loss.down,
		       "a drain needs these ranks, which are down or in maintenance",
		       FIXES(STEP(START_RANKS, "start them"),
			     STEP(EXCLUDE_RANKS,
				  "Only if they are gone for good, which loses the data that only "
				  "they have: " HARM_EXCLUDE_RANKS "; then wait for the rebuild")));
	else if (!status->single_copy &&
		 (!status->has_rd_fac || (status->n_tiers == 0 && !stop->is_notice)))
		refuse_unanswered(run, pool);
	else
		check_remainder(run, pool, &leaving);
}

/* No command reaches a pool that the database does not list, so it can be neither held nor drained. */
void
health_check_unlisted(struct health_run *run, const char *id, const struct rank_set *ranks)
{
	for (size_t i = 0; i < run->facts->n_unlisted_pools; i++) {
		_cleanup_(rank_set_fini) struct rank_set pool_ranks = RANK_SET_INIT;
		const Health__UnlistedPool              *unlisted   = run->facts->unlisted_pools[i];
		Health__Pool                             pool       = HEALTH__POOL__INIT;

		pool.uuid = unlisted->uuid;
		health_note_error(run, health_ranks_among(unlisted->ranks, ranks, &pool_ranks));
		if (!rank_set_empty(&pool_ranks))
			health_add_reason(
			    run, id,
			    (struct health_finding){
				.summary = "these ranks store a pool that the system database does "
					   "not list",
				.fix     = FIX(
                                    INSPECT,
                                    "first list it again, as POOL_UNLISTED says in: " RUN_HEALTH),
				.pool  = &pool,
				.ranks = &pool_ranks});
	}
}

void
health_check_drain(struct health_run *run, const struct health_stop *stop)
{
	const Health__SystemFacts *facts = run->facts;
	size_t                     n     = rank_set_count(&stop->ranks), before;

	assert(stop->purpose == HEALTH_FOR_DRAIN || stop->purpose == HEALTH_FOR_REMOVAL);
	if (!health_check_hostlist(run))
		return;
	if (!health_check_known(run))
		return;
	health_note_error(run, health_ranks_remove(&run->reserved_ranks, &stop->ranks));
	for (size_t i = 0; n > 0 && i < facts->n_pools; i++)
		if (health_stop_judges(stop, facts->pools[i]))
			check_pool_drain(run, facts->pools[i], stop);
	health_check_unlisted(run, "STOP_POOL_DRAIN", &stop->ranks);
	if (stop->purpose != HEALTH_FOR_REMOVAL)
		return;
	before = run->items.n;
	health_check_quorum(run, stop);
	if (run->items.n == before && n > 0 && n == facts->n_ranks)
		health_add_reason(run, "STOP_LAST_RANKS",
				  (struct health_finding){
				      .summary = "no rank would remain",
				      .fix = FIX(INSPECT, "keep a host, or first add another")});
}

static int
judge_drain(const Health__SystemFacts *facts, const struct rank_set *ranks, bool is_notice,
	    struct health_report *ret)
{
	/* No host stops, so no pool has to evict the ranks. */
	const struct health_stop stop = {
	    .ranks = *ranks, .purpose = HEALTH_FOR_DRAIN, .is_final = true, .is_notice = is_notice};
	struct health_run run;
	int               r = health_run_init(&run, facts);

	if (r < 0)
		return r;
	health_note_error(&run, health_ranks_remove(&run.reserved_ranks, ranks));
	for (size_t i = 0; i < facts->n_pools; i++)
		if (health_stop_judges(&stop, facts->pools[i]))
			check_pool_drain(&run, facts->pools[i], &stop);
	health_check_unlisted(&run, REFUSED, ranks);
	return health_run_finish(&run, ret);
}

int
health_judge_drain(const Health__SystemFacts *facts, const struct rank_set *ranks,
		   struct health_report *ret)
{
	return judge_drain(facts, ranks, false, ret);
}

int
health_drain_harms(const Health__SystemFacts *facts, const struct rank_set *ranks,
		   struct health_report *ret)
{
	return judge_drain(facts, ranks, true, ret);
}

const char *
health_drain_refusal(const Health__Pool *pool, const struct rank_set *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set used = RANK_SET_INIT, leaving = RANK_SET_INIT;
	_cleanup_(rank_set_fini) struct rank_set holders = RANK_SET_INIT;
	const Health__PoolStatus                *status  = pool->status;

	if (status == NULL || !status->single_copy || str_eq(pool->state, "Destroying"))
		return NULL;
	if (health_ranks_among(status->used_ranks, ranks, &holders) == 0 &&
	    !rank_set_empty(&holders))
		return CANNOT_MOVE;
	if (health_used_ranks(status, &used) < 0 ||
	    health_used_among(status, ranks, &leaving) < 0 || rank_set_empty(&leaving))
		return NULL;
	return health_ranks_within(&used, &leaving)
		   ? "these ranks have the pool's last targets in use"
		   : NULL;
}

/* ---- progress ---- */

/* What keeps a pool from a goal. */
struct obstacle {
	enum health_progress progress; /* HEALTH_REACHED: nothing */
	const char          *text;
	bool                 has_rank; /* its number follows the text */
	uint32_t             rank;
	bool                 needs_reintegration; /* of that rank */
};

static struct obstacle
stalled(const char *text)
{
	return (struct obstacle){.progress = HEALTH_STALLED, .text = text};
}

static struct obstacle
blocked_at(const char *text, const struct rank_set *ranks)
{
	return (struct obstacle){HEALTH_BLOCKED, text, true, ranks->v[0].lo};
}

static struct obstacle
rebuild_obstacle(struct health_run *run, const Health__Pool *pool, const struct rank_set *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set others = RANK_SET_INIT;

	if (pool->status->rebuild != HEALTH__POOL_STATUS__REBUILD__BUSY)
		return stalled("has a rebuild that failed or was stopped");
	if (health_rebuild_awaits_command(pool))
		return (struct obstacle){.progress = HEALTH_BLOCKED,
					 .text     = "has a rebuild that its self_heal delays"};
	if (!health_rebuild_is_delayed(run, pool))
		return (struct obstacle){.progress = HEALTH_IN_PROGRESS, .text = "is rebuilding"};
	health_note_error(run, health_out_among(pool->status, &run->degraded_ranks, &others)
				   ?: health_ranks_remove(&others, ranks));
	return rank_set_empty(&others)
		   ? stalled("has not begun to take the ranks back")
		   : blocked_at("is degraded for the maintenance of rank", &others);
}

static bool
is_being_reintegrated(struct health_run *run, const struct rank_set *ranks)
{
	for (size_t i = 0; i < run->facts->n_reservations; i++)
		if (reservation_is_reintegrating(run->facts->reservations[i]) &&
		    health_ranks_overlap(run, run->facts->reservations[i]->ranks, ranks))
			return true;
	return false;
}

/* The embedded engine rebuilds nothing, and only a reservation reintegrates a rank by itself. */
static struct obstacle
degraded_obstacle(struct health_run *run, const Health__PoolStatus *status,
		  const struct health_pool_loss *loss)
{
	_cleanup_(rank_set_fini) struct rank_set excluded = RANK_SET_INIT;
	struct obstacle                          obstacle;

	if (status->single_copy)
		health_note_error(
		    run, health_ranks_among(status->unavailable_ranks, &loss->disabled, &excluded));
	for (size_t i = 0; i < run->facts->n_reservations; i++)
		if (reservation_is_for_host(run->facts->reservations[i]) &&
		    health_ranks_overlap(run, run->facts->reservations[i]->ranks, &excluded))
			return stalled("is degraded");
	if (rank_set_empty(&excluded))
		return stalled("is degraded");
	obstacle                     = blocked_at("has excluded rank", &excluded);
	obstacle.needs_reintegration = true;
	return obstacle;
}

static struct obstacle
pool_obstacle(struct health_run *run, const Health__Pool *pool, const struct rank_set *ranks,
	      enum health_goal goal)
{
	static const struct obstacle                             none   = {HEALTH_REACHED};
	_cleanup_(health_pool_loss_fini) struct health_pool_loss loss   = {0};
	const Health__PoolStatus                                *status = pool->status;
	bool                                                     whole  = goal == HEALTH_GOAL_WHOLE;
	bool                                                     uses;

	/* Ranks that have stopped list no directories, but they were drained before. */
	if (status == NULL && goal == HEALTH_GOAL_RELEASED && !health_has_service_on(pool, ranks))
		return none;
	if (status == NULL)
		return health_pool_avoids(run, pool, ranks)
			   ? none
			   : stalled(pool->not_asked ? "has not been asked yet"
						     : "does not answer");
	uses = health_pool_uses(run, status, ranks);
	if (!uses && !health_ranks_overlap(run, status->disabled_ranks, ranks))
		return none;
	health_pool_loss_init(&loss, run, pool, NULL);
	if (!rank_set_empty(&loss.no_shard) && (uses || whole))
		return blocked_at("has no usable storage on rank", &loss.no_shard);
	if (!rank_set_empty(&loss.down) && (uses || whole))
		return stalled("has ranks that are down");
	/* Such a pool looks whole as soon as it has accepted the ranks. */
	if (status->reintegration == HEALTH__POOL_STATUS__REINTEGRATION__NO_DATA_SYNC && uses &&
	    is_being_reintegrated(run, ranks))
		return (struct obstacle){
		    .progress = HEALTH_BLOCKED,
		    .text     = "moves no data, because of reintegration:no_data_sync"};
	if (health_pool_has_rebuild(status))
		return rebuild_obstacle(run, pool, ranks);
	if (status->degraded && (whole || !status->single_copy))
		return degraded_obstacle(run, status, &loss);
	if (whole && !rank_set_empty(&loss.no_replica))
		return (struct obstacle){HEALTH_STALLED, "lacks its service replica on rank", true,
					 loss.no_replica.v[0].lo};
	/* Only a space query reaches every rank. */
	if (whole && uses && status->n_tiers == 0)
		return stalled("has not reported its space");
	if (!whole && uses)
		return stalled("still uses the ranks");
	if (goal == HEALTH_GOAL_RELEASED && health_has_service_on(pool, ranks))
		return stalled("still has a service replica on the ranks");
	return none;
}

/* A rank outside `ranks` that the pool needs and that was stopped by command; NULL: none. */
static const Health__Rank *
find_stopped(struct health_run *run, const Health__Pool *pool, const struct rank_set *ranks)
{
	_cleanup_(health_pool_loss_fini) struct health_pool_loss loss = {0};
	const struct rank_set                                   *down;

	health_pool_loss_init(&loss, run, pool, NULL);
	down = loss.service_has_quorum ? &loss.down : &loss.service_down;
	for (uint64_t number = 0; rank_set_next(down, &number); number++) {
		const Health__Rank *rank = health_find_rank(run, (uint32_t)number);

		if (rank != NULL && !rank_set_has(ranks, rank->rank) &&
		    str_eq(rank->state, "stopped"))
			return rank;
	}
	return NULL;
}

static enum health_progress
report_obstacle(struct health_run *run, const Health__Pool *pool, const struct rank_set *ranks,
		struct obstacle obstacle, struct strbuf *why)
{
	const Health__Rank *stopped = find_stopped(run, pool, ranks);

	strbuf_addf(why, "pool %s ", health_pool_name(pool));
	if (stopped == NULL) {
		strbuf_add(why, obstacle.text);
		if (obstacle.has_rank)
			strbuf_addf(why, " %u", obstacle.rank);
		if (obstacle.needs_reintegration)
			strbuf_addf(why,
				    "; " MARK_FIX "once the rank is joined, take it back: " CMD(
					"dmg pool reintegrate " ARG " --ranks %u"),
				    health_pool_name(pool), obstacle.rank);
		return obstacle.progress;
	}
	strbuf_addf(why, "needs rank %u, which is stopped", stopped->rank);
	return HEALTH_BLOCKED;
}

static enum health_progress
judge_progress(struct health_run *run, const struct rank_set *ranks, enum health_goal goal,
	       struct strbuf *why)
{
	const Health__SystemFacts *facts    = run->facts;
	const Health__Pool        *building = NULL;

	if (!facts->has_database || run->leader == NULL) {
		strbuf_add(why, "the management service has no leader");
		return HEALTH_STALLED;
	}
	for (size_t i = 0; goal == HEALTH_GOAL_WHOLE && i < facts->n_ranks; i++)
		if (rank_set_has(ranks, facts->ranks[i]->rank) &&
		    !health_rank_is_up(run, facts->ranks[i])) {
			bool is_gone = health_rank_is_superseded(run, facts->ranks[i]);

			strbuf_addf(why, "rank %u does not run%s", facts->ranks[i]->rank,
				    is_gone ? ", and its host no longer has it" : "");
			return is_gone ? HEALTH_BLOCKED : HEALTH_STALLED;
		}
	for (size_t i = 0; i < facts->n_pools; i++) {
		const Health__Pool *pool = facts->pools[i];
		struct obstacle     obstacle;

		/* A new pool is whole, and no pool is created on ranks that are being drained. */
		if (!str_eq(pool->state, "Ready") || pool->in_progress)
			continue;
		obstacle = pool_obstacle(run, pool, ranks, goal);
		if (obstacle.progress == HEALTH_IN_PROGRESS)
			building = pool;
		else if (obstacle.progress != HEALTH_REACHED)
			return report_obstacle(run, pool, ranks, obstacle, why);
	}
	if (building != NULL)
		strbuf_addf(why, "pool %s is rebuilding", health_pool_name(building));
	return building != NULL ? HEALTH_IN_PROGRESS : HEALTH_REACHED;
}

int
health_progress(const Health__SystemFacts *facts, const struct rank_set *ranks,
		enum health_goal goal, struct strbuf *why)
{
	_cleanup_(health_report_fini) struct health_report unused = {0};
	struct health_run                                  run;
	enum health_progress                               progress;
	int                                                r = health_run_init(&run, facts);

	if (r < 0)
		return r;
	progress = judge_progress(&run, ranks, goal, why);
	r        = health_run_finish(&run, &unused);
	return r < 0 ? r : (int)progress;
}
