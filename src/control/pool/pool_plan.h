/* The dry runs of dmg pool create and destroy. */
#pragma once

#include <daos_control/pool.h>
#include <protobuf-c/protobuf-c.h>

/*
 * Asks the leader what daosctl_pool_create() would make of the request. It fails as that would, except
 * for a lack of space. *ret is a Plan__PoolPlan, for ctl_reply_freep(). -EOPNOTSUPP: the server cannot tell.
 */
int ctl_pool_create_plan(struct daosctl *c, const struct daosctl_pool_create_req *req,
			 ProtobufCMessage **ret, struct daosctl_error *e);
/* The same for daosctl_pool_destroy(), with all its refusals. *ret is a Plan__PoolDestruction. */
int ctl_pool_destroy_plan(struct daosctl *c, const struct daosctl_pool_destroy_req *req,
			  ProtobufCMessage **ret, struct daosctl_error *e);
