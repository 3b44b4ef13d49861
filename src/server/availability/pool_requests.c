/* Sends the machine's requests to a pool, and reads the answers. */
#include <stdio.h>

#include "common/log.h"
#include "common/str.h"
#include "config/config.h"
#include "embedded/pool_ext.h"
#include "health/rank_sets.h"
#include "server/availability/availability_private.h"
#include "server/pools/pools.h"

/* Bits of query_mask: the rebuild, and the enabled and disabled ranks. */
#define QUERY_MAP 0x0eU

#define QUERY_MS 8000

struct job {
	struct srv_availability *s;
	uint64_t                 term;
	enum avail_request_kind  kind;
	struct uuid              pool;
	struct rank_set          returning;
	struct avail_pool_map    map;
	char                     error[300]; /* the first */
};

static void
job_finish(struct job *j)
{
	struct avail *a      = srv_availability_wake(j->s, j->term);
	bool          failed = j->error[0] != '\0';

	if (a != NULL && j->kind == AVAIL_POOL_QUERY)
		avail_pool_queried(a, &j->pool, failed ? NULL : &j->map, loop_now_ms(j->s->loop));
	else if (a != NULL)
		avail_pool_changed(a, &j->pool, failed ? j->error : NULL, loop_now_ms(j->s->loop));
	avail_pool_map_fini(&j->map);
	rank_set_fini(&j->returning);
	free(j);
}

static void
job_fail(struct job *j, int r)
{
	(void)snprintf(j->error, sizeof(j->error), "%s", strerror(-r));
	job_finish(j);
}

/* ---- answers ---- */

static int
take_map(struct avail_pool_map *map, const Mgmt__PoolQueryResp *resp)
{
	_cleanup_(pool_ext_freep) Embedded__PoolExtension *ext     = NULL;
	_cleanup_(rank_set_fini) struct rank_set           missing = RANK_SET_INIT;
	int r = resp->rebuild != NULL ? pool_ext_read(&resp->base, &ext) : -EBADMSG;

	if (r == 0)
		r = rank_set_parse(&map->enabled, resp->enabled_ranks, NULL)
			?: rank_set_parse(&map->disabled, resp->disabled_ranks, NULL)
			?: rank_set_copy(&map->used, &map->enabled);
	if (r < 0)
		return r;
	map->version     = resp->version;
	map->rebuilt     = resp->rebuild->objects + resp->rebuild->records;
	map->degraded    = resp->rebuild->degraded;
	map->busy        = resp->rebuild->state == MGMT__POOL_REBUILD_STATUS__STATE__BUSY;
	map->single_copy = ext != NULL && ext->values != NULL;
	if (health_has_partly_disabled_ranks(resp->total_targets, resp->disabled_targets,
					     &map->enabled, &map->disabled))
		r = rank_set_merge(&map->used, &map->disabled);
	if (r == 0 && map->single_copy)
		r = rank_set_parse(&map->values, ext->values->used_ranks, NULL);
	if (r == 0 && map->single_copy && ext->values->unavailable != NULL)
		r = rank_set_parse(&missing, ext->values->unavailable->ranks, NULL)
			?: rank_set_merge(&map->values, &missing);
	return r;
}

static int
take_property(const Mgmt__PoolGetPropResp *resp, const char *name, uint32_t *ret)
{
	for (size_t i = 0; i < resp->n_properties; i++)
		if (resp->properties[i]->number == pool_prop_find(name)->number &&
		    resp->properties[i]->value_case == MGMT__POOL_PROPERTY__VALUE_NUMVAL) {
			*ret = (uint32_t)resp->properties[i]->numval;
			return 0;
		}
	return -EBADMSG;
}

static int
take_answer(struct avail_pool_map *map, const ProtobufCMessage *msg)
{
	const Mgmt__PoolQueryTargetResp *targets = (const Mgmt__PoolQueryTargetResp *)msg;
	const Mgmt__PoolGetPropResp     *props   = (const Mgmt__PoolGetPropResp *)msg;

	if (msg->descriptor == &mgmt__pool_query_resp__descriptor)
		return take_map(map, (const Mgmt__PoolQueryResp *)msg);
	if (msg->descriptor == &mgmt__pool_get_prop_resp__descriptor)
		return take_property(props, "self_heal", &map->self_heal)
			   ?: take_property(props, "rd_fac", &map->rd_fac);
	/* A reintegration is reported as a rebuild only some seconds after it was accepted. */
	if (msg->descriptor == &mgmt__pool_query_target_resp__descriptor)
		map->busy |=
		    targets->n_infos == 1 &&
		    targets->infos[0]->state == MGMT__POOL_QUERY_TARGET_INFO__TARGET_STATE__UP;
	return 0;
}

static int
on_answer(const struct srv_walk_step *step, const struct rpc_status *failed,
	  const ProtobufCMessage *resp, void *arg)
{
	struct job *j = arg;
	char        text[sizeof(j->error)];

	if (j->kind == AVAIL_POOL_QUERY)
		return failed != NULL ? -EIO : take_answer(&j->map, resp);
	if (failed != NULL)
		log_notice("%s failed for pool %s and is repeated: %s", step->method, step->pool,
			   rpc_status_format(failed, text, sizeof(text)));
	else if (j->kind != AVAIL_POOL_RESUME)
		log_info("%s succeeded for pool %s", step->method, step->pool);
	return failed != NULL ? -EIO : 0;
}

/* ---- requests ---- */

static int ask_targets(struct job *j);

