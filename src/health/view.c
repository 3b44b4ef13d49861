/* Conclusions about single hosts and ranks that several checks need. */
#include "common/sorted.h"
#include "health/health_private.h"
#include "health/rank_sets.h"

#define LEADER_SILENT_MS 3000 /* three election timeouts */
#define CATCH_UP_MS      2000 /* a follower applies a change within a heartbeat */
#define BEHIND_CHANGES   1000

static uint64_t
data_version(const Health__Host *host)
{
	return host->facts->copy != NULL ? host->facts->copy->data_version : 0;
}

/* A leader whose file system has failed leads until its next write. */
static bool
claims_to_lead(const Health__Host *host)
{
	const Health__Database *db = health_host_database(host);

	return host->role != HEALTH__HOST__ROLE__MEMBER && db != NULL && db->is_leader &&
	       (db->state == HEALTH__DATABASE__STATE__RUNNING ||
		db->state == HEALTH__DATABASE__STATE__FAILED);
}

static void
note_reservation(struct health_run *run, const Admin__Reservation *r)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	if (!reservation_is_for_host(r))
		return;
	health_note_error(run, rank_set_parse(&ranks, r->ranks, NULL) < 0 ? -EBADMSG : 0);
	if (reservation_moves_data(r))
		health_note_error(run, rank_set_merge(&run->moving_ranks, &ranks));
	if (reservation_moves_data(r) && !reservation_is_reintegrating(r))
		health_note_error(run, rank_set_merge(&run->draining_ranks, &ranks));
	if (!reservation_is_in_force(r))
		return;
	health_note_error(run, rank_set_merge(&run->maintained_ranks, &ranks));
	if (reservation_is_degraded(r))
		health_note_error(run, rank_set_merge(&run->degraded_ranks, &ranks));
	if (reservation_is_hold(r) && str_empty(r->error))
		health_note_error(run, rank_set_merge(&run->held_ranks, &ranks));
}

int
health_run_init(struct health_run *run, const Health__SystemFacts *facts)
{
	*run = (struct health_run){.facts = facts};
	for (size_t i = 0; i < facts->n_ranks; i++)
		if (facts->ranks[i]->host >= facts->n_hosts ||
		    (i > 0 && facts->ranks[i]->rank <= facts->ranks[i - 1]->rank))
			return -EBADMSG;
	for (size_t i = 0; i < facts->n_hosts; i++) {
		const Health__Host *host = facts->hosts[i];

		run->n_voters += host->role == HEALTH__HOST__ROLE__VOTER;
		if (host->role != HEALTH__HOST__ROLE__VOTER && health_copy_is_foreign(run, host))
			continue; /* only a wrong mgmt_svc_replicas names it */
		if (host->role != HEALTH__HOST__ROLE__MEMBER)
			health_note_error(run, vec_push(&run->replicas, host));
		/* A deposed leader may not have noticed yet. */
		if (claims_to_lead(host) &&
		    (run->leader == NULL || data_version(host) > data_version(run->leader)))
			run->leader = host;
	}
	for (size_t i = 0; i < facts->n_ranks; i++)
		if (facts->ranks[i]->n_former_domains > 0)
			health_note_error(run, vec_push(&run->edited_ranks, facts->ranks[i]));
	for (size_t i = 0; i < facts->n_reservations; i++)
		note_reservation(run, facts->reservations[i]);
	return 0;
}

const Health__HostFacts *
health_host_facts(const Health__Host *host)
{
	return host->contact == HEALTH__HOST__CONTACT__ANSWERED ? host->facts : NULL;
}

bool
health_host_is_foreign(const struct health_run *run, const Health__Host *host)
{
	const Health__HostFacts *facts = health_host_facts(host);

	return facts != NULL && facts->system_id != 0 && run->facts->system_id != 0 &&
	       facts->system_id != run->facts->system_id;
}

bool
health_copy_is_foreign(const struct health_run *run, const Health__Host *host)
{
	bool differs = false;

	if (!health_host_is_foreign(run, host) || !health_replica_runs(host) ||
	    host->facts->copy == NULL)
		return false;
	for (size_t i = 0; i < run->facts->n_hosts; i++) {
		const Health__Host *own = run->facts->hosts[i];

		if (!health_replica_runs(own) || health_host_is_foreign(run, own) ||
		    own->facts->copy == NULL)
			continue;
		if (str_eq(own->facts->copy->generation, host->facts->copy->generation))
			return false;
		differs = true;
	}
	return differs;
}

