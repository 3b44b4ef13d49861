/* Posts a sweep over all wires to each I/O loop. A wire stays in its list until it has closed. */
#include "rpc/recheck.h"

#include "common/log.h"
#include "wire_private.h"

struct sweep {
	struct rpc_msg   msg;
	struct rpc_loop *loop;
	void (*visit)(struct rpc_wire *w);
};

static void
run_sweep(struct rpc_msg *m)
{
	struct sweep    *s = container_of(m, struct sweep, msg);
	struct rpc_wire *w;

	LIST_FOREACH(w, &s->loop->wires, loop_link)
	if (w->ssl != NULL && (w->state == RPC_WIRE_NEW || rpc_wire_is_live(w)))
		s->visit(w);
	free(s);
}

static void
post_sweeps(struct rpc_io *io, void (*visit)(struct rpc_wire *w))
{
	for (unsigned i = 0; i < io->n_loops; i++) {
		struct sweep *s = calloc(1, sizeof(*s));

		if (s == NULL) {
			log_error("out of memory: some connections were not verified again");
			continue;
		}
		s->loop  = io->loops[i];
		s->visit = visit;
		rpc_loop_post(s->loop, &s->msg, run_sweep);
	}
}

void
rpc_io_close_revoked(struct rpc_io *io)
{
	post_sweeps(io, rpc_wire_end_if_revoked);
}

static void
end_outgoing_link(struct rpc_wire *w)
{
	if (w->ops->on_reload != NULL)
		w->ops->on_reload(w);
}

void
rpc_io_close_outgoing_links(struct rpc_io *io)
{
	post_sweeps(io, end_outgoing_link);
}
