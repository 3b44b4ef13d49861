/* Checks that the running ranks of a pool have its storage and its service replicas. */
#include "health/health_private.h"

#define SHARD_MISSING                                                                              \
	"the ranks run, but the pool's storage on them is missing or could not be opened"

struct storage_check {
	struct health_run             *run;
	const Health__Pool            *pool;
	const struct health_pool_loss *loss;
	char                           shard_missing[HEALTH_TEXT_SIZE]; /* the summary */
};

static void
report_ranks(const struct storage_check *c, enum health_check check, const struct rank_set *ranks,
	     const char *summary, struct health_fix fix)
{
	rank_set_foreach(ranks, number)
	{
		const Health__Rank *rank = health_find_rank(c->run, (uint32_t)number);

		if (rank != NULL)
			health_add(c->run, check,
				   (struct health_finding){.summary = summary,
							   .fix     = fix,
							   .host = health_rank_host(c->run, rank),
							   .rank = &rank->rank,
							   .pool = c->pool});
	}
}

static void
find_md_on_ssd(const struct storage_check *c, const struct rank_set *ranks, struct rank_set *ret)
{
	rank_set_foreach(ranks, number)
	{
		const Health__Rank      *rank = health_find_rank(c->run, (uint32_t)number);
		const Health__HostFacts *host =
		    rank != NULL ? health_host_facts(health_rank_host(c->run, rank)) : NULL;

		if (host != NULL &&
		    rank_is_among(rank->rank, host->md_on_ssd_ranks, host->n_md_on_ssd_ranks))
			health_note_error(c->run, rank_set_add(ret, rank->rank));
	}
}

/* With MD-on-SSD, the engine makes the pool's directory anew from its drives at each start. */
static void
report_shards_on_drives(const struct storage_check *c, const struct rank_set *ranks)
{
	report_ranks(
	    c, HEALTH_POOL_SHARD_MISSING, ranks, c->shard_missing,
	    health_exceeds_redundancy(c->pool, c->loss)
		? FIX(INSPECT, "the pool cannot rebuild their data: bring back any rank "
			       "that is down, and keep the drives of these")
		: FIXES(STEP(INSPECT, "the pool's storage is on the drives, and no single pool can "
				      "be removed from them. First: " RUN_OK_TO_STOP),
			STEP(DISCARD_ENGINE,
			     "If all pools tolerate that, follow \"Discard the data of one "
			     "engine\" in docs/repair.md")));
}

/* Only an eviction takes a rank out of the pool's group and service. */
static void
check_storage(const struct storage_check *c)
{
	_cleanup_(rank_set_fini) struct rank_set no_replica = RANK_SET_INIT,
						 on_drives = RANK_SET_INIT, on_scm = RANK_SET_INIT;
	const char *fix =
	    "the stop excludes the ranks from all their pools, so first: " RUN_OK_TO_STOP
	    ". " MARK_OR "If the other pools tolerate it: " HARM_STOP "; when " NAME_POOL_QUERY
	    " shows the ranks as disabled, delete the directory {pool_uuid} below their scm_mount; "
	    "then: " RUN_START_RANKS "; " RUN_REINTEGRATE;

	find_md_on_ssd(c, &c->loss->no_shard, &on_drives);
	report_shards_on_drives(c, &on_drives);
	health_note_error(c->run, rank_set_copy(&on_scm, &c->loss->no_shard)
				      ?: health_ranks_remove(&on_scm, &on_drives));
	report_ranks(c, HEALTH_POOL_SHARD_MISSING, &on_scm, c->shard_missing,
		     health_exceeds_redundancy(c->pool, c->loss)
			 ? FIX(INSPECT,
			       "the pool cannot rebuild their data: bring back any rank that is "
			       "down; or restore the pool's directory below scm_mount, and restart "
			       "the ranks in maintenance (docs/maintenance.md)")
			 : FIX(DELETE_POOL_FILES, fix));
	health_note_error(c->run, rank_set_copy(&no_replica, &c->loss->no_replica)
				      ?: health_ranks_remove(&no_replica, &c->loss->no_shard));
	report_ranks(
	    c, HEALTH_POOL_REPLICA_MISSING, &no_replica,
	    "the pool lists these ranks as service replicas, but they hold no replica",
	    c->loss->service_has_quorum
		? FIX(ENTER_MAINTENANCE,
		      "let the pool drop the ranks, which stops them, and take them back "
		      "(--degrade works too): " HARM_MAINTENANCE_ENTER_HOSTS_DRAIN
		      "; " RUN_MAINTENANCE_EXIT_HOSTS)
		: FIX(INSPECT, "first bring back the other service ranks; see " NAME_POOL_LIST));
}

void
health_check_pool_storage(struct health_run *run, const Health__Pool *pool,
			  const struct health_pool_loss *loss)
{
	struct storage_check c = {run, pool, loss, SHARD_MISSING};

	health_add_start_errors(pool, c.shard_missing);
	check_storage(&c);
}
