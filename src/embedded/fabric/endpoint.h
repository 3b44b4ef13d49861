/*
 * A reliable-datagram endpoint: the only file of this tree that moves data by libfabric.
 *
 * Buffers are received into memory that is reserved for the largest message and only takes up what
 * has been written to it.
 */
#pragma once

#include "common/fault.h"
#include "fabric/fabric.h"

struct fab_ep;

struct fab_ep_opts {
	const char *provider; /* as in fab_opts */
	const char *address;
	uint16_t    port;
	size_t      max_message;
};

/* What fab_ep_poll() finds. */
struct fab_ep_events {
	void (*received)(const void *data, size_t len, void *arg);
	/* The message given to fab_ep_send() with this context is no longer read. err: 0 or negative errno. */
	void (*sent)(void *context, int err, void *arg);
	void *arg;
};

/* Place for the provider's use during a send; the context of fab_ep_send() starts with one. */
struct fab_ep_context {
	void *provider[8];
	void *receive; /* NULL in a context of fab_ep_send() */
};

/* Errors as fab_node_open(). */
int            fab_ep_open(const struct fab_ep_opts *o, struct fab_ep **ret, struct fault *f);
struct fab_ep *fab_ep_close(struct fab_ep *e);
/* Readable when fab_ep_poll() may have something. */
int      fab_ep_fd(const struct fab_ep *e);
uint16_t fab_ep_port(const struct fab_ep *e);

/* Makes an address known. Numeric IPv4 address; 0, -EINVAL, -ENOMEM. */
int  fab_ep_add_peer(struct fab_ep *e, const char *address, uint16_t port, uint64_t *ret);
void fab_ep_remove_peer(struct fab_ep *e, uint64_t peer);

/*
 * Starts sending; data stays as it is until `sent` reports the context. -EAGAIN: not now, for
 * instance while a connection is being made; others: not at all. No report follows an error.
 */
int fab_ep_send(struct fab_ep *e, uint64_t peer, const void *data, size_t len,
		struct fab_ep_context *context);

/*
 * Reports at most `limit` events. Returns how many there were; 0 means that waiting for the
 * descriptor is safe now.
 */
unsigned fab_ep_poll(struct fab_ep *e, const struct fab_ep_events *events, unsigned limit);
