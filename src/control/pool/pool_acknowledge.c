/* Acknowledges the failures in a pool's history. */
#include <daos_control/system_health.h>

#include "control/control_private.h"
#include "health/facts.pb-c.h"
#include "transport/unsupported.h"

static int
take_result(const ProtobufCMessage *message, void *arg)
{
	*(bool *)arg = ((const Health__AcknowledgePoolResp *)message)->acknowledged;
	return 0;
}

int
daosctl_pool_acknowledge(struct daosctl *c, const char *pool, bool *ret_any,
			 struct daosctl_error *e)
{
	Health__AcknowledgePoolReq m      = HEALTH__ACKNOWLEDGE_POOL_REQ__INIT;
	struct rpc_status          status = RPC_STATUS_INIT;
	bool                       any    = false;
	struct ctl_sync_opts       opts   = {.service    = &health__facts_svc__descriptor,
					     .method     = "AcknowledgePool",
					     .req        = &m.base,
					     .take       = take_result,
					     .arg        = &any,
					     .ret_status = &status};
	int                        r;

	if (str_empty(pool))
		return ctl_error_set(e, -EINVAL, "no pool was named");
	m.id = (char *)(uintptr_t)pool; /* only packed */

	r = ctl_ms_sync(c, &opts, e);
	if (status.code == RPC_UNIMPLEMENTED)
		r = ctl_error_set(e, -EOPNOTSUPP,
				  "the server keeps no history of pools: " CTL_FIX_UNSUPPORTED);
	rpc_status_fini(&status);
	if (r == 0 && ret_any != NULL)
		*ret_any = any;
	return r;
}
