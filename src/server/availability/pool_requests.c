/* Sends the machine's requests to a pool, and reads the answers. */
#include <stdio.h>
#include <string.h>

#include "common/der.h"
#include "common/error_cause.h"
#include "common/log.h"
#include "common/str.h"
#include "config/config.h"
#include "health/pool_history.h"
#include "health/pool_usage.h"
#include "health/rank_sets.h"
#include "server/availability/availability_private.h"
#include "server/availability/engine_times.h"
#include "server/poolquery/poolquery.h"
#include "server/pools/pools.h"
#include "system/attr_message.h"

/* ---- queries ---- */

struct srv_map_query {
	struct srv_availability *s;
	struct srv_pool_query    query;
};

static int
take_partial_targets(struct avail_pool_map *map, const Health__PoolStatus *status)
{
	for (size_t i = 0; i < status->n_partial_targets; i++) {
		struct avail_targets row = {status->partial_targets[i]->rank,
					    strdup(status->partial_targets[i]->targets)};

		if (row.indexes == NULL || vec_push(&map->partial, row) < 0) {
			free(row.indexes);
			return -ENOMEM;
		}
	}
	return 0;
}

static int
take_map(struct avail_pool_map *map, struct health_pool_probe *probe)
{
	_cleanup_(rank_set_fini) struct rank_set missing = RANK_SET_INIT;
	const struct health_pool_details        *details =
            probe != NULL ? health_pool_probe_details(probe) : NULL;
	Health__Pool pool = HEALTH__POOL__INIT;

	if (details == NULL)
		return -EIO;
	health_pool_probe_result(probe, &pool);
	map->version     = details->version;
	map->rd_fac      = details->rd_fac;
	map->self_heal   = details->self_heal;
	map->rebuilt     = details->rebuilt;
	map->busy        = details->busy;
	map->degraded    = pool.status->degraded;
	map->single_copy = pool.status->single_copy;
	map->has_leader  = pool.status->has_leader;
	map->leader      = pool.status->leader;
	return health_used_ranks(pool.status, &map->used)
		   ?: rank_set_parse(&map->disabled, pool.status->disabled_ranks, NULL)
		   ?: take_partial_targets(map, pool.status)
		   ?: rank_set_copy(&map->rebuilt_ranks, &details->not_down)
		   ?: rank_set_parse(&map->values, pool.status->used_ranks, NULL)
		   ?: rank_set_parse(&missing, pool.status->unavailable_ranks, NULL)
		   ?: rank_set_merge(&map->values, &missing);
}

/* The map does not show them, but the pool's history does. */
static int
take_returning(struct avail_pool_map *map, const struct sys_db *db, const struct uuid *pool)
{
	_cleanup_(health_history_freep) Health__PoolHistory *history = NULL;
	char key[sizeof(SYS_ATTR_POOL_HISTORY) + sizeof(pool->s)];

	if (!map->degraded || db == NULL)
		return 0;
	(void)snprintf(key, sizeof(key), SYS_ATTR_POOL_HISTORY "%s", pool->s);
	history = (Health__PoolHistory *)sys_attr_to_message(&health__pool_history__descriptor,
							     sys_db_attr(db, key) ?: "");
	if (history == NULL)
		return 0; /* the rank then counts as unnamed */
	return rank_set_parse(&map->returning, history->unrebuilt_ranks, NULL)
		   ?: health_ranks_remove(&map->returning, &map->disabled);
}

static void
on_queried(void *arg)
{
	_cleanup_(avail_pool_map_fini) struct avail_pool_map map = {0};
	_cleanup_(freep) struct srv_map_query               *q   = arg;
	struct srv_availability                             *s   = q->s;
	struct avail                                        *a = srv_availability_wake(s, s->term);

	map.only_map = (q->query.opts.facts & HEALTH_POOL_PROPERTIES) == 0;
	if (q->query.probe != NULL)
		srv_pools_note_probe(s->deps.pools, &q->query.pool, q->query.probe);
	if (a != NULL) {
		int r = take_map(&map, q->query.probe)
			    ?: take_returning(&map, srv_db_get(s->deps.database), &q->query.pool);

		avail_pool_queried(a, &q->query.pool, r == 0 ? &map : NULL, loop_now_ms(s->loop));
	}
	srv_pool_query_cancel(&q->query);
	for (size_t i = s->map_queries.n; i-- > 0;)
		if (s->map_queries.v[i] == q)
			vec_remove(&s->map_queries, i);
}

