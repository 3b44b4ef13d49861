/*
 * The gRPC services: which methods have a handler, and the gate before them. All methods of the
 * services are registered from their descriptors; one without a handler answers Unimplemented.
 */
#include <string.h>

#include "common/log.h"
#include "ctl/ctl.pb-c.h"
#include "health/health.pb-c.h"
#include "plan/plan.pb-c.h"
#include "server/pool_private.h"
#include "server/request_limits.h"

static const struct rpc_method_handler ctl_handlers[] = {
    {"CheckEngineRepair", srv_check_engine_repair},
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
    {"StorageFormatPlan", srv_storage_format_plan},
};

static const struct rpc_method_handler mgmt_handlers[] = {
    {"ClusterEvent", srv_cluster_event},
    {"ContSetOwner", srv_pool_forward},
    {"GetAttachInfo", srv_get_attach_info},
    {"Join", srv_join},
    {"LeaderQuery", srv_leader_query},
    {"ListContainers", srv_pool_forward},
    {"ListPools", srv_list_pools},
    {"PoolCreate", srv_pool_create_request},
    {"PoolDeleteACL", srv_pool_forward},
    {"PoolDestroy", srv_pool_destroy_request},
    {"PoolDrain", srv_pool_forward},
    {"PoolEvict", srv_pool_evict},
    {"PoolExclude", srv_pool_forward},
    {"PoolExtend", srv_pool_forward},
    {"PoolGetACL", srv_pool_forward},
    {"PoolGetProp", srv_pool_forward},
    {"PoolOverwriteACL", srv_pool_forward},
    {"PoolQuery", srv_pool_forward},
    {"PoolQueryTarget", srv_pool_forward},
    {"PoolRebuildStart", srv_pool_forward},
    {"PoolRebuildStop", srv_pool_forward},
    {"PoolReintegrate", srv_pool_forward},
    {"PoolSelfHealEval", srv_pool_forward},
    {"PoolSetProp", srv_pool_set_prop},
    {"PoolUpdateACL", srv_pool_forward},
    {"PoolUpgrade", srv_pool_forward},
    {"SystemCheckDisable", srv_check_disable},
    {"SystemCheckEnable", srv_check_enable},
    {"SystemCheckEngineReport", srv_check_engine_report},
    {"SystemCheckGetPolicy", srv_check_get_policy},
    {"SystemCheckQuery", srv_check_query},
    {"SystemCheckRepair", srv_check_repair},
    {"SystemCheckSetPolicy", srv_check_set_policy},
    {"SystemCheckStart", srv_check_start},
    {"SystemCheckStop", srv_check_stop},
    {"SystemCleanup", srv_system_cleanup},
    {"SystemDrain", srv_system_drain},
    {"SystemErase", srv_system_erase},
    {"SystemExclude", srv_system_exclude},
    {"SystemGetAttr", srv_system_get_attr},
    {"SystemGetProp", srv_system_get_prop},
    {"SystemQuery", srv_system_query},
    {"SystemRebuildManage", srv_system_rebuild_manage},
    {"SystemSelfHealEval", srv_system_self_heal_eval},
    {"SystemSetAttr", srv_system_set_attr},
    {"SystemSetProp", srv_system_set_prop},
    {"SystemStart", srv_system_start},
    {"SystemStop", srv_system_stop},
};

static const struct rpc_method_handler replica_handlers[] = {
    {"ReplicaAdd", srv_replica_add},
    {"ReplicaRemove", srv_replica_remove},
    {"ReplicaStatus", srv_replica_status},
};

enum srv_db_state
srv_db_state(const struct srv_server *s)
{
	const struct har_instance *first;
	const char                *dir;

	if (s->db != NULL && !s->db_failed)
		return SRV_DB_RUNNING;
	/* Only a host that waits for its format has none for certain; storage may not be mounted yet. */
	first = har_harness_get(s->harness, 0);
	if (first != NULL && har_instance_state(first) != HAR_STATE_AWAIT_FORMAT)
		return SRV_DB_NOT_RUNNING;
	dir = s->storage == NULL ? NULL : stor_raft_dir(s->storage);
	return dir != NULL && sys_db_exists(dir) ? SRV_DB_NOT_RUNNING : SRV_DB_NONE;
}

/* A string field of a message, when its type has one of that name. */
static bool
get_text(const ProtobufCMessage *req, const char *name, const char **ret)
{
	const ProtobufCFieldDescriptor *field =
	    protobuf_c_message_descriptor_get_field_by_name(req->descriptor, name);

	if (field == NULL || field->type != PROTOBUF_C_TYPE_STRING ||
	    field->label == PROTOBUF_C_LABEL_REPEATED)
		return false;
	memcpy(ret, (const char *)req + field->offset, sizeof(*ret));
	return true;
}

