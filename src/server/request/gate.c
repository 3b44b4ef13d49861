/*
 * The gates as a chain of small checks. Access by method is one table; a method of the management
 * service that is not in it is a leader's, which is the strictest.
 */
#include "server/request/gate.h"

#include <errno.h>
#include <string.h>

#include "common/log.h"
#include "common/str.h"
#include "common/vec.h"
#include "common/version.h"

/* Methods of these services are in one table: their names differ. */
#define MGMT_PREFIX    "/mgmt.MgmtSvc/"
#define REPLICA_PREFIX "/replicas.ReplicaSvc/"
#define ADMIN_PREFIX   "/admin."

enum access {
	ACCESS_LEADER,
	ACCESS_REPLICA,
	ACCESS_SYSTEM, /* only the system name; the handler does the rest */
};

static const struct {
	const char *method;
	enum access access;
	bool        in_checker_mode;
} methods[] = {
    {"BackupRead", ACCESS_LEADER, true},
    {"ClusterEvent", ACCESS_LEADER, true},
    {"ContSetOwner", ACCESS_REPLICA, false},
    {"EventsAppend", ACCESS_SYSTEM, true},
    {"EventsFetch", ACCESS_SYSTEM, true},
    {"EventsRead", ACCESS_SYSTEM, true},
    {"EventsReport", ACCESS_SYSTEM, true},
    /* These three have no handler, which is the answer in any state of the system. */
    {"FaultInjectMgmtPoolFault", ACCESS_SYSTEM, true},
    {"FaultInjectPoolFault", ACCESS_SYSTEM, true},
    {"FaultInjectReport", ACCESS_SYSTEM, true},
    {"GetAttachInfo", ACCESS_REPLICA, true},
    {"Join", ACCESS_LEADER, true},
    {"LeaderQuery", ACCESS_SYSTEM, true},
    {"ListContainers", ACCESS_REPLICA, false},
    {"ReplicaAdd", ACCESS_LEADER, true},
    {"ReplicaRemove", ACCESS_LEADER, true},
    {"ReplicaStatus", ACCESS_SYSTEM, true},
    {"ListPools", ACCESS_REPLICA, true},
    {"PoolGetACL", ACCESS_REPLICA, false},
    {"PoolGetProp", ACCESS_REPLICA, false},
    {"PoolQuery", ACCESS_REPLICA, false},
    {"PoolQueryTarget", ACCESS_REPLICA, false},
    {"SystemCheckDisable", ACCESS_LEADER, true},
    {"SystemCheckEnable", ACCESS_LEADER, true},
    {"SystemCheckEngineReport", ACCESS_LEADER, true},
    {"SystemCheckGetPolicy", ACCESS_LEADER, true},
    {"SystemCheckQuery", ACCESS_LEADER, true},
    {"SystemCheckRepair", ACCESS_LEADER, true},
    {"SystemCheckSetPolicy", ACCESS_LEADER, true},
    {"SystemCheckStart", ACCESS_LEADER, true},
    {"SystemCheckStop", ACCESS_LEADER, true},
    {"SystemDrain", ACCESS_LEADER, true},
    {"SystemErase", ACCESS_REPLICA, false},
    {"SystemExclude", ACCESS_LEADER, true},
    {"SystemGetAttr", ACCESS_REPLICA, false},
    {"SystemGetProp", ACCESS_REPLICA, true},
    {"SystemQuery", ACCESS_REPLICA, true},
    {"SystemStart", ACCESS_LEADER, true},
    {"SystemStop", ACCESS_LEADER, true},
};

/* ---- version ---- */

static bool
refuse_version(struct rpc_status *ret, const struct srv_gate_request *q, const char *what,
	       const char *value)
{
	rpc_status_set(ret, RPC_UNKNOWN,
		       "version check failed for *%s: failed to extract peer component/version "
		       "from headers: invalid %s \"%s\"",
		       q->type_name, what, value);
	return false;
}

/* The version a peer without headers puts behind its system name. */
static void
version_from_sys(const char *sys, struct sec_version *ret)
{
	const char *dash = sys == NULL ? NULL : strrchr(sys, '-');

	if (dash == NULL || sec_version_parse(dash + 1, ret) < 0)
		*ret = (struct sec_version){0};
}

