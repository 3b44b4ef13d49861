/*
 * Messages of other replicas on their way to libraft: where it would deny a vote that is needed, and where
 * it would misunderstand.
 */
#include <string.h>

#include "replica/divergence.h"
#include "replica/node_private.h"

/* A late answer on a link that has been replaced looks the same once. */
#define BEHIND_LOST 3
/* A replica that has not answered the leader for so many election timeouts is silent. */
#define SILENT_ELECTIONS 3

/* ---- votes ---- */

/* This replica as the group has it, when it is in the group without a vote. */
static struct raft_server *
find_voteless_self(struct rep_node *n)
{
	for (unsigned i = 0; i < n->raft.configuration.n; i++) {
		struct raft_server *s = &n->raft.configuration.servers[i];

		if (s->id == n->opts.id)
			return s->role == RAFT_VOTER ? NULL : s;
	}
	return NULL;
}

void
rep_forget_silent_leader(struct raft *r)
{
	if (r->state == RAFT_FOLLOWER && r->now - r->election_timer_start > r->election_timeout)
		r->follower_state.current_leader.id = 0;
}

/*
 * A replica that is made a voter may be the last to hear of it. When the leader that said so has ended, it
 * needs this vote to lead again, and libraft would deny it for ever.
 */
static void
on_request_vote(struct rep_node *n, struct raft_message *m)
{
	struct raft_server *self = find_voteless_self(n);
	int                 role;

	/* It may have lost all it had, and what it voted for in this term. */
	if (n->raft.configuration.n == 0)
		return;
	/* Before its restart it may have confirmed a leader, which counts on that for a while. */
	if (!m->request_vote.disrupt_leader && rep_clock_ms() - n->opened_ms < rep_election_ms(n))
		return;
	if (self == NULL) {
		n->rio.recv(&n->rio.io, m);
		return;
	}
	rep_forget_silent_leader(&n->raft);
	role       = self->role;
	self->role = RAFT_VOTER;
	n->rio.recv(&n->rio.io, m);
	self->role = role;
}

/*
 * A replica without a log may have had one, and with it have lost for whom it voted in this term. With the log that it gets now it could
 * vote a second time, and the term would have two leaders. So it has voted for itself.
 */
static void
use_up_vote(struct rep_node *n)
{
	if (n->raft.current_term == 0 || n->raft.voted_for == n->opts.id)
		return;
	n->raft.voted_for = n->opts.id;
	(void)n->rio.io.set_vote(&n->rio.io, n->opts.id); /* not stored: only another loss would show it */
}

/* ---- lost logs ---- */

static struct rep_acked *
find_acked(struct rep_node *n, uint64_t id)
{
	if (n->acked_term != n->raft.current_term) {
		memset(n->acked, 0, sizeof(n->acked));
		n->acked_term = n->raft.current_term;
	}
	for (size_t i = 0; i < ARRAY_SIZE(n->acked); i++) {
		if (n->acked[i].id == id || n->acked[i].id == 0) {
			n->acked[i].id = id;
			return &n->acked[i];
		}
	}
	return NULL; /* more than a group can have */
}

/*
 * A replica that comes back with an empty or an older directory refuses entries behind those it had
 * acknowledged. libraft takes that for answers that come late, and the replica would get nothing until
 * another one leads. It is told nothing of them, and the owner takes the replica out of the group.
 */
static bool
has_lost_entries(struct rep_node *n, const struct raft_message *m)
{
	const struct raft_append_entries_result *res = &m->append_entries_result;
	struct rep_acked                        *a;

	if (n->raft.state != RAFT_LEADER || res->term != n->raft.current_term)
		return false;
	a = find_acked(n, m->server_id);
	if (a == NULL)
		return false;
	if (res->rejected != 0 && res->last_log_index < a->index) {
		a->behind++;
		return true;
	}
	if (a->behind >= BEHIND_LOST)
		return true;
	a->behind   = 0;
	a->heard_ms = rep_clock_ms();
	a->reserve_bytes = res->capacity * KIB;
	if (res->rejected == 0)
		a->index = MAX(a->index, res->last_log_index);
	return false;
}

bool
rep_answers(struct rep_node *n, uint64_t id)
{
	const struct rep_acked *a = find_acked(n, id);

	return a != NULL && a->heard_ms != 0 && rep_clock_ms() - a->heard_ms < SILENT_ELECTIONS * rep_election_ms(n);
}

void
rep_tell_lost(struct rep_node *n)
{
	for (size_t i = 0; i < ARRAY_SIZE(n->acked) && !n->closing; i++) {
		struct rep_acked *a = &n->acked[i];

		if (a->behind < BEHIND_LOST || a->told || n->acked_term != n->leader_term)
			continue;
		a->told = true;
		if (n->opts.on_lost_log != NULL)
			n->opts.on_lost_log(a->id, n->opts.arg);
	}
}

void
rep_forget_acked(struct rep_node *n, uint64_t id)
{
	for (size_t i = 0; i < ARRAY_SIZE(n->acked); i++) {
		if (n->acked[i].id == id)
			n->acked[i] = (struct rep_acked){.id = id};
	}
}

/* ---- snapshots ---- */

