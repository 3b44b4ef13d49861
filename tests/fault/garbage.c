/*
 * usage: garbage CERT_DIR OWN_ADDRESS HOST PORT LINKS
 *
 * Greets a replica as the replica OWN_ADDRESS would, and then sends what no replica sends: LINKS times, each over a link of
 * its own, random bytes of a random number. Exit status 1 when no link came up.
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/str.h"
#include "config/transport.h"
#include "replica/replica.h"
#include "rpc/rpc.h"

#define BYTES_MAX  4096
#define CONNECT_MS 5000
#define LINK_MS    200

struct garbage {
	struct loop *loop;
	int          fd;
};

static void
linked(int fd, const struct rpc_status *status, void *arg)
{
	struct garbage *g = arg;
	char            text[1024];

	if (fd < 0)
		fprintf(stderr, "garbage: %s\n", rpc_status_format(status, text, sizeof(text)));
	g->fd = fd;
	loop_stop(g->loop);
}

static void
over(struct loop_timer *t, void *arg)
{
	*(bool *)arg = true;
}

static void
seed_noise(void)
{
	const char *text = getenv("FAULTS_SEED");
	uint32_t    seed;

	srandom(text != NULL && str_to_u32(text, 10, &seed) == 0 ? seed : (uint32_t)getpid());
}

/* Sends the bytes and waits until the other side has ended the link; it need not when it waits for more of them. */
static void
send_noise(struct loop *l, struct loop_timer *t, bool *is_over, int fd)
{
	uint8_t  buf[BYTES_MAX];
	uint16_t n = (uint16_t)random();

	for (size_t i = 0; i < sizeof(buf); i++)
		buf[i] = (uint8_t)random();
	if (write(fd, buf, 1 + n % sizeof(buf)) < 0)
		perror("garbage: write");
	*is_over = false;
	loop_timer_start(t, LINK_MS, 0);
	while (!*is_over && read(fd, buf, sizeof(buf)) != 0)
		loop_run_once(l, true);
	(void)close(fd);
}

int
main(int argc, char **argv)
{
	struct garbage        g = {.fd = -EBADF};
	struct cfg_transport  t = {0};
	struct rpc_raft_opts  o = {.connect_ms = CONNECT_MS};
	struct fault          f = FAULT_INIT;
	struct loop_timer    *timer;
	struct rpc_raft_dial *dial;
	struct rpc_io        *io;
	uint32_t              port, links, up = 0;
	bool                  is_over;

	if (argc != 6 || str_to_u32(argv[4], 10, &port) < 0 ||
	    str_to_u32(argv[5], 10, &links) < 0) {
		fputs("usage: garbage CERT_DIR OWN_ADDRESS HOST PORT LINKS\n", stderr);
		return 2;
	}
	seed_noise();
	(void)signal(SIGPIPE, SIG_IGN);
	t.ca_cert      = str_format("%s/daosCA.crt", argv[1]);
	t.cert         = str_format("%s/server.crt", argv[1]);
	t.key          = str_format("%s/server.key", argv[1]);
	o.host         = argv[3];
	o.port         = (uint16_t)port;
	o.raft_address = argv[2];
	o.raft_id      = rep_id(argv[2]);
	if (sec_tls_load(&t, SEC_ROLE_SERVER, &o.tls, &f) < 0 || loop_new(&g.loop) < 0 ||
	    rpc_io_new(g.loop, 0, &io) < 0 || loop_timer_new(g.loop, over, &is_over, &timer) < 0)
		return 2;
	for (uint32_t i = 0; i < links; i++) {
		if (rpc_raft_connect(io, &o, linked, &g, &dial) < 0)
			return 2;
		loop_run(g.loop);
		if (g.fd < 0)
			continue;
		up++;
		send_noise(g.loop, timer, &is_over, g.fd);
	}
	printf("%u links of garbage\n", up);
	return up > 0 ? 0 : 1;
}
