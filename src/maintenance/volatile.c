/*
 * What a reboot of hosts with ramdisks would erase. It is a reason against a stop only where the
 * copies on other hosts do not suffice. Otherwise it is a condition: a container may have fewer.
 */
#include <assert.h>

#include "common/engine_faults.h"
#include "maintenance/stop_private.h"

#define REASON "STOP_VOLATILE_STORAGE"
/* The facts do not tell whether a host's service has one. */
#define RESTART_ERASES                                                                             \
	"a restart of daos_server erases them too if its unit has a mount namespace, as with "     \
	"PrivateTmp or ProtectSystem"

/* Unrebuilt data is gone too, while a rank that is merely down may return. */
static bool
loses_data(struct health_run *run, const Health__Pool *pool, const struct rank_set *erased)
{
	_cleanup_(health_pool_loss_fini) struct health_pool_loss loss   = {0};
	_cleanup_(rank_set_fini) struct rank_set                 gone   = RANK_SET_INIT;
	const Health__PoolStatus                                *status = pool->status;

	/* If the redundancy is not known, the reason is STOP_UNKNOWN. */
	if (status == NULL)
		return false;
	if (!status->has_rd_fac && !status->single_copy)
		return false;
	health_note_error(run, health_used_among(status, erased, &gone));
	if (rank_set_empty(&gone))
		return false;
	health_pool_loss_init(&loss, run, pool, NULL);
	health_note_error(run, rank_set_merge(&gone, &loss.unrebuilt)
				   ?: rank_set_merge(&gone, &loss.no_shard));
	return health_domains_of(run, pool, &gone) > loss.tolerated_domains ||
	       health_domains_of(run, NULL, &gone) > loss.tolerated_domains;
}

static bool
loses_service(const Health__Pool *pool, const struct rank_set *erased)
{
	size_t n = 0;

	for (size_t i = 0; i < pool->n_service_ranks; i++)
		n += rank_set_has(erased, pool->service_ranks[i]);
	return n > 0 && pool->n_service_ranks - n <= pool->n_service_ranks / 2;
}

static void
check_pool(struct health_run *run, const Health__Pool *pool, const struct rank_set *erased)
{
	struct health_finding finding = {
	    .pool  = pool,
	    .ranks = erased,
	    .fix =
		FIX(ENTER_MAINTENANCE,
		    "do not reboot these hosts together or with the pool on them; " RESTART_ERASES
		    ". Copy the data "
		    "elsewhere, or drain them: " HARM_MAINTENANCE_ENTER_RANK_HOSTS_DRAIN)};

	if (pool->status != NULL && pool->status->single_copy) /* that engine drains no values */
		finding.fix =
		    FIX(INSPECT, "copy the pool's values elsewhere before a reboot; " RESTART_ERASES
				 ". If only a server without one restarts, or the values may be "
				 "lost, add --force");
	if (loses_data(run, pool, erased))
		finding.summary =
		    "these ranks store pools on a ramdisk, so a reboot erases data that "
		    "the pool cannot rebuild";
	else if (loses_service(pool, erased))
		finding.summary = "these ranks store pools on a ramdisk, so a reboot erases the "
				  "quorum of the pool's service";
	if (finding.summary != NULL)
		health_add_reason(run, REASON, finding);
}

static bool
loses_copy(const Health__SystemFacts *facts, const struct health_stop *stop, size_t index)
{
	const Health__HostFacts *host = health_host_facts(facts->hosts[index]);

	return stop->hosts[index] && facts->hosts[index]->role == HEALTH__HOST__ROLE__VOTER &&
	       host != NULL && host->volatile_database;
}

static void
check_database(struct health_run *run, const struct health_stop *stop)
{
	const Health__SystemFacts *facts = run->facts;
	size_t                     n     = 0;

	for (size_t i = 0; i < facts->n_hosts; i++)
		n += loses_copy(facts, stop, i);
	assert(n <= run->n_voters);
	if (run->n_voters - n > run->n_voters / 2)
		return;
	for (size_t i = 0; i < facts->n_hosts; i++)
		if (loses_copy(facts, stop, i))
			health_add_reason(
			    run, REASON,
			    (struct health_finding){
				.summary =
				    "these replicas store the system database on a ramdisk, so "
				    "a reboot erases its quorum",
				.host = facts->hosts[i],
				.fix  = FIX(BACK_UP, "reboot fewer replicas at once, or first save "
						      "it on a disk: " RUN_BACKUP)});
}

void
health_check_volatile(struct health_run *run, const struct health_stop *stop)
{
	/* For any other purpose, the pools do without the storage of the ranks. */
	bool keeps_ranks =
	    stop->purpose == HEALTH_FOR_HOLD && !rank_set_empty(&stop->volatile_ranks);

	for (size_t i = 0; keeps_ranks && i < run->facts->n_pools; i++)
		if (health_stop_judges(stop, run->facts->pools[i]))
			check_pool(run, run->facts->pools[i], &stop->volatile_ranks);
	if (stop->purpose != HEALTH_FOR_REMOVAL)
		check_database(run, stop);
}

