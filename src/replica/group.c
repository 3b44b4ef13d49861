/*
 * The group of replicas: voters added and removed, leadership handed over.
 */
#include <string.h>

#include "common/util.h"

#include "replica/host.h"
#include "replica/node_private.h"

const struct raft_server *
rep_find_server(const struct rep_node *n, uint64_t id)
{
	for (unsigned i = 0; i < n->raft.configuration.n; i++) {
		if (n->raft.configuration.servers[i].id == id)
			return &n->raft.configuration.servers[i];
	}
	return NULL;
}

static bool
is_voter(const struct rep_node *n, uint64_t id)
{
	const struct raft_server *s = rep_find_server(n, id);

	return s != NULL && s->role == RAFT_VOTER;
}

/* ---- leadership handed over ---- */

static void
on_transferred(struct raft_transfer *req)
{
	rep_request_free(container_of(req, struct rep_request, raft.transfer));
}

int
rep_node_resign(struct rep_node *n, uint64_t to)
{
	struct rep_request *q;
	int                 r = n->closing || n->failed ? -ESHUTDOWN : 0;

	if (r == 0 && raft_state(&n->raft) != RAFT_LEADER)
		r = -EAGAIN;
	if (r == 0 && n->raft.transfer != NULL)
		r = -EBUSY;
	if (r == 0 && to != 0 && !is_voter(n, to))
		r = -ENOENT;
	if (r == 0 && to != 0 && !rep_answers(n, to))
		r = -EHOSTUNREACH;
	if (r < 0)
		return r;
	q = rep_request_new(n, NULL, NULL);
	if (q == NULL)
		return -ENOMEM;
	r               = raft_transfer(&n->raft, &q->raft.transfer, to, on_transferred);
	n->confirmed_ms = 0; /* the other one may lead any moment */
	if (r == 0)
		return 0;
	rep_request_free(q);
	return r == RAFT_NOTFOUND ? -ENOENT : rep_errno(n, r);
}

/* ---- voters ---- */

static void on_added(struct raft_change *req, int status);

static void
on_changed(struct raft_change *req, int status)
{
	struct rep_request *q = container_of(req, struct rep_request, raft.change);

	q->n->changing = false;
	rep_request_finish(q, rep_errno(q->n, status), NULL);
}

/*
 * Second step of adding: from a spare, which gets nothing, to a voter, which must have caught up
 * first.
 */
static int
promote(struct rep_request *q)
{
	struct raft *r  = &q->n->raft;
	int          rv = raft_assign(r, &q->raft.change, q->server, RAFT_VOTER, on_changed);

	if (rv != 0 && r->legacy.change == &q->raft.change)
		r->legacy.change = NULL; /* libraft would go on with a request that is gone */
	return rv;
}

static void
on_added(struct raft_change *req, int status)
{
	struct rep_request *q = container_of(req, struct rep_request, raft.change);

	if (status == 0 && !q->n->closing)
		status = promote(q);
	if (status != 0 || q->n->closing)
		on_changed(req, status != 0 ? status : RAFT_CANCELED);
}

/*
 * libraft may miss that a change of the group was committed, and then refuses all others as long as this replica leads. When
 * all there is in the log has been applied, the group is what it has.
 */
static void
settle(struct raft *r)
{
	struct raft_configuration copy;

	if (r->configuration_uncommitted_index == 0 || r->leader_state.promotee_id != 0 ||
	    r->configuration_uncommitted_index > raft_last_applied(r) ||
	    raft_last_applied(r) != raft_last_index(r))
		return;
	raft_configuration_init(&copy);
	for (unsigned i = 0; i < r->configuration.n; i++) {
		const struct raft_server *s = &r->configuration.servers[i];

		if (raft_configuration_add(&copy, s->id, s->address, s->role) != 0) {
			raft_configuration_close(&copy);
			return; /* without memory the next try does it */
		}
	}
	raft_configuration_close(&r->configuration_committed);
	r->configuration_committed         = copy;
	r->configuration_committed_index   = r->configuration_uncommitted_index;
	r->configuration_uncommitted_index = 0;
}

