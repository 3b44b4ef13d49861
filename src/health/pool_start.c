/*
 * Reports a pool that does not answer because engines could not start it. pool_storage.c reports
 * the ranks that a pool misses while it answers.
 */
#include <stdio.h>
#include <string.h>

#include "common/der.h"
#include "common/engine_faults.h"
#include "health/health_private.h"

#define RESTART_ALL                                                                                \
	"An engine tries again only at its start, so afterwards restart all engines, which "       \
	"pauses "                                                                                  \
	"all pools: " HARM_STOP_SYSTEM "; then: " RUN_START_WAIT

void
health_add_start_errors(const Health__Pool *pool, char summary[HEALTH_TEXT_SIZE])
{
	for (size_t i = 0; !str_empty(pool->ranks_not_started) && i < pool->n_start_errors; i++) {
		size_t len = strlen(summary);
		char   error[160];

		(void)snprintf(summary + len, HEALTH_TEXT_SIZE - len, "%s%s", i == 0 ? ": " : "; ",
			       der_format(pool->start_errors[i], error, sizeof(error)));
	}
}

static bool
has_start_error(const Health__Pool *pool, int32_t error)
{
	for (size_t i = 0; i < pool->n_start_errors; i++)
		if (pool->start_errors[i] == error)
			return true;
	return false;
}

static void
report(struct health_run *run, const Health__Pool *pool, const struct rank_set *ranks,
       const char *summary)
{
	struct health_fix fix = FIXES(
	    STEP(INSPECT, "keep the storage as it is, and remove the cause; the engine logs on "
			  "{rank_hosts} name it before \"failed to start pool\""),
	    STEP(STOP_RANKS, RESTART_ALL));

	/*
	 * Upstream's engine misreads the checksum in the headers that DAOS 2.6 wrote
	 * (DEFECT_OLD_HEADERS).
	 */
	if (has_start_error(pool, -DER_CSUM))
		fix.steps[0].text =
		    "keep the storage as it is. If the pool comes from DAOS 2.6, the engines need "
		    "their corrections; follow \"Pools of DAOS 2.6\" in docs/engine-faults.md, and "
		    "then run " RUN_REEXEC " on each host. Otherwise the engine logs on "
		    "{rank_hosts} name the cause before \"failed to start pool\"";
	health_add(run, HEALTH_POOL_UNAVAILABLE,
		   (struct health_finding){.summary = summary,
					   .fix     = fix,
					   .pool    = pool,
					   .ranks   = ranks,
					   .kind    = HEALTH_KIND_NOT_STARTED,
					   .effect  = HEALTH_EFFECT_WITHOUT_CAUSE});
}

/* A rank that the pool has excluded can fail to start it, and that does not keep it from answering. */
static bool
stops_service(const Health__Pool *pool, const struct rank_set *failed)
{
	size_t n = 0;

	for (size_t i = 0; i < pool->n_service_ranks; i++)
		n += rank_set_has(failed, pool->service_ranks[i]);
	return n > (pool->not_asked ? (pool->n_service_ranks - 1) / 2 : 0);
}

/*
 * Upstream's engine has these answers only for a pool or a service that it could not start. They
 * are all that is known under upstream's server. The embedded engine means another thing by them.
 */
static bool
find_refusing_ranks(struct health_run *run, const Health__Pool *pool,
		    const struct health_pool_loss *loss, struct rank_set *ret)
{
	if (strstr(pool->error, "DER_NO_SERVICE") == NULL &&
	    strstr(pool->error, "DER_DF_INCOMPT") == NULL)
		return false;
	for (size_t i = 0; i < pool->n_service_ranks; i++) {
		const Health__Rank   *rank   = health_find_rank(run, pool->service_ranks[i]);
		const Health__Engine *engine = rank != NULL ? health_rank_engine(run, rank) : NULL;

		if (engine != NULL && engine->version != NULL &&
		    str_eq(engine->version->text, ENGINE_VERSION_EMBEDDED))
			return false;
		if (!rank_set_has(&loss->service_down, pool->service_ranks[i]))
			health_note_error(run, rank_set_add(ret, pool->service_ranks[i]));
	}
	return loss->service_has_quorum;
}

bool
health_check_pool_start(struct health_run *run, const Health__Pool *pool,
			const struct health_pool_loss *loss)
{
	_cleanup_(rank_set_fini) struct rank_set failed = RANK_SET_INIT, refusing = RANK_SET_INIT;
	char summary[HEALTH_TEXT_SIZE] = "the engines of these ranks could not start the pool";

	if (rank_set_parse(&failed, pool->ranks_not_started, NULL) < 0) {
		health_note_error(run, -EBADMSG);
		return false;
	}
	if (stops_service(pool, &failed)) {
		health_add_start_errors(pool, summary);
		report(run, pool, &failed, summary);
		return true;
	}
	if (!find_refusing_ranks(run, pool, loss, &refusing))
		return false;
	(void)marks_snprintf(summary, sizeof(summary),
			     "at least one of these ranks could not start the pool, and answers %s",
			     pool->error);
	report(run, pool, &refusing, summary);
	return true;
}
