/* Creates the checker module and registers its handlers and its upcall. */
#include <stdlib.h>

#include "ctl/ctl.pb-c.h"
#include "mgmt/mgmt.pb-c.h"
#include "server/checker/checker_private.h"

static const struct rpc_method_handler ctl_handlers[] = {
    {"CheckEngineRepair", srv_checker_engine_repair},
};

static const struct rpc_method_handler mgmt_handlers[] = {
    {"SystemCheckDisable", srv_checker_disable},
    {"SystemCheckEnable", srv_checker_enable},
    {"SystemCheckEngineReport", srv_checker_engine_report},
    {"SystemCheckGetPolicy", srv_checker_get_policy},
    {"SystemCheckQuery", srv_checker_query},
    {"SystemCheckRepair", srv_checker_repair},
    {"SystemCheckSetPolicy", srv_checker_set_policy},
    {"SystemCheckStart", srv_checker_start},
    {"SystemCheckStop", srv_checker_stop},
};

static const struct drpc_method upcalls[] = {
    {DRPC_SRV_CHECKER_REPORT, srv_upcall_check_report},
};

int
srv_checker_new(const struct srv_checker_deps *deps, struct srv_checker **ret)
{
	struct srv_checker *s = calloc(1, sizeof(*s));

	if (s == NULL)
		return -ENOMEM;
	s->client       = deps->client;
	s->harness      = deps->harness;
	s->database     = deps->database;
	s->pools        = deps->pools;
	s->availability = deps->availability;

	*ret = s;
	return 0;
}

int
srv_checker_register(struct srv_checker *s, struct rpc_server *rpc, struct drpc_server *drpc)
{
	int r = rpc_server_add_handlers(rpc, &ctl__ctl_svc__descriptor, ctl_handlers,
					ARRAY_SIZE(ctl_handlers), s);

	if (r == 0)
		r = rpc_server_add_handlers(rpc, &mgmt__mgmt_svc__descriptor, mgmt_handlers,
					    ARRAY_SIZE(mgmt_handlers), s);
	if (r == 0)
		r = drpc_server_add_methods(drpc, DRPC_MODULE_SRV, upcalls, ARRAY_SIZE(upcalls), s);
	return r;
}

struct srv_checker *
srv_checker_free(struct srv_checker *s)
{
	free(s);
	return NULL;
}
