/* Reports what a pool has not answered, with the cause if that is known. */
#include "health/health_private.h"
#include "health/pool_fixes.h"

#define KIND(name) HEALTH_KIND_##name
#define FIX_RESTART_ALL                                                                            \
	"restart all engines, which pauses all pools: " HARM_STOP_SYSTEM "; then: " RUN_START_WAIT

struct answer_check {
	struct health_run             *run;
	const Health__Pool            *pool;
	const struct health_pool_loss *loss;
};

static void
report(const struct answer_check *c, enum health_check check, enum health_kind kind,
       const char *summary, const struct rank_set *ranks, struct health_fix fix)
{
	health_add(
	    c->run, check,
	    (struct health_finding){
		.pool = c->pool, .summary = summary, .fix = fix, .ranks = ranks, .kind = kind});
}

static void
report_unchecked(const struct answer_check *c, enum health_kind kind, const char *what)
{
	char summary[HEALTH_TEXT_SIZE];

	(void)marks_snprintf(summary, sizeof(summary), "%s not checked: %s", what,
			     str_empty(c->pool->error) ? "no recent answer" : c->pool->error);
	report(c, HEALTH_POOL_UNCHECKED, kind, summary, NULL, FIX(INSPECT, RUN_POOL_QUERY));
}

/* Without the pool's map, any rank that is recorded as joined may be the one that it waits for. */
static bool
is_silent_while_ranks_run(const struct answer_check *c)
{
	if (!c->pool->silent || !rank_set_empty(&c->loss->service_down))
		return false;
	for (size_t i = 0; c->pool->status == NULL && i < c->run->facts->n_ranks; i++) {
		const Health__Rank *rank = c->run->facts->ranks[i];

		if ((str_eq(rank->state, "joined") || str_eq(rank->state, "unresponsive")) &&
		    health_rank_host(c->run, rank)->contact == HEALTH__HOST__CONTACT__UNREACHABLE)
			return false;
	}
	return true;
}

/* An engine keeps late replies until it exits, and any engine may have them. */
static void
report_silent(const struct answer_check *c)
{
	report(c, HEALTH_POOL_UNAVAILABLE, KIND(POOL_SILENT),
	       "the pool has stopped answering although its ranks run, so clients may hang too",
	       NULL,
	       FIXES(STEP(INSPECT, "check the fabric between the servers"),
		     STEP(STOP_RANKS, "If it works, " FIX_RESTART_ALL)));
}

/*
 * A client that waits for a held rank locks the pool, so its map is often not known in a hold. The
 * leader overrides the self_heal of a pool that has such a rank.
 */
static void
find_held_ranks(const struct answer_check *c, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set excluded = RANK_SET_INIT;

	if (c->pool->history != NULL &&
	    rank_set_parse(&excluded, c->pool->history->excluded_ranks, NULL) < 0)
		health_note_error(c->run, -EBADMSG);
	rank_set_foreach(&c->run->held_ranks, number)
	{
		uint32_t rank = (uint32_t)number;
		bool     uses = rank_set_has(&c->loss->service_down, rank) ||
			    (c->pool->policy_overridden && !rank_set_has(&excluded, rank));

		if (uses && health_rank_is_held(c->run, rank) &&
		    !health_rank_is_up(c->run, health_find_rank(c->run, rank)))
			health_note_error(c->run, rank_set_add(ret, rank));
	}
}

static void
report_unanswered(const struct answer_check *c)
{
	_cleanup_(rank_set_fini) struct rank_set needed = RANK_SET_INIT, held = RANK_SET_INIT;

	if (!c->pool->not_asked)
		health_find_needed_ranks(c->run, c->pool, &needed);
	find_held_ranks(c, &held);
	if (rank_set_empty(&needed) && is_silent_while_ranks_run(c))
		report_silent(c);
	else if (rank_set_empty(&needed) && !rank_set_empty(&held))
		report(c, HEALTH_POOL_HELD, KIND(RANKS_DOWN),
		       HELD_TEXT "; targets and space were not checked", &held, FIX_EXIT);
	else if (rank_set_empty(&needed))
		report_unchecked(c, KIND(STATUS_UNKNOWN), "targets and space were");
	else
		report(
		    c, HEALTH_POOL_UNAVAILABLE, KIND(LAST_COPIES),
		    "the pool does not answer, and was degraded before these ranks went down, so "
		    "they may hold the last copies of its data",
		    &needed, FIX_NEEDED);
}

