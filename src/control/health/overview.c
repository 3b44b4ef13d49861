/* Counts what the health facts say about hosts, ranks, pools and reservations. */
#include "control/health/overview.h"

#include "common/engine_faults.h"
#include <daos_control/identity.h>

#include "control/maintenance/planned_work.h"
#include "health/conditions.h"
#include "health/pool_space.h"
#include "health/pool_upgrade.h"

#define SUPPORT_MS 300 /* a server without FactsSvc says so at once */

static int
count_version(struct ctl_versions *versions, struct ctl_version_count one)
{
	vec_foreach (&versions->list, v) {
		if (str_eq(v->daos, one.daos) && str_eq(v->release, one.release) &&
		    v->is_unqualified == one.is_unqualified) {
			v->count++;
			return 0;
		}
	}
	one.count = 1;
	return vec_push(&versions->list, one);
}

static int
count_versions(struct ctl_overview *o, const Health__HostFacts *host)
{
	int r = 0;

	if (host == NULL)
		return 0;
	if (!str_empty(host->version))
		r = count_version(&o->servers,
				  (struct ctl_version_count){host->version, host->release});
	for (size_t i = 0; r == 0 && i < host->n_engines; i++) {
		const Health__EngineVersion *v = host->engines[i]->version;

		if (host->engines[i]->state == HEALTH__ENGINE__STATE__READY && v != NULL &&
		    !str_eq(v->text, ENGINE_VERSION_EMBEDDED))
			r = count_version(&o->engines,
					  (struct ctl_version_count){v->text, "", v->unqualified});
	}
	return r;
}

static int
count_word(struct ctl_word_counts *groups, const char *word)
{
	vec_foreach (&groups->list, group) {
		if (str_eq(group->word, word)) {
			group->count++;
			return 0;
		}
	}
	return vec_push(&groups->list, ((struct ctl_word_count){word, 1}));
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
add_host(struct ctl_overview *o, const Health__Host *host)
{
	int r = 0;

	o->md_on_ssd |= host->facts != NULL && host->facts->n_md_on_ssd_ranks > 0;
	if (!str_empty(host->daos26_version))
		r = count_version(&o->servers,
				  (struct ctl_version_count){host->daos26_version, ""});
	return r ?: count_versions(o, host->facts) ?: add_replica(o, host);
}

static int
add_rank(struct ctl_overview *o, const Health__Rank *rank, const Health__Host *host,
	 const char *condition)
{
	int r =
	    count_word(&o->rank_states, rank->state) ?: count_word(&o->rank_conditions, condition);

	o->n_unreachable +=
	    str_eq(rank->state, "joined") && host->contact == HEALTH__HOST__CONTACT__UNREACHABLE;
	if (r == 0 && !str_eq(condition, rank->state))
		r = vec_push(&o->marked_ranks,
			     ((struct ctl_rank_condition){rank->rank, condition}));
	return r;
}

static void
add_space(struct ctl_overview *o, const char *pool, const Health__PoolStatus *status,
	  struct ctl_pool_summary *summary)
{
	o->md_on_ssd |= status->md_on_ssd;
	o->n_with_space += status->n_tiers > 0;
	for (size_t i = 0; i < status->n_tiers; i++) {
		const Health__PoolTier *tier = status->tiers[i];
		struct ctl_tier_space  *sum  = &o->tiers[tier->nvme != 0];
		int                    *own  = &summary->fullest_percent[tier->nvme != 0];
		unsigned                percent;

		if (tier->total_bytes == 0)
			continue;
		sum->total_bytes += tier->total_bytes;
		sum->free_bytes += MIN(tier->free_bytes, tier->total_bytes);
		percent = health_tier_used_percent(status, tier);
		*own    = MAX(*own, (int)percent);
		if (sum->fullest_pool == NULL || percent > sum->fullest_percent) {
			sum->fullest_pool    = pool;
			sum->fullest_percent = percent;
		}
	}
}

static int
add_pool(struct ctl_overview *o, const Health__Pool *pool, enum health_pool_condition condition)
{
	const Health__PoolStatus *status = pool->status;
	struct ctl_rebuild rebuild = {str_empty(pool->label) ? pool->uuid : pool->label, "failed"};
	struct ctl_pool_summary summary = {pool->uuid,
					   health_condition_name(condition),
					   health_condition_is_impaired(condition),
					   {-1, -1}};

	if (vec_push(&o->pools, summary) < 0)
		return -ENOMEM;
	o->n_without_space += !pool->in_progress && (status == NULL || status->n_tiers == 0);
	if (status == NULL) {
		o->n_unanswered += !pool->in_progress;
		return 0;
	}
	o->n_degraded += status->degraded || !str_empty(status->unavailable_ranks);
	add_space(o, rebuild.pool, status, &o->pools.v[o->pools.n - 1]);
	if (!health_pool_has_rebuild(status))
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
				      .reason   = r->reason,
				      .progress = ""};

	if (reservation_is_power_on(r) && !str_empty(r->reason))
		row.outage = r->reason;
	if (reservation_is_plan(r))
		row.progress = ctl_arena_take(o->memory, str_format("at %zu of %zu ranks",
								    count_ranks(r->restarted),
								    count_ranks(r->ranks)));
	else if (r->drive || reservation_is_ending(r))
		row.progress = ctl_reservation_activity(r);
	return vec_push(&o->maintenance, row);
}

