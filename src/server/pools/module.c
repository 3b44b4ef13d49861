/* Creates the pools module: its handlers, its upcalls, and the occasions for cleaning up pools. */
#include <stdlib.h>

#include "admin/pools.pb-c.h"
#include "plan/plan.pb-c.h"
#include "server/db/pause.h"
#include "server/engines/engines.h"
#include "server/poolquery/poolquery.h"
#include "server/pools/pool_private.h"
#include "server/releases/releases.h"
#include "server/space/space.h"

static const struct rpc_method_handler mgmt_handlers[] = {
    {"ContSetOwner", srv_pool_forward},
    {"ListContainers", srv_pool_forward},
    {"ListPools", srv_list_pools},
    {"PoolCreate", srv_pool_create_request},
    {"PoolDeleteACL", srv_pool_forward},
    {"PoolDestroy", srv_pool_destroy_request},
    {"PoolDrain", srv_pool_forward},
    {"PoolEvict", srv_pool_evict},
    {"PoolExclude", srv_pool_forward},
    {"PoolExtend", srv_pool_forward},
    {"PoolGetACL", srv_pool_forward},
    {"PoolGetProp", srv_pool_forward},
    {"PoolOverwriteACL", srv_pool_forward},
    {"PoolQuery", srv_pool_forward},
    {"PoolQueryTarget", srv_pool_forward},
    {"PoolRebuildStart", srv_pool_forward},
    {"PoolRebuildStop", srv_pool_forward},
    {"PoolReintegrate", srv_pool_forward},
    {"PoolSelfHealEval", srv_pool_forward},
    {"PoolSetProp", srv_pool_set_prop},
    {"PoolUpdateACL", srv_pool_forward},
    {"PoolUpgrade", srv_pool_forward},
    {"SystemCleanup", srv_system_cleanup},
    {"SystemDrain", srv_system_drain},
    {"SystemRebuildManage", srv_system_rebuild_manage},
};

static const struct rpc_method_handler record_handler = {"PoolImport", srv_pool_import};
static const struct rpc_method_handler count_handler  = {"GetPoolHandles", srv_get_pool_handles};

static const struct rpc_method_handler plan_handlers[] = {
    {"PoolCreatePlan", srv_pool_create_plan},  {"PoolDestroyPlan", srv_pool_destroy_plan},
    {"PoolExcludePlan", srv_pool_forward},     {"PoolExtendPlan", srv_pool_forward},
    {"PoolReintegratePlan", srv_pool_forward}, {"PoolUpgradePlan", srv_pool_forward},
    {"SystemDrainPlan", srv_system_drain},
};

static const struct drpc_method upcalls[] = {
    {DRPC_SRV_GET_POOL_SVC, srv_upcall_get_pool_svc},
    {DRPC_SRV_POOL_FIND_BY_LABEL, srv_upcall_find_label},
    {DRPC_SRV_CHECKER_LIST_POOLS, srv_upcall_check_list},
    {DRPC_SRV_CHECKER_REGISTER_POOL, srv_upcall_check_register},
    {DRPC_SRV_CHECKER_DEREGISTER_POOL, srv_upcall_check_deregister},
    {DRPC_SRV_LIST_POOLS, srv_upcall_list_pools},
    {DRPC_SRV_GET_SYS_PROPS, srv_upcall_get_props},
};

static void
check_all(void *arg)
{
	srv_pools_check(arg, true);
}

static void
on_db_changed(void *arg)
{
	srv_pools_check(arg, false);
	srv_pool_check_left(arg);
}

/* Ranks that have returned can be reached again. */
static void
on_group_updated(void *arg)
{
	srv_pools_check(arg, true);
	srv_pool_check_left(arg);
}

static const struct rank_set *
known_ranks(const struct sys_pool *pool, void *arg)
{
	return srv_pool_known_ranks(arg, pool);
}

int
srv_pools_new(const struct srv_pools_deps *deps, struct srv_pools **ret)
{
	struct srv_pools *s = calloc(1, sizeof(*s));
	int               r;

	if (s == NULL)
		return -ENOMEM;
	s->loop     = deps->host->loop;
	s->cfg      = deps->host->cfg;
	s->host     = deps->host;
	s->client   = deps->client;
	s->names    = deps->names;
	s->harness  = deps->harness;
	s->database = deps->database;
	s->runner   = deps->runner;
	s->group    = deps->group;

	s->poolquery = deps->poolquery;
	s->space     = srv_space_new(&(struct srv_space_deps){s->loop, s->client, known_ranks, s});
	s->releases  = srv_releases_new(
            &(struct srv_releases_deps){s->loop, s->client, s->harness, s->runner, s->poolquery});

	r = s->space != NULL && s->releases != NULL ? srv_pools_init(s) : -ENOMEM;
	if (r == 0)
		r = srv_db_subscribe(s->database, SRV_DB_STEPPED_UP, srv_space_doubt_all, s->space);
	if (r == 0)
		r = srv_db_subscribe(s->database, SRV_DB_STEPPED_UP, srv_pool_forget_extents, s);
	if (r == 0)
		r = srv_db_subscribe(s->database, SRV_DB_LEADING, check_all, s);
	if (r == 0)
		r = srv_db_subscribe(s->database, SRV_DB_CHANGED, on_db_changed, s);
	if (r == 0)
		r = srv_pause_subscribe(s->database, srv_pool_return_creations, s);
	if (r == 0)
		r = srv_engines_subscribe_ready(deps->engines, check_all, s);
	if (r == 0)
		r = srv_group_subscribe(s->group, on_group_updated, s);
	if (r < 0) {
		srv_pools_detach(s);
		(void)srv_pools_free(s);
		return r;
	}
	*ret = s;
	return 0;
}

struct srv_releases *
srv_pools_releases(const struct srv_pools *s)
{
	return s->releases;
}

void
srv_pools_set_locator(struct srv_pools *s, srv_pool_locate_fn fn, void *arg)
{
	s->locate     = fn;
	s->locate_arg = arg;
}

void
srv_pools_set_stray_finder(struct srv_pools *s, srv_pool_strays_fn fn, void *arg)
{
	s->find_strays     = fn;
	s->find_strays_arg = arg;
}

int
srv_pools_register(struct srv_pools *s, struct rpc_server *rpc, struct drpc_server *drpc)
{
	int r = rpc_server_add_handlers(rpc, &mgmt__mgmt_svc__descriptor, mgmt_handlers,
					ARRAY_SIZE(mgmt_handlers), s);

	if (r == 0)
		r = rpc_server_add_handlers(rpc, &admin__pool_record_svc__descriptor,
					    &record_handler, 1, s);
	if (r == 0)
		r = rpc_server_add_handlers(rpc, &plan__plan_svc__descriptor, plan_handlers,
					    ARRAY_SIZE(plan_handlers), s)
			?: rpc_server_add_handlers(rpc, &plan__plan_svc__descriptor, &count_handler,
						   1, s->harness);
	if (r == 0)
		r = drpc_server_add_methods(drpc, DRPC_MODULE_SRV, upcalls, ARRAY_SIZE(upcalls), s);
	return r;
}

void
srv_pools_detach(struct srv_pools *s)
{
	if (s == NULL)
		return;
	srv_upcall_props_fini(s);
	srv_pools_fini(s);
	srv_pool_forget_extents(s);
}

struct srv_pools *
srv_pools_free(struct srv_pools *s)
{
	if (s == NULL)
		return NULL;
	vec_fini(&s->refusals.ranks);
	(void)srv_releases_free(s->releases);
	(void)srv_space_free(s->space);
	free(s);
	return NULL;
}
