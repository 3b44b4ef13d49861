/*
 * usage: fabric_client PORT mercury
 *        fabric_client PORT OPCODE HEX
 *
 * A client without the rank key, for an engine on 127.0.0.1. The first form sends the start of a
 * Mercury request. The second sends a request with the given body and prints error and status.
 */
#include <stdio.h>
#include <string.h>

#include "common/str.h"
#include "fabric/endpoint.h"

#define PROVIDER   "ofi+tcp"
#define ADDRESS    "127.0.0.1"
#define TIMEOUT_MS 30000

static void
answered(int err, int32_t status, const void *data, size_t len, void *arg)
{
	printf("%s, status %d\n", strerror(-err), status);
	loop_stop(arg);
}

static int
call(uint16_t port, uint16_t opcode, const char *hex)
{
	const struct fab_opts opts = {
	    .provider = PROVIDER, .address = ADDRESS, .group = "daos_server"};
	struct fab_node *node = NULL;
	struct loop     *loop = NULL;
	char             uri[FAB_URI_MAX];
	uint8_t          body[256];
	size_t           len = MIN(strlen(hex) / 2, sizeof(body));
	int              r   = loop_new(&loop);

	(void)snprintf(uri, sizeof(uri), PROVIDER "://" ADDRESS ":%u", port);
	for (size_t i = 0; i < len && r == 0; i++) {
		uint32_t byte = 0;

		r       = str_to_u32((char[]){hex[2 * i], hex[2 * i + 1], '\0'}, 16, &byte);
		body[i] = (uint8_t)byte;
	}
	if (r == 0)
		r = fab_node_open(loop, &opts, &node, NULL);
	if (r == 0)
		r = fab_call(node, uri, opcode, body, len, TIMEOUT_MS, answered, loop);
	if (r == 0)
		loop_run(loop);
	fab_node_close(node);
	loop_free(loop);
	return r;
}

static void
sent(void *context, int err, void *arg)
{
	*(int *)arg = err;
}

/* The sender's socket address, then Mercury's identifier 0xd7 and its protocol version 5. */
static int
send_mercury(uint16_t port)
{
	static const uint8_t     request[32] = {2, [4] = 127, [7] = 1, [16] = 0xd7, 5};
	const struct fab_ep_opts opts        = {
		   .provider = PROVIDER, .address = ADDRESS, .max_message = MIB};
	struct fab_ep_context context;
	struct fab_ep        *ep     = NULL;
	uint64_t              peer   = 0;
	int                   result = 1, r = fab_ep_open(&opts, &ep, NULL);
	bool                  posted = false;

	(void)alarm(TIMEOUT_MS / 1000);
	if (r == 0)
		r = fab_ep_add_peer(ep, ADDRESS, port, &peer);
	while (r == 0 && result == 1) {
		posted = posted || fab_ep_send(ep, peer, request, sizeof(request), &context) == 0;
		(void)fab_ep_poll(ep, &(struct fab_ep_events){.sent = sent, .arg = &result}, 1);
	}
	fab_ep_close(ep);
	return r < 0 ? r : result;
}

int
main(int argc, char **argv)
{
	uint32_t port = 0, opcode = 0;

	if (argc < 3 || str_to_u32(argv[1], 10, &port) < 0)
		return 2;
	if (str_eq(argv[2], "mercury"))
		return send_mercury((uint16_t)port) < 0;
	if (argc != 4 || str_to_u32(argv[2], 16, &opcode) < 0)
		return 2;
	return call((uint16_t)port, (uint16_t)opcode, argv[3]) < 0;
}
