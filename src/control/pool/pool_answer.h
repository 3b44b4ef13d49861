/* A pool's whole answer to a query. The public struct is frozen, so newer fields are only here. */
#pragma once

#include <daos_control/pool.h>

#include "mgmt/pool.pb-c.h"

/* Never NULL: for a pool that has not answered, each field has its default. Valid as long as the pool. */
const Mgmt__PoolQueryResp *ctl_pool_answer(const struct daosctl_pool *p);
