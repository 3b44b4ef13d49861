/* Creates the checker module and registers its handlers and its upcall. */
#include <stdlib.h>

#include "ctl/ctl.pb-c.h"
#include "mgmt/mgmt.pb-c.h"
#include "server/checker/checker_private.h"

static const struct rpc_method_handler ctl_handlers[] = {
    {"CheckEngineRepair", srv_check_engine_repair},
};

static const struct rpc_method_handler mgmt_handlers[] = {
    {"SystemCheckDisable", srv_check_disable},
    {"SystemCheckEnable", srv_check_enable},
    {"SystemCheckEngineReport", srv_check_engine_report},
    {"SystemCheckGetPolicy", srv_check_get_policy},
    {"SystemCheckQuery", srv_check_query},
    {"SystemCheckRepair", srv_check_repair},
    {"SystemCheckSetPolicy", srv_check_set_policy},
    {"SystemCheckStart", srv_check_start},
    {"SystemCheckStop", srv_check_stop},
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
