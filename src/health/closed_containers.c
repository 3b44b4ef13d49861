/*
 * Upstream's engine closes a container that has lost more fault domains than its rd_fac. The data is
 * still on the excluded ranks, until an ordinary reintegration erases them.
 */
#include "health/closed_containers.h"

#include <assert.h>
#include <stdio.h>
#include <time.h>

#include "common/escape.h"
#include "common/name_list.h"
#include "common/uuid.h"
#include "health/health_private.h"
#include "health/rank_sets.h"

#define ACKNOWLEDGE RUN_POOL_ACKNOWLEDGE
#define CHECK_EACH  "check each container on a client: " RUN_INSPECT_CONTAINERS
#define RESTORE_OR_DESTROY                                                                         \
	"restore or destroy each container that is closed in: " RUN_INSPECT_CONTAINERS             \
	"; then: " ACKNOWLEDGE
#define REOPEN     HEALTH_REOPEN_WITH(RUN_POOL_KEEP_DATA)
#define FLAG_ALONE "Setting status:healthy alone returns wrong bytes"
#define STEP_REOPEN_IF_CLOSED                                                                      \
	STEP(REOPEN_CONTAINERS,                                                                    \
	     CHECK_EACH ". If one is closed, these ranks may have its only copy: " REOPEN)

bool
health_exceeds_redundancy(const Health__Pool *pool, const struct health_pool_loss *loss)
{
	const Health__PoolStatus *status = pool->status;

	if (status == NULL)
		return false; /* not known */
	if (status->single_copy)
		return false; /* the embedded engine closes no container */
	if (!status->has_rd_fac)
		return false; /* not known */
	return loss->failed_domains > loss->tolerated_domains;
}

enum health_erasure_risk
health_erasure_risk_of(struct health_run *run, enum health_erasing_step step,
		       const Health__Pool *pool, const struct rank_set *ranks, struct fault *f)
{
	_cleanup_(health_erasure_verdict_fini) struct health_erasure_verdict v    = {0};
	_cleanup_(health_pool_loss_fini) struct health_pool_loss             loss = {0};
	const struct health_domain_view                                      view = {run, pool};
	const struct health_erasure x = {step, pool, ranks, &loss.down, health_domain_in_view,
					 &view};

	if (pool->status != NULL && pool->status->degraded)
		health_pool_loss_init(&loss, run, pool, NULL);
	health_note_error(run, health_judge_erasure(&x, &v));
	if (f != NULL && v.risk >= HEALTH_ERASURE_PREMATURE)
		(void)health_refuse_erasure(&x, &v, f);
	return v.risk;
}

bool
health_may_have_last_copies(struct health_run *run, const Health__Pool *pool,
			    const struct rank_set *ranks)
{
	return health_erasure_risk_of(run, HEALTH_BY_FORMAT, pool, ranks, NULL) >=
	       HEALTH_ERASURE_PREMATURE;
}

struct health_fix
health_fix_for_last_copies(void)
{
	return FIX(REOPEN_CONTAINERS,
		   "an ordinary reintegration erases these ranks, which may have the only "
		   "copy of some data: " REOPEN);
}

/* The servers cannot see whether a container has less redundancy than its pool. */
struct health_fix
health_fix_for_excluded(const Health__Pool *pool, bool ranks_run)
{
	assert(pool->status != NULL);
	if (ranks_run && pool->status->single_copy)
		return FIX(REINTEGRATE, "the ranks run, but the pool has excluded "
					"them: " RUN_POOL_REINTEGRATE_RANKS);
	if (ranks_run)
		return FIXES(STEP_REOPEN_IF_CLOSED,
			     STEP(REINTEGRATE, "Otherwise: " RUN_POOL_REINTEGRATE_RANKS));
	if (pool->status->single_copy)
		return FIX(REINTEGRATE, "once the ranks are joined: " RUN_POOL_REINTEGRATE_RANKS);
	return FIXES(
	    STEP_REOPEN_IF_CLOSED,
	    STEP(REINTEGRATE, "Otherwise, once the ranks are joined: " RUN_POOL_REINTEGRATE_RANKS));
}

/* ---- the failures in a pool's history ---- */

static const char *
excluded_ranks(const Health__Pool *pool)
{
	if (pool->status != NULL)
		return pool->status->disabled_ranks;
	return pool->history != NULL ? pool->history->excluded_ranks : "";
}

/* Whether each of the ranks that has targets out has them out only because of a drive. */
static bool
is_due_to_drives(struct health_run *run, const Health__Pool *pool, const struct rank_set *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set excluded = RANK_SET_INIT;

	health_note_error(run, health_ranks_among(excluded_ranks(pool), ranks, &excluded));
	rank_set_foreach(&excluded, rank)
	{
		if (pool->status == NULL ||
		    health_exclusion_cause(run, pool->status, (uint32_t)rank) ==
			HEALTH_EXCLUDED_OTHERWISE)
			return false;
	}
	return !rank_set_empty(&excluded);
}