static int
count_pool_conditions(struct ctl_overview *o, const struct health_conditions *conditions)
{
	int r = 0;

	for (enum health_pool_condition c = 0; c < _HEALTH_CONDITION_MAX; c++)
		for (size_t i = 0; r == 0 && i < o->n_pools; i++)
			if (conditions->pools[i] == c)
				r = count_word(&o->pool_conditions, health_condition_name(c));
	return r;
}

/* The evaluation has checked that each rank has a host. */
static int
summarize(struct ctl_overview *o, const Health__SystemFacts *facts,
	  const struct health_conditions *conditions)
{
	int r = 0;

	o->has_answer   = !facts->no_answer;
	o->has_database = facts->has_database;
	o->n_ranks      = facts->n_ranks;
	o->n_pools      = facts->n_pools;
	for (size_t i = 0; r == 0 && i < facts->n_hosts; i++)
		r = add_host(o, facts->hosts[i]);
	for (size_t i = 0; r == 0 && i < facts->n_ranks; i++)
		r = add_rank(o, facts->ranks[i], facts->hosts[facts->ranks[i]->host],
			     conditions->ranks[i]);
	for (size_t i = 0; r == 0 && i < facts->n_pools; i++)
		r = add_pool(o, facts->pools[i], conditions->pools[i]);
	for (size_t i = 0; r == 0 && i < facts->n_reservations; i++)
		r = add_reservation(o, facts->reservations[i]);
	/* A leader learns only after a while that it has lost its quorum. */
	for (size_t i = 0; i < o->health.n_problems; i++)
		if (str_eq(o->health.problems[i].id, health_check_id(HEALTH_MS_NO_QUORUM)))
			o->leader = NULL;
	return r ?: count_pool_conditions(o, conditions) ?: ctl_arena_error(o->memory);
}

static int
read_overview(struct ctl_collection x, struct ctl_overview *ret, struct daosctl_error *e)
{
	_cleanup_(health_conditions_fini) struct health_conditions conditions = {0};
	Health__SystemFacts                                       *facts      = NULL;
	int r = daosctl_load_hosts(x.context, e);

	if (r != 0)
		return r;
	ret->name = daosctl_system_name(x.context);
	r         = ctl_arena_new(&ret->memory);
	x.memory  = ret->memory;
	if (r == 0)
		r = ctl_collect_facts(&x, &facts);
	if (r != 0)
		return ctl_error_set(e, r, "%s", strerror(-r));
	r = ctl_judge_facts(x.context, facts, NULL, &ret->health, &conditions, e);
	if (r != 0)
		return r;
	r = summarize(ret, facts, &conditions);
	return r != 0 ? ctl_error_set(e, r, "%s", strerror(-r)) : 0;
}

