/* Creates the ctl module and registers its handlers. */
#include <stdlib.h>

#include "ctl/ctl.pb-c.h"
#include "health/health.pb-c.h"
#include "plan/plan.pb-c.h"
#include "server/ctl/ctl_private.h"

static const struct rpc_method_handler ctl_handlers[] = {
    {"CollectLog", srv_collect_log},
    {"FirmwareQuery", srv_firmware_query},
    {"FirmwareUpdate", srv_firmware_update},
    {"NetworkScan", srv_network_scan},
    {"PrepShutdownRanks", srv_prep_shutdown_ranks},
    {"ResetFormatRanks", srv_reset_format_ranks},
    {"SetEngineLogMasks", srv_set_engine_log_masks},
    {"SmdManage", srv_smd_manage},
    {"SmdQuery", srv_smd_query},
    {"StartRanks", srv_start_ranks},
    {"StopRanks", srv_stop_ranks},
    {"StorageFormat", srv_storage_format},
    {"StorageNvmeAddDevice", srv_nvme_add_device},
    {"StorageNvmeRebind", srv_nvme_rebind},
    {"StorageScan", srv_storage_scan},
};

static const struct rpc_method_handler health_handlers[] = {
    {"HostStatus", srv_host_status},
};

static const struct rpc_method_handler plan_handlers[] = {
    {"StopRanksPlan", srv_stop_ranks_plan},
    {"StorageFormatPlan", srv_storage_format_plan},
};

int
srv_ctl_new(const struct srv_ctl_deps *deps, struct srv_ctl **ret)
{
	struct srv_ctl *s = calloc(1, sizeof(*s));
	int             r;

	if (s == NULL)
		return -ENOMEM;
	s->loop      = deps->host->loop;
	s->cfg       = deps->host->cfg;
	s->host      = deps->host;
	s->storage   = deps->storage;
	s->client    = deps->client;
	s->events    = deps->events;
	s->engines   = deps->engines;
	s->harness   = deps->harness;
	s->database  = deps->database;
	s->runner    = deps->runner;
	s->on_fatal  = deps->on_fatal;
	s->on_format = deps->on_format;
	s->arg       = deps->arg;

	r = srv_startup_init(s, deps->auto_format);
	if (r < 0) {
		free(s);
		return r;
	}
	*ret = s;
	return 0;
}

int
srv_ctl_register(struct srv_ctl *s, struct rpc_server *rpc)
{
	int r = rpc_server_add_handlers(rpc, &ctl__ctl_svc__descriptor, ctl_handlers,
					ARRAY_SIZE(ctl_handlers), s);

	if (r == 0)
		r = rpc_server_add_handlers(rpc, &health__health_svc__descriptor, health_handlers,
					    ARRAY_SIZE(health_handlers), s);
	if (r == 0)
		r = rpc_server_add_handlers(rpc, &plan__plan_svc__descriptor, plan_handlers,
					    ARRAY_SIZE(plan_handlers), s);
	return r;
}

void
srv_ctl_detach(struct srv_ctl *s)
{
	if (s == NULL)
		return;
	srv_startup_fini(s);
}

struct srv_ctl *
srv_ctl_free(struct srv_ctl *s)
{
	if (s == NULL)
		return NULL;
	srv_links_fini(&s->links);
	free(s);
	return NULL;
}

bool
srv_ctl_is_formatting(const struct srv_ctl *s)
{
	return srv_boot_is_formatting(&s->boot);
}
