/* Asynchronous host name lookup. All functions and the callback run on the thread of the loop. */
#pragma once

#include <netinet/in.h>
#include <uv.h>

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

struct rpc_lookup;

/* error is 0, with at least one address, or an EAI_ code. The lookup is freed afterwards. */
typedef void (*rpc_lookup_cb)(int error, const struct rpc_addresses *addresses, void *arg);

int rpc_lookup_start(uv_loop_t *loop, const char *host, uint16_t port, rpc_lookup_cb cb, void *arg,
		     struct rpc_lookup **ret);
/* Does not wait for the resolver, and the callback does not run. Accepts and returns NULL. */
struct rpc_lookup *rpc_lookup_cancel(struct rpc_lookup *l);
