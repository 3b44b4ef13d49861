/*
 * One row for each gRPC method; policy.h explains the columns. A new method needs its row here and
 * nowhere else. The roles of the first two services follow wire-grpc.md §4; the other services are
 * this project's own.
 */
#include "rpc/policy.h"

// clang-format off
#define SERVER (1U << SEC_COMPONENT_SERVER)
#define ADMIN  (1U << SEC_COMPONENT_ADMIN)
#define AGENT  (1U << SEC_COMPONENT_AGENT)
/* Only for a method that changes one pool and moves no data: see rpc_policy_needs_scope(). */
#define OWNER  (ADMIN | 1U << SEC_COMPONENT_POOLS)
/* All roles of dmg. Only for a method that changes nothing and reveals no secret. */
#define READER (OWNER | 1U << SEC_COMPONENT_VIEWER)

#define NO_AUDIT                    (RPC_AUDIT_NONE)
#define AUDIT(id)                   (RPC_AUDIT_LEADER, id)
#define AUDIT_OR(id, flag, flag_id) (RPC_AUDIT_LEADER, id, flag, flag_id)
#define AUDIT_REPLICAS(id)          (RPC_AUDIT_REPLICAS, id)
#define AUDIT_HOST(id)              (RPC_AUDIT_HOST, id)

