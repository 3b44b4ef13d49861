/* Acknowledges the failures in a pool's history. */
#include "control/pool/pool_acknowledge.h"

#include <daos_control/pool.h>
#include <daos_control/system_health.h>

#include "admin/reports.pb-c.h"
#include "control/control_private.h"
#include "control/request.h"
#include "health/facts.pb-c.h"
#include "transport/unsupported.h"

static int
take_result(const ProtobufCMessage *message, void *arg)
{
	*(bool *)arg = ((const Health__AcknowledgePoolResp *)message)->acknowledged;
	return 0;
}

static int
acknowledge(struct daosctl *c, const char *pool, bool *ret_any, bool *ret_is_absent,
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
	*ret_is_absent = status.detail == RPC_DETAIL_POOL_NOT_FOUND;
	rpc_status_fini(&status);
	if (r == 0 && ret_any != NULL)
		*ret_any = any;
	return r;
}

int
daosctl_pool_acknowledge(struct daosctl *c, const char *pool, bool *ret_any,
			 struct daosctl_error *e)
{
	bool is_absent;

	return acknowledge(c, pool, ret_any, &is_absent, e);
}

/* With `listed`, the pools are named by their UUIDs, and one that has gone since is no failure. */
static int
acknowledge_each(struct daosctl *c, const char *const *ids, const struct daosctl_pool *listed,
		 size_t n, ProtobufCMessage **ret, struct daosctl_error *e)
{
	_cleanup_(freep) Admin__AcknowledgedPool  *rows = calloc(n + 1, sizeof(*rows));
	_cleanup_(freep) Admin__AcknowledgedPool **list =
	    calloc(n + 1, sizeof(Admin__AcknowledgedPool *));
	Admin__AcknowledgedPools all    = ADMIN__ACKNOWLEDGED_POOLS__INIT;
	int                      result = 0;

	if (rows == NULL || list == NULL)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	all.pools = list;
	for (size_t i = 0; i < n; i++) {
		const char *id  = ids != NULL ? ids[i] : listed[i].uuid;
		bool        any = false, is_absent = false;
		int         r = acknowledge(c, id, &any, &is_absent, e);

		if (r != 0 && is_absent && ids == NULL)
			continue;
		result = r;
		if (r != 0)
			break;
		admin__acknowledged_pool__init(&rows[i]);
		rows[i].id =
		    ctl_readonly(ids != NULL || str_empty(listed[i].label) ? id : listed[i].label);
		rows[i].acknowledged = any;
		all.acknowledged |= any;
		list[all.n_pools++] = &rows[i];
	}
	if ((result == 0 || all.n_pools > 0) && ctl_take_reply(&all.base, ret) < 0)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	return result;
}

int
ctl_pools_acknowledge(struct daosctl *c, const char *const *ids, size_t n, ProtobufCMessage **ret,
		      struct daosctl_error *e)
{
	struct daosctl_pool_list pools;
	int                      r;

	if (ids != NULL)
		return acknowledge_each(c, ids, NULL, n, ret, e);
	r = daosctl_pool_list(c, false, &pools, e);
	if (r != 0)
		return r;
	r = acknowledge_each(c, NULL, pools.v, pools.n, ret, e);
	daosctl_pool_list_fini(&pools);
	return r;
}