const Health__Database *
health_host_database(const Health__Host *host)
{
	bool answered = host->contact == HEALTH__HOST__CONTACT__ANSWERED ||
			host->contact == HEALTH__HOST__CONTACT__UNSUPPORTED;

	return answered && host->facts != NULL ? host->facts->database : NULL;
}

bool
health_replica_runs(const Health__Host *host)
{
	const Health__Database *db = health_host_database(host);

	return host->role != HEALTH__HOST__ROLE__MEMBER && db != NULL &&
	       db->state == HEALTH__DATABASE__STATE__RUNNING;
}

bool
health_replica_lags(const struct health_run *run, const Health__Host *host)
{
	const Health__DatabaseCopy *own = host->facts->copy, *newest;

	if (run->leader == NULL || host == run->leader)
		return false;
	if (host->facts->database->leader_age_ms > LEADER_SILENT_MS)
		return true;
	newest = run->leader->facts->copy;
	if (own == NULL || newest == NULL || own->data_version >= newest->data_version)
		return false;
	return newest->unchanged_ms > CATCH_UP_MS ||
	       newest->data_version - own->data_version > BEHIND_CHANGES;
}

size_t
health_rank_index(const struct health_run *run, uint32_t rank)
{
	Health__Rank *const *v = run->facts->ranks;
	size_t               n = run->facts->n_ranks, at;

	if (rank < n && v[rank]->rank == rank)
		return rank; /* most systems have no gap in their ranks */
	at = sorted_position(i, n, v[i]->rank < rank);
	return at < n && v[at]->rank == rank ? at : n;
}

const Health__Rank *
health_find_rank(const struct health_run *run, uint32_t rank)
{
	size_t index = health_rank_index(run, rank);

	return index < run->facts->n_ranks ? run->facts->ranks[index] : NULL;
}

const Health__Host *
health_rank_host(const struct health_run *run, const Health__Rank *rank)
{
	return run->facts->hosts[rank->host];
}

const Health__Engine *
health_rank_engine(const struct health_run *run, const Health__Rank *rank)
{
	const Health__HostFacts *facts = health_host_facts(health_rank_host(run, rank));

	if (health_host_is_foreign(run, health_rank_host(run, rank)))
		return NULL; /* its engines' ranks are those of that system */
	for (size_t i = 0; facts != NULL && i < facts->n_engines; i++)
		if (facts->engines[i]->rank == rank->rank)
			return facts->engines[i];
	return NULL;
}

bool
health_rank_lacks_engine(const struct health_run *run, const Health__Rank *rank)
{
	const Health__Host *host = health_rank_host(run, rank);

	return health_host_facts(host) != NULL && !health_host_is_foreign(run, host) &&
	       health_rank_engine(run, rank) == NULL;
}

bool
health_rank_is_superseded(const struct health_run *run, const Health__Rank *rank)
{
	const Health__HostFacts *facts = health_host_facts(health_rank_host(run, rank));

	if (!health_rank_lacks_engine(run, rank))
		return false;
	for (size_t i = 0; i < facts->n_engines; i++)
		if (facts->engines[i]->rank == DAOS_RANK_NIL)
			return false;
	return facts->n_engines > 0;
}

bool
health_rank_is_up(const struct health_run *run, const Health__Rank *rank)
{
	const Health__Host      *host   = health_rank_host(run, rank);
	const Health__HostFacts *facts  = health_host_facts(host);
	const Health__Engine    *engine = health_rank_engine(run, rank);

	if (!str_eq(rank->state, "joined") || host->contact == HEALTH__HOST__CONTACT__UNREACHABLE ||
	    rank_set_has(&run->reserved_ranks, rank->rank))
		return false;
	if (facts == NULL)
		return true;
	for (size_t i = 0; i < facts->n_engine_errors; i++)
		if (facts->engine_errors[i]->rank == rank->rank &&
		    facts->engine_errors[i]->timed_out)
			return false;
	return engine != NULL && engine->state == HEALTH__ENGINE__STATE__READY;
}

