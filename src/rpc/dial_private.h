/* Resolving a name and connecting a wire to it; shared by channels and raft links. Inside of the rpc room. */
#pragma once

#include <netinet/in.h>

#include "loop/lookup.h"
#include "status_private.h"
#include "wire_private.h"

#define RPC_ADDRESSES_MAX 32

union rpc_address {
	struct sockaddr     any;
	struct sockaddr_in  v4;
	struct sockaddr_in6 v6;
};

/* No duplicates. IPv4 comes first, because DAOS servers listen on IPv4 only. */
struct rpc_addresses {
	union rpc_address v[RPC_ADDRESSES_MAX];
	size_t            n;
};

struct rpc_dial {
	struct rpc_wire *wire;
	const char *host; /* borrowed, like all above; the owner fills these and the callbacks */
	uint16_t    port;
	/* The TCP connection is there and the handshake has begun. May be NULL. */
	void (*on_connected)(struct rpc_dial *d);
	/* No connection; called at most once. */
	void (*on_failed)(struct rpc_dial *d, enum rpc_failure failure, const char *reason);
	/* The name has several addresses, and the owner connects. NULL: the first one is used. */
	void (*on_addresses)(struct rpc_dial *d, const struct rpc_addresses *addresses);
	uv_connect_t       connect_req;
	struct loop_lookup *lookup; /* while the name is being resolved */
};

void rpc_dial_start(struct rpc_dial *d);
/* Like rpc_dial_start(), for an address that is known already. */
void rpc_dial_connect(struct rpc_dial *d, const struct sockaddr *addr);
/* Abandons a running lookup. The owner calls it when the wire has closed. */
void rpc_dial_fini(struct rpc_dial *d);
/* An SSL for connecting to host that offers one protocol (in wire form). NULL: no memory. */
SSL *rpc_dial_new_ssl(SSL_CTX *ctx, const char *host, const char *alpn);
