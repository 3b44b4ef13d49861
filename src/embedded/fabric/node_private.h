/* Inside of a node, for the files of this room. */
#pragma once

#include <sys/queue.h>

#include "common/vec.h"
#include "fabric/auth.h"
#include "fabric/endpoint.h"
#include "fabric/message.h"
#include "fabric/probe.h"

struct fab_peer;

/*
 * A packed message on its way. References: one of who may want it again (a call, the list of
 * answers), one of the queue or the endpoint that has it.
 */
struct fab_packet {
	struct fab_ep_context context; /* first: the endpoint gives it back */
	TAILQ_ENTRY(fab_packet) entry; /* in the peer's queue, or among the node's being sent */
	struct fab_peer *peer;
	unsigned         refs;
	bool             travelling; /* in one of these two lists */
	bool             was_sent;
	bool             is_signed;
	bool             resend; /* as soon as the endpoint is done with it */
	enum fab_kind    kind;
	uint64_t         expires_ms;
	size_t           len;
	char             bytes[];
};
TAILQ_HEAD(fab_packets, fab_packet);

struct fab_peer {
	struct fab_node   *node;
	char               uri[FAB_URI_MAX];
	uint64_t           address;
	bool               is_self;
	unsigned           users; /* packets and requests that point here */
	uint64_t           used_ms;
	uint64_t           try_ms; /* not before: the last attempt to send had to be put off */
	uint64_t           backoff_ms;
	struct fab_probe  *probe;      /* under way */
	uint64_t           probe_ms;   /* no other before */
	uint64_t           refused_ms; /* the first time */
	unsigned           refusals;   /* in a row */
	struct fab_session session;
	struct fab_packets queue;
	bool               is_waiting; /* the queue is not empty: it is in the node's list */
	TAILQ_ENTRY(fab_peer) entry;
};
TAILQ_HEAD(fab_peers, fab_peer);

struct fab_call;

struct fab_service {
	uint16_t             opcode;
	enum fab_serve_flags flags;
	fab_serve_fn         fn;
	void                *arg;
};

/* An answer that may be asked for again. */
struct fab_answer {
	uint64_t           instance, sequence;
	struct fab_packet *packet;
};

#define FAB_ANSWERS 256

struct fab_node {
	struct loop       *loop;
	struct fab_ep     *ep;
	struct loop_fd    *watch;
	struct loop_timer *soon;  /* there may be events that the descriptor does not show */
	struct loop_timer *retry; /* sends that were put off */
	char               provider[32];
	char               group[FAB_GROUP_MAX + 1];
	char               uri[FAB_URI_MAX];
	uint64_t           instance;
	uint64_t           last_sequence;
	uint32_t           group_version;

	VEC(struct fab_peer *) peers; /* by URI */
	struct fab_peers   waiting;   /* have something to send */
	struct fab_packets sending;   /* the endpoint reads them */
	struct fab_packets local;     /* to this node itself */

	VEC(struct fab_call *) calls; /* by sequence */
	VEC(struct fab_service) services;
	VEC(struct fab_request *) requests; /* being worked on */
	struct fab_answer answers[FAB_ANSWERS];
	unsigned          next_answer;

	struct fab_auth  auth;
	fab_rejection_cb on_rejection;
	void            *rejection_arg;
	uint64_t         quiet_until_ms[FAB_REJECTIONS];
};

/* ---- node.c ---- */

void fab_node_receive(struct fab_node *n, const void *data, size_t len);
/* Reports a rejected message to the owner. m is NULL when it could not be decoded. */
void fab_node_reject(struct fab_node *n, enum fab_rejection why, const struct fab_message *m);

/* ---- peers.c: who is there, and packets on their way ---- */

/* "tcp://…": checks the scheme and cuts address and port out. -EINVAL. */
int fab_uri_split(const char *provider, const char *uri, size_t len, char *address, size_t size,
		  uint16_t *port);
/* The peer with this URI, which is made known when it is new. -EINVAL, -ENOMEM. */
int fab_peer_get(struct fab_node *n, const char *uri, size_t len, struct fab_peer **ret);
/* Packs a message for a peer; from, group and version are the node's. The caller has one reference. */
struct fab_packet *fab_packet_new(struct fab_peer *p, struct fab_message *m, uint64_t expires_ms);
struct fab_packet *fab_packet_unref(struct fab_packet *k);
/* Sends it soon, until expires_ms; nothing when it is on its way already. */
void fab_packet_send(struct fab_packet *k);
/* The endpoint is done with a packet. */
void fab_packet_sent(struct fab_packet *k, int err);
/* Sends what waits, and starts the retry timer for what goes on waiting. */
void fab_peers_flush(struct fab_node *n, bool after_event);
/* Takes what the node has sent to itself. */
void fab_peers_deliver_local(struct fab_node *n,
			     void (*received)(const void *data, size_t len, void *arg));
/* After the endpoint was closed. */
void fab_peers_free(struct fab_node *n);

/* ---- call.c ---- */

void fab_call_take_reply(struct fab_node *n, const struct fab_message *m);
/* The peer does not know the request. */
void fab_call_repeat(struct fab_node *n, const struct fab_message *m);
/* The peer is gone: its calls end with -EHOSTUNREACH. */
void fab_calls_give_up(struct fab_node *n, const struct fab_peer *p);
void fab_calls_cancel(struct fab_node *n);

/* ---- serve.c ---- */

bool fab_serve_is_for_members(const struct fab_node *n, const struct fab_message *m);
void fab_serve_take_request(struct fab_node *n, const struct fab_message *m);
void fab_serve_take_ask(struct fab_node *n, const struct fab_message *m);
void fab_serve_stop(struct fab_node *n);
