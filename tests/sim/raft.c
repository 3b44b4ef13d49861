/*
 * A model of raft within one generation. An election, and the transfer of a log to one follower, each
 * happen in one step. Terms, the rule for votes, commits and changes of the group are raft's.
 */
#include <string.h>

#include "sim.h"

#define ELECTION_MS 1000

static unsigned
count(unsigned hosts)
{
	return (unsigned)__builtin_popcount(hosts);
}

static bool
is_running(const struct host *h)
{
	return h->up && h->open && srv_life_is_open(&h->life);
}

/* A replica takes messages from its replicas and its group; a leader only from its group. */
static bool
accepts(const struct host *h, const struct host *from)
{
	unsigned group = last_entry(&h->disk.dir)->voters;

	return srv_life_may_link(&h->life, HOST_ID(from->index)) &&
	       ((h->leader == (int)h->index ? group : group | h->replicas) & BIT(from->index)) != 0;
}

static bool
talks_to(const struct world *w, const struct host *a, const struct host *b)
{
	return is_running(b) && reaches(w, a, b) && reaches(w, b, a) &&
	       a->disk.dir.generation.id == b->disk.dir.generation.id &&
	       srv_life_may_link(&a->life, HOST_ID(b->index)) && accepts(b, a);
}

bool
raft_has_quorum(struct world *w, const struct host *leader)
{
	unsigned voters = last_entry(&leader->disk.dir)->voters;
	unsigned n      = 1;

	EACH(i)
	n += i != leader->index && (voters & BIT(i)) != 0 && talks_to(w, leader, &w->hosts[i]) &&
	     w->hosts[i].disk.dir.term <= leader->disk.dir.term;
	return n > count(voters) / 2;
}

struct entry *
raft_append(struct host *leader)
{
	struct directory *d = &leader->disk.dir;

	if (d->n == LOG_MAX)
		return NULL;
	d->log[d->n]      = d->log[d->n - 1];
	d->log[d->n].term = d->term;
	return &d->log[d->n++];
}

static bool
would_vote(const struct world *w, const struct host *voter, const struct host *candidate)
{
	const struct directory *v = &voter->disk.dir;
	const struct directory *c = &candidate->disk.dir;

	if (voter->leader >= 0 && w->now_ms - voter->heard_ms < ELECTION_MS)
		return false;
	return last_entry(c)->term != last_entry(v)->term
		   ? last_entry(c)->term > last_entry(v)->term
		   : c->n >= v->n;
}

static void
stand(struct world *w, struct host *h)
{
	struct directory *d      = &h->disk.dir;
	unsigned          voters = last_entry(d)->voters;
	unsigned          votes  = BIT(h->index);
	uint16_t          term   = d->term;

	h->election_ms = w->now_ms + ELECTION_MS + draw(w, ELECTION_MS);
	h->leader      = -1;
	EACH(i)
	{
		if (i == h->index || (voters & BIT(i)) == 0 || !talks_to(w, h, &w->hosts[i]) ||
		    !would_vote(w, &w->hosts[i], h))
			continue;
		votes |= BIT(i);
		term = MAX(term, w->hosts[i].disk.dir.term);
	}
	if (count(votes) <= count(voters) / 2)
		return;
	EACH(i)
	if ((votes & BIT(i)) != 0)
		w->hosts[i].disk.dir.term = term + 1;
	h->leader       = (int)h->index;
	h->own_admin_ns = UINT64_MAX;
	h->heard_ms     = w->now_ms;
	(void)raft_append(h); /* with a full log it leads without committing */
	note(w, "h%u is elected in term %u by 0x%x", h->index, d->term, votes);
}

static bool
is_equal(const struct entry *a, const struct entry *b)
{
	return a->term == b->term && a->changes == b->changes && a->voters == b->voters;
}

static void
update_replicas(struct host *h)
{
	const struct entry *e = last_entry(&h->disk.dir);

	h->replicas = (h->list | e->voters | e->added) & ~e->removed;
}