/* The query leaves out the space, for which every rank of the pool would have to answer. */
static void
query_pool(struct srv_availability *s, const struct avail_request *request)
{
	struct srv_map_query *q = calloc(1, sizeof(*q));

	if (vec_push_take(&s->map_queries, q) < 0) {
		avail_pool_queried(s->machine, &request->pool, NULL, loop_now_ms(s->loop));
		return;
	}
	q->s = s;
	srv_pool_query_start(&q->query, s->deps.poolquery, &request->pool,
			     &(struct srv_pool_query_opts){
				 .facts = (request->only_map ? 0 : HEALTH_POOL_PROPERTIES) |
					  HEALTH_POOL_ALL_TARGETS |
					  (request->lists_targets ? HEALTH_POOL_TARGET_INDEXES : 0),
				 .returning     = &request->ranks,
				 .asker         = SRV_ASKER_MAINTENANCE,
				 .map_since_ms  = request->since_ms,
				 .rest_since_ms = request->since_ms,
				 .done          = on_queried,
				 .arg           = q});
}

void
srv_map_queries_cancel(struct srv_availability *s)
{
	vec_foreach (&s->map_queries, q) {
		srv_pool_query_cancel(&(*q)->query);
		free(*q);
	}
	vec_fini(&s->map_queries);
}

/* ---- changes ---- */

struct job {
	struct srv_availability *s;
	uint64_t                 term;
	enum avail_request_kind  kind;
	struct uuid              pool;
	uint32_t                 self_heal;
	const char              *reason;
};

static enum avail_decline
why_declined(const struct job *j, const struct rpc_status *failed)
{
	if (j->kind != AVAIL_POOL_REINTEGRATE || failed == NULL)
		return AVAIL_DECLINE_NONE;
	if (strstr(failed->message ?: "", CAUSE_TEXT_EXCEEDED) != NULL)
		return AVAIL_DECLINE_LAST_COPIES;
	if (failed->detail != RPC_DETAIL_DAOS_STATUS)
		return strstr(failed->message ?: "", CAUSE_TEXT_MIXED) != NULL
			   ? AVAIL_DECLINE_RELEASES
			   : AVAIL_DECLINE_NONE;
	if (failed->daos_status == SRV_POOL_RANK_LEADS)
		return AVAIL_DECLINE_LEADER;
	return failed->daos_status == -DER_NVME_IO ? AVAIL_DECLINE_DRIVES : AVAIL_DECLINE_NONE;
}

static int
on_answer(const struct srv_walk_step *step, const struct rpc_status *failed,
	  const ProtobufCMessage *resp, void *arg)
{
	const struct job *j = arg;
	char              text[1200];

	if (why_declined(j, failed) != AVAIL_DECLINE_NONE)
		log_notice("pool %s takes no target back: %s", step->pool,
			   rpc_status_format(failed, text, sizeof(text)));
	else if (failed != NULL)
		log_notice("%s failed for pool %s and is repeated: %s", step->method, step->pool,
			   rpc_status_format(failed, text, sizeof(text)));
	else if (j->kind == AVAIL_POOL_SET_POLICY)
		log_info("pool %s %s and %s, because %s", step->pool,
			 (j->self_heal & AVAIL_HEAL_EXCLUDE) != 0 ? "may exclude ranks"
								  : "excludes no rank",
			 (j->self_heal & AVAIL_HEAL_REBUILD) != 0 ? "may rebuild"
								  : "starts no rebuild",
			 j->reason);
	else if (j->kind != AVAIL_POOL_RESUME)
		log_info("%s succeeded for pool %s", step->method, step->pool);
	return failed != NULL ? -EIO : 0;
}

static void
on_done(const struct rpc_status *failed, void *arg)
{
	_cleanup_(freep) struct job *j = arg;
	struct avail                *a = srv_availability_wake(j->s, j->term);
	char                         text[1200];

	if (a != NULL && why_declined(j, failed) != AVAIL_DECLINE_NONE)
		avail_pool_declined(a, &j->pool, why_declined(j, failed), loop_now_ms(j->s->loop));
	else if (a != NULL)
		avail_pool_changed(a, &j->pool,
				   failed != NULL ? rpc_status_format(failed, text, sizeof(text))
						  : NULL,
				   loop_now_ms(j->s->loop));
}

static int
add_set_policy(struct srv_walk *w, char *sys, char *id, uint32_t self_heal)
{
	Mgmt__PoolSetPropReq set      = MGMT__POOL_SET_PROP_REQ__INIT;
	Mgmt__PoolProperty   property = MGMT__POOL_PROPERTY__INIT, *list = &property;

	property.number     = pool_prop_find("self_heal")->number;
	property.value_case = MGMT__POOL_PROPERTY__VALUE_NUMVAL;
	property.numval     = self_heal;
	set.sys             = sys;
	set.id              = id;
	set.properties      = &list;
	set.n_properties    = 1;
	return srv_walk_add(w, "PoolSetProp", id, DAOS_RANK_NIL, &set.base);
}

