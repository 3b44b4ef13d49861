/* What the embedded engine adds to its responses. Private to this module. */
#pragma once

#include <daos_control/pool.h>
#include <protobuf-c/protobuf-c.h>

#include "transport/arena.h"

/* The layout of struct daosctl_pool is frozen, so its `rebuild` points to the start of this. */
struct ctl_pool_health {
	struct daosctl_pool_rebuild rebuild;
	bool                        has_values;
	struct daosctl_pool_values  values;
};

/* Fills in the values from a PoolQueryResp that has them. 0, -ENOMEM or -EBADMSG. */
int ctl_pool_take_values(struct ctl_arena *a, const ProtobufCMessage *resp,
			 struct ctl_pool_health *health);
/* Passes the warnings of any response to the context's callback. */
void ctl_report_pool_warnings(const struct daosctl *c, const ProtobufCMessage *resp);
