/* The leader's operations, as scenarios for sweep.h. */
#include "pool_mocks.h"

static void
request_destroy(bool force)
{
	Mgmt__PoolDestroyReq req = MGMT__POOL_DESTROY_REQ__INIT;

	req.id        = TEXT(TANK);
	req.force     = force;
	req.recursive = force;
	srv_pool_destroy_request(&world.call, &req.base, &cluster.pools);
}

static void
destroy_pool(void)
{
	pools_begin();
	request_destroy(false);
}

static void
destroy_unlisted_pool(void)
{
	pools_begin();
	cluster.is_listed = false;
	request_destroy(true);
}

#define POOLS(start) #start, start, pools_end

static struct scenario scenarios[] = {
    {POOLS(destroy_pool), .effects = "Destroying destroy attrs unlist"},
    {POOLS(destroy_unlisted_pool), .effects = "destroy attrs"},
};

int
main(void)
{
	return sweep_all(scenarios, ARRAY_SIZE(scenarios));
}