int
ctl_overview_read(struct daosctl *c, struct ctl_overview *ret, struct daosctl_error *e)
{
	return read_overview((struct ctl_collection){.context = c}, ret, e);
}

static void
take_support(const char *host, const struct rpc_status *status, const ProtobufCMessage *resp,
	     void *arg)
{
	*(bool *)arg = status->code != RPC_UNIMPLEMENTED;
}

/* One request spares upstream's servers the search for a leader that has no facts anyway. */
bool
ctl_server_may_have_facts(struct daosctl *c)
{
	Health__HostFactsReq   req     = HEALTH__HOST_FACTS_REQ__INIT;
	_cleanup_(freep) char *host    = strdup(ctl_client_preferred(c->client) ?: "");
	const char            *address = host;
	bool                   may     = true;

	req.routine = true;
	if (str_empty(address) && ctl_client_host_count(c->client) > 0)
		address = ctl_client_host(c->client, 0);
	if (!str_empty(address))
		(void)ctl_hosts_sync_within(c, SUPPORT_MS, "GetHostFacts",
					    &health__facts_svc__descriptor, &req.base, &address, 1,
					    take_support, &may, NULL);
	return may;
}

bool
ctl_overview_read_brief(struct daosctl *c, bool ask_pools, struct ctl_overview *ret)
{
	struct ctl_collection x = {.context = c, .brief = true, .hosts_only = !ask_pools};
	struct daosctl_error  unused;

	return ctl_server_may_have_facts(c) && read_overview(x, ret, &unused) == 0 &&
	       ret->has_database && ret->leader != NULL;
}

void
ctl_overview_fini(struct ctl_overview *o)
{
	daosctl_health_report_fini(&o->health);
	vec_fini(&o->servers.list);
	vec_fini(&o->engines.list);
	vec_fini(&o->replicas);
	vec_fini(&o->rank_states.list);
	vec_fini(&o->rank_conditions.list);
	vec_fini(&o->pool_conditions.list);
	vec_fini(&o->marked_ranks);
	vec_fini(&o->pools);
	vec_fini(&o->rebuilds);
	vec_fini(&o->maintenance);
	ctl_arena_free(o->memory);
}

/* ---- words and figures ---- */

const char *
ctl_overview_tier_name(const struct ctl_overview *o, size_t tier)
{
	static const char *const names[][CTL_TIERS] = {{"SCM", "NVMe"}, {"Meta", "Data"}};

	return names[o->md_on_ssd][tier];
}

/* It rounds as upstream's pool list does. */
unsigned
ctl_used_percent(uint64_t total, uint64_t free_bytes)
{
	if (free_bytes >= total)
		return 0;
	return (unsigned)(100 * ((double)(total - free_bytes) / (double)total));
}

const char *
ctl_overview_impairment(const struct ctl_overview *o, const char *uuid)
{
	vec_foreach (&o->pools, pool)
		if (pool->is_impaired && str_eq(pool->uuid, uuid))
			return pool->condition;
	return NULL;
}

/* The embedded engine answers without its dead ranks, and does not count their targets. */
const char *
ctl_answered_condition(const struct daosctl_pool *pool)
{
	if (pool->error == NULL && daosctl_pool_get_values(pool) != NULL &&
	    pool->active_targets + pool->disabled_targets < pool->total_targets)
		return health_condition_name(HEALTH_CONDITION_DEGRADED);
	if (pool->error != NULL && str_eq(pool->state, "Ready"))
		return health_condition_name(HEALTH_CONDITION_UNCHECKED);
	return pool->state;
}
