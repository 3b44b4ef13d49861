/* Commands and barriers on their way to libraft. They are held while the disk gate is closed. */
#include "replica/node_private.h"

#define HELD_MAX 1024

/*
 * An entry was committed: a majority has heard of this leader since the request began, and votes for no
 * other within the election timeout. Half of it leaves room for clocks.
 */
void
rep_confirm(struct rep_node *n, const struct rep_request *q)
{
	if (n->raft.transfer == NULL)
		n->confirmed_ms = MAX(n->confirmed_ms, q->begun_ms + rep_election_ms(n) / 2);
}

static void
on_applied(struct raft_apply *req, int status, void *result)
{
	struct rep_request *q = container_of(req, struct rep_request, raft.apply);

	if (status == 0)
		rep_confirm(q->n, q);
	rep_request_finish(q, rep_errno(q->n, status), result);
}

static void
on_barrier(struct raft_barrier *req, int status)
{
	struct rep_request *q = container_of(req, struct rep_request, raft.barrier);

	if (status == 0)
		rep_confirm(q->n, q);
	rep_request_finish(q, rep_errno(q->n, status), NULL);
}

int
rep_may_submit(const struct rep_node *n)
{
	if (n->closing || n->failed)
		return -ESHUTDOWN;
	return n->leader_term != 0 ? 0 : -EAGAIN;
}

static int
submit(struct rep_node *n, struct rep_request *q)
{
	struct raft_buffer buf = q->command;
	int                status;

	q->command.base = NULL;
	status = buf.base != NULL ? raft_apply(&n->raft, &q->raft.apply, &buf, 1, on_applied)
				  : raft_barrier(&n->raft, &q->raft.barrier, on_barrier);
	if (status == RAFT_NOTLEADER || status == RAFT_NOSPACE)
		raft_free(buf.base); /* after any other error libraft has freed it */
	return status == 0 ? 0 : rep_errno(n, status);
}

static int
hold(struct rep_node *n, struct rep_request *q)
{
	struct rep_request **link  = &n->held;
	size_t               count = 0;

	for (; *link != NULL; link = &(*link)->next_held)
		if (++count == HELD_MAX)
			return -EBUSY;
	*link = q;
	return 0;
}

static int
start_request(struct rep_node *n, struct raft_buffer command, rep_apply_cb cb, void *arg)
{
	struct rep_request *q = rep_request_new(n, cb, arg);
	int                 r;

	if (q == NULL) {
		raft_free(command.base);
		return -ENOMEM;
	}
	q->command = command;
	r          = n->held == NULL && rep_gate_is_open(n->gate, REP_ACCESS_WRITE) ? submit(n, q)
										    : hold(n, q);
	if (r < 0)
		rep_request_free(q);
	return r;
}

void
rep_release_held(struct rep_node *n)
{
	while (n->held != NULL &&
	       (rep_may_submit(n) < 0 || rep_gate_is_open(n->gate, REP_ACCESS_WRITE))) {
		struct rep_request *q = n->held;
		int                 r;

		n->held = q->next_held;
		r       = rep_may_submit(n) < 0 ? -ECANCELED : submit(n, q);
		if (r < 0)
			rep_request_finish(q, r, NULL);
	}
}

int
rep_node_apply(struct rep_node *n, const void *cmd, size_t len, rep_apply_cb cb, void *arg)
{
	struct raft_buffer buf = {.len = rep_command_size(len)};
	int                r   = rep_may_submit(n);

	if (r < 0)
		return r;
	if (len > REP_COMMAND_MAX)
		return -E2BIG;
	buf.base = raft_malloc(buf.len);
	if (buf.base == NULL)
		return -ENOMEM;
	rep_command_pack(buf.base, cmd, len);
	return start_request(n, buf, cb, arg);
}

int
rep_node_barrier(struct rep_node *n, rep_apply_cb cb, void *arg)
{
	return rep_may_submit(n) ?: start_request(n, (struct raft_buffer){0}, cb, arg);
}