static bool
check_version(const struct srv_gate_request *q, struct rpc_status *ret)
{
	static const struct sec_version self = {DAOS_VERSION_MAJOR, DAOS_VERSION_MINOR,
						DAOS_VERSION_PATCH};
	enum sec_component              peer = q->secure ? q->cert : SEC_COMPONENT_SERVER;
	struct sec_version              version;
	struct fault                    f = FAULT_INIT;

	if (q->header_component != NULL && q->header_version != NULL) {
		enum sec_component named = sec_component_parse(q->header_component);

		if (named == SEC_COMPONENT_UNDEFINED)
			return refuse_version(ret, q, "component", q->header_component);
		if (sec_version_parse(q->header_version, &version) < 0)
			return refuse_version(ret, q, "version format", q->header_version);
		if (q->secure && named != q->cert) {
			rpc_status_set(ret, RPC_PERMISSION_DENIED,
				       "version check failed for *%s: rpc error: code = "
				       "PermissionDenied desc = "
				       "component mismatch (req: \"%s\" != cert: \"%s\")",
				       q->type_name, q->header_component,
				       sec_component_name(q->cert));
			return false;
		}
		peer = named;
	} else {
		if (!q->has_sys)
			return true;
		version_from_sys(q->sys, &version);
		if (!q->secure && (version.major != self.major || version.minor != self.minor ||
				   version.patch != self.patch)) {
			fault_set(&f, FAULT_SERVER_NO_COMPATIBILITY_INSECURE,
				  "versions " DAOS_VERSION
				  " and %d.%d.%d are not compatible in insecure mode",
				  version.major, version.minor, version.patch);
			rpc_status_from_fault(ret, &f);
			return false;
		}
	}
	if (sec_version_check(SEC_COMPONENT_SERVER, &self, peer, &version, &f) < 0) {
		rpc_status_from_fault(ret, &f);
		return false;
	}
	return true;
}

/* ---- permission ---- */

static bool
check_permission(const struct srv_gate_request *q, struct rpc_status *ret)
{
	if (!q->secure || sec_may_call(q->cert, q->path))
		return true;
	rpc_status_set(ret, RPC_PERMISSION_DENIED,
		       "access denied for *%s: rpc error: code = PermissionDenied desc = "
		       "%s does not have permission to call %s",
		       q->type_name, sec_component_name(q->cert), q->path);
	return false;
}

/* ---- management service ---- */

static bool
check_system_name(const struct srv_gate_request *q, const struct srv_gate_self *self,
		  struct rpc_status *ret)
{
	const char        *sys  = q->sys == NULL ? "" : q->sys;
	const char        *dash = strrchr(sys, '-');
	size_t             len  = strlen(sys);
	struct sec_version version;
	struct fault       f = FAULT_INIT;

	if (!q->has_sys)
		return true;
	if (dash != NULL && sec_version_parse(dash + 1, &version) == 0)
		len = (size_t)(dash - sys);
	if (len == strlen(self->system) && strncmp(sys, self->system, len) == 0)
		return true;
	fault_set(&f, FAULT_SERVER_WRONG_SYSTEM,
		  "request system does not match running system (%.*s != %s)", (int)MIN(len, 256U),
		  sys, self->system);
	rpc_status_from_fault(ret, &f);
	return false;
}

static bool
check_replica(const struct srv_gate_self *self, struct rpc_status *ret)
{
	if (!self->is_replica) {
		rpc_status_not_replica(ret, self->replicas, self->n_replicas);
		return false;
	}
	if (self->db == SRV_DB_RUNNING)
		return true;
	rpc_status_set(ret, RPC_UNKNOWN, "%s",
		       self->db == SRV_DB_NONE ? SRV_TEXT_UNINITIALIZED
					       : SRV_TEXT_RAFT_UNAVAILABLE);
	return false;
}

static bool
check_leader(const struct srv_gate_self *self, struct rpc_status *ret)
{
	VEC(const char *) others = {0};
	bool ok                  = true;

	if (self->is_leader && self->leader_ready)
		return true;
	if (self->is_leader) {
		rpc_status_set(ret, RPC_UNKNOWN, "%s", SRV_TEXT_STEP_UP);
		return false;
	}
	for (size_t i = 0; ok && i < self->n_replicas; i++)
		if (!str_eq(self->replicas[i], self->address))
			ok = vec_push(&others, self->replicas[i]) == 0;
	rpc_status_not_leader(ret, self->leader_hint, others.v, others.n);
	vec_fini(&others);
	return false;
}

