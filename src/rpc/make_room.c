/*
 * Makes room on a full control port. An idle connection is closed only for a client that waits in
 * the listen backlog, one for each. A timer alone would also close the connections of a client that
 * is merely slow, and its reconnects would slow it down further.
 *
 * Only transient connections are candidates, so those that were there first keep their place.
 */
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include "session_private.h"

#define IDLE_MS 1000

/* Whether the client has sent nothing that the server could answer. */
static bool
is_mute(const struct rpc_session *s)
{
	return s->wire.ssl != NULL ? rpc_tls_awaits_hello(&s->wire) : s->h2 == NULL;
}

/* The client is not idle if it is this loop that is behind. */
static bool
has_unread_input(const struct rpc_session *s)
{
	struct pollfd p = {.events = POLLIN};

	return uv_fileno((const uv_handle_t *)&s->wire.tcp, &p.fd) == 0 && poll(&p, 1, 0) == 1;
}

static bool
is_dispensable(const struct rpc_session *s, uint64_t now)
{
	return s->transient && !s->is_link && !s->ending && rpc_wire_is_live(&s->wire) &&
	       now >= s->wire.last_read_ms + IDLE_MS && s->n_calls == 0 && s->wire.unsent == 0 &&
	       (s->greeted || is_mute(s)) && !has_unread_input(s);
}

static void
dismiss(struct rpc_session *s)
{
	if (s->greeted) {
		rpc_session_end(s, NGHTTP2_NO_ERROR, RPC_GOAWAY_CROWDED);
		rpc_session_pump(s);
		return;
	}
	log_debug("closing connection with %s: it is silent, and other clients wait", s->peer_ip);
	atomic_fetch_add(&s->shard->server->handshakes_failed, 1);
	rpc_session_close(s);
}

/* On the I/O loop. The oldest connections go first. */
static void
make_room_on_shard(struct rpc_msg *m)
{
	struct rpc_shard   *shard  = container_of(m, struct rpc_shard, make_room);
	struct rpc_server  *server = shard->server;
	struct rpc_session *s      = shard->sessions;
	uint64_t            now    = rpc_now_ms();

	while (s != NULL && s->next != NULL)
		s = s->next;
	for (; s != NULL && atomic_load(&server->room_wanted) > 0; s = s->prev)
		if (is_dispensable(s, now) && atomic_fetch_sub(&server->room_wanted, 1) > 0)
			dismiss(s); /* it leaves the list later */
	atomic_store(&shard->making_room, false);
	rpc_server_unref(server);
}

/* Of a listening socket, tcpi_unacked is the length of the accept queue. */
static int
count_waiting(int listen_fd)
{
	struct tcp_info info = {0};
	socklen_t       len  = sizeof(info);
	struct pollfd   p    = {.fd = listen_fd, .events = POLLIN};

	if (getsockopt(listen_fd, IPPROTO_TCP, TCP_INFO, &info, &len) == 0 && info.tcpi_unacked > 0)
		return (int)info.tcpi_unacked;
	return poll(&p, 1, 0) == 1;
}

bool
rpc_server_make_room(struct rpc_server *s)
{
	int waiting = count_waiting(s->listen_fd);

	atomic_store(&s->room_wanted, waiting);
	for (unsigned i = 0; waiting > 0 && i < s->io->n_loops; i++) {
		struct rpc_shard *shard = &s->shards[i];

		if (atomic_exchange(&shard->making_room, true))
			continue;
		rpc_server_ref(s);
		rpc_loop_post(shard->loop, &shard->make_room, make_room_on_shard);
	}
	return waiting > 0;
}