static bool
pools_may_use(struct health_run *run, const struct rank_set *ranks)
{
	for (size_t i = 0; !rank_set_empty(ranks) && i < run->facts->n_pools; i++) {
		const Health__Pool *pool = run->facts->pools[i];

		if (pool->in_progress && str_eq(pool->state, "Destroying"))
			continue;
		if (pool->status != NULL ? health_pool_uses(run, pool->status, ranks)
					 : !health_pool_avoids(run, pool, ranks))
			return true;
	}
	return false;
}

static bool
any_host_has_ramdisk(const Health__SystemFacts *facts)
{
	for (size_t i = 0; i < facts->n_hosts; i++) {
		const Health__HostFacts *host = health_host_facts(facts->hosts[i]);

		if (host != NULL && host->n_volatile_ranks > 0)
			return true;
	}
	return false;
}

/*
 * Only a host itself knows the class of its storage. One in maintenance is expected to be off, and
 * was judged when it entered, so a longer hold warns again only if other hosts have ramdisks.
 */
static void
check_unreachable_hosts(struct health_run *run, const struct health_stop *stop)
{
	_cleanup_(rank_set_fini) struct rank_set unknown = RANK_SET_INIT;
	bool asks_again = stop->is_question || any_host_has_ramdisk(run->facts);

	for (size_t i = 0; i < run->facts->n_ranks; i++) {
		const Health__Rank *rank = run->facts->ranks[i];

		if (!asks_again && rank_set_has(&run->maintained_ranks, rank->rank))
			continue;
		if (stop->hosts[rank->host] &&
		    health_host_facts(health_rank_host(run, rank)) == NULL)
			health_note_error(run, rank_set_add(&unknown, rank->rank));
	}
	if (pools_may_use(run, &unknown))
		health_add_condition(
		    run, HEALTH_STOP_CONTAINERS,
		    (struct health_finding){
			.summary =
			    "the servers of these ranks do not answer, so it is not known "
			    "whether their pools are only on a ramdisk, which a reboot erases",
			.ranks = &unknown,
			.fix = FIX(START_SERVER, "if they have class ram without MD-on-SSD, start "
						 "daos_server on {rank_hosts}; then, before a "
						 "reboot: " HARM_MAINTENANCE_ENTER_RANK_HOSTS)});
}

/* The hosts are asked, because a pool without these ranks may not answer. */
static bool
can_drain(const struct health_run *run, const struct rank_set *ranks)
{
	for (size_t i = 0; i < run->facts->n_ranks; i++) {
		const Health__Rank   *rank = run->facts->ranks[i];
		const Health__Engine *engine =
		    rank_set_has(ranks, rank->rank) ? health_rank_engine(run, rank) : NULL;

		if (engine != NULL && engine->version != NULL &&
		    str_eq(engine->version->text, ENGINE_VERSION_EMBEDDED))
			return false;
	}
	return true;
}

#define START_AGAIN                                                                                \
	"before a reboot, start the ranks (outside maintenance, with " NAME_START                  \
	"): " RUN_MAINTENANCE_EXIT_RANK_HOSTS

void
health_check_reboot(struct health_run *run, const struct health_stop *stop)
{
	struct health_finding finding = {
	    .summary = "these ranks store pools on a ramdisk, so a reboot erases their "
		       "data and destroys containers without redundancy",
	    .ranks   = &stop->volatile_ranks,
	    .fix     = FIX(EXIT_MAINTENANCE,
			   START_AGAIN "; then drain them: " HARM_MAINTENANCE_ENTER_RANK_HOSTS_DRAIN)};

	if (!can_drain(run, &stop->volatile_ranks))
		finding.fix =
		    FIX(EXIT_MAINTENANCE, START_AGAIN "; then copy the pools' values elsewhere");
	if (pools_may_use(run, &stop->volatile_ranks))
		health_add_condition(run, HEALTH_STOP_CONTAINERS, finding);
	check_unreachable_hosts(run, stop);
}

int
health_may_reboot(const Health__SystemFacts *facts, const bool *hosts, struct health_report *ret)
{
	_cleanup_(health_stop_fini) struct health_stop stop = {0};
	struct health_run                              run;
	int                                            r = health_run_init(&run, facts);

	if (r < 0)
		return r;
	health_stop_init(&stop, &run, hosts, HEALTH_FOR_HOLD);
	health_check_reboot(&run, &stop);
	health_warn_of_memory(&run, stop.hosts);
	return health_run_finish(&run, ret);
}