/* libraft passes over a snapshot that comes while it stores another one, and forgets to free it. */
static void
on_install_snapshot(struct rep_node *n, struct raft_message *m)
{
	struct raft_install_snapshot snap = m->install_snapshot;
	bool is_lost = n->raft.snapshot.installing && snap.term >= n->raft.current_term &&
		       !n->raft.legacy.closing;

	n->rio.recv(&n->rio.io, m);
	if (!is_lost)
		return;
	raft_configuration_close(&snap.conf);
	raft_free(snap.data.base);
}

/* ---- changes of the group ---- */

/*
 * libraft notes a change of the group at the place of the first new entry that comes with it. It would miss that the change is
 * committed, and put an older group into its next snapshot. So a change always comes first: the message ends before it, and a
 * second one without entries, which goes on where the whole would have ended, has the leader send the rest at once. Returns
 * whether there is a second one.
 */
static bool
end_before_change(struct raft_append_entries *a, struct raft_append_entries *ret_next)
{
	unsigned i = 1;

	while (i < a->n_entries && a->entries[i].type != RAFT_CHANGE)
		i++;
	if (i >= a->n_entries)
		return false;
	*ret_next = *a;
	ret_next->prev_log_index += a->n_entries;
	ret_next->prev_log_term = a->entries[a->n_entries - 1].term;
	ret_next->entries       = NULL;
	ret_next->n_entries     = 0;
	a->n_entries            = i;
	return true;
}

/* After entries that are committed already, libraft would lower its commit index below what it has applied. */
static void
keep_commit_index(const struct raft *r, struct raft_append_entries *a)
{
	if (a->prev_log_index + a->n_entries < r->commit_index)
		a->leader_commit = MIN(a->leader_commit, r->commit_index);
}

/* ---- arrival ---- */

/* Frees what libraft would have taken. */
static void
drop(struct raft_message *m)
{
	if (m->type == RAFT_APPEND_ENTRIES && m->append_entries.n_entries > 0) {
		raft_free(m->append_entries.entries[0].batch);
		raft_free(m->append_entries.entries);
	} else if (m->type == RAFT_INSTALL_SNAPSHOT) {
		raft_configuration_close(&m->install_snapshot.conf);
		raft_free(m->install_snapshot.data.base);
	}
}

static void
take_message(struct rep_node *n, struct raft_message *m)
{
	struct rep_io      *rio    = &n->rio;
	struct raft_message next   = *m;
	bool                is_cut = false;

	switch (m->type) {
	case RAFT_REQUEST_VOTE:
		if (!rio->refused)
			on_request_vote(n, m);
		return;
	case RAFT_APPEND_ENTRIES_RESULT:
		if (has_lost_entries(n, m))
			return;
		break;
	case RAFT_INSTALL_SNAPSHOT:
		n->heard_ms = rep_clock_ms();
		/* libraft would keep it until its own is stored, and crash then. The leader sends it again. */
		if (n->raft.legacy.snapshot_taking)
			drop(m);
		else
			on_install_snapshot(n, m);
		return;
	case RAFT_APPEND_ENTRIES:
		n->heard_ms = rep_clock_ms();
		is_cut      = end_before_change(&m->append_entries, &next.append_entries);
		keep_commit_index(&n->raft, &m->append_entries);
		if (is_cut)
			keep_commit_index(&n->raft, &next.append_entries);
		break;
	default:
		break;
	}
	rio->recv(&rio->io, m);
	if (is_cut)
		rio->recv(&rio->io, &next);
}

/* What libraft may do to the disk when it gets the message. */
static enum rep_access
access_for(const struct rep_node *n, const struct raft_message *m)
{
	switch (m->type) {
	case RAFT_APPEND_ENTRIES:
		if (m->append_entries.term > n->raft.current_term)
			return REP_ACCESS_FLUSH;
		return m->append_entries.n_entries > 0 ? REP_ACCESS_WRITE : REP_ACCESS_NONE;
	case RAFT_APPEND_ENTRIES_RESULT:
		return m->append_entries_result.term > n->raft.current_term ? REP_ACCESS_FLUSH
									    : REP_ACCESS_NONE;
	case RAFT_REQUEST_VOTE:
		return m->request_vote.pre_vote ? REP_ACCESS_NONE : REP_ACCESS_FLUSH;
	default:
		return REP_ACCESS_FLUSH;
	}
}

static void
on_message(struct raft_io *io, struct raft_message *m)
{
	struct rep_node *n       = container_of(container_of(io, struct rep_io, io), struct rep_node, rio);
	bool             had_log = n->raft.configuration.n > 0;

	if (n->failed || !rep_gate_is_open(n->gate, access_for(n, m)) || rep_divergence_intercept(n, m)) {
		drop(m);
		return;
	}
	n->rio.last_index = raft_last_index(&n->raft);
	take_message(n, m);
	n->rio.last_index = 0;
	if (!had_log)
		use_up_vote(n);
}

static int
start(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick, raft_io_recv_cb recv)
{
	struct rep_io *rio = container_of(io, struct rep_io, io);

	rio->recv = recv;
	return rio->start(io, msecs, tick, on_message);
}

void
rep_messages_attach(struct rep_io *rio)
{
	rio->start    = rio->io.start;
	rio->io.start = start;
}
