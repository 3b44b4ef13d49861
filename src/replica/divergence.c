/*
 * Raft assumes that no replica forgets what it has stored. When one is put back from an old copy,
 * it can help to elect a leader that lacks committed entries. libraft then truncates them on the
 * other replicas, or aborts. So every message of a leader is first compared with the local log.
 *
 * Terms are not enough for that: a replica that was rolled back can vote twice in one term. The
 * newest entries are also compared by checksum, and each new leader has to send the last committed
 * ones again.
 */
#include "replica/divergence.h"

#include "common/crc.h"
#include "replica/commit_hint.h"

#define DIGESTS 2048 /* as many as the log holds with the default snapshot settings */
#define RESENT  32   /* committed entries that a new leader sends again */

/* libraft's values for an AppendEntries result. */
#define RESULT_VERSION   2
#define FEATURE_CAPACITY 1

struct digest {
	uint64_t index;
	uint64_t term;
	uint32_t crc;
};

struct rep_divergence {
	struct raft_io         inner;     /* the functions that it wraps */
	struct rep_commit_hint unwritten; /* index 0: none */
	uint64_t               committed; /* highest entry known to be committed */
	uint64_t      followed_term; /* the last one in which it may have acknowledged entries */
	uint64_t      next_append;   /* index of the next entry that libraft stores */
	uint64_t      conflict;      /* lowest committed entry that the leader has contradicted */
	uint64_t      conflict_term; /* of that leader */
	struct digest digests[DIGESTS];
};

/* ---- the local log ---- */

/* 0: neither in the log nor the last entry of the snapshot. */
static uint64_t
term_at(const struct rep_node *n, uint64_t index)
{
	const struct raft_trail *t = &n->raft.trail;

	if (index == t->snapshot.index)
		return t->snapshot.term;
	if (index <= t->offset)
		return 0;
	for (unsigned i = t->front; i != t->back; i = (i + 1) % t->size)
		if (index <= t->records[i].index)
			return t->records[i].term;
	return 0;
}

/* The lowest index with a known term. */
static uint64_t
first_known(const struct rep_node *n)
{
	const struct raft_trail *t = &n->raft.trail;

	return MAX(MIN(t->offset + 1, t->snapshot.index), 1);
}

static uint64_t
committed(const struct rep_node *n)
{
	return MAX(MAX(n->divergence->committed, n->raft.commit_index),
		   n->raft.trail.snapshot.index);
}

static uint32_t
checksum(const struct raft_entry *e)
{
	/* libraft does not initialize the bytes of a barrier. */
	return e->type == RAFT_BARRIER ? 0 : crc32c(e->type, e->buf.base, e->buf.len);
}

static void
add_digests(struct rep_divergence *d, uint64_t index, const struct raft_entry *entries, size_t n)
{
	for (size_t i = 0; i < n; i++, index++)
		d->digests[index % DIGESTS] = (struct digest){
		    .index = index, .term = entries[i].term, .crc = checksum(&entries[i])};
}

static struct rep_divergence *
divergence_of(struct raft_io *io)
{
	return container_of(container_of(io, struct rep_io, io), struct rep_node, rio)->divergence;
}

static int
load(struct raft_io *io, raft_term *term, raft_id *voted_for, struct raft_snapshot **snapshot,
     raft_index *start_index, struct raft_entry *entries[], size_t *n)
{
	struct rep_divergence *d = divergence_of(io);
	int rv = d->inner.load(io, term, voted_for, snapshot, start_index, entries, n);

	if (rv == 0)
		add_digests(d, *start_index, *entries, *n);
	return rv;
}

/* libraft calls this before every append, also when there is nothing to remove. */
static int
truncate_log(struct raft_io *io, raft_index index)
{
	struct rep_divergence *d = divergence_of(io);

	d->next_append = index;
	return d->inner.truncate(io, index);
}

static int
append(struct raft_io *io, struct raft_io_append *req, const struct raft_entry entries[],
       unsigned n, raft_io_append_cb cb)
{
	struct rep_divergence *d = divergence_of(io);

	add_digests(d, d->next_append, entries, n);
	return d->inner.append(io, req, entries, n, cb);
}

int
rep_divergence_attach(struct rep_node *n)
{
	struct rep_divergence *d = calloc(1, sizeof(*d));

	if (d == NULL)
		return -ENOMEM;
	d->inner           = n->rio.io;
	n->divergence      = d;
	n->rio.io.load     = load;
	n->rio.io.truncate = truncate_log;
	n->rio.io.append   = append;
	return 0;
}

void
rep_divergence_free(struct rep_divergence *d)
{
	free(d);
}

void
rep_divergence_start(struct rep_node *n)
{
	struct rep_commit_hint hint;

	if (n->divergence == NULL)
		return;
	n->divergence->followed_term = n->raft.current_term;
	if (rep_commit_hint_read(n->dir, &hint) < 0)
		return;
	/* The log may end earlier in the same term. A hint with another term is of another log. */
	hint.index = MIN(hint.index, n->raft.last_stored);
	if (hint.term != 0 && term_at(n, hint.index) == hint.term)
		n->divergence->committed = hint.index;
}