static int
add_rank_changes(struct srv_walk *w, char *sys, char *id, const struct avail_request *request)
{
	Mgmt__PoolExcludeReq exclude = MGMT__POOL_EXCLUDE_REQ__INIT;
	Mgmt__PoolDrainReq   drain   = MGMT__POOL_DRAIN_REQ__INIT;
	int                  r       = 0;

	exclude.sys = drain.sys = sys;
	exclude.id = drain.id = id;
	for (uint64_t rank = 0; r == 0 && rank_set_next(&request->ranks, &rank); rank++) {
		exclude.rank = drain.rank = (uint32_t)rank;
		if (request->kind == AVAIL_POOL_EXCLUDE)
			r = srv_walk_add(w, "PoolExclude", id, exclude.rank, &exclude.base);
		else
			r = srv_walk_add(w, "PoolDrain", id, drain.rank, &drain.base);
	}
	return r;
}

static int
add_reintegration(struct srv_walk *w, char *sys, char *id, const struct avail_request *request)
{
	_cleanup_(rank_set_fini) struct rank_set targets = RANK_SET_INIT;
	_cleanup_(freep) uint32_t               *indexes = NULL;
	Mgmt__PoolReintReq                       reint   = MGMT__POOL_REINT_REQ__INIT;
	int r = rank_set_parse(&targets, request->targets, NULL)
		    ?: rank_set_array(&targets, &indexes, &reint.n_target_idx);

	reint.sys        = sys;
	reint.id         = id;
	reint.rank       = request->ranks.v[0].lo;
	reint.target_idx = indexes;
	return r ?: srv_walk_add(w, "PoolReintegrate", id, reint.rank, &reint.base);
}

static int
add_steps(struct srv_walk *w, char *sys, char *id, const struct avail_request *request)
{
	Mgmt__PoolRebuildStartReq rebuild = MGMT__POOL_REBUILD_START_REQ__INIT;
	Mgmt__PoolSelfHealEvalReq resume  = MGMT__POOL_SELF_HEAL_EVAL_REQ__INIT;

	rebuild.sys = resume.sys = sys;
	rebuild.id = resume.id = id;
	/* pool_rebuild would restart a rebuild that an administrator has stopped. */
	resume.sys_prop_val = TEXT("pool_exclude");
	switch (request->kind) {
	case AVAIL_POOL_SET_POLICY:
		return add_set_policy(w, sys, id, request->self_heal);
	case AVAIL_POOL_REBUILD:
		return srv_walk_add(w, "PoolRebuildStart", id, DAOS_RANK_NIL, &rebuild.base);
	case AVAIL_POOL_RESUME:
		return srv_walk_add(w, "PoolSelfHealEval", id, DAOS_RANK_NIL, &resume.base);
	case AVAIL_POOL_REINTEGRATE:
		return add_reintegration(w, sys, id, request);
	default:
		return add_rank_changes(w, sys, id, request);
	}
}

static int
change_pool(struct srv_availability *s, const struct avail_request *request)
{
	struct avail_times   times = srv_engine_times(&s->deps);
	struct job          *j     = malloc(sizeof(*j));
	struct srv_walk_opts opts  = {
	     .time_ms = request->kind == AVAIL_POOL_RESUME ? times.resume_ms : times.change_ms,
	     .each    = on_answer,
	     .done    = on_done,
	     .arg     = j};
	struct srv_walk *w = j != NULL ? srv_walk_new(s->deps.pools, &opts) : NULL;
	int              r = w != NULL ? 0 : -ENOMEM;

	if (r == 0) {
		*j = (struct job){
		    s, s->term, request->kind, request->pool, request->self_heal, request->reason};
		r = add_steps(w, s->deps.host->cfg->name, j->pool.s, request);
	}
	if (r == 0)
		r = srv_walk_start_take(w);
	else
		srv_walk_free(w);
	if (r < 0)
		free(j);
	return r;
}

void
srv_request_pool(struct srv_availability *s, const struct avail_request *request)
{
	int r = 0;

	if (request->kind == AVAIL_POOL_QUERY)
		query_pool(s, request);
	else
		r = change_pool(s, request);
	if (r < 0)
		avail_pool_changed(s->machine, &request->pool, strerror(-r), loop_now_ms(s->loop));
}
