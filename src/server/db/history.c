/*
 * The rule for giving up a copy, and the vote on checksums.
 *
 * A side is the set of replicas with one generation and one raft group. A side yields to a successor,
 * and successors form no cycle. It yields to a majority only while it has no leader or is unused, and only
 * if that majority has a leader and no successor. Every chain therefore ends at a side that stays.
 */
#include "server/db/history.h"

/* One side, summed up over the replicas that report it. */
struct side {
	size_t holders;
	bool   has_leader;
	bool   was_changed;
	bool   in_use;
	bool   chosen;
};

bool
srv_history_same_system(uint64_t a, uint64_t b)
{
	return a == b || a == 0 || b == 0;
}

bool
srv_copy_has_voter(const struct srv_copy *c, uint64_t host)
{
	for (size_t i = 0; i < c->n_voters; i++)
		if (c->voters[i] == host)
			return true;
	return false;
}

bool
srv_history_leaves_out(const struct srv_copy *a, const struct srv_copy *b)
{
	size_t shared = 0;

	if (srv_copy_has_voter(a, b->host) || !srv_copy_has_voter(b, b->host))
		return false;
	for (size_t i = 0; i < b->n_voters; i++)
		shared += srv_copy_has_voter(a, b->voters[i]);
	return 2 * shared < b->n_voters;
}

static bool
bypasses(const struct srv_copy *a, const struct srv_copy *b)
{
	return a->leader != 0 && a->leader != b->leader && srv_history_leaves_out(a, b);
}

bool
srv_history_same_side(const struct srv_copy *a, const struct srv_copy *b)
{
	return a->generation.id == b->generation.id &&
	       srv_history_same_system(a->generation.lineage, b->generation.lineage) &&
	       !bypasses(a, b) && !bypasses(b, a);
}

static struct side
side_of(const struct srv_copy *copies, size_t n, const struct srv_copy *of)
{
	struct side s = {0};

	for (const struct srv_copy *c = copies; c < copies + n; c++) {
		if (!srv_history_same_side(c, of))
			continue;
		s.holders++;
		s.has_leader  = s.has_leader || c->leader != 0;
		s.was_changed = s.was_changed || !c->is_unused;
		s.in_use      = s.in_use || c->in_use;
		s.chosen      = s.chosen || c->chosen;
	}
	s.in_use = s.in_use && s.has_leader;
	return s;
}

static bool
was_made_to_replace(const struct srv_copy *c, const struct srv_copy *old)
{
	return sys_generation_replaces(&c->generation, old->generation.id) &&
	       srv_history_same_system(c->generation.lineage, old->generation.lineage);
}

/* Recoveries and restores are made while the servers are stopped. A side in use came after that. */
static const struct srv_copy *
find_successor(const struct srv_copy *copies, size_t n, const struct srv_copy *of)
{
	const struct srv_copy *found = NULL;

	for (const struct srv_copy *c = copies; c < copies + n; c++)
		if (was_made_to_replace(c, of) && (found == NULL || was_made_to_replace(c, found)))
			found = c;
	return found != NULL && !side_of(copies, n, of).in_use ? found : NULL;
}

/* Whether the side of `other` is a majority of the group of `group`. */
static bool
is_majority(const struct srv_copy *copies, size_t n, const struct srv_copy *other,
	    const struct srv_copy *group)
{
	size_t holders = 0;

	for (const struct srv_copy *c = copies; c < copies + n; c++)
		holders += srv_history_same_side(c, other) && srv_copy_has_voter(group, c->host);
	return holders > group->n_voters / 2;
}

/* A voter that was formatted on its own still belongs to its group, until its new database is used. */
static bool
is_outvoted(const struct srv_copy *copies, size_t n, const struct srv_copy *own,
	    const struct srv_copy *other)
{
	struct side ours   = side_of(copies, n, own);
	struct side theirs = side_of(copies, n, other);

	/* Raft compares the logs of one generation. */
	if (own->generation.id == other->generation.id &&
	    srv_history_same_system(own->generation.lineage, other->generation.lineage))
		return false;
	if (!theirs.has_leader || was_made_to_replace(own, other) ||
	    find_successor(copies, n, other) != NULL)
		return false;
	if (!ours.has_leader && is_majority(copies, n, other, own))
		return true;
	return !ours.was_changed && theirs.was_changed && srv_copy_has_voter(other, own->host) &&
	       is_majority(copies, n, other, other);
}