void
rep_divergence_note_commit(struct rep_node *n)
{
	struct rep_divergence *d     = n->divergence;
	uint64_t               index = n->raft.commit_index;

	if (d == NULL || n->starting || n->failed ||
	    (index <= d->committed && d->unwritten.index == 0))
		return;
	/* An entry can be committed before it is stored here. The hint must fit either log. */
	if (index > n->raft.last_stored && term_at(n, index) != term_at(n, n->raft.last_stored))
		index = n->raft.last_stored;
	if (index > d->committed) {
		d->committed = index;
		d->unwritten = (struct rep_commit_hint){.index = index, .term = term_at(n, index)};
	}
	if (d->unwritten.index != 0 && rep_commit_hint_write(n->gate, n->dir, d->unwritten))
		d->unwritten.index = 0;
}

/* ---- comparison ---- */

/* Whether a log with that term at that index must lack a committed entry at or before it. */
static bool
term_conflicts(const struct rep_node *n, uint64_t index, uint64_t term)
{
	uint64_t first = first_known(n);

	if (index == 0 || index > committed(n))
		return false;
	/* Terms never fall, so an entry within the snapshot has at most the first known one. */
	return index < first ? term > term_at(n, first) : term != term_at(n, index);
}

/* Two entries with the same index and term. libraft would keep the local one, committed or not. */
static bool
content_conflicts(const struct rep_node *n, uint64_t index, const struct raft_entry *e)
{
	const struct digest *known = &n->divergence->digests[index % DIGESTS];

	return known->index == index && known->term == e->term && term_at(n, index) == e->term &&
	       known->crc != checksum(e);
}

static void
on_sent(struct raft_io_send *req, int status)
{
	free(req);
}

/* Has the leader continue after that entry. If the answer is lost, its next heartbeat asks again. */
static void
go_back(struct rep_node *n, const struct raft_message *m, uint64_t index)
{
	struct raft_io_send *req    = calloc(1, sizeof(*req));
	struct raft_message  answer = {.type           = RAFT_APPEND_ENTRIES_RESULT,
				       .server_id      = m->server_id,
				       .server_address = m->server_address};

	answer.append_entries_result =
	    (struct raft_append_entries_result){.version        = RESULT_VERSION,
						.term           = m->append_entries.term,
						.rejected       = m->append_entries.prev_log_index,
						.last_log_index = index,
						.features       = FEATURE_CAPACITY,
						.capacity       = n->rio.io.capacity};
	if (req != NULL && n->rio.io.send(&n->rio.io, req, &answer, on_sent) != 0)
		free(req);
}

static bool
intercept_entries(struct rep_node *n, const struct raft_message *m)
{
	const struct raft_append_entries *a    = &m->append_entries;
	struct rep_divergence            *d    = n->divergence;
	uint64_t                          prev = a->prev_log_index;
	uint64_t                          last = committed(n);
	uint64_t                          base = MAX(first_known(n), last - MIN(last, RESENT));

	if (term_conflicts(n, prev, a->prev_log_term)) {
		if (prev <= first_known(n)) {
			rep_node_diverge(n, prev, last);
			return true;
		}
		d->conflict      = d->conflict_term == a->term ? MIN(d->conflict, prev) : prev;
		d->conflict_term = a->term;
		go_back(n, m, prev - 1);
		return true;
	}
	/* Only at first: a leader does not go behind what was acknowledged to it. */
	if (a->term > d->followed_term && last > base && prev > base) {
		go_back(n, m, prev > last ? last : base);
		return true;
	}
	d->followed_term = a->term;
	if (prev >= first_known(n) && term_at(n, prev) != a->prev_log_term)
		return false; /* libraft rejects it, and the leader goes back */
	for (unsigned i = 0; i < a->n_entries; i++) {
		if (term_conflicts(n, prev + 1 + i, a->entries[i].term) ||
		    content_conflicts(n, prev + 1 + i, &a->entries[i])) {
			rep_node_diverge(n, prev + 1 + i, last);
			return true;
		}
	}
	return false;
}

/* The first committed entry that the snapshot is known to lack; 0: none. */
static uint64_t
snapshot_conflict(const struct rep_node *n, const struct raft_install_snapshot *s)
{
	const struct rep_divergence *d     = n->divergence;
	uint64_t                     last  = committed(n);
	uint64_t                     first = UINT64_MAX;

	if (term_at(n, s->last_index) == s->last_term)
		return 0; /* libraft keeps the log, and the entries that follow decide */
	if (d->conflict_term == s->term)
		first = d->conflict;
	if (term_conflicts(n, s->last_index, s->last_term))
		first = MIN(first, s->last_index);
	for (uint64_t i = MIN(last, s->last_index); term_at(n, i) > s->last_term; i--)
		first = MIN(first, i);
	/* The terms say nothing once the leader's log begins after this one. */
	if (first > last && n->user.contradicts != NULL &&
	    n->user.contradicts(n->user.arg, s->data.base, s->data.len))
		return last;
	return first <= last ? first : 0;
}

bool
rep_divergence_intercept(struct rep_node *n, const struct raft_message *m)
{
	uint64_t first;

	if (n->divergence == NULL || n->raft_closing)
		return false;
	/* libraft rejects the messages of a deposed leader. */
	if (m->type == RAFT_APPEND_ENTRIES)
		return m->append_entries.term >= n->raft.current_term && intercept_entries(n, m);
	if (m->type != RAFT_INSTALL_SNAPSHOT || m->install_snapshot.term < n->raft.current_term)
		return false;
	n->divergence->followed_term = m->install_snapshot.term;
	first                        = snapshot_conflict(n, &m->install_snapshot);
	if (first != 0)
		rep_node_diverge(n, first, committed(n));
	return first != 0;
}
