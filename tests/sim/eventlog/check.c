/* Keeps its own list of the committed events, and compares each replica's file with it. */
#include <inttypes.h>

#include "sim.h"

typedef bool (*visit_fn)(const struct host *h, const Admin__Event *e);

void
fail(enum violation v)
{
	if (world.violation != NO_VIOLATION)
		return;
	note("violation %d", (int)v);
	world.violation = v;
}

/* Returns how many of the host's events in [first, last] the function has accepted. */
static uint64_t
visit(const struct host *h, uint64_t first, uint64_t last, visit_fn fn)
{
	uint64_t n        = 0;
	bool     has_more = h->log->disk.store != NULL;

	while (has_more) {
		Admin__EventBatch *b = must_have(srv_batch_new());
		int r = srv_store_page(h->log->disk.store, first, last, true, SRV_BATCH_MAX, b);

		for (size_t i = 0; i < b->n_events; i++) {
			n += fn(h, b->events[i]);
			first = b->events[i]->seq + 1;
		}
		has_more = r == 0 && !b->complete;
		(void)srv_batch_free(b);
	}
	return n;
}

static bool
is_committed(uint64_t uid)
{
	vec_foreach (&world.committed, c)
		if (c->uid == uid)
			return true;
	return false;
}

static bool
is_as_committed(const struct host *h, const Admin__Event *e)
{
	return e->seq <= world.committed.n && world.committed.v[e->seq - 1].uid == e->uid &&
	       world.committed.v[e->seq - 1].term == e->term;
}

static bool
compare(const struct host *h, const Admin__Event *e)
{
	if (!is_as_committed(h, e)) {
		note("host %u has event %" PRIu64 " of term %" PRIu64 " at %" PRIu64, h->index,
		     e->uid, e->term, e->seq);
		fail(CHANGED);
	}
	return true;
}

static bool
record(const struct host *h, const Admin__Event *e)
{
	uint64_t                term = h->log->leader.epoch.term;
	struct committed_event *c;

	if (e->seq > world.committed.n + 1)
		return false;
	if (e->seq > world.committed.n) {
		if (is_committed(e->uid))
			fail(STORED_TWICE);
		must(vec_push(&world.committed, (struct committed_event){e->uid, e->term, term}));
		occasions[SAW_COMMIT]++;
	}
	c               = &world.committed.v[e->seq - 1];
	c->committed_in = MIN(c->committed_in, term);
	return compare(h, e);
}

/* A deposed leader need not know what later ones have committed. */
static void
check_leader(struct host *h)
{
	const struct srv_event_leader *l = &h->log->leader;
	uint64_t checked                 = h->checked_run == l->run ? h->checked_leader_commit : 0;

	if (l->commit == checked)
		return;
	note("host %u commits %" PRIu64 " in term %" PRIu64, h->index, l->commit, l->epoch.term);
	if (visit(h, checked + 1, l->commit, record) != l->commit - checked ||
	    (l->commit < world.committed.n &&
	     world.committed.v[l->commit].committed_in <= l->epoch.term))
		fail(VANISHED);
	h->checked_run           = l->run;
	h->checked_leader_commit = l->commit;
}

void
check_host(struct host *h)
{
	uint64_t commit;

	if (h->log == NULL || !world.expects_safety)
		return;
	check_leader(h);
	/* Readers get the events up to the file's own commit point, also from a follower. */
	commit = h->log->disk.state.commit;
	if (commit > h->checked_commit)
		(void)visit(h, h->checked_commit + 1, commit, compare);
	h->checked_commit = commit;
}

void
check_confirmation(struct host *h, uint64_t uid)
{
	check_host(h);
	if (world.expects_safety && !is_committed(uid))
		fail(FALSE_CONFIRMATION);
	world.is_confirmed[uid] = true;
}

bool
check_converged(void)
{
	const struct host *leader = raft_leader();
	uint64_t           n      = world.committed.n;

	if (leader == NULL)
		return false;
	vec_foreach (&world.hosts, h) {
		if ((leader->voters & BIT(h->index)) == 0)
			continue;
		if (h->log->disk.state.last.seq != n || h->log->disk.state.commit != n ||
		    h->log->disk.state.has_holes)
			return false;
	}
	vec_foreach (&world.hosts, h)
		if ((leader->voters & BIT(h->index)) != 0 && visit(h, 1, n, is_as_committed) != n)
			return false;
	return true;
}