static bool
is_gated(const char *path)
{
	return str_starts(path, MGMT_PREFIX) || str_starts(path, REPLICA_PREFIX) ||
	       str_starts(path, ADMIN_PREFIX);
}

static enum access
find_access(const char *path, bool *ret_checker)
{
	const char *method = strrchr(path, '/') + 1;

	*ret_checker = false;
	for (size_t i = 0; i < ARRAY_SIZE(methods); i++) {
		if (!str_eq(methods[i].method, method))
			continue;
		*ret_checker = methods[i].in_checker_mode;
		return methods[i].access;
	}
	return ACCESS_LEADER;
}

bool
srv_gate_is_repeated(const char *path, int err)
{
	static const int passing[] = {-EAGAIN, -EBUSY, -ECANCELED, -ESHUTDOWN, -ETIMEDOUT, -ENOSPC};

	if (!str_eq(path, MGMT_PREFIX "Join") && !str_eq(path, MGMT_PREFIX "ClusterEvent"))
		return false;
	for (size_t i = 0; i < ARRAY_SIZE(passing); i++)
		if (err == passing[i])
			return true;
	return false;
}

bool
srv_gate_needs_leader(const char *path)
{
	bool checker;

	return is_gated(path) && find_access(path, &checker) == ACCESS_LEADER;
}

bool
srv_gate_needs_current_data(const char *path)
{
	bool checker;

	/* Agents ask in large numbers and cache the answer. An erase must not wait for a leader. */
	if (!is_gated(path) || str_eq(path, MGMT_PREFIX "GetAttachInfo") ||
	    str_eq(path, MGMT_PREFIX "SystemErase"))
		return false;
	return find_access(path, &checker) == ACCESS_REPLICA ||
	       str_eq(path, MGMT_PREFIX "LeaderQuery");
}

int
srv_gate_checker_fault(struct fault *f)
{
	return fault_set(f, FAULT_SYSTEM_CHECKER_ENABLED,
			 "system checker is enabled; normal operations are disabled");
}

static bool
is_erase_by_server(const struct srv_gate_request *q)
{
	if (!str_eq(q->path, MGMT_PREFIX "SystemErase"))
		return false;
	if (q->secure)
		return q->cert == SEC_COMPONENT_SERVER;
	return q->header_component != NULL && str_eq(q->header_component, "server");
}

static bool
check_mgmt(const struct srv_gate_request *q, const struct srv_gate_self *self,
	   struct rpc_status *ret)
{
	bool        checker;
	enum access access = find_access(q->path, &checker);

	if (self->checker_enabled && !checker) {
		struct fault f = FAULT_INIT;

		(void)srv_gate_checker_fault(&f); /* always negative */
		rpc_status_from_fault(ret, &f);
		return false;
	}
	if (!check_system_name(q, self, ret))
		return false;
	if (access == ACCESS_SYSTEM)
		return true;
	/* The leader erases the other replicas in whatever state they are. */
	if (self->is_replica && self->db != SRV_DB_NONE && is_erase_by_server(q))
		return true;
	if (self->is_replica && self->db == SRV_DB_NOT_RUNNING && access == ACCESS_LEADER &&
	    !self->is_leader && !str_empty(self->leader_hint))
		return check_leader(self, ret);
	if (!check_replica(self, ret))
		return false;
	if (access == ACCESS_REPLICA && self->db_behind) {
		rpc_status_set(ret, RPC_UNKNOWN, "%s", SRV_TEXT_RAFT_UNAVAILABLE);
		return false;
	}
	return access == ACCESS_REPLICA || check_leader(self, ret);
}

/* Who asks the management service, an engine that joins first of all, asks again where it goes on. */
static bool
check_ending(const struct srv_gate_request *q, const struct srv_gate_self *self,
	     struct rpc_status *ret)
{
	if (!self->ending)
		return true;
	if (is_gated(q->path))
		rpc_status_set(ret, RPC_UNKNOWN, "%s", SRV_TEXT_RAFT_UNAVAILABLE);
	else
		rpc_status_set(ret, RPC_UNAVAILABLE, "the server is shutting down");
	return false;
}

bool
srv_gate_check(const struct srv_gate_request *q, const struct srv_gate_self *self,
	       struct rpc_status *ret)
{
	if (!check_ending(q, self, ret))
		return false;
	if (!check_version(q, ret) || !check_permission(q, ret))
		return false;
	return !is_gated(q->path) || check_mgmt(q, self, ret);
}