static void
on_done(const struct rpc_status *failed, void *arg)
{
	struct job *j = arg;
	int         r = 0;

	if (failed != NULL)
		(void)rpc_status_format(failed, j->error, sizeof(j->error));
	else if (j->kind == AVAIL_POOL_QUERY && !j->map.busy && srv_availability_db(j->s) != NULL)
		r = ask_targets(j);
	if (r < 0)
		job_fail(j, r);
	else if (r == 0)
		job_finish(j);
}

static struct srv_walk *
walk_new(struct job *j)
{
	struct avail_times   times = avail_times_of(j->s->deps.host->cfg);
	struct srv_walk_opts opts  = {.time_ms = j->kind == AVAIL_POOL_QUERY    ? QUERY_MS
						 : j->kind == AVAIL_POOL_RESUME ? times.resume_ms
										: times.change_ms,
				      .each    = on_answer,
				      .done    = on_done,
				      .arg     = j};

	return srv_walk_new(j->s->deps.pools, &opts);
}

static int
walk_start_take(struct srv_walk *w, int r)
{
	if (r == 0)
		return srv_walk_start_take(w);
	srv_walk_free(w);
	return r;
}

/* Returns 1 if it has started. */
static int
ask_targets(struct job *j)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	Mgmt__PoolQueryTargetReq                 req   = MGMT__POOL_QUERY_TARGET_REQ__INIT;
	int              r = rank_set_intersect(&j->returning, &j->map.enabled, &ranks);
	struct srv_walk *w;

	rank_set_fini(&j->returning);
	if (r < 0 || rank_set_empty(&ranks) || j->map.single_copy)
		return r;
	w             = walk_new(j);
	r             = w != NULL ? 0 : -ENOMEM;
	req.sys       = j->s->deps.host->cfg->name;
	req.id        = j->pool.s;
	req.targets   = &(uint32_t){0};
	req.n_targets = 1;
	for (uint64_t rank = 0; r == 0 && rank_set_next(&ranks, &rank); rank++) {
		req.rank = (uint32_t)rank;
		r        = srv_walk_add(w, "PoolQueryTarget", req.id, req.rank, &req.base);
	}
	return walk_start_take(w, r) ?: 1;
}

static int
add_query(struct srv_walk *w, char *sys, char *id)
{
	Mgmt__PoolQueryReq   query     = MGMT__POOL_QUERY_REQ__INIT;
	Mgmt__PoolGetPropReq get       = MGMT__POOL_GET_PROP_REQ__INIT;
	Mgmt__PoolProperty   self_heal = MGMT__POOL_PROPERTY__INIT, rd_fac = self_heal;

	self_heal.number = pool_prop_find("self_heal")->number;
	rd_fac.number    = pool_prop_find("rd_fac")->number;
	query.sys = get.sys = sys;
	query.id = get.id = id;
	query.query_mask  = QUERY_MAP;
	get.properties    = (Mgmt__PoolProperty *[]){&self_heal, &rd_fac};
	get.n_properties  = 2;
	return srv_walk_add(w, "PoolQuery", id, DAOS_RANK_NIL, &query.base)
		   ?: srv_walk_add(w, "PoolGetProp", id, DAOS_RANK_NIL, &get.base);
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
	Mgmt__PoolReintReq   reint   = MGMT__POOL_REINT_REQ__INIT;
	int                  r       = 0;

	exclude.sys = drain.sys = reint.sys = sys;
	exclude.id = drain.id = reint.id = id;
	for (uint64_t rank = 0; r == 0 && rank_set_next(&request->ranks, &rank); rank++) {
		exclude.rank = drain.rank = reint.rank = (uint32_t)rank;
		if (request->kind == AVAIL_POOL_EXCLUDE)
			r = srv_walk_add(w, "PoolExclude", id, exclude.rank, &exclude.base);
		else if (request->kind == AVAIL_POOL_DRAIN)
			r = srv_walk_add(w, "PoolDrain", id, drain.rank, &drain.base);
		else
			r = srv_walk_add(w, "PoolReintegrate", id, reint.rank, &reint.base);
	}
	return r;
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
	case AVAIL_POOL_QUERY:
		return add_query(w, sys, id);
	case AVAIL_POOL_SET_POLICY:
		return add_set_policy(w, sys, id, request->self_heal);
	case AVAIL_POOL_REBUILD:
		return srv_walk_add(w, "PoolRebuildStart", id, DAOS_RANK_NIL, &rebuild.base);
	case AVAIL_POOL_RESUME:
		return srv_walk_add(w, "PoolSelfHealEval", id, DAOS_RANK_NIL, &resume.base);
	default:
		return add_rank_changes(w, sys, id, request);
	}
}

void
srv_request_pool(struct srv_availability *s, const struct avail_request *request)
{
	struct job      *j = malloc(sizeof(*j));
	struct srv_walk *w;
	int              r;

	if (j == NULL && request->kind == AVAIL_POOL_QUERY)
		avail_pool_queried(s->machine, &request->pool, NULL, loop_now_ms(s->loop));
	else if (j == NULL)
		avail_pool_changed(s->machine, &request->pool, strerror(ENOMEM),
				   loop_now_ms(s->loop));
	if (j == NULL)
		return;
	*j = (struct job){.s = s, .term = s->term, .kind = request->kind, .pool = request->pool};
	w  = walk_new(j);
	r  = w != NULL ? rank_set_copy(&j->returning, &request->ranks) : -ENOMEM;
	r  = walk_start_take(w, r ?: add_steps(w, s->deps.host->cfg->name, j->pool.s, request));
	if (r < 0)
		job_fail(j, r);
}