#define UNWRAP(...) __VA_ARGS__
/* A row that lacks a column does not compile. */
#define ROW(service, name, roles, admission, checker, retry, flags, audit) \
	{"/" service "/" #name, #name, roles, RPC_ADMIT_##admission, RPC_CHECKER_##checker, \
	 RPC_RETRY_##retry, {UNWRAP audit}, flags}

#define MGMT(...)     ROW("mgmt.MgmtSvc", __VA_ARGS__)
#define CTL(...)      ROW("ctl.CtlSvc", __VA_ARGS__)
#define ADDRESS(...)  ROW("admin.AddressSvc", __VA_ARGS__)
#define BACKUP(...)   ROW("admin.BackupSvc", __VA_ARGS__)
#define DISCOVER(...) ROW("admin.DiscoverySvc", __VA_ARGS__)
#define EVENTS(...)   ROW("admin.EventSvc", __VA_ARGS__)
#define LIVENESS(...) ROW("admin.LivenessSvc", __VA_ARGS__)
#define RECORDS(...)  ROW("admin.PoolRecordSvc", __VA_ARGS__)
#define RESERVE(...)  ROW("admin.MaintenanceSvc", __VA_ARGS__)
#define REVOKED(...)  ROW("admin.RevocationSvc", __VA_ARGS__)
#define UPGRADE(...)  ROW("admin.UpgradeSvc", __VA_ARGS__)
#define FACTS(...)    ROW("health.FactsSvc", __VA_ARGS__)
#define HEALTH(...)   ROW("health.HealthSvc", __VA_ARGS__)
#define MUTES(...)    ROW("health.MuteSvc", __VA_ARGS__)
#define PLAN(...)     ROW("plan.PlanSvc", __VA_ARGS__)
#define REPLICAS(...) ROW("replicas.ReplicaSvc", __VA_ARGS__)

const struct rpc_policy rpc_policies[] = {
	/* method                       roles           admit    checker  retry     flags, audit */
	MGMT(ClusterEvent,              SERVER,         LEADER,  ALLOWED, SERIAL,   RPC_POLICY_PERSISTENT, NO_AUDIT),
	MGMT(ContSetOwner,              OWNER,          REPLICA, REFUSED, SERIAL,   RPC_POLICY_CALLS_RANKS, AUDIT_REPLICAS("container_set_owner")),
	/* These three have no handler, which is the answer in any state of the system. */
	MGMT(FaultInjectMgmtPoolFault,  ADMIN,          SYSTEM,  ALLOWED, SERIAL,   0, NO_AUDIT),
	MGMT(FaultInjectPoolFault,      ADMIN,          SYSTEM,  ALLOWED, SERIAL,   0, NO_AUDIT),
	MGMT(FaultInjectReport,         ADMIN,          SYSTEM,  ALLOWED, SERIAL,   0, NO_AUDIT),
	/* Agents ask in large numbers and cache the answer. */
	MGMT(GetAttachInfo,             READER | AGENT, REPLICA, ALLOWED, PARALLEL, RPC_POLICY_NO_BARRIER | RPC_POLICY_COMPARE | RPC_POLICY_NEEDS_RANK, NO_AUDIT),
	MGMT(Join,                      SERVER,         LEADER,  ALLOWED, SERIAL,   RPC_POLICY_PERSISTENT, NO_AUDIT),
	MGMT(LeaderQuery,               READER,         SYSTEM,  ALLOWED, PARALLEL, RPC_POLICY_BARRIER, NO_AUDIT),
	MGMT(ListContainers,            READER,         REPLICA, REFUSED, PARALLEL, RPC_POLICY_CALLS_RANKS, NO_AUDIT),
	MGMT(ListPools,                 READER,         REPLICA, ALLOWED, PARALLEL, RPC_POLICY_WARN_STALE, NO_AUDIT),
	MGMT(PoolCreate,                OWNER,          LEADER,  REFUSED, SERIAL,   RPC_POLICY_CALLS_RANKS | RPC_POLICY_EFFECT_IN_DB, AUDIT("pool_create")),
	MGMT(PoolDeleteACL,             OWNER,          LEADER,  REFUSED, SERIAL,   RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_RANKS, AUDIT("pool_delete_acl")),
	MGMT(PoolDestroy,               OWNER,          LEADER,  REFUSED, SERIAL,   RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_RANKS | RPC_POLICY_EFFECT_IN_DB, AUDIT("pool_destroy")),
	MGMT(PoolDrain,                 ADMIN | SERVER, LEADER,  REFUSED, SERIAL,   RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_RANKS, AUDIT("pool_drain")),
	MGMT(PoolEvict,                 OWNER | AGENT,  LEADER,  REFUSED, SERIAL,   RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_RANKS, AUDIT("pool_evict")),
	MGMT(PoolExclude,               ADMIN,          LEADER,  REFUSED, SERIAL,   RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_RANKS, AUDIT("pool_exclude")),
	MGMT(PoolExtend,                ADMIN,          LEADER,  REFUSED, ONCE,     RPC_POLICY_CALLS_RANKS, AUDIT("pool_extend")),
	MGMT(PoolGetACL,                READER,         REPLICA, REFUSED, PARALLEL, RPC_POLICY_CALLS_RANKS, NO_AUDIT),
	MGMT(PoolGetProp,               READER,         REPLICA, REFUSED, PARALLEL, RPC_POLICY_CALLS_RANKS, NO_AUDIT),
	MGMT(PoolOverwriteACL,          OWNER,          LEADER,  REFUSED, SERIAL,   RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_RANKS, AUDIT("pool_overwrite_acl")),
	MGMT(PoolQuery,                 READER,         REPLICA, REFUSED, PARALLEL, RPC_POLICY_CALLS_RANKS, NO_AUDIT),
	MGMT(PoolQueryTarget,           READER,         REPLICA, REFUSED, PARALLEL, RPC_POLICY_CALLS_RANKS, NO_AUDIT),
	MGMT(PoolRebuildStart,          ADMIN | SERVER, LEADER,  REFUSED, ONCE,     RPC_POLICY_CALLS_RANKS, AUDIT("pool_rebuild_start")),
	MGMT(PoolRebuildStop,           ADMIN | SERVER, LEADER,  REFUSED, ONCE,     RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_RANKS, AUDIT("pool_rebuild_stop")),
	MGMT(PoolReintegrate,           ADMIN | SERVER, LEADER,  REFUSED, SERIAL,   RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_RANKS, AUDIT("pool_reintegrate")),
	MGMT(PoolSelfHealEval,          ADMIN | SERVER, LEADER,  REFUSED, SERIAL,   RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_RANKS, AUDIT("pool_self_heal_eval")),
	MGMT(PoolSetProp,               OWNER,          LEADER,  REFUSED, SERIAL,   RPC_POLICY_CALLS_RANKS, AUDIT("pool_set_prop")),
	MGMT(PoolUpdateACL,             OWNER,          LEADER,  REFUSED, SERIAL,   RPC_POLICY_CALLS_RANKS, AUDIT("pool_update_acl")),
	MGMT(PoolUpgrade,               ADMIN,          LEADER,  REFUSED, ONCE,     RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_RANKS, AUDIT("pool_upgrade")),
	MGMT(SystemCheckDisable,        ADMIN,          LEADER,  ALLOWED, SERIAL,   RPC_POLICY_CALLS_SERVERS | RPC_POLICY_EFFECT_IN_DB, AUDIT("check_disable")),
	MGMT(SystemCheckEnable,         ADMIN,          LEADER,  ALLOWED, SERIAL,   RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_SERVERS | RPC_POLICY_EFFECT_IN_DB, AUDIT("check_enable")),
	MGMT(SystemCheckEngineReport,   SERVER,         LEADER,  ALLOWED, SERIAL,   RPC_POLICY_CALLS_SERVERS, NO_AUDIT),
	MGMT(SystemCheckGetPolicy,      READER,         LEADER,  ALLOWED, SERIAL,   RPC_POLICY_CALLS_SERVERS, NO_AUDIT),
	MGMT(SystemCheckQuery,          READER,         LEADER,  ALLOWED, SERIAL,   RPC_POLICY_CALLS_SERVERS, NO_AUDIT),
	MGMT(SystemCheckRepair,         ADMIN,          LEADER,  ALLOWED, ONCE,     RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_SERVERS, AUDIT("check_repair")),
	MGMT(SystemCheckSetPolicy,      ADMIN,          LEADER,  ALLOWED, SERIAL,   RPC_POLICY_CALLS_SERVERS | RPC_POLICY_EFFECT_IN_DB, AUDIT("check_set_policy")),
	MGMT(SystemCheckStart,          ADMIN,          LEADER,  ALLOWED, ONCE,     RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_SERVERS, AUDIT("check_start")),
	MGMT(SystemCheckStop,           ADMIN,          LEADER,  ALLOWED, SERIAL,   RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_SERVERS, AUDIT("check_stop")),
	MGMT(SystemCleanup,             ADMIN | AGENT,  LEADER,  REFUSED, SERIAL,   RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_RANKS, AUDIT("system_cleanup")),
	MGMT(SystemDrain,               ADMIN,          LEADER,  ALLOWED, SERIAL,   RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_RANKS, AUDIT_OR("system_drain", "reint", "system_reintegrate")),
	/* An erase must not wait for a leader. The leader erases the other replicas. */
	MGMT(SystemErase,               ADMIN | SERVER, REPLICA, REFUSED, ONCE,     RPC_POLICY_NO_BARRIER | RPC_POLICY_RELAYED | RPC_POLICY_DISRUPTIVE | RPC_POLICY_ALWAYS_ACTS | RPC_POLICY_ERASES, AUDIT("system_erase")),
	MGMT(SystemExclude,             ADMIN,          LEADER,  ALLOWED, SERIAL,   RPC_POLICY_DISRUPTIVE | RPC_POLICY_EFFECT_IN_DB, AUDIT_OR("system_exclude", "clear", "system_clear_exclude")),
	/* Sites keep anything in attributes, so a viewer does not get them. */
	MGMT(SystemGetAttr,             ADMIN,          REPLICA, REFUSED, PARALLEL, RPC_POLICY_WARN_STALE, NO_AUDIT),
	MGMT(SystemGetProp,             READER | SERVER, REPLICA, ALLOWED, PARALLEL, RPC_POLICY_WARN_STALE, NO_AUDIT),
	MGMT(SystemQuery,               READER | SERVER, REPLICA, ALLOWED, PARALLEL, RPC_POLICY_NEEDS_RANK | RPC_POLICY_WARN_STALE, NO_AUDIT),
	MGMT(SystemRebuildManage,       ADMIN,          LEADER,  REFUSED, ONCE,     RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_RANKS, AUDIT("system_rebuild")),
	MGMT(SystemSelfHealEval,        ADMIN,          LEADER,  REFUSED, SERIAL,   RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_RANKS, AUDIT("system_self_heal_eval")),
	MGMT(SystemSetAttr,             ADMIN,          LEADER,  REFUSED, SERIAL,   RPC_POLICY_EFFECT_IN_DB, AUDIT("system_set_attr")),
	MGMT(SystemSetProp,             ADMIN,          LEADER,  REFUSED, SERIAL,   RPC_POLICY_EFFECT_IN_DB, AUDIT("system_set_prop")),
	MGMT(SystemStart,               ADMIN,          LEADER,  ALLOWED, SERIAL,   RPC_POLICY_CALLS_SERVERS | RPC_POLICY_EFFECT_IN_DB, AUDIT("system_start")),
	MGMT(SystemStop,                ADMIN,          LEADER,  ALLOWED, SERIAL,   RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_SERVERS | RPC_POLICY_EFFECT_IN_DB, AUDIT("system_stop")),

	CTL(CheckEngineRepair,          SERVER,         HOST,    ALLOWED, DIRECT,   0, NO_AUDIT),
	CTL(CollectLog,                 ADMIN,          HOST,    ALLOWED, DIRECT,   0, AUDIT_HOST("support_collect_log")),
	CTL(FirmwareQuery,              READER,         HOST,    ALLOWED, DIRECT,   RPC_POLICY_SCAN, NO_AUDIT),
	CTL(FirmwareUpdate,             ADMIN,          HOST,    ALLOWED, DIRECT,   RPC_POLICY_ALWAYS_ACTS, AUDIT_HOST("firmware_update")),
	CTL(NetworkScan,                READER,         HOST,    ALLOWED, DIRECT,   RPC_POLICY_SCAN, NO_AUDIT),
	CTL(PrepShutdownRanks,          SERVER,         HOST,    ALLOWED, DIRECT,   0, NO_AUDIT),
	CTL(ResetFormatRanks,           SERVER,         HOST,    ALLOWED, DIRECT,   RPC_POLICY_ERASES, NO_AUDIT),
	CTL(SetEngineLogMasks,          ADMIN,          HOST,    ALLOWED, DIRECT,   RPC_POLICY_NAMES_SYSTEM, AUDIT_HOST("server_set_logmasks")),
	/* The operation in the request may select another audit id. */
	CTL(SmdManage,                  ADMIN,          HOST,    ALLOWED, DIRECT,   0, AUDIT_HOST("storage_led")),
	CTL(SmdQuery,                   READER,         HOST,    ALLOWED, DIRECT,   RPC_POLICY_SCAN, NO_AUDIT),
	CTL(StartRanks,                 SERVER,         HOST,    ALLOWED, DIRECT,   0, NO_AUDIT),
	CTL(StopRanks,                  SERVER,         HOST,    ALLOWED, DIRECT,   0, NO_AUDIT),
	CTL(StorageFormat,              ADMIN,          HOST,    ALLOWED, DIRECT,   RPC_POLICY_ALWAYS_ACTS, AUDIT_HOST("storage_format")),
	CTL(StorageNvmeAddDevice,       ADMIN,          HOST,    ALLOWED, DIRECT,   0, AUDIT_HOST("storage_nvme_add_device")),
	CTL(StorageNvmeRebind,          ADMIN,          HOST,    ALLOWED, DIRECT,   0, AUDIT_HOST("storage_nvme_rebind")),
	CTL(StorageScan,                READER,         HOST,    ALLOWED, DIRECT,   RPC_POLICY_SCAN, NO_AUDIT),

	ADDRESS(CheckEmptying,          SERVER,         LEADER,  REFUSED, SERIAL,   RPC_POLICY_CALLS_RANKS, NO_AUDIT),
	ADDRESS(CheckReplacement,       SERVER,         LEADER,  REFUSED, SERIAL,   RPC_POLICY_CALLS_RANKS, NO_AUDIT),
	ADDRESS(CheckReturn,            SERVER,         LEADER,  REFUSED, SERIAL,   RPC_POLICY_CALLS_RANKS, NO_AUDIT),
	ADDRESS(SetAddress,             ADMIN,          LEADER,  REFUSED, SERIAL,   RPC_POLICY_DISRUPTIVE | RPC_POLICY_EFFECT_IN_DB, AUDIT("system_set_address")),
	ADDRESS(SetUuid,                ADMIN,          LEADER,  REFUSED, SERIAL,   RPC_POLICY_DISRUPTIVE | RPC_POLICY_EFFECT_IN_DB, AUDIT("system_set_uuid")),

	BACKUP(BackupRead,              ADMIN,          LEADER,  ALLOWED, SERIAL,   RPC_POLICY_DISRUPTIVE, AUDIT("system_backup")),

	DISCOVER(Announce,              SERVER,         HOST,    ALLOWED, DIRECT,   RPC_POLICY_NO_WARMUP | RPC_POLICY_ANY_DATABASE, NO_AUDIT),
	DISCOVER(CheckIn,               SERVER,         LEADER,  ALLOWED, SERIAL,   RPC_POLICY_ANY_SYSTEM, NO_AUDIT),

	RECORDS(PoolImport,             ADMIN,          LEADER,  REFUSED, SERIAL,   RPC_POLICY_CALLS_RANKS, AUDIT("pool_import")),

	REVOKED(GetTrust,               READER,         HOST,    ALLOWED, DIRECT,   RPC_POLICY_SCAN, NO_AUDIT),
	REVOKED(ListRevoked,            READER | SERVER, REPLICA, ALLOWED, PARALLEL, RPC_POLICY_ANY_SYSTEM | RPC_POLICY_WARN_STALE, NO_AUDIT),
	REVOKED(Revoke,                 ADMIN,          LEADER,  ALLOWED, SERIAL,   RPC_POLICY_DISRUPTIVE | RPC_POLICY_EFFECT_IN_DB, AUDIT_OR("system_revoke", "undo", "system_revoke_undo")),
	REVOKED(SyncRevoked,            SERVER,         SYSTEM,  ALLOWED, DIRECT,   RPC_POLICY_NO_WARMUP, NO_AUDIT),

	EVENTS(EventsAppend,            SERVER,         SYSTEM,  ALLOWED, DIRECT,   0, NO_AUDIT),
	EVENTS(EventsFetch,             SERVER,         SYSTEM,  ALLOWED, DIRECT,   0, NO_AUDIT),
	EVENTS(EventsRead,              READER,         SYSTEM,  ALLOWED, SERIAL,   0, NO_AUDIT),
	EVENTS(EventsReport,            SERVER,         SYSTEM,  ALLOWED, SERIAL,   0, NO_AUDIT),
	LIVENESS(GetDeadRanks,          SERVER,         SYSTEM,  ALLOWED, DIRECT,   0, NO_AUDIT),
	LIVENESS(SetGroupMap,           SERVER,         SYSTEM,  ALLOWED, DIRECT,   0, NO_AUDIT),

	FACTS(AcknowledgePool,          ADMIN,          LEADER,  ALLOWED, SERIAL,   RPC_POLICY_EFFECT_IN_DB, AUDIT("pool_acknowledge")),
	FACTS(GetHostFacts,             READER | SERVER, HOST,    ALLOWED, DIRECT,   RPC_POLICY_ANY_SYSTEM, NO_AUDIT),
	FACTS(GetSystemFacts,           READER,         HOST,    ALLOWED, SERIAL,   0, NO_AUDIT),
	FACTS(RelayListContainers,      SERVER,         HOST,    ALLOWED, DIRECT,   0, NO_AUDIT),
	FACTS(RelayPoolGetProp,         SERVER,         HOST,    ALLOWED, DIRECT,   0, NO_AUDIT),
	FACTS(RelayPoolQuery,           SERVER,         HOST,    ALLOWED, DIRECT,   0, NO_AUDIT),
	FACTS(RelayPoolQueryTarget,     SERVER,         HOST,    ALLOWED, DIRECT,   0, NO_AUDIT),

	HEALTH(HostStatus,              READER | SERVER, HOST,    ALLOWED, DIRECT,   0, NO_AUDIT),

	MUTES(ChangeMutes,              ADMIN,          LEADER,  ALLOWED, SERIAL,   RPC_POLICY_EFFECT_IN_DB, AUDIT_OR("system_mute", "lift", "system_unmute")),
	RESERVE(EnterMaintenance,       ADMIN,          LEADER,  REFUSED, SERIAL,   RPC_POLICY_DISRUPTIVE, AUDIT("reservation_set")),
	RESERVE(ExitMaintenance,        ADMIN,          LEADER,  ALLOWED, SERIAL,   RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_SERVERS, AUDIT("reservation_release")),
	RESERVE(ListReservations,       READER,         REPLICA, ALLOWED, PARALLEL, RPC_POLICY_WARN_STALE, NO_AUDIT),
	RESERVE(PlanSteps,              READER,         LEADER,  REFUSED, SERIAL,   0, NO_AUDIT),
	RESERVE(Release,                ADMIN,          LEADER,  ALLOWED, SERIAL,   RPC_POLICY_DISRUPTIVE, AUDIT("reservation_release")),
	RESERVE(RemoveHost,             ADMIN | SERVER, LEADER,  REFUSED, SERIAL,   RPC_POLICY_DISRUPTIVE, AUDIT("system_remove")),
	RESERVE(Reserve,                ADMIN,          LEADER,  REFUSED, SERIAL,   RPC_POLICY_DISRUPTIVE, AUDIT_OR("reservation_set", "rolling_restart", "system_rolling_restart")),

	UPGRADE(StopForUpgrade,         ADMIN,          LEADER,  REFUSED, SERIAL,   RPC_POLICY_DISRUPTIVE | RPC_POLICY_CALLS_SERVERS | RPC_POLICY_EFFECT_IN_DB, AUDIT("system_stop_upgrade")),

	PLAN(GetPoolHandles,            SERVER,         HOST,    ALLOWED, DIRECT,   0, NO_AUDIT),
	PLAN(PoolCreatePlan,            READER,         LEADER,  REFUSED, SERIAL,   0, NO_AUDIT),
	PLAN(PoolDestroyPlan,           OWNER,          LEADER,  REFUSED, SERIAL,   RPC_POLICY_CALLS_RANKS, NO_AUDIT),
	PLAN(PoolExcludePlan,           READER,         LEADER,  REFUSED, SERIAL,   RPC_POLICY_CALLS_RANKS, NO_AUDIT),
	PLAN(PoolReintegratePlan,       READER | SERVER, LEADER,  REFUSED, SERIAL,   RPC_POLICY_CALLS_RANKS, NO_AUDIT),
	PLAN(StopRanksPlan,             SERVER,         HOST,    ALLOWED, DIRECT,   0, NO_AUDIT),
	PLAN(StorageFormatPlan,         ADMIN,          HOST,    ALLOWED, DIRECT,   0, NO_AUDIT),
	PLAN(SystemStopPlan,            ADMIN,          LEADER,  ALLOWED, SERIAL,   RPC_POLICY_CALLS_SERVERS, NO_AUDIT),
	PLAN(UpgradeStopPlan,           ADMIN,          LEADER,  REFUSED, SERIAL,   RPC_POLICY_CALLS_SERVERS, NO_AUDIT),
	/* Dry runs. Each is admitted like the method without "Plan". */
	PLAN(EnterMaintenancePlan,      READER,         LEADER,  REFUSED, SERIAL,   0, NO_AUDIT),
	PLAN(PoolExtendPlan,            READER,         LEADER,  REFUSED, SERIAL,   0, NO_AUDIT),
	PLAN(PoolUpgradePlan,           READER,         LEADER,  REFUSED, SERIAL,   0, NO_AUDIT),
	PLAN(ReservePlan,               READER,         LEADER,  REFUSED, SERIAL,   0, NO_AUDIT),
	PLAN(SystemDrainPlan,           READER,         LEADER,  ALLOWED, SERIAL,   RPC_POLICY_CALLS_RANKS, NO_AUDIT),
	PLAN(SystemErasePlan,           READER,         REPLICA, REFUSED, SERIAL,   RPC_POLICY_NO_BARRIER, NO_AUDIT),
	PLAN(SystemExcludePlan,         READER,         LEADER,  ALLOWED, SERIAL,   0, NO_AUDIT),

	REPLICAS(ReplicaAdd,            ADMIN,          LEADER,  ALLOWED, SERIAL,   RPC_POLICY_DISRUPTIVE, AUDIT("replica_add")),
	/* The chosen replica may be one that accepts nothing else. */
	REPLICAS(ReplicaChoose,         ADMIN,          SYSTEM,  ALLOWED, DIRECT,   0, AUDIT_HOST("replica_choose")),
	REPLICAS(ReplicaRemove,         ADMIN,          LEADER,  ALLOWED, SERIAL,   RPC_POLICY_DISRUPTIVE, AUDIT("replica_remove")),
	REPLICAS(ReplicaTransfer,       ADMIN,          LEADER,  ALLOWED, SERIAL,   0, AUDIT("replica_transfer")),
	/* The other replicas need this answer, and it does not depend on a leader. */
	REPLICAS(ReplicaStatus,         READER | SERVER, SYSTEM,  ALLOWED, PARALLEL, RPC_POLICY_NO_WARMUP | RPC_POLICY_ANY_SYSTEM, NO_AUDIT),
};
// clang-format on

const size_t rpc_policy_count = ARRAY_SIZE(rpc_policies);
