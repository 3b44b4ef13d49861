/*
 * The rules of each gRPC method, for servers and clients: one row a method in policy_table.c.
 * There are no defaults. A server does not register, and a client does not retry, a method without
 * a row. No I/O; any thread.
 */
#pragma once

#include "security/security.h"

/*
 * Longer than an ordinary election. For so long after it last heard a leader, a replica holds reads.
 * Then it answers from its own copy, and clients warn of that.
 */
#define RPC_STALE_MS 3000U

/* Which servers may answer. Each level includes the checks of the one before. */
enum rpc_admission {
	RPC_ADMIT_HOST = 1, /* any server; the method is about that host */
	RPC_ADMIT_SYSTEM,   /* any server of the system that the request names */
	RPC_ADMIT_REPLICA, /* a replica whose database is open; it first catches up with the leader */
	RPC_ADMIT_LEADER, /* the leader, once a majority has confirmed it */
};

/* What a server does with the method while the system checker is enabled. */
enum rpc_checker_mode {
	RPC_CHECKER_ALLOWED = 1,
	RPC_CHECKER_REFUSED,
};

/* How a client of the management service may repeat the method. */
enum rpc_retry {
	RPC_RETRY_PARALLEL = 1, /* a read: it may be at several hosts at once */
	RPC_RETRY_SERIAL, /* idempotent: at one host at a time; repeated if the answer is lost */
	RPC_RETRY_ONCE,   /* never repeated after a host may have applied it */
	RPC_RETRY_DIRECT, /* only sent to named hosts; ctl_ms_call() refuses it */
};

/* Which servers record a change in the event history. */
enum rpc_audit_scope {
	RPC_AUDIT_NONE = 1, /* the method only reads, or only servers call it */
	RPC_AUDIT_LEADER,   /* the leader makes the change */
	RPC_AUDIT_REPLICAS, /* every replica that the client asks makes it */
	RPC_AUDIT_HOST,     /* each host makes its own */
};

struct rpc_audit {
	enum rpc_audit_scope scope;
	const char          *id;   /* of the event; NULL with RPC_AUDIT_NONE */
	const char          *flag; /* optional: a field of the request that selects flag_id */
	const char          *flag_id;
};

enum rpc_policy_flag {
	/* With RPC_ADMIT_SYSTEM: a follower first catches up with the leader. */
	RPC_POLICY_BARRIER = 1U << 0,
	/* With RPC_ADMIT_REPLICA: a follower answers without asking the leader. */
	RPC_POLICY_NO_BARRIER = 1U << 1,
	/* A replica takes it from another server even if its database is not running. */
	RPC_POLICY_RELAYED = 1U << 2,
	/* Servers repeat it until it is accepted, so a transient error is answered with "retry". */
	RPC_POLICY_PERSISTENT = 1U << 3,
	/* After a reexec it is answered at once, without the wait for a leader. */
	RPC_POLICY_NO_WARMUP = 1U << 4,
	/* Answers may be outdated, so the client asks all hosts and compares the data versions. */
	RPC_POLICY_COMPARE = 1U << 5,
	/* It only reads a host, so the client gives up early on one that does not connect. */
	RPC_POLICY_SCAN = 1U << 6,
	/* It succeeds only once a rank has joined. The client's diagnosis considers that. */
	RPC_POLICY_NEEDS_RANK = 1U << 7,
	/* The client warns if the answer came from a replica without a leader. */
	RPC_POLICY_WARN_STALE = 1U << 8,
	/* It is answered also when the caller belongs to a system with another identity. */
	RPC_POLICY_ANY_SYSTEM = 1U << 9,
	/* A host takes it also from a leader of its system whose database it does not follow. */
	RPC_POLICY_ANY_DATABASE = 1U << 10,
	/* It destroys, stops or backs up something, so a client first checks that its hosts are of one system. */
	RPC_POLICY_DISRUPTIVE = 1U << 11,
	/* It waits for ranks, or for their servers. If it is late, the client names those that are down. */
	RPC_POLICY_CALLS_RANKS   = 1U << 12,
	RPC_POLICY_CALLS_SERVERS = 1U << 13,
	/* With RPC_ADMIT_HOST: every client sends the system's name, so the host checks it. */
	RPC_POLICY_NAMES_SYSTEM = 1U << 14,
	/* For the event history: whatever it changes shows in the system database. */
	RPC_POLICY_EFFECT_IN_DB = 1U << 15,
	/* For the event history: it acts each time that it succeeds. */
	RPC_POLICY_ALWAYS_ACTS = 1U << 16,
	/* It erases, so a host that records its database refuses a leader that names none. */
	RPC_POLICY_ERASES = 1U << 17,
};

struct rpc_policy {
	const char           *path;  /* "/mgmt.MgmtSvc/Join" */
	const char           *name;  /* "Join"; unique among all services */
	unsigned              roles; /* who may call: bits 1 << enum sec_component */
	enum rpc_admission    admission;
	enum rpc_checker_mode checker;
	enum rpc_retry        retry;
	struct rpc_audit      audit;
	unsigned              flags; /* enum rpc_policy_flag */
};

extern const struct rpc_policy rpc_policies[];
extern const size_t            rpc_policy_count;

/* Both return NULL for NULL, and for a method without a row. */
const struct rpc_policy *rpc_policy_by_name(const char *name);
const struct rpc_policy *rpc_policy_by_path(const char *path);
/* Both are false for a NULL row. */
bool rpc_policy_allows(const struct rpc_policy *p, enum sec_component caller);
bool rpc_policy_has(const struct rpc_policy *p, enum rpc_policy_flag flag);
/* Whether the caller may use the method only on the pools of its certificate's prefix. */
bool rpc_policy_needs_scope(const struct rpc_policy *p, enum sec_component caller);
