/* Lists a pool again that only the engines know. */
#include <daos_control/pool.h>
#include <stdio.h>

#include "admin/pools.pb-c.h"
#include "control/control_private.h"
#include "transport/unsupported.h"

static int
take_label(const ProtobufCMessage *message, void *arg)
{
	if (arg != NULL)
		(void)snprintf(arg, DAOSCTL_POOL_LABEL_SIZE, "%s",
			       ((const Admin__PoolImportResp *)message)->label);
	return 0;
}

int
daosctl_pool_import(struct daosctl *c, const char *uuid, const char *label, char *ret_label,
		    struct daosctl_error *e)
{
	Admin__PoolImportReq m    = ADMIN__POOL_IMPORT_REQ__INIT;
	struct ctl_sync_opts opts = {.service = &admin__pool_record_svc__descriptor,
				     .method  = "PoolImport",
				     .req     = &m.base,
				     .retry   = CTL_RETRY_POOL,
				     .take    = take_label,
				     .arg     = ret_label};

	if (str_empty(uuid))
		return ctl_error_set(e, -EINVAL, "no pool was named");
	m.id    = ctl_readonly(uuid);
	m.label = ctl_readonly(label != NULL ? label : "");
	return ctl_ms_sync_added(c, opts, "the leader cannot import pools: " CTL_FIX_UNSUPPORTED,
				 e);
}