static bool
asks_for_standing(const ProtobufCMessage *req)
{
	return req->descriptor == &replicas__replica_status_req__descriptor &&
	       !((const Replicas__ReplicaStatusReq *)req)->routine;
}

bool
srv_gate(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	struct srv_server      *s      = arg;
	const char             *hosts  = NULL;
	struct rpc_status       status = RPC_STATUS_INIT;
	struct srv_gate_request q      = {
		 .path             = rpc_call_path(call),
		 .type_name        = req->descriptor->name,
		 .secure           = rpc_call_is_secure(call),
		 .cert             = rpc_call_cert_component(call),
		 .header_component = rpc_call_header(call, "x-daos-component"),
		 .header_version   = rpc_call_header(call, "x-daos-version"),
        };
	struct srv_gate_self self = {
	    .ending       = s->stopping || s->erasing,
	    .system       = s->cfg->name,
	    .is_replica   = s->net.is_replica && !s->begin.retired,
	    .replicas     = (const char *const *)s->net.replicas.v,
	    .n_replicas   = s->net.replicas.n,
	    .address      = s->net.replica_addr,
	    .db           = s->net.is_replica ? srv_db_state(s) : SRV_DB_NONE,
	    .is_leader    = s->leader.elected,
	    .leader_ready = s->leader.ready,
	};

	q.has_sys = get_text(req, "sys", &q.sys);
	srv_db_restrict(s, &self);
	if (self.db == SRV_DB_RUNNING) {
		const char *checker = sys_db_attr(s->db, SYS_ATTR_CHECKER_ENABLED);

		self.checker_enabled = str_eq(checker == NULL ? "" : checker, "true");
		self.leader_hint     = sys_db_leader(s->db);
		/* Elected, and what was committed before is being applied. */
		self.is_leader = self.is_leader || str_eq(self.leader_hint, self.address);
	}
	if (srv_gate_check(&q, &self, &status)) {
		struct fault f = FAULT_INIT;

		if (srv_request_check_limits(req, &f) < 0) {
			srv_call_fail(call, -E2BIG, &f);
			return false;
		}
		(void)get_text(req, "hosts", &hosts); /* most have none */
		/* What a leader says of itself counts, so it must be one. */
		return !srv_hold(s, call, hosts,
				 srv_gate_needs_leader(q.path) ||
				     (s->leader.ready && asks_for_standing(req)));
	}
	log_debug("%s from %s refused: %s", q.path, rpc_call_peer_ip(call),
		  status.message == NULL ? rpc_code_name(status.code) : status.message);
	rpc_call_fail(call, &status);
	rpc_status_fini(&status);
	return false;
}

bool
srv_call_is_abandoned(const struct rpc_call *call)
{
	return rpc_call_is_cancelled(call) || rpc_call_time_left_ms(call) == 0;
}

void
srv_call_fail(struct rpc_call *call, int err, struct fault *f)
{
	struct fault      again  = FAULT_INIT;
	struct rpc_status status = RPC_STATUS_INIT;

	if (srv_gate_is_repeated(rpc_call_path(call), err)) {
		fault_plain(&again, err, "%s", SRV_TEXT_RAFT_UNAVAILABLE);
		f = &again;
	}
	srv_error_status(err, f, &status);
	rpc_call_fail(call, &status);
	rpc_status_fini(&status);
}

void
srv_call_fail_db(const struct srv_server *s, struct rpc_call *call, int err, const struct fault *f)
{
	struct rpc_status status = RPC_STATUS_INIT;

	srv_db_status(s, err, f, &status);
	rpc_call_fail(call, &status);
	rpc_status_fini(&status);
}

uint64_t
srv_call_time_ms(const struct rpc_call *call)
{
	uint64_t left = call == NULL ? UINT64_MAX : rpc_call_time_left_ms(call);

	return left == UINT64_MAX ? SRV_DEFAULT_DEADLINE_MS : MAX(left, 1ULL);
}

int
srv_services_register(struct srv_server *s)
{
	int r;

	r = rpc_server_add_service(s->rpc, &ctl__ctl_svc__descriptor, ctl_handlers,
				   ARRAY_SIZE(ctl_handlers));
	if (r == 0)
		r = rpc_server_add_service(s->rpc, &health__health_svc__descriptor, health_handlers,
					   ARRAY_SIZE(health_handlers));
	if (r == 0)
		r = rpc_server_add_service(s->rpc, &plan__plan_svc__descriptor, plan_handlers,
					   ARRAY_SIZE(plan_handlers));
	if (r == 0)
		r = rpc_server_add_service(s->rpc, &mgmt__mgmt_svc__descriptor, mgmt_handlers,
					   ARRAY_SIZE(mgmt_handlers));
	if (r == 0)
		r = rpc_server_add_service(s->rpc, &replicas__replica_svc__descriptor,
					   replica_handlers, ARRAY_SIZE(replica_handlers));
	return r;
}
