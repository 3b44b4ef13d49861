/*
 * The gates as a chain of small checks. What each method needs is in its row of rpc/policy.h.
 */
#include "server/request/gate.h"

#include <errno.h>
#include <string.h>

#include "common/advice.h"
#include "common/log.h"
#include "common/str.h"
#include "common/vec.h"
#include "common/version.h"
#include "rpc/policy.h"
#include "server/request/call.h"
#include "server/request/pool_scope.h"
#include "system/generation.h"

#define OTHER_SYSTEM_TEXT "system identity mismatch"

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
		/* dmg calls itself admin, whatever its certificate says. */
		if (named == SEC_COMPONENT_ADMIN && sec_component_is_for_dmg(peer))
			named = peer;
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
check_permission(const struct srv_gate_request *q, const struct rpc_policy *p,
		 struct rpc_status *ret)
{
	if (!q->secure || rpc_policy_allows(p, q->cert))
		return true;
	if (q->cert == SEC_COMPONENT_POOLS) {
		(void)srv_scope_refuse(q->pool_prefix, ret, "this request is not allowed");
		return false;
	}
	rpc_status_set(ret, RPC_PERMISSION_DENIED,
		       "access denied for *%s: rpc error: code = PermissionDenied desc = "
		       "%s does not have permission to call %s",
		       q->type_name, sec_component_name(q->cert), q->path);
	return false;
}

/* ---- identity ---- */

static void
refuse_command(const char *own, const char *caller, struct fault *f)
{
	fault_set(f, FAULT_SERVER_OTHER_SYSTEM,
		  OTHER_SYSTEM_TEXT ": the host belongs to system %s, but the request came from "
				    "system %s",
		  own, caller);
	fault_resolve(f, "the host was left unchanged; " MARK_FIX
			 "check that dmg talks to the system that you mean, then run: " CMD(
			     "dmg system health"));
}

static void
refuse_host(const char *own, const char *caller, const char *address, struct fault *f)
{
	fault_set(f, FAULT_SERVER_OTHER_SYSTEM,
		  OTHER_SYSTEM_TEXT ": the calling host belongs to system %s, but %s to system %s",
		  caller, str_empty(address) ? "the server that it asked" : address, own);
	fault_advise(f, ADVICE(EDIT_CONFIG, .hosts = "?"),
		     "name the replicas of system %s in mgmt_svc_replicas of the calling host",
		     caller);
	fault_advise(
	    f, ADVICE(INSPECT),
	    "if those replicas were formatted, " CMD_NAME(
		"daos_server ms restore") " or ms rebuild brings it back (docs/recovery.md)");
	fault_advise(f, ADVICE(FORGET_SYSTEM, .hosts = "?"),
		     "only if its data belong to system %s, run this on that host: " CMD_HARM(
			 FORGET_SYSTEM, "daos_server forget-system"),
		     own);
}

static bool
differs(uint64_t own, uint64_t caller)
{
	return own != 0 && own != caller;
}

/*
 * A method concerns the host's engines, its database, or both if it is relayed. Where the part that
 * it concerns has no identity, the other part stands for it.
 */
static bool
check_identity(const struct srv_gate_request *q, const struct rpc_policy *p,
	       const struct srv_gate_self *self, struct rpc_status *ret)
{
	bool         both = rpc_policy_has(p, RPC_POLICY_RELAYED);
	uint64_t     own  = self->database_id != 0 ? self->database_id : self->host_id;
	char         own_text[SYS_IDENTITY_TEXT_SIZE], caller_text[SYS_IDENTITY_TEXT_SIZE];
	struct fault f = FAULT_INIT;

	if ((p->admission == RPC_ADMIT_HOST && self->host_id != 0) ||
	    (both && differs(self->host_id, q->system_id)))
		own = self->host_id;
	if (q->system_id == 0 || rpc_policy_has(p, RPC_POLICY_ANY_SYSTEM) ||
	    !differs(own, q->system_id))
		return true;
	(void)sys_identity_text(own, own_text); /* both return the buffer */
	(void)sys_identity_text(q->system_id, caller_text);
	if (p->admission >= RPC_ADMIT_REPLICA && !both)
		refuse_host(own_text, caller_text, self->address, &f);
	else
		refuse_command(own_text, caller_text, &f);
	rpc_status_from_fault(ret, &f);
	return false;
}

/* ---- database ---- */

static bool
is_from_server(const struct srv_gate_request *q)
{
	if (q->secure)
		return q->cert == SEC_COMPONENT_SERVER;
	return q->header_component != NULL && str_eq(q->header_component, "server");
}

