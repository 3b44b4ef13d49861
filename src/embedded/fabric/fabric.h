/*
 * Requests and replies between processes over libfabric's reliable datagrams.
 *
 * A node is one endpoint with an address that others know as its URI. Every node can call and
 * serve. Everything here runs on the loop's thread; callbacks never run from inside the function
 * that starts something.
 *
 * Delivery: a request that seems lost (the peer was restarted, a connection broke) is sent again
 * until the time is over. The peer recognises a repetition while it works on the request and for a
 * while after its answer; beyond that a handler may see it twice. Handlers whose effect must not
 * happen twice have to notice it themselves. Requests to one peer arrive in the order of the calls
 * unless one had to be repeated.
 */
#pragma once

#include "common/fault.h"
#include "loop/loop.h"

#define FAB_MAX_MESSAGE (1024 * 1024 + 4096) /* bytes of data in a request or a reply */
#define FAB_URI_MAX     128                  /* with its NUL */
#define FAB_GROUP_MAX   15                   /* characters of a group's name */
#define FAB_CALLS_MAX   16384                /* under way at a time */
#define FAB_GONE_MS     3000                 /* see -EHOSTUNREACH */

struct fab_node;
struct fab_request;

struct fab_opts {
	const char *provider; /* the URI's scheme: "ofi+tcp", "ofi+tcp;ofi_rxm", … */
	const char *address;  /* numeric IPv4 address to bind */
	uint16_t    port;     /* 0: the system chooses */
	unsigned    ports;    /* so many are tried, from `port` on; 0 means 1 */
	const char *group;    /* name of the system; requests from another one are refused */
};

/*
 * Opens a node. Errors carry a plain fault naming provider and address: -EINVAL, -ENOTSUP (unknown
 * provider), -ENODEV (not available on this machine), -EADDRINUSE, -EADDRNOTAVAIL, -ENOMEM.
 */
int fab_node_open(struct loop *l, const struct fab_opts *o, struct fab_node **ret, struct fault *f);
/*
 * Calls under way end with -ECANCELED, from inside this function. Not from a callback of this node. Returns NULL, accepts
 * NULL.
 */
struct fab_node *fab_node_close(struct fab_node *n);
/* "ofi+tcp://127.0.0.1:31316"; valid as long as the node. */
const char *fab_node_uri(const struct fab_node *n);
uint16_t    fab_node_port(const struct fab_node *n);
/* Travels in each request from now on. */
void fab_node_set_group_version(struct fab_node *n, uint32_t version);

/* ---- authentication ---- */

#define FAB_KEY_MAX 64

/* Until fab_node_set_key(), no caller is a member, and messages that only members may send wait. */
void fab_node_await_key(struct fab_node *n);
/*
 * Sets the group's key, once. From now on the node signs its calls, accepts only signed replies to
 * them, and counts a caller as a member only if it signs. With len 0 every caller is a member.
 * Handlers of waiting requests run inside this function.
 */
void fab_node_set_key(struct fab_node *n, const void *key, size_t len);

enum fab_rejection {
	FAB_REJECT_FOREIGN,   /* not this protocol */
	FAB_REJECT_UNSIGNED,  /* a request that only members may send */
	FAB_REJECT_WRONG_KEY, /* or the message was altered */
	FAB_REJECTIONS
};

/* `from` is the URI that the sender claims, in printable ASCII, or "". Once a minute per reason. */
typedef void (*fab_rejection_cb)(enum fab_rejection why, const char *from, void *arg);
void fab_node_on_rejection(struct fab_node *n, fab_rejection_cb cb, void *arg);

/* ---- serving ---- */

/*
 * A request has arrived. `data` is valid during this call only. The handler owns req and ends it
 * with fab_request_reply(), now or later.
 */
typedef void (*fab_serve_fn)(struct fab_request *req, const void *data, size_t len, void *arg);

enum fab_serve_flags {
	FAB_SERVE_ANY_VERSION  = 0,
	FAB_SERVE_SAME_VERSION = 1, /* callers with another group version get -ESTALE */
	FAB_SERVE_MEMBERS      = 2, /* callers that are not members get -EACCES */
};

/* -EEXIST: the opcode has a handler; -ENOMEM. A request nobody serves is answered -EOPNOTSUPP. */
int fab_node_serve(struct fab_node *n, uint16_t opcode, enum fab_serve_flags flags, fab_serve_fn fn,
		   void *arg);

/* Valid until the reply. */
const char *fab_request_from(const struct fab_request *req); /* URI of the caller */
uint32_t    fab_request_group_version(const struct fab_request *req);
/* Whether the caller is a member, see fab_node_set_key(). If not, a rejection is reported. */
bool fab_request_check_member(const struct fab_request *req);

/*
 * Answers and ends req, whatever is returned. -EMSGSIZE: data is too long, -ENOMEM: the caller gets
 * an error of that kind; -ECANCELED: the node has been closed in the meantime.
 */
int fab_request_reply(struct fab_request *req, int32_t status, const void *data, size_t len);

/* ---- calling ---- */

/*
 * The end of a call, once. err 0: status and data (valid during this call only) are the peer's
 * answer. Otherwise:
 *	-ETIMEDOUT	no answer in time
 *	-EHOSTUNREACH	the peer was never reached in that time, nobody listened at its address
 *			for FAB_GONE_MS, or it was declared dead
 *	-ECANCELED	the node was closed
 *	-EXDEV		the peer belongs to another group
 *	-ESTALE		the peer has another group version and wants the same
 *	-EACCES		the peer serves this opcode to members only
 *	-EOPNOTSUPP	the peer does not serve this opcode
 *	-EMSGSIZE, -ENOMEM	the peer could not send its answer
 */
typedef void (*fab_reply_cb)(int err, int32_t status, const void *data, size_t len, void *arg);

/*
 * Sends a request; data is copied. Returns 0 and calls back later, or returns an error and never
 * calls back: -EINVAL (not a URI of this node's provider), -EMSGSIZE, -EBUSY (FAB_CALLS_MAX),
 * -ENOMEM.
 */
int fab_call(struct fab_node *n, const char *uri, uint16_t opcode, const void *data, size_t len,
	     uint64_t timeout_ms, fab_reply_cb cb, void *arg);

/* Somebody knows that the peer is dead: calls to it end with -EHOSTUNREACH, from inside this function. New ones are tried. */
void fab_node_peer_died(struct fab_node *n, const char *uri);