/* Whether ranks that are back have kept their data is not known. */
static struct health_fix
fix_for_failure(enum health_check check, bool still_excluded)
{
	if (!still_excluded)
		return FIXES(
		    STEP(INSPECT, "if the ranks came back by \"Reopen closed containers\" in "
				  "docs/repair.md, finish that procedure" HEALTH_REPEAT_CLAUSE),
		    STEP(ACKNOWLEDGE_POOL,
			 "If an ordinary reintegration has erased them, " RESTORE_OR_DESTROY
			 ". " FLAG_ALONE));
	if (check == HEALTH_POOL_RD_FAC_EXCEEDED)
		return FIXES(
		    STEP(REOPEN_CONTAINERS,
			 "these ranks may have the only copy, and an ordinary reintegration "
			 "erases it: " REOPEN ". " FLAG_ALONE),
		    STEP(ACKNOWLEDGE_POOL,
			 "Only if their storage is gone for good, " RESTORE_OR_DESTROY));
	return FIXES(STEP_REOPEN_IF_CLOSED, STEP(ACKNOWLEDGE_POOL, "Otherwise: " ACKNOWLEDGE));
}

void
health_add_pool_failure(struct health_run *run, enum health_check check,
			const Health__PoolFailure *failure, struct health_finding finding)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	time_t                                   time  = (time_t)(failure->time_ms / 1000);
	char                                     summary[2 * HEALTH_TEXT_SIZE], when[32] = "";
	struct tm                                utc;

	if (rank_set_parse(&ranks, failure->ranks, NULL) < 0)
		health_note_error(run, -EBADMSG);
	if (gmtime_r(&time, &utc) != NULL)
		(void)strftime(when, sizeof(when), "%FT%TZ", &utc);
	(void)snprintf(summary, sizeof(summary), "%s (noticed at %s)", finding.summary, when);
	finding.summary = summary;
	finding.ranks   = &ranks;
	finding.object  = when;
	health_add(run, check, finding);
}

static void
report_failure(struct health_run *run, const Health__Pool *pool, enum health_check check,
	       const Health__PoolFailure *failure, const char *what)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	struct health_fix                        fix;

	if (rank_set_parse(&ranks, failure->ranks, NULL) < 0)
		health_note_error(run, -EBADMSG);
	fix = fix_for_failure(check, health_ranks_overlap(run, excluded_ranks(pool), &ranks));
	if (is_due_to_drives(run, pool, &ranks))
		fix =
		    FIXES(STEP(INSPECT, CHECK_EACH),
			  STEP(ACKNOWLEDGE_POOL,
			       "If one is closed and the drive is lost for good, restore or "
			       "destroy that container. Afterwards, or if none is: " ACKNOWLEDGE));
	health_add_pool_failure(run, check, failure,
				(struct health_finding){.summary = what, .fix = fix, .pool = pool});
}

/* Whether the domains were too few for the default class even with those that have failed. */
static bool
may_have_lost_shards(struct health_run *run, const Health__Pool *pool,
		     const Health__PoolFailure *failure)
{
	_cleanup_(rank_set_fini) struct rank_set failed = RANK_SET_INIT;
	struct health_class_shortage             s;

	return rank_set_parse(&failed, failure->ranks, NULL) == 0 &&
	       health_class_would_be_short(run, pool, &failed, &s) &&
	       s.remaining + failure->domains < s.class.width;
}

void
health_check_closed_containers(struct health_run *run, const Health__Pool *pool)
{
	const Health__PoolHistory *history = pool->history;
	char                       what[HEALTH_TEXT_SIZE];

	if (history == NULL)
		return;
	if (history->exceeded != NULL) {
		(void)snprintf(
		    what, sizeof(what),
		    "%u fault domain%s excluded before a rebuild and the pool tolerates %u, "
		    "so containers with its rd_fac were closed",
		    history->exceeded->domains, history->exceeded->domains == 1 ? " was" : "s were",
		    history->exceeded->rd_fac);
		report_failure(run, pool, HEALTH_POOL_RD_FAC_EXCEEDED, history->exceeded, what);
		return; /* its fix covers the others */
	}
	if (history->tolerated != NULL) {
		(void)snprintf(
		    what, sizeof(what),
		    "the exclusion of these ranks was within the pool's rd_fac, but a container "
		    "with an rd_fac below %u, if there is one, was closed%s",
		    history->tolerated->domains,
		    may_have_lost_shards(run, pool, history->tolerated)
			? "; files of the default class had too few fault domains, and may read "
			  "wrong without an error"
			: "");
		report_failure(run, pool, HEALTH_CONTAINERS_UNCHECKED, history->tolerated, what);
	}
	if (history->unseen != NULL)
		report_failure(run, pool, HEALTH_CONTAINERS_UNCHECKED, history->unseen,
			       "these ranks left the pool unobserved; unless they were drained, "
			       "containers may be closed");
}