bool
srv_gate_is_foreign_order(const struct srv_gate_request *q, const struct srv_gate_self *self)
{
	const struct rpc_policy *p = rpc_policy_by_path(q->path);

	if (p == NULL || rpc_policy_has(p, RPC_POLICY_ANY_SYSTEM) ||
	    rpc_policy_has(p, RPC_POLICY_ANY_DATABASE) || differs(self->host_id, q->system_id))
		return false;
	return (p->admission == RPC_ADMIT_HOST || rpc_policy_has(p, RPC_POLICY_RELAYED)) &&
	       db_ref_differs(self->followed, q->database);
}

/* A host obeys only the database that it follows. A database admits hosts that may follow it. */
static bool
check_database(const struct srv_gate_request *q, const struct rpc_policy *p,
	       const struct srv_gate_self *self, struct rpc_status *ret)
{
	bool         is_order = rpc_policy_has(p, RPC_POLICY_RELAYED);
	char         own[DB_REF_TEXT_SIZE], theirs[DB_REF_TEXT_SIZE];
	struct fault f = FAULT_INIT;

	if (srv_gate_is_foreign_order(q, self)) {
		/* The host changes over once its copy has yielded, so the caller may try again. */
		if (self->db_pending && db_ref_may_follow(self->followed, q->database)) {
			rpc_status_set(ret, RPC_UNKNOWN, "%s", SRV_TEXT_RAFT_UNAVAILABLE);
			return false;
		}
		fault_set(&f, FAULT_SERVER_OTHER_SYSTEM,
			  OTHER_SYSTEM_TEXT ": the host follows database %s, but the request came "
					    "from database %s",
			  db_ref_text(self->followed, own), db_ref_text(q->database, theirs));
	} else if (rpc_policy_has(p, RPC_POLICY_ERASES) && is_from_server(q) && q->system_id != 0 &&
		   q->database.id == 0 && self->followed.number > 0) {
		fault_set(&f, FAULT_SERVER_OTHER_SYSTEM,
			  OTHER_SYSTEM_TEXT ": the host follows database %s, and a leader of an "
					    "earlier release does not say which one it holds",
			  db_ref_text(self->followed, own));
	} else if (p->admission >= RPC_ADMIT_REPLICA && !rpc_policy_has(p, RPC_POLICY_ANY_SYSTEM) &&
		   (is_order ? db_ref_differs(q->database, self->database)
			     : !db_ref_may_follow(q->database, self->database))) {
		fault_set(&f, FAULT_SERVER_OTHER_SYSTEM,
			  OTHER_SYSTEM_TEXT ": the request is for database %s, but %s holds "
					    "database %s",
			  db_ref_text(q->database, theirs), self->address,
			  db_ref_text(self->database, own));
	} else {
		return true;
	}
	fault_resolve(&f, "the host was left unchanged; " MARK_FIX
			  "see which database each host follows: " CMD("dmg system health"));
	rpc_status_from_fault(ret, &f);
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

bool
srv_gate_is_repeated(const char *path, int err)
{
	static const int passing[] = {-EAGAIN, -EBUSY, -ECANCELED, -ESHUTDOWN, -ETIMEDOUT, -ENOSPC};

	if (!rpc_policy_has(rpc_policy_by_path(path), RPC_POLICY_PERSISTENT))
		return false;
	for (size_t i = 0; i < ARRAY_SIZE(passing); i++)
		if (err == passing[i])
			return true;
	return false;
}

bool
srv_gate_needs_leader(const char *path)
{
	const struct rpc_policy *p = rpc_policy_by_path(path);

	return p != NULL && p->admission == RPC_ADMIT_LEADER;
}

bool
srv_gate_changes_pools(const char *path)
{
	const struct rpc_policy *p = rpc_policy_by_path(path);

	return rpc_policy_has(p, RPC_POLICY_CALLS_RANKS) && p->audit.scope != RPC_AUDIT_NONE;
}

bool
srv_gate_needs_current_data(const char *path)
{
	const struct rpc_policy *p = rpc_policy_by_path(path);

	if (p != NULL && p->admission == RPC_ADMIT_REPLICA)
		return !rpc_policy_has(p, RPC_POLICY_NO_BARRIER);
	return rpc_policy_has(p, RPC_POLICY_BARRIER);
}

int
srv_gate_checker_fault(struct fault *f)
{
	return fault_set(f, FAULT_SYSTEM_CHECKER_ENABLED,
			 "system checker is enabled; normal operations are disabled");
}

static bool
refuse_in_conflict(struct rpc_status *ret)
{
	struct fault f = FAULT_INIT;

	(void)fault_plain(&f, -EEXIST,
			  "the replicas hold different system databases, and none has a majority");
	fault_advise(
	    &f, ADVICE(CHOOSE_REPLICA, .hosts = "?"),
	    "see what each holds: " CMD(
		"dmg system health") "; then keep one, which sets the changes of the others "
				     "aside: " CMD_HARM(CHOOSE_REPLICA,
							"dmg system replica choose HOST"));
	srv_error_status(-EEXIST, &f, ret);
	return false;
}

static bool
refuse_as_outsider(const struct srv_gate_self *self, struct rpc_status *ret)
{
	struct fault f = FAULT_INIT;

	(void)fault_plain(&f, -EXDEV,
			  "%s was a replica of a system whose replicas its mgmt_svc_replicas does "
			  "not name, so it neither serves nor forwards requests",
			  self->address);
	fault_resolve(&f,
		      "to reach that system, name its replicas in hostlist; to keep this host in "
		      "it, name them in mgmt_svc_replicas there");
	srv_error_status(-EXDEV, &f, ret);
	return false;
}

static bool
check_admission(const struct srv_gate_request *q, const struct rpc_policy *p,
		const struct srv_gate_self *self, struct rpc_status *ret)
{
	/* Only the leader has the current labels and the locks. */
	enum rpc_admission access =
	    q->secure && rpc_policy_needs_scope(p, q->cert) ? RPC_ADMIT_LEADER : p->admission;

	if (self->checker_enabled && p->checker == RPC_CHECKER_REFUSED) {
		struct fault f = FAULT_INIT;

		(void)srv_gate_checker_fault(&f); /* always negative */
		rpc_status_from_fault(ret, &f);
		return false;
	}
	if (access == RPC_ADMIT_HOST)
		return !rpc_policy_has(p, RPC_POLICY_NAMES_SYSTEM) || str_empty(q->sys) ||
		       check_system_name(q, self, ret);
	if (!check_system_name(q, self, ret))
		return false;
	if (self->is_outsider && !is_from_server(q) && !rpc_policy_has(p, RPC_POLICY_ANY_SYSTEM))
		return refuse_as_outsider(self, ret);
	if (access == RPC_ADMIT_SYSTEM)
		return true;
	/* The leader erases the other replicas in whatever state they are. */
	if (self->is_replica && self->db != SRV_DB_NONE && rpc_policy_has(p, RPC_POLICY_RELAYED) &&
	    is_from_server(q))
		return true;
	if (self->is_replica && self->db == SRV_DB_NOT_RUNNING &&
	    (access == RPC_ADMIT_LEADER || self->db_fenced) && !self->is_leader &&
	    !str_empty(self->leader_hint))
		return check_leader(self, ret);
	/* No side goes on. Servers keep asking; a person is told at once. */
	if (self->all_fenced && !is_from_server(q))
		return refuse_in_conflict(ret);
	if (!check_replica(self, ret))
		return false;
	if (access == RPC_ADMIT_REPLICA && self->db_behind) {
		rpc_status_set(ret, RPC_UNKNOWN, "%s", SRV_TEXT_RAFT_UNAVAILABLE);
		return false;
	}
	return access == RPC_ADMIT_REPLICA || check_leader(self, ret);
}

/* Who asks the management service, an engine that joins first of all, asks again where it goes on. */
static bool
check_ending(const struct rpc_policy *p, const struct srv_gate_self *self, struct rpc_status *ret)
{
	if (!self->ending)
		return true;
	if (p->admission != RPC_ADMIT_HOST)
		rpc_status_set(ret, RPC_UNKNOWN, "%s", SRV_TEXT_RAFT_UNAVAILABLE);
	else
		rpc_status_set(ret, RPC_UNAVAILABLE, "the server is shutting down");
	return false;
}

/* Such a server cannot tell whether the caller's certificate is revoked too. */
static bool
check_cut_off(const struct rpc_policy *p, const struct srv_gate_self *self, struct rpc_status *ret)
{
	if (!self->is_cut_off)
		return true;
	if (p->retry == RPC_RETRY_DIRECT)
		rpc_status_set(ret, RPC_UNKNOWN, "%s", SRV_TEXT_CUT_OFF);
	else if (check_replica(self, ret)) /* another replica can answer in its place */
		rpc_status_set(ret, RPC_UNKNOWN, "%s: %s", SRV_TEXT_RAFT_UNAVAILABLE,
			       SRV_TEXT_CUT_OFF);
	return false;
}

bool
srv_gate_check(const struct srv_gate_request *q, const struct srv_gate_self *self,
	       struct rpc_status *ret)
{
	const struct rpc_policy *p = rpc_policy_by_path(q->path);

	if (p == NULL) {
		rpc_status_set(ret, RPC_UNIMPLEMENTED, "unknown method %s", q->path);
		return false;
	}
	if (!check_ending(p, self, ret))
		return false;
	if (!check_version(q, ret) || !check_permission(q, p, ret) ||
	    !check_identity(q, p, self, ret) || !check_database(q, p, self, ret))
		return false;
	return check_admission(q, p, self, ret) && check_cut_off(p, self, ret);
}