/*
 * A former replica that now belongs to another system has no part in this one. Reports say only whether
 * they name the asking host, copies[0].
 */
static bool
has_say(const struct srv_copy *c, const struct srv_copy *own, size_t own_index)
{
	return c->names_us || own_index > 0 ||
	       srv_history_same_system(c->generation.lineage, own->generation.lineage);
}

struct srv_yield
srv_history_yield(const struct srv_copy *copies, size_t n, size_t index)
{
	const struct srv_copy *own  = &copies[index];
	struct side            side = side_of(copies, n, own);
	const struct srv_copy *successor;

	if (side.chosen || side.holders == n)
		return (struct srv_yield){SRV_YIELD_NONE, NULL};
	for (const struct srv_copy *c = copies; c < copies + n; c++)
		if (c->chosen && has_say(c, own, index))
			return (struct srv_yield){SRV_YIELD_CHOICE, c};
	successor = find_successor(copies, n, own);
	if (successor != NULL)
		return (struct srv_yield){SRV_YIELD_SUCCESSOR, successor};
	for (const struct srv_copy *c = copies; c < copies + n; c++)
		if (has_say(c, own, index) && is_outvoted(copies, n, own, c))
			return (struct srv_yield){SRV_YIELD_MAJORITY, c};
	return (struct srv_yield){SRV_YIELD_NONE, NULL};
}

bool
srv_history_conflict(const struct srv_copy *copies, size_t n, size_t index)
{
	const struct srv_copy *own   = &copies[0];
	const struct srv_copy *other = &copies[index];
	enum srv_yield_reason  reason;

	if (srv_history_same_side(own, other) || !has_say(other, own, 0))
		return false;
	/* A choice ends the conflict when the other side has followed it. */
	reason = srv_history_yield(copies, n, index).reason;
	return reason == SRV_YIELD_NONE || reason == SRV_YIELD_CHOICE;
}

bool
srv_history_may_serve(const struct srv_copy *copies, size_t n, size_t n_replicas)
{
	if (side_of(copies, n, &copies[0]).holders > n_replicas / 2)
		return true;
	/* A minority of another system cannot stop this one. */
	for (size_t i = 1; i < n; i++)
		if (srv_history_conflict(copies, n, i) &&
		    (srv_history_same_system(copies[0].generation.lineage,
					     copies[i].generation.lineage) ||
		     side_of(copies, n, &copies[i]).holders > n_replicas / 2))
			return false;
	return true;
}

const struct srv_copy *
srv_history_outlived_by(const struct srv_copy *copies, size_t n)
{
	for (const struct srv_copy *c = copies + 1; c < copies + n; c++)
		if (was_made_to_replace(&copies[0], c) && side_of(copies, n, c).in_use)
			return c;
	return NULL;
}

static bool
is_comparable(const struct srv_copy *a, const struct srv_copy *b)
{
	return srv_history_same_side(a, b) && a->checksum_kind != 0 &&
	       a->checksum_kind == b->checksum_kind && a->applied_index == b->applied_index;
}

static bool
is_majority_content(const struct srv_copy *copies, size_t n, const struct srv_copy *of)
{
	size_t equal = 0;

	for (size_t i = 0; i < n; i++)
		equal += is_comparable(of, &copies[i]) && copies[i].checksum == of->checksum &&
			 srv_copy_has_voter(&copies[0], copies[i].host);
	return equal > MAX(copies[0].n_voters, 2U) / 2;
}

enum srv_content
srv_history_content(const struct srv_copy *copies, size_t n)
{
	const struct srv_copy *own     = &copies[0];
	enum srv_content       verdict = SRV_CONTENT_GOOD;

	if (is_majority_content(copies, n, own))
		return SRV_CONTENT_GOOD;
	for (size_t i = 1; i < n; i++) {
		if (!is_comparable(own, &copies[i]) || copies[i].checksum == own->checksum)
			continue;
		verdict = SRV_CONTENT_DISPUTED;
		/* In generation 0 a restored state may never have reached the majority. */
		if (own->generation.id == 0 && own->data_version > copies[i].data_version)
			continue;
		if (is_majority_content(copies, n, &copies[i]))
			return SRV_CONTENT_OUTVOTED;
	}
	return verdict;
}
