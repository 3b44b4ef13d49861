/*
 * Who may call what, when: the checks every gRPC request passes before its handler, as a pure
 * function (wire-grpc.md §3, §4 and §6). Order: end of the server, version, permission, identity, checker, system
 * name, replica, leader.
 */
#pragma once

#include "common/db_ref.h"
#include "common/foreign_phrases.h"
#include "rpc/rpc.h"

/* Texts other programs recognise (wire-grpc.md §5). */
#define SRV_TEXT_RAFT_UNAVAILABLE FOREIGN_RAFT_UNAVAILABLE
#define SRV_TEXT_STEP_UP          FOREIGN_STEP_UP
#define SRV_TEXT_UNINITIALIZED    FOREIGN_UNINITIALIZED
#define SRV_TEXT_EMPTY_GROUP      FOREIGN_EMPTY_GROUP

/* What the request says. */
struct srv_gate_request {
	const char        *path;      /* "/mgmt.MgmtSvc/Join" */
	const char        *type_name; /* full name of the request message, "mgmt.JoinReq" */
	bool               secure;
	enum sec_component cert;             /* secure only */
	const char        *pool_prefix;      /* of a certificate with the role POOLS */
	const char        *header_component; /* NULL when absent */
	const char        *header_version;
	bool               has_sys; /* the message has a field `sys` */
	const char        *sys;
	uint64_t           system_id; /* of the caller; 0: it sent none */
	struct db_ref      database;  /* that the caller leads or follows; zero: it sent none */
};

enum srv_db_state {
	SRV_DB_NONE,        /* replica, never formatted */
	SRV_DB_NOT_RUNNING, /* replica, database exists but is not open */
	SRV_DB_RUNNING,
};

#define SRV_TEXT_CUT_OFF                                                                           \
	"this server's certificate is revoked, so it learns no revocations and serves nobody: "    \
	"install the current server.bundle on it and reload"

/* What the server is. */
struct srv_gate_self {
	bool          ending; /* stopping, or being erased */
	const char   *system;
	uint64_t      host_id, database_id; /* identities of the system; 0: none */
	struct db_ref followed, database;   /* by this host; open on this host */
	bool          is_outsider; /* nothing but memory ties it to the replicas that it knows */
	bool          is_cut_off;  /* the replicas refuse its certificate as revoked */
	bool          checker_enabled;
	bool          is_replica;
	const char *const *replicas;
	size_t             n_replicas;
	const char        *address; /* our own entry among the replicas */
	enum srv_db_state  db;
	bool               db_behind;  /* open, but too far behind to answer reads */
	bool               db_pending; /* on its way to being served or set aside */
	bool               db_fenced;  /* not running because of a conflict between the replicas */
	bool               all_fenced; /* so is every other side of that conflict */
	bool               is_leader;
	bool               leader_ready; /* step-up complete */
	const char        *leader_hint;
};

/*
 * Whether the answer to a call that the system database did not take (negative errno) is to try again: only
 * servers make these, and repeat them until they are taken. A person is told the reason instead.
 */
bool srv_gate_is_repeated(const char *path, int err);
/* Whether a method is for the leader alone. */
bool srv_gate_needs_leader(const char *path);
/* Whether a method has an engine change pools, so that planned work must wait for it. */
bool srv_gate_changes_pools(const char *path);
/* Whether a follower may answer a method, but must show all completed writes. */
bool srv_gate_needs_current_data(const char *path);
/* What is refused while the system checker is enabled; returns a negative errno. */
int srv_gate_checker_fault(struct fault *f);
/* Whether the request is an order from the leader of a database that this host does not follow. */
bool srv_gate_is_foreign_order(const struct srv_gate_request *q, const struct srv_gate_self *self);
/* Returns whether the request may go on; otherwise *ret is the answer (rpc_status_fini() it). */
bool srv_gate_check(const struct srv_gate_request *q, const struct srv_gate_self *self,
		    struct rpc_status *ret);