static int
start_change(struct rep_node *n, rep_apply_cb cb, void *arg, struct rep_request **ret)
{
	int r = rep_may_submit(n);

	if (r < 0)
		return r;
	settle(&n->raft);
	if (n->changing)
		return -EBUSY;
	*ret = rep_request_new(n, cb, arg);
	return *ret != NULL ? 0 : -ENOMEM;
}

int
rep_node_add_voter(struct rep_node *n, uint64_t id, const char *address, rep_apply_cb cb, void *arg)
{
	const struct raft_server *server;
	struct rep_request       *q;
	int                       r;

	if (n->failed)
		return -ESHUTDOWN;
	server = rep_find_server(n, id);
	if (is_voter(n, id))
		return -EALREADY;
	if (server == NULL && n->raft.configuration.n >= REP_SERVERS_MAX)
		return -E2BIG;
	r = start_change(n, cb, arg, &q);
	if (r < 0)
		return r;
	q->server = id;
	if (server != NULL)
		r = promote(q);
	else
		r = raft_add(&n->raft, &q->raft.change, id, address, on_added);
	if (r != 0) {
		rep_request_free(q);
		return rep_errno(n, r);
	}
	n->changing = true;
	return 0;
}

/*
 * Without the server to remove, the others must still be able to agree. The group changes for its leader at once, and a
 * leader that is lost before they have confirmed it could never be replaced.
 */
static bool
can_do_without(struct rep_node *n, uint64_t id)
{
	size_t voters = 0, there = 0;

	for (unsigned i = 0; i < n->raft.configuration.n; i++) {
		const struct raft_server *s = &n->raft.configuration.servers[i];

		if (s->role != RAFT_VOTER || s->id == id)
			continue;
		voters++;
		there += s->id == n->opts.id || rep_answers(n, s->id);
	}
	return there > voters / 2;
}

int
rep_node_remove(struct rep_node *n, uint64_t id, rep_apply_cb cb, void *arg)
{
	struct rep_request *q;
	int                 r;

	if (n->failed)
		return -ESHUTDOWN;
	if (rep_find_server(n, id) == NULL)
		return -ENOENT;
	r = rep_may_submit(n);
	if (r < 0)
		return r;
	if (!can_do_without(n, id))
		return -EHOSTUNREACH;
	r = start_change(n, cb, arg, &q);
	if (r < 0)
		return r;
	r = raft_remove(&n->raft, &q->raft.change, id, on_changed);
	if (r != 0) {
		rep_request_free(q);
		return rep_errno(n, r);
	}
	rep_forget_acked(n, id); /* it may come back with another log */
	n->changing = true;
	return 0;
}

/*
 * Others than those of the group are let in when it may be an old one: by a replica that knows none yet, or hears of no leader, or whose
 * leader it is that sends, on the way to the group it has now. libraft checks terms and logs.
 */
static int
check_sender(struct rep_node *n, uint64_t id, const char *address)
{
	const struct raft_server *server;
	const char               *leader;

	if (n->closing || n->failed)
		return -ESHUTDOWN;
	server = rep_find_server(n, id);
	if (n->raft.configuration.n == 0 || (server != NULL && strcmp(server->address, address) == 0))
		return 0;
	rep_forget_silent_leader(&n->raft);
	leader = rep_node_leader(n);
	return leader[0] == '\0' || strcmp(leader, address) == 0 ? 0 : -EACCES;
}

int
rep_node_accept_take(struct rep_node *n, uint64_t id, const char *address, int fd)
{
	int r = check_sender(n, id, address);

	if (r < 0) {
		closep(&fd);
		return r;
	}
	return rep_links_accept_take(n->links, id, address, fd);
}

int
rep_node_receive(struct rep_node *n, uint64_t id, const char *address, const void *data, size_t len)
{
	int r = check_sender(n, id, address);

	return r < 0 ? r : rep_seat_receive(&n->rio.io, id, address, data, len);
}
