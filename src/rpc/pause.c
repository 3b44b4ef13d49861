/* Pauses a server without failing a call. The sessions do their part in session.c. */
#include "rpc/listener.h"
#include "server_private.h"

/* A request to one I/O loop. A pause may be repeated before the previous request has arrived. */
struct drain {
	struct rpc_msg    msg;
	struct rpc_shard *shard;
};

/* On the I/O loop. */
static void
drain_shard(struct rpc_msg *m)
{
	struct drain *d = container_of(m, struct drain, msg);

	rpc_session_drain_all(d->shard);
	rpc_server_unref(d->shard->server);
	free(d);
}

void
rpc_server_pause(struct rpc_server *s, bool paused)
{
	atomic_store(&s->paused, paused);
	loop_timer_stop(s->retry);
	(void)loop_fd_want(s->listen_watch, paused ? 0 : LOOP_READABLE); /* it has worked before */
	for (unsigned i = 0; paused && i < s->io->n_loops; i++) {
		struct drain *d = calloc(1, sizeof(*d));

		if (d == NULL)
			continue; /* its sessions stay open, so the server is not drained */
		d->shard = &s->shards[i];
		rpc_server_ref(s);
		rpc_loop_post(d->shard->loop, &d->msg, drain_shard);
	}
}

/* A session's call is counted before the session ends, so the order of the reads matters. */
bool
rpc_server_is_drained(const struct rpc_server *s)
{
	return atomic_load(&s->clients_open) == 0 && atomic_load(&s->calls_in_flight) == 0;
}
