/* What the embedded engine adds to its responses. Private to this module. */
#pragma once

#include <daos_control/pool.h>
#include <protobuf-c/protobuf-c.h>

#include "transport/arena.h"

/* From a PoolQueryResp. *ret stays as it is if that has no values. 0, -ENOMEM or -EBADMSG. */
int ctl_pool_take_values(struct ctl_arena *a, const ProtobufCMessage *resp,
			 const struct daosctl_pool_values **ret);
/* Passes the warnings of any response to the context's callback. */
void ctl_report_pool_warnings(const struct daosctl *c, const ProtobufCMessage *resp);