bool
health_rank_is_cut_off(const struct health_run *run, const Health__Rank *rank)
{
	const Health__Engine *engine = health_rank_engine(run, rank);

	return str_eq(rank->state, "excluded") && engine != NULL &&
	       engine->state == HEALTH__ENGINE__STATE__READY;
}

bool
health_rank_is_held(const struct health_run *run, uint32_t number)
{
	const Health__Rank *rank = health_find_rank(run, number);

	if (rank == NULL || !rank_set_has(&run->held_ranks, number))
		return false;
	if (str_eq(rank->state, "adminexcluded"))
		return false;
	if (health_host_is_foreign(run, health_rank_host(run, rank)))
		return false;
	if (!str_empty(rank->other_uuid))
		return false;
	return !health_rank_lacks_engine(run, rank);
}

const char *
health_pool_name(const Health__Pool *pool)
{
	return str_empty(pool->label) ? pool->uuid : pool->label;
}

bool
health_find_item_pool(const Health__SystemFacts *facts, const struct health_item *item, size_t *at)
{
	for (size_t i = 0; !str_empty(item->pool) && i < facts->n_pools; i++) {
		size_t index = (*at + i) % facts->n_pools;

		/* The finding points into the facts. Two pools can have equal labels. */
		if (health_pool_name(facts->pools[index]) == item->pool) {
			*at = index;
			return true;
		}
	}
	return false;
}

bool
health_pool_lacks_redundancy(const Health__PoolStatus *status)
{
	return status->degraded || health_pool_has_rebuild(status);
}

/* The leader starts the rebuild once another rank has failed. */
bool
health_rebuild_is_delayed(struct health_run *run, const Health__Pool *pool)
{
	_cleanup_(rank_set_fini) struct rank_set unrebuilt = RANK_SET_INIT;
	const Health__PoolStatus                *status    = pool->status;

	if (!pool->policy_overridden || status == NULL ||
	    status->rebuild != HEALTH__POOL_STATUS__REBUILD__BUSY)
		return false;
	health_note_error(
	    run, rank_set_parse(&unrebuilt, status->unrebuilt_ranks, NULL) < 0 ? -EBADMSG : 0);
	return health_pool_lacks(run, status, &run->degraded_ranks) &&
	       health_ranks_within(&unrebuilt, &run->degraded_ranks);
}

/* A restore leaves such a pool if it forgets a maintenance with --degrade. */
bool
health_rebuild_awaits_command(const Health__Pool *pool)
{
	const Health__PoolStatus *status = pool->status;

	return !pool->policy_overridden && status != NULL && status->delays_rebuild &&
	       status->rebuild == HEALTH__POOL_STATUS__REBUILD__BUSY &&
	       !str_empty(status->unrebuilt_ranks);
}

bool
health_pool_avoids(struct health_run *run, const Health__Pool *pool, const struct rank_set *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set absent = RANK_SET_INIT;

	for (size_t i = 0; i < pool->n_service_ranks; i++)
		if (rank_set_has(ranks, pool->service_ranks[i]))
			return false;
	if (!str_empty(pool->possible_ranks))
		return !health_ranks_overlap(run, pool->possible_ranks, ranks);
	health_note_error(
	    run, rank_set_parse(&absent, pool->ranks_without_directory, NULL) < 0 ? -EBADMSG : 0);
	return health_ranks_within(ranks, &absent);
}

bool
health_ranks_overlap(struct health_run *run, const char *text, const struct rank_set *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set found = RANK_SET_INIT;

	health_note_error(run, health_ranks_among(text, ranks, &found));
	return !rank_set_empty(&found);
}

bool
health_pool_uses(struct health_run *run, const Health__PoolStatus *status,
		 const struct rank_set *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set found = RANK_SET_INIT;

	health_note_error(run, health_used_among(status, ranks, &found));
	return !rank_set_empty(&found);
}

bool
health_pool_lacks(struct health_run *run, const Health__PoolStatus *status,
		  const struct rank_set *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set found = RANK_SET_INIT;

	health_note_error(run, health_out_among(status, ranks, &found));
	return !rank_set_empty(&found);
}
