/*
 * Snapshots on their way from libraft to another replica. libraft asks for the one it knows and sends the newest there is: with the
 * index of that, but the term of the one it asked for. Whoever gets it would have another entry at that index than all others, and a
 * later comparison ends its process. So the term is put right.
 */
#include "replica/node_private.h"

struct load {
	struct raft_io_snapshot_get  get;
	struct rep_io               *rio;
	struct raft_io_snapshot_get *asked; /* libraft's request */
	raft_io_snapshot_get_cb      cb;
};

/* libraft sends the snapshot before its callback returns. */
static void
on_loaded(struct raft_io_snapshot_get *get, struct raft_snapshot *snapshot, int status)
{
	struct load *l = get->data;

	l->rio->loaded_term = status == 0 ? snapshot->term : 0;
	l->cb(l->asked, snapshot, status);
	l->rio->loaded_term = 0;
	raft_free(l);
}

static int
snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *asked, raft_io_snapshot_get_cb cb)
{
	struct rep_io *rio = container_of(io, struct rep_io, io);
	struct load   *l   = raft_malloc(sizeof(*l));
	int            rv;

	if (l == NULL)
		return RAFT_NOMEM;
	*l = (struct load){.get = {.data = l}, .rio = rio, .asked = asked, .cb = cb};
	rv = rio->snapshot_get(io, &l->get, on_loaded);
	if (rv != 0)
		raft_free(l);
	return rv;
}

static int
send_message(struct raft_io *io, struct raft_io_send *req, const struct raft_message *message,
	     raft_io_send_cb cb)
{
	struct rep_io      *rio  = container_of(io, struct rep_io, io);
	struct raft_message copy = *message;

	if (message->type == RAFT_INSTALL_SNAPSHOT && rio->loaded_term != 0)
		copy.install_snapshot.last_term = rio->loaded_term;
	if (message->type == RAFT_INSTALL_SNAPSHOT) {
		/* A change of the group during the load has freed the address in the message. */
		const struct raft_server *to =
		    rep_find_server(container_of(rio, struct rep_node, rio), message->server_id);

		if (to == NULL)
			return RAFT_NOCONNECTION;
		copy.server_address = to->address;
	}
	return rio->send(io, req, &copy, cb);
}

void
rep_snapshots_attach(struct rep_io *rio)
{
	rio->snapshot_get    = rio->io.snapshot_get;
	rio->send            = rio->io.send;
	rio->io.snapshot_get = snapshot_get;
	rio->io.send         = send_message;
}
