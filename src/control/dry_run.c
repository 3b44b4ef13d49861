/* The dry run of a method is a method of its own, because an older server would ignore a field and act. */
#include "control/dry_run.h"

#include <stdio.h>

#include "control/control_private.h"
#include "control/server_version.h"
#include "plan/plan.pb-c.h"
#include "rpc/policy.h"

void
ctl_forbid_changes(struct daosctl *c)
{
	ctl_client_begin_dry_run(c->client);
}

void
ctl_dry_run_begin(struct daosctl *c)
{
	c->is_dry_run    = true;
	c->lacks_dry_run = false;
	ctl_client_begin_dry_run(c->client);
}

int
ctl_dry_run_end(struct daosctl *c, int r)
{
	c->is_dry_run = false;
	ctl_client_end_dry_run(c->client);
	return c->lacks_dry_run && r == -EOPNOTSUPP ? 0 : r;
}

bool
ctl_dry_run_was_checked(const struct daosctl *c)
{
	return !c->lacks_dry_run;
}

int
ctl_ms_sync_dry(struct daosctl *c, const struct ctl_sync_opts *opts, struct daosctl_error *e)
{
	_cleanup_(rpc_status_fini) struct rpc_status own  = RPC_STATUS_INIT;
	struct ctl_sync_opts                         plan = *opts;
	char                                         method[64];
	int                                          r;

	(void)snprintf(method, sizeof(method), "%sPlan", opts->method);
	if (rpc_policy_by_name(method) == NULL)
		return ctl_error_set(e, -ENOSYS, "%s has no dry run", opts->method);
	plan.service    = &plan__plan_svc__descriptor;
	plan.method     = method;
	plan.ret_status = opts->ret_status ?: &own;
	plan.is_disruptive |=
	    rpc_policy_has(rpc_policy_by_name(opts->method), RPC_POLICY_DISRUPTIVE);
	plan.ret_was_repeated = NULL; /* no earlier copy has done anything */

	r = ctl_ms_sync(c, &plan, e);
	if (plan.ret_status->code != RPC_UNIMPLEMENTED)
		return r;
	if (ctl_daos26_refuse_change(c, e) < 0)
		return -EREMOTEIO;
	c->lacks_dry_run = true;
	return ctl_error_set(e, -EOPNOTSUPP, "the server has no dry run of %s", opts->method);
}
