/*
 * gRPC over nghttp2, OpenSSL and libuv: server, channels, calls, fan-out (wire-grpc.md
 * §10).
 *
 * Threads: sockets, TLS and HTTP/2 live on the I/O loops of a `struct rpc_io`; every callback of
 * this header runs on the state loop given to rpc_io_new(), and every function is called from
 * there. With zero I/O threads the state loop does the I/O itself (dmg). Messages: protobuf-c
 * messages handed to a callback are borrowed until it returns; messages given to a function are
 * packed before it returns.
 */
#pragma once

#include <protobuf-c/protobuf-c.h>

#include "common/fault.h"
#include "loop/loop.h"
#include "security/security.h"

/* ---- status ---- */

enum rpc_code {
	RPC_OK                  = 0,
	RPC_CANCELLED           = 1,
	RPC_UNKNOWN             = 2,
	RPC_INVALID_ARGUMENT    = 3,
	RPC_DEADLINE_EXCEEDED   = 4,
	RPC_NOT_FOUND           = 5,
	RPC_PERMISSION_DENIED   = 7,
	RPC_RESOURCE_EXHAUSTED  = 8,
	RPC_FAILED_PRECONDITION = 9,
	RPC_ABORTED             = 10,
	RPC_OUT_OF_RANGE        = 11,
	RPC_UNIMPLEMENTED       = 12,
	RPC_INTERNAL            = 13,
	RPC_UNAVAILABLE         = 14,
	RPC_UNAUTHENTICATED     = 16,
};
/* "PermissionDenied", as upstream's clients print it. */
const char *rpc_code_name(enum rpc_code code);

/* What a typed error carries besides code and message (wire-grpc.md §5). */
enum rpc_detail {
	RPC_DETAIL_NONE,
	RPC_DETAIL_FAULT,
	RPC_DETAIL_DAOS_STATUS,
	RPC_DETAIL_NOT_REPLICA,
	RPC_DETAIL_NOT_LEADER,
	RPC_DETAIL_POOL_NOT_FOUND,
};

/*
 * What a caller may decide by, where the code and the detail are too coarse and must stay as DAOS 2.8
 * has them. It is sent by name. Other implementations ignore it, and releases up to 0.5 send none.
 */
enum rpc_cause {
	RPC_CAUSE_NONE,
	RPC_CAUSE_SILENT_SERVER, /* local: it has taken the connection, and says nothing */
	RPC_CAUSE_SILENT_POOL,   /* no rank of the pool's service runs, or none answers in time */
	RPC_CAUSE_LEADER_LOST,   /* NOT_LEADER from a server that had begun the change */
	RPC_CAUSE_FOREIGN_RANK,  /* a join names the rank of another host */
	RPC_CAUSE_HUNG_DISK,     /* see rpc/stall.h; the fault's reason names the paths */
	RPC_CAUSE_UPGRADE,       /* a join must wait for the start after an upgrade */
	_RPC_CAUSE_MAX
};

/* Why TLS kept a connection from being made or used. It is never sent: only local statuses have one. */
enum rpc_tls_failure {
	RPC_TLS_NONE,
	RPC_TLS_MISMATCH,       /* only one side uses TLS, as far as this side can tell */
	RPC_TLS_PEER_UNTRUSTED, /* no CA of this side has signed the peer's certificate */
	RPC_TLS_PEER_EXPIRED,
	RPC_TLS_PEER_REVOKED,
	RPC_TLS_OWN_UNTRUSTED, /* the peer does not trust the CA of this side's certificate */
	RPC_TLS_OWN_REVOKED,
	RPC_TLS_OTHER, /* any other failure of the handshake */
};

/*
 * The outcome of a call. Failures of the connection itself have code UNAVAILABLE and, where
 * upstream's client has a fault for them (504 to 508), detail FAULT with `local` set.
 */