/* A space query waits for every rank of the pool's group. */
static bool
cannot_report_space(const struct answer_check *c)
{
	return !rank_set_empty(&c->loss->down) || !rank_set_empty(&c->loss->no_shard) ||
	       health_rebuild_is_delayed(c->run, c->pool);
}

/*
 * Upstream's pool service sends its map to a restarted rank only after it has handled all queued
 * deaths, also those of ranks outside the pool. Without `exclude` it never does. Each connect and
 * each space query then fails with DER_GRPVER and is repeated. The way out is safe only while all
 * ranks of the pool run. See DEFECT_QUEUED_DEATHS.
 */
static bool
may_withhold_map(const struct answer_check *c)
{
	const Health__PoolStatus *status = c->pool->status;

	if (status->single_copy || c->pool->policy_overridden)
		return false;
	if (!status->self_heal_off || status->excludes)
		return false;
	return rank_set_empty(&c->loss->down) && !str_empty(c->pool->error);
}

static bool
has_unjoined_rank(const struct health_run *run)
{
	for (size_t i = 0; i < run->facts->n_ranks; i++)
		if (!str_eq(run->facts->ranks[i]->state, "joined"))
			return true;
	return false;
}

static void
report_missing_space(const struct answer_check *c)
{
	if (!may_withhold_map(c) && is_silent_while_ranks_run(c))
		report_silent(c);
	else if (!may_withhold_map(c))
		report_unchecked(c, KIND(SPACE_UNKNOWN), "the space was");
	else if (has_unjoined_rank(c->run))
		report(c, HEALTH_POOL_UNAVAILABLE, KIND(MAP_WITHHELD),
		       "new clients cannot connect: its self_heal lacks exclude, so it does not "
		       "serve a restarted rank while another rank is dead",
		       NULL,
		       FIXES(STEP(SET_SELF_HEAL, "while all its ranks run, " FIX_EXCLUDE_BRIEFLY)));
	else if (is_silent_while_ranks_run(c))
		report(c, HEALTH_POOL_UNAVAILABLE, KIND(MAP_WITHHELD),
		       "the pool has stopped answering, and its self_heal lacks exclude", NULL,
		       FIXES(STEP(SET_SELF_HEAL, "while all its ranks run, " FIX_EXCLUDE_BRIEFLY),
			     STEP(STOP_RANKS, "If that does not help, " FIX_RESTART_ALL)));
	else /* The dead rank may have been removed from the system, or the pool may be slow. */
		report(c, HEALTH_POOL_UNCHECKED, KIND(SPACE_UNKNOWN),
		       "the space was not checked, and the pool's self_heal lacks exclude", NULL,
		       FIXES(STEP(INSPECT, RUN_POOL_QUERY),
			     STEP(SET_SELF_HEAL,
				  "If that hangs while all its ranks run, " FIX_EXCLUDE_BRIEFLY)));
}

void
health_check_missing_answers(struct health_run *run, const Health__Pool *pool,
			     const struct health_pool_loss *loss)
{
	const struct answer_check c = {run, pool, loss};

	if (pool->in_progress)
		return; /* its first probe has not ended */
	if (pool->status == NULL)
		report_unanswered(&c);
	else if (pool->status->n_tiers == 0 && !cannot_report_space(&c))
		report_missing_space(&c);
	else if (!pool->status->has_rd_fac && !pool->status->single_copy)
		report_unchecked(&c, KIND(RD_FAC_UNKNOWN), "the redundancy was");
}
