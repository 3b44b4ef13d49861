/*
 * Shares an I/O loop between TLS handshakes and open connections. A burst of new clients costs
 * seconds of RSA, and a leader whose raft links are silent for that long is replaced. Handshakes
 * therefore get a time budget in each loop iteration, and the others wait without being polled.
 *
 * The newest one continues first. In arrival order, an overloaded server would spend its time on
 * clients that are about to time out, and an administrator would wait behind all of them.
 *
 * Outgoing connections have a budget and a queue of their own. A leader must reach its followers
 * however many clients arrive, and must accept clients while it dials every host.
 */
#include "wire_private.h"

#define BUDGET_NS    (UINT64_C(10) * 1000 * 1000)
#define RESUME_BATCH 16 /* those that exceed the budget return to the queue */

static struct rpc_handshakes *
queue_of(const struct rpc_wire *w)
{
	return SSL_is_server(w->ssl) ? &w->loop->incoming : &w->loop->outgoing;
}

/* A resumed handshake that finds the budget spent again has waited all that time. */
static void
count_wait(struct rpc_wire *w)
{
	uint64_t now = rpc_now_ms();

	if (w->queued_ms != 0)
		w->waited_ms += now - w->queued_ms;
	w->queued_ms = now;
}

void
rpc_handshake_dequeue(struct rpc_wire *w)
{
	if (!w->queued)
		return;
	LIST_REMOVE(w, queue_link);
	w->queued = false;
	count_wait(w);
}

static void renew_budget(struct rpc_msg *m);

static void
schedule_renewal(struct rpc_loop *l)
{
	if (l->renewal_posted)
		return;
	l->renewal_posted = true;
	rpc_loop_post(l, &l->renewal, renew_budget);
}

static void
resume_batch(struct rpc_handshakes *queue)
{
	queue->spent_ns = 0;
	for (int i = 0; i < RESUME_BATCH && !LIST_EMPTY(&queue->waiting); i++) {
		struct rpc_wire *w = LIST_FIRST(&queue->waiting);

		rpc_handshake_dequeue(w);
		rpc_wire_resume(w);
	}
}

static void
renew_budget(struct rpc_msg *m)
{
	struct rpc_loop *l = container_of(m, struct rpc_loop, renewal);

	l->renewal_posted = false;
	resume_batch(&l->outgoing);
	resume_batch(&l->incoming);
	if (LIST_EMPTY(&l->outgoing.waiting) && LIST_EMPTY(&l->incoming.waiting))
		return;
	atomic_fetch_add(&l->io->handshakes_deferred, 1);
	schedule_renewal(l);
}

bool
rpc_handshake_must_wait(const struct rpc_wire *w)
{
	return w->state == RPC_WIRE_HANDSHAKE && rpc_tls_next_is_costly(w) &&
	       queue_of(w)->spent_ns >= BUDGET_NS;
}

void
rpc_handshake_enqueue(struct rpc_wire *w)
{
	rpc_wire_pause(w);
	w->queued = true;
	count_wait(w);
	LIST_INSERT_HEAD(&queue_of(w)->waiting, w, queue_link);
	atomic_fetch_add(&w->loop->io->handshakes_deferred, 1);
	schedule_renewal(w->loop);
}

int
rpc_handshake_step(struct rpc_wire *w)
{
	uint64_t begin_ns = uv_hrtime();
	int      r        = rpc_tls_handshake(w);

	w->queued_ms = 0;
	queue_of(w)->spent_ns += uv_hrtime() - begin_ns;
	schedule_renewal(w->loop);
	return r;
}