struct rpc_status {
	enum rpc_code   code;
	enum rpc_detail detail;
	bool            local;       /* made on this side, not received */
	bool            unconfirmed; /* RPC_OK: a follower answered without a leader's confirmation */
	char           *message;     /* owned; may be NULL */
	struct fault    fault;       /* DETAIL_FAULT; the reason of DETAIL_DAOS_STATUS, if set */
	int32_t         daos_status; /* DETAIL_DAOS_STATUS, negative */
	char           *leader_hint; /* DETAIL_NOT_LEADER, may be NULL */
	char          **replicas;    /* NOT_REPLICA, NOT_LEADER; n_replicas entries */
	size_t          n_replicas;
	char           *pool_uuid; /* POOL_NOT_FOUND: exactly one of these three */
	char           *pool_label;
	bool            has_pool_rank;
	uint32_t        pool_rank;

	enum rpc_tls_failure tls;
	enum rpc_cause       cause; /* set it after the setter, which clears it */
};
#define RPC_STATUS_INIT                                                                            \
	{                                                                                          \
		0                                                                                  \
	}
void rpc_status_fini(struct rpc_status *s);
int  rpc_status_copy(struct rpc_status *dst, const struct rpc_status *src);
bool rpc_status_has_fault(const struct rpc_status *s, uint32_t code);
/* Setters overwrite *s. */
void rpc_status_set(struct rpc_status *s, enum rpc_code code, const char *fmt, ...) _printf_(3, 4);
/* A coded fault becomes Internal with detail, a plain one Unknown with its text. */
void rpc_status_from_fault(struct rpc_status *s, const struct fault *f);
void rpc_status_from_daos(struct rpc_status *s, int32_t status);
/* Appends a reason to the status's text. Clients of DAOS 2.8 show the status alone. */
void rpc_status_from_daos_reason(struct rpc_status *s, int32_t status, const char *reason);
void rpc_status_not_replica(struct rpc_status *s, const char *const *replicas, size_t n);
void rpc_status_not_leader(struct rpc_status *s, const char *hint, const char *const *replicas,
			   size_t n);
/* Exactly one of uuid, label and rank is given, the others are NULL. */
void rpc_status_pool_not_found(struct rpc_status *s, const char *uuid, const char *label,
			       const uint32_t *rank);
/*
 * What a person sees: a typed error as its own text, anything else `rpc error: code = <CodeName>
 * desc = <message>`. Returns buf.
 */
char *rpc_status_format(const struct rpc_status *s, char *buf, size_t size);

/* ---- I/O threads ---- */

struct rpc_io;
/*
 * threads 0: I/O on the state loop itself. At most RPC_IO_THREADS_MAX. SIGPIPE is ignored from now on, unless the
 * program has a handler for it: a peer that closes must not end the process.
 */
#define RPC_IO_THREADS_MAX 4
int rpc_io_new(struct loop *state, unsigned threads, struct rpc_io **ret);
/* Servers, channels and the descriptors of raft links on it must have been freed or closed. */
struct rpc_io *rpc_io_free(struct rpc_io *io);

/* ---- server ---- */

struct rpc_server;
struct rpc_call; /* one call being served; lives until it was answered, also when the client has
		    gone */