/* ---- before a reintegration ---- */

/* Returns whether it has added a line. */
static bool
add_loss(struct health_run *run, const Health__Pool *pool, const struct rank_set *ranks,
	 struct strbuf *why)
{
	_cleanup_(rank_set_fini) struct rank_set excluded = RANK_SET_INIT;
	_cleanup_(freep) char                   *text     = NULL;

	if (health_erasure_risk_of(run, HEALTH_BY_REINTEGRATION, pool, ranks, NULL) <
	    HEALTH_ERASURE_PREMATURE)
		return false;
	health_note_error(run, health_ranks_among(excluded_ranks(pool), ranks, &excluded));
	text = rank_set_text(&excluded);
	if (text == NULL)
		health_note_error(run, -ENOMEM);
	else
		escape_addf(why,
			    "Pool %s has excluded more than its rd_fac allows: ranks %s may have "
			    "the only copy of some data.\n",
			    health_pool_name(pool), text);
	return true;
}

static void
add_skips(struct health_run *run, const Health__Pool *pool, const struct rank_set *ranks,
	  struct strbuf *why)
{
	uint32_t          leader = pool->status != NULL ? pool->status->leader : 0;
	struct rank_range range  = {leader, leader};

	if (pool->status != NULL && rank_set_has(ranks, leader) &&
	    health_ranks_overlap(run, pool->status->disabled_ranks,
				 &(struct rank_set){&range, 1, 1}) &&
	    health_exclusion_cause(run, pool->status, leader) == HEALTH_EXCLUDED_OTHERWISE &&
	    health_return_verdict(run->facts, pool, leader) != HEALTH_GATE_GO)
		escape_addf(why,
			    "Rank %u leads pool %s, and its uncorrected engine can lose data in "
			    "this reintegration. To avoid that, see \"Skipped objects\" in "
			    "docs/engine-faults.md.\n",
			    leader, health_pool_name(pool));
}

bool
health_pool_is_named(const Health__Pool *pool, const char *name)
{
	struct uuid uuid;

	return name == NULL || str_eq(name, pool->label) ||
	       str_eq(uuid_read(name, &uuid) == 0 ? uuid.s : name, pool->uuid);
}

int
health_reintegration_losses(const Health__SystemFacts *facts, const char *pool,
			    const struct rank_set *ranks, struct strbuf *why)
{
	_cleanup_(health_report_fini) struct health_report unused = {0};
	struct health_run                                  run;
	const char                                        *harmed = NULL;
	int                                                r      = health_run_init(&run, facts);

	if (r < 0)
		return r;
	for (size_t i = 0; !facts->refuses_harm && i < facts->n_pools; i++)
		if (health_pool_is_named(facts->pools[i], pool) &&
		    add_loss(&run, facts->pools[i], ranks, why))
			harmed = harmed == NULL ? health_pool_name(facts->pools[i]) : "POOL";
	if (harmed != NULL)
		escape_addf(why,
			    "This reintegration erases the ranks, and so destroys that data of "
			    "closed containers. To keep it, " HEALTH_REOPEN_WITH(
				CMD("dmg pool reintegrate " ARG " --keep-data")) "\n",
			    harmed);
	for (size_t i = 0; i < facts->n_pools; i++)
		if (health_pool_is_named(facts->pools[i], pool))
			add_skips(&run, facts->pools[i], ranks, why);
	return health_run_finish(&run, &unused);
}

int
health_erasure_doubts(const Health__SystemFacts *facts, enum health_erasing_step step,
		      const char *pool, const struct rank_set *ranks, const char *joint,
		      struct strbuf *out)
{
	_cleanup_(health_report_fini) struct health_report unused = {0};
	_cleanup_(name_list_fini) struct name_list         pools  = {0};
	struct health_run                                  run;
	int                                                r = health_run_init(&run, facts);

	if (r < 0)
		return r;
	for (size_t i = 0; i < facts->n_pools; i++)
		if (health_pool_is_named(facts->pools[i], pool) &&
		    health_erasure_risk_of(&run, step, facts->pools[i], ranks, NULL) ==
			HEALTH_ERASURE_UNCHECKED)
			name_list_add(&pools, health_pool_name(facts->pools[i]));
	health_note_erasure(step, &pools, joint, out);
	health_note_error(&run, strbuf_error(out));
	return health_run_finish(&run, &unused);
}
