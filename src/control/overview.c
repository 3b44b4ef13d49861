/* Counts what the health facts say about hosts, ranks, pools and reservations. */
#include "control/overview.h"

#include "common/engine_faults.h"
#include <daos_control/identity.h>

#include "control/planned_work.h"
#include "health/pool_space.h"

static int
count_version(struct ctl_overview *o, const Health__HostFacts *host)
{
	if (host == NULL || str_empty(host->version))
		return 0;
	vec_foreach (&o->versions, v) {
		if (str_eq(v->daos, host->version) && str_eq(v->release, host->release)) {
			v->hosts++;
			return 0;
		}
	}
	return vec_push(&o->versions,
			((struct ctl_version_count){host->version, host->release, 1}));
}

static int
count_engine(struct ctl_overview *o, const Health__Engine *engine)
{
	const Health__EngineVersion *version = engine->version;

	if (engine->state != HEALTH__ENGINE__STATE__READY || version == NULL ||
	    str_eq(version->text, ENGINE_VERSION_EMBEDDED))
		return 0;
	vec_foreach (&o->engines, e) {
		if (str_eq(e->version, version->text) &&
		    e->is_unqualified == version->unqualified) {
			e->ranks++;
			return 0;
		}
	}
	return vec_push(&o->engines,
			((struct ctl_engine_count){version->text, version->unqualified, 1}));
}

static int
count_engines(struct ctl_overview *o, const Health__HostFacts *host)
{
	int r = 0;

	for (size_t i = 0; r == 0 && host != NULL && i < host->n_engines; i++)
		r = count_engine(o, host->engines[i]);
	return r;
}

static int
add_replica(struct ctl_overview *o, const Health__Host *host)
{
	const Health__Database *db    = host->facts != NULL ? host->facts->database : NULL;
	bool                    is_up = db != NULL && db->state == HEALTH__DATABASE__STATE__RUNNING;

	if (host->role == HEALTH__HOST__ROLE__MEMBER)
		return 0;
	if (is_up && db->is_leader)
		o->leader = host->address;
	return vec_push(&o->replicas, ((struct ctl_replica_state){host->address, is_up}));
}

static int
add_rank(struct ctl_overview *o, const Health__Rank *rank, const Health__Host *host)
{
	o->n_unreachable +=
	    str_eq(rank->state, "joined") && host->contact == HEALTH__HOST__CONTACT__UNREACHABLE;
	vec_foreach (&o->rank_groups, group) {
		if (str_eq(group->state, rank->state)) {
			group->count++;
			return 0;
		}
	}
	return vec_push(&o->rank_groups, ((struct ctl_rank_group){rank->state, 1}));
}

static void
add_space(struct ctl_overview *o, const char *pool, const Health__PoolStatus *status)
{
	o->n_with_space += status->n_tiers > 0;
	for (size_t i = 0; i < status->n_tiers; i++) {
		const Health__PoolTier *tier = status->tiers[i];
		struct ctl_tier_space  *sum  = &o->tiers[tier->nvme != 0];
		unsigned                percent;

		if (tier->total_bytes == 0)
			continue;
		sum->total_bytes += tier->total_bytes;
		sum->free_bytes += MIN(tier->free_bytes, tier->total_bytes);
		percent = health_tier_used_percent(status, tier);
		if (sum->fullest_pool == NULL || percent > sum->fullest_percent) {
			sum->fullest_pool    = pool;
			sum->fullest_percent = percent;
		}
	}
}

