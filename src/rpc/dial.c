/*
 * Name to address to TCP connection, on the I/O loop of a wire. Literals and `localhost` are not looked up: that would
 * start the resolver's threads, which costs a short-lived command more than the rest of its work.
 */
#include "dial_private.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>

#include "common/str.h"

#define MAX_REASON 200

static void
failed(struct rpc_dial *d, int err)
{
	char reason[MAX_REASON];

	(void)snprintf(reason, sizeof(reason), "transport: error while dialing: %s",
		       strerror(-err));
	d->on_failed(d, rpc_failure_from_errno(err), reason);
}

static void
connected(uv_connect_t *req, int status)
{
	struct rpc_dial *d = container_of(req, struct rpc_dial, connect_req);
	int              r = status;

	if (d->wire->state == RPC_WIRE_CLOSED)
		return;
	if (r == 0)
		r = rpc_wire_start(d->wire, false);
	if (r < 0)
		failed(d, r);
	else if (d->on_connected != NULL)
		d->on_connected(d);
}

void
rpc_dial_connect(struct rpc_dial *d, const struct sockaddr *addr)
{
	int r = uv_tcp_connect(&d->connect_req, &d->wire->tcp, addr, connected);

	if (r < 0)
		failed(d, r);
}

static void
not_resolved(struct rpc_dial *d, int err)
{
	char reason[MAX_REASON];

	(void)snprintf(reason, sizeof(reason), "transport: error while dialing: lookup %.100s: %s",
		       d->host,
		       err == EAI_AGAIN ? "the name servers did not answer" : "no such host");
	d->on_failed(d, RPC_FAILURE_BAD_HOST, reason);
}

static void
add_family(struct rpc_addresses *to, const struct addrinfo *list, int family)
{
	for (const struct addrinfo *a = list; a != NULL && to->n < RPC_ADDRESSES_MAX;
	     a                        = a->ai_next) {
		bool wanted = a->ai_family == family;

		for (size_t i = 0; wanted && i < to->n; i++)
			wanted = memcmp(&to->v[i], a->ai_addr, a->ai_addrlen) != 0;
		if (wanted)
			memcpy(&to->v[to->n++], a->ai_addr, a->ai_addrlen);
	}
}

static void
resolved(int error, const struct addrinfo *list, void *arg)
{
	struct rpc_dial     *d         = arg;
	struct rpc_addresses addresses = {0};

	d->lookup = NULL;
	if (d->wire->state == RPC_WIRE_CLOSED)
		return;
	add_family(&addresses, list, AF_INET);
	add_family(&addresses, list, AF_INET6);
	if (addresses.n == 0)
		not_resolved(d, error);
	else if (addresses.n > 1 && d->on_addresses != NULL)
		d->on_addresses(d, &addresses);
	else
		rpc_dial_connect(d, &addresses.v[0].any);
}

void
rpc_dial_start(struct rpc_dial *d)
{
	struct sockaddr_in v4   = {.sin_family = AF_INET, .sin_port = htons(d->port)};
	const char        *host = str_eq(d->host, "localhost") ? "127.0.0.1" : d->host;
	int                r;

	if (inet_pton(AF_INET, host, &v4.sin_addr) == 1) {
		rpc_dial_connect(d, (const struct sockaddr *)&v4);
		return;
	}
	r = loop_lookup_start(d->wire->loop->uv, host, d->port, AF_UNSPEC, resolved, d, &d->lookup);
	if (r < 0)
		failed(d, r);
}

void
rpc_dial_fini(struct rpc_dial *d)
{
	d->lookup = loop_lookup_cancel(d->lookup);
}

static bool
is_literal(const char *host)
{
	uint8_t addr[16];

	return inet_pton(AF_INET, host, addr) == 1 || inet_pton(AF_INET6, host, addr) == 1;
}

SSL *
rpc_dial_new_ssl(SSL_CTX *ctx, const char *host, const char *alpn)
{
	SSL *ssl = SSL_new(ctx);

	if (ssl == NULL)
		return NULL;
	if (SSL_set_alpn_protos(ssl, (const unsigned char *)alpn, (unsigned)strlen(alpn)) != 0 ||
	    (!is_literal(host) && SSL_set_tlsext_host_name(ssl, host) != 1)) {
		SSL_free(ssl);
		return NULL;
	}
	return ssl;
}