typedef void (*rpc_handler_fn)(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
/*
 * Runs on the state loop before each handler (version, permission, gates). Returns true to go on;
 * false after it has failed the call with rpc_call_fail() or put it off with rpc_call_defer().
 */
typedef bool (*rpc_gate_fn)(struct rpc_call *call, const ProtobufCMessage *req, void *arg);

struct rpc_method_handler {
	const char    *name; /* as in the .proto, e.g. "Join" */
	rpc_handler_fn fn;
};

/* All 0 mean the default said behind it. */
struct rpc_limits {
	size_t   max_message_bytes;    /* 4 MiB, received */
	size_t   max_header_bytes;     /* 16 KiB, one header list */
	unsigned max_streams;          /* 128 a connection, calls in flight included */
	unsigned max_connections;      /* 4096 */
	size_t   max_buffered_bytes;   /* 64 MiB of unfinished requests in the process */
	unsigned handshake_ms;         /* 10000: TLS and preface */
	unsigned request_ms;           /* 60000: a request must be complete */
	unsigned write_stall_ms;       /* 60000: a peer that does not read */
	unsigned idle_ms;              /* 2 h: then a ping; 20 s for its answer */
	unsigned min_ping_interval_ms; /* 5 min: more often is dropped */
};

struct rpc_server_opts {
	const char       *address; /* numeric IPv4 to bind */
	uint16_t          port;    /* 0: any, see rpc_server_port() */
	struct sec_tls   *tls;     /* NULL: plaintext; borrowed */
	struct rpc_limits limits;
	rpc_gate_fn       gate;
	void             *arg; /* for gate and handlers */
	/*
	 * A peer that speaks the raft protocol on this port, after its certificate has been checked
	 * to be a server's. fd is a stream of the clear-text link and belongs to the callee. NULL:
	 * such peers are refused.
	 */
	void (*on_raft_link)(int fd, uint64_t raft_id, const char *raft_address,
			     const char *peer_ip, void *arg);
};

/* Binds and listens. Raises a plain fault `unable to listen on ADDR:PORT: …`. */
int rpc_server_new(struct rpc_io *io, const struct rpc_server_opts *opts, struct rpc_server **ret,
		   struct fault *f);
/*
 * Registers every method of a service. Methods without a handler in the list (n entries) answer
 * Unimplemented. Response messages with a non-zero int32 field `status` are turned into a
 * DAOS-status error (wire-grpc.md §5).
 */
int rpc_server_add_service(struct rpc_server *s, const ProtobufCServiceDescriptor *service,
			   const struct rpc_method_handler *handlers, size_t n);
/*
 * Binds handlers that get their own arg, so that several owners can share a service. Registers the
 * service if it is new. -EINVAL: it has no such method; -EEXIST: the method has a handler.
 */
int rpc_server_add_handlers(struct rpc_server *s, const ProtobufCServiceDescriptor *service,
			    const struct rpc_method_handler *handlers, size_t n, void *arg);
/* Starts accepting, after the services are there. */
int      rpc_server_start(struct rpc_server *s);
uint16_t rpc_server_port(const struct rpc_server *s);
/*
 * Stops listening, lets calls in flight end for at most grace_ms, closes, then calls done(arg). The
 * server is freed by rpc_server_free() after that.
 */
void rpc_server_stop(struct rpc_server *s, uint64_t grace_ms, loop_fn done, void *arg);
struct rpc_server *rpc_server_free(struct rpc_server *s);

struct rpc_server_stats {
	uint64_t connections_open, connections_total, handshakes_failed, calls_total,
	    calls_in_flight;
};
void rpc_server_get_stats(const struct rpc_server *s, struct rpc_server_stats *ret);

/* About a call. Strings are borrowed and live as long as the call. */
const char                      *rpc_call_path(const struct rpc_call *c); /* "/mgmt.MgmtSvc/Join" */
const ProtobufCMethodDescriptor *rpc_call_method(const struct rpc_call *c);
/* Component of the client certificate; UNDEFINED in plaintext. */
enum sec_component rpc_call_cert_component(const struct rpc_call *c);
bool               rpc_call_is_secure(const struct rpc_call *c);
/* A request header by lower-case name, or NULL. Only x-daos-component and x-daos-version are kept.
 */
const char *rpc_call_header(const struct rpc_call *c, const char *name);
const char *rpc_call_peer_ip(const struct rpc_call *c); /* numeric */
/* Milliseconds until the caller's deadline: UINT64_MAX without one, 0 when it has passed. */
uint64_t rpc_call_time_left_ms(const struct rpc_call *c);
/* Called once when the client cancels, its deadline passes or its connection ends before the
 * answer. */
void rpc_call_on_cancel(struct rpc_call *c, loop_fn cb, void *arg);
bool rpc_call_is_cancelled(const struct rpc_call *c);
/*
 * From inside a gate: the call waits for something. It must be resumed once; then it comes to the gate
 * again, unless its deadline has passed meanwhile.
 */
void rpc_call_defer(struct rpc_call *c);
void rpc_call_resume(struct rpc_call *c);
/* Answer a call exactly once; the call is gone afterwards. */
void rpc_call_reply(struct rpc_call *c, const ProtobufCMessage *resp);
void rpc_call_fail(struct rpc_call *c, const struct rpc_status *s);
void rpc_call_fail_fault(struct rpc_call *c, const struct fault *f);

/* ---- client ---- */

struct rpc_channel; /* one connection to one host */
struct rpc_request; /* one call made */

struct rpc_channel_opts {
	const char        *host; /* name or numeric IPv4 */
	uint16_t           port;
	struct sec_tls    *tls;               /* NULL: plaintext; borrowed */
	enum sec_component component;         /* sent as x-daos-component with x-daos-version */
	uint64_t           connect_ms;        /* 0: 20 s */
	size_t             max_message_bytes; /* of a response; 0: 256 MiB */
};

/* resp is NULL when status->code is not RPC_OK. Both borrowed. Runs exactly once unless the request
 * is cancelled. */
typedef void (*rpc_reply_cb)(const struct rpc_status *status, const ProtobufCMessage *resp,
			     void *arg);

/* Connects lazily, at the first call. */
int rpc_channel_new(struct rpc_io *io, const struct rpc_channel_opts *opts,
		    struct rpc_channel **ret);
/* Cancels calls still open (their callbacks do not run). */
struct rpc_channel *rpc_channel_free(struct rpc_channel *ch);
/*
 * Calls a method; deadline_ms from now, 0 for none. *ret (may be NULL) is valid until the callback
 * has run.
 */
int  rpc_channel_call(struct rpc_channel *ch, const ProtobufCServiceDescriptor *service,
		      const char *method, const ProtobufCMessage *req, uint64_t deadline_ms,
		      rpc_reply_cb cb, void *arg, struct rpc_request **ret);
void rpc_request_cancel(struct rpc_request *r);

/* ---- fan-out ---- */

struct rpc_fanout;

struct rpc_fanout_target {
	const char             *host;
	uint16_t                port;
	struct rpc_channel     *channel; /* to use, borrowed until the end; NULL: one of its own */
	const ProtobufCMessage *req; /* borrowed until the fan-out ends; may be the same for all */
};

struct rpc_fanout_opts {
	struct rpc_channel_opts           channel; /* host and port are taken from each target */
	const ProtobufCServiceDescriptor *service;
	const char                       *method;
	const struct rpc_fanout_target   *targets; /* borrowed until the end */
	size_t                            n_targets;
	unsigned                          window;      /* calls at once; 0: as open files allow */
	uint64_t                          deadline_ms; /* from each host's start; 0: none */
	/* The call is repeated on a new connection if one that was already open fails. */
	bool                              idempotent;
	/* Once per target, as answers come. */
	void (*on_result)(size_t index, const struct rpc_status *status,
			  const ProtobufCMessage *resp, void *arg);
	/* Once, after the last result. The fan-out is gone afterwards. */
	void (*on_done)(void *arg);
	void *arg;
};

int rpc_fanout_start(struct rpc_io *io, const struct rpc_fanout_opts *opts,
		     struct rpc_fanout **ret);
/* Ends it without further callbacks. */
struct rpc_fanout *rpc_fanout_cancel(struct rpc_fanout *fo);

/* ---- raft links ---- */

/*
 * A byte stream to another replica on its control port, under its own protocol name (TLS) or first bytes (clear text).
 * The other side gets it through on_raft_link of its server.
 */
struct rpc_raft_dial; /* a link that is coming up */

struct rpc_raft_opts {
	const char     *host; /* name or numeric IPv4 */
	uint16_t        port;
	struct sec_tls *tls;          /* NULL: clear text; borrowed during the call */
	uint64_t        raft_id;      /* own, told to the other side */
	const char     *raft_address; /* likewise, 1 to 255 bytes */
	uint64_t        connect_ms;   /* 0: 20 s; a peer that accepted by then gets 10 s more */
};

/*
 * fd is a non-blocking stream of the link's clear text and belongs to the callee; closing it ends the link, and it ends
 * (end of file) when the connection is lost. Negative when no link came up; status says why, as for calls.
 */
typedef void (*rpc_raft_cb)(int fd, const struct rpc_status *status, void *arg);
/* *ret is valid until the callback has run. */
int rpc_raft_connect(struct rpc_io *io, const struct rpc_raft_opts *opts, rpc_raft_cb cb, void *arg,
		     struct rpc_raft_dial **ret);
/* The callback does not run any more. */
struct rpc_raft_dial *rpc_raft_cancel(struct rpc_raft_dial *d);