static int
add_pool(struct ctl_overview *o, const Health__Pool *pool)
{
	const Health__PoolStatus *status = pool->status;
	struct ctl_rebuild rebuild = {str_empty(pool->label) ? pool->uuid : pool->label, "failed"};

	if (status == NULL) {
		o->n_unanswered++;
		return 0;
	}
	o->n_degraded += status->degraded || !str_empty(status->unavailable_ranks);
	add_space(o, rebuild.pool, status);
	if (status->rebuild == HEALTH__POOL_STATUS__REBUILD__IDLE)
		return 0;
	if (status->rebuild == HEALTH__POOL_STATUS__REBUILD__BUSY)
		rebuild.state = "busy";
	else if (status->rebuild == HEALTH__POOL_STATUS__REBUILD__STOPPED)
		rebuild.state = "stopped";
	rebuild.objects = status->rebuilt_objects;
	return vec_push(&o->rebuilds, rebuild);
}

static size_t
count_ranks(const char *text)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	return rank_set_parse(&ranks, text, NULL) == 0 ? rank_set_count(&ranks) : 0;
}

static int
add_reservation(struct ctl_overview *o, const Admin__Reservation *r)
{
	struct ctl_maintenance row = {.host     = reservation_is_for_host(r) ? r->name : "",
				      .kind     = ctl_reservation_kind(r),
				      .state    = ctl_reservation_state(r),
				      .ranks    = r->ranks,
				      .progress = ""};

	if (reservation_is_plan(r))
		row.progress = ctl_arena_take(o->memory, str_format("at %zu of %zu ranks",
								    count_ranks(r->restarted),
								    count_ranks(r->ranks)));
	else if (r->drive || reservation_is_ending(r))
		row.progress = ctl_reservation_activity(r);
	return vec_push(&o->maintenance, row);
}

/* The evaluation has checked that each rank has a host. */
static int
summarize(struct ctl_overview *o, const Health__SystemFacts *facts)
{
	int r = 0;

	o->has_answer   = !facts->no_answer;
	o->has_database = facts->has_database;
	o->n_ranks      = facts->n_ranks;
	o->n_pools      = facts->n_pools;
	for (size_t i = 0; r == 0 && i < facts->n_hosts; i++)
		r = count_version(o, facts->hosts[i]->facts) ?: add_replica(o, facts->hosts[i]);
	for (size_t i = 0; r == 0 && i < facts->n_hosts; i++)
		r = count_engines(o, facts->hosts[i]->facts);
	for (size_t i = 0; r == 0 && i < facts->n_ranks; i++)
		r = add_rank(o, facts->ranks[i], facts->hosts[facts->ranks[i]->host]);
	for (size_t i = 0; r == 0 && i < facts->n_pools; i++)
		r = add_pool(o, facts->pools[i]);
	for (size_t i = 0; r == 0 && i < facts->n_reservations; i++)
		r = add_reservation(o, facts->reservations[i]);
	/* A leader learns only after a while that it has lost its quorum. */
	for (size_t i = 0; i < o->health.n_problems; i++)
		if (str_eq(o->health.problems[i].id, health_check_id(HEALTH_MS_NO_QUORUM)))
			o->leader = NULL;
	return r ?: ctl_arena_error(o->memory);
}

int
ctl_overview_read(struct daosctl *c, struct ctl_overview *ret, struct daosctl_error *e)
{
	Health__SystemFacts *facts = NULL;
	int                  r     = daosctl_load_hosts(c, e);

	if (r != 0)
		return r;
	ret->name = daosctl_system_name(c);
	if (ctl_arena_new(&ret->memory) != 0 ||
	    ctl_collect_facts(&(struct ctl_collection){.context = c, .memory = ret->memory},
			      &facts) != 0)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	r = ctl_judge_facts(c, facts, NULL, &ret->health, e);
	if (r != 0)
		return r;
	r = summarize(ret, facts);
	return r != 0 ? ctl_error_set(e, r, "%s", strerror(-r)) : 0;
}

void
ctl_overview_fini(struct ctl_overview *o)
{
	daosctl_health_report_fini(&o->health);
	vec_fini(&o->versions);
	vec_fini(&o->engines);
	vec_fini(&o->replicas);
	vec_fini(&o->rank_groups);
	vec_fini(&o->rebuilds);
	vec_fini(&o->maintenance);
	ctl_arena_free(o->memory);
}