/* Returns whether the follower now has the leader's log. */
static bool
replicate(struct world *w, struct host *l, struct host *f)
{
	struct directory *from = &l->disk.dir;
	struct directory *to   = &f->disk.dir;

	if (to->term > from->term) {
		from->term = to->term;
		l->leader  = -1;
		return false;
	}
	if (to->commit > from->n ||
	    (to->commit > 0 && !is_equal(&to->log[to->commit - 1], &from->log[to->commit - 1]))) {
		f->leader = (int)l->index;
		note(w, "h%u contradicts the committed log of h%u", l->index, f->index);
		host_send(w, f, SRV_LIFE_CONTRADICTED);
		return false;
	}
	if (to->n != from->n || !is_equal(last_entry(to), last_entry(from)))
		memcpy(to->log, from->log, from->n * sizeof(*from->log));
	to->n                = from->n;
	to->term             = from->term;
	to->commit           = MAX(to->commit, from->commit);
	to->takeover_pending = from->takeover_pending;
	f->leader            = (int)l->index;
	f->heard_ms          = w->now_ms;
	f->election_ms       = w->now_ms + ELECTION_MS + (TICK_MS * (uint64_t)f->index);
	update_replicas(f);
	if (to->kind == DIR_EMPTY) {
		to->kind = DIR_OWN;
		truth_of(w, to->generation.id)->hosts |= BIT(f->index);
		host_send(w, f, SRV_LIFE_FILLED);
	}
	return true;
}

/* As voters.c and mgmt_replicas.c: one change of the group at a time. */
static void
change_group(struct world *w, struct host *l)
{
	const struct entry *now = last_entry(&l->disk.dir);
	struct entry       *e;

	EACH(i)
	{
		bool add = (l->replicas & ~now->voters & BIT(i)) != 0 &&
			   srv_life_may_add(&l->life, HOST_ID(i)) && talks_to(w, l, &w->hosts[i]);
		bool remove = (now->removed & now->voters & BIT(i)) != 0 && i != l->index;

		if (!add && !remove)
			continue;
		/* A new voter first gets the log. */
		if (add && !replicate(w, l, &w->hosts[i]))
			return;
		e = raft_append(l);
		if (e != NULL)
			e->voters ^= BIT(i);
		note(w, "h%u %s h%u", l->index, add ? "adds" : "removes", i);
		return;
	}
}

static void
lead(struct world *w, struct host *l)
{
	struct directory *d      = &l->disk.dir;
	unsigned          voters = last_entry(d)->voters;
	unsigned          have   = 1;

	EACH(i)
	if (i != l->index && (voters & BIT(i)) != 0 && l->leader >= 0 &&
	    talks_to(w, l, &w->hosts[i]))
		have += replicate(w, l, &w->hosts[i]);
	if (l->leader < 0)
		return;
	if (have <= count(voters) / 2) {
		if (w->now_ms - l->heard_ms >= ELECTION_MS)
			l->leader = -1;
		return;
	}
	l->heard_ms = w->now_ms;
	d->commit   = d->n;
	update_replicas(l);
	if (!host_leads(l))
		return;
	if (count(voters) > count(l->replicas) / 2)
		d->takeover_pending = false;
	/* A leader that is to be removed transfers leadership. */
	if ((last_entry(d)->removed & BIT(l->index)) != 0 && count(voters) > 1) {
		l->leader      = -1;
		l->election_ms = w->now_ms + (5ULL * ELECTION_MS);
		return;
	}
	change_group(w, l);
}

void
raft_tick(struct world *w, struct host *h)
{
	unsigned voters = last_entry(&h->disk.dir)->voters;

	if (!is_running(h) || (voters & BIT(h->index)) == 0)
		return;
	if (h->leader != (int)h->index && (voters == BIT(h->index) || w->now_ms >= h->election_ms))
		stand(w, h);
	if (h->leader == (int)h->index)
		lead(w, h);
}
