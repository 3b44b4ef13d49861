/*
 * The rule for giving up a copy, and the vote on checksums.
 *
 * A side is the set of replicas with one generation and one raft group. It yields only to a command: to
 * a successor, or to a choice. Successors form no cycle, so every chain ends at a side that stays.
 */
#include "server/db/history.h"

/* One side, summed up over the replicas that report it. */
struct group {
	size_t n_copies;
	size_t superseded; /* among those */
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
srv_history_is_superseded(const struct sys_generation *g, uint64_t system_id, struct db_ref follows)
{
	return system_id == g->system_id && !db_ref_may_follow(follows, sys_generation_ref(g));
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
srv_history_same_group(const struct srv_copy *a, const struct srv_copy *b)
{
	return a->generation.id == b->generation.id &&
	       srv_history_same_system(a->generation.system_id, b->generation.system_id) &&
	       !bypasses(a, b) && !bypasses(b, a);
}

static struct group
group_of(const struct srv_copy *copies, size_t n, const struct srv_copy *of)
{
	struct group s = {0};

	for (const struct srv_copy *c = copies; c < copies + n; c++) {
		if (!srv_history_same_group(c, of))
			continue;
		s.n_copies++;
		s.superseded += c->is_superseded;
		s.chosen = s.chosen || c->chosen;
	}
	return s;
}

/* Each holder counts, because they may have different histories. */
static bool
covers_group(const struct sys_generation *g, const struct srv_copy *copies, size_t n,
	     const struct srv_copy *of)
{
	if (!sys_generation_replaces(g, of->generation.id))
		return false;
	for (const struct srv_copy *c = copies; c < copies + n; c++)
		if (srv_history_same_group(c, of) &&
		    !sys_generation_covers(g, of->generation.id, c->admin_ns))
			return false;
	return true;
}

static const struct srv_copy *
find_successor(const struct srv_copy *copies, size_t n, const struct srv_copy *of)
{
	const struct srv_copy *found = NULL;

	for (const struct srv_copy *c = copies; c < copies + n; c++)
		if (srv_history_same_system(c->generation.system_id, of->generation.system_id) &&
		    covers_group(&c->generation, copies, n, of) &&
		    (found == NULL || c->generation.number > found->generation.number))
			found = c;
	return found;
}

/*
 * A former replica that now belongs to another system has no part in this one. Reports say only whether
 * they name the asking host, copies[0].
 */
static bool
is_relevant(const struct srv_copy *c, const struct srv_copy *own, size_t own_index)
{
	return c->names_us || own_index > 0 ||
	       srv_history_same_system(c->generation.system_id, own->generation.system_id);
}

struct srv_discard
srv_history_must_discard(const struct srv_copy *copies, size_t n, size_t index)
{
	const struct srv_copy *own   = &copies[index];
	struct group           group = group_of(copies, n, own);
	const struct srv_copy *successor;

	if (group.chosen || group.n_copies == n)
		return (struct srv_discard){SRV_DISCARD_NONE, NULL};
	for (const struct srv_copy *c = copies; c < copies + n; c++)
		if (c->chosen && is_relevant(c, own, index))
			return (struct srv_discard){SRV_DISCARD_CHOICE, c};
	successor = find_successor(copies, n, own);
	return (struct srv_discard){successor != NULL ? SRV_DISCARD_SUCCESSOR : SRV_DISCARD_NONE,
				    successor};
}

bool
srv_history_conflict(const struct srv_copy *copies, size_t n, size_t index)
{
	const struct srv_copy  *own   = &copies[0];
	const struct srv_copy  *other = &copies[index];
	enum srv_discard_reason reason;

	if (srv_history_same_group(own, other) || !is_relevant(other, own, 0))
		return false;
	/* A choice ends the conflict when the other side has followed it. */
	reason = srv_history_must_discard(copies, n, index).reason;
	return reason == SRV_DISCARD_NONE || reason == SRV_DISCARD_CHOICE;
}

bool
srv_history_may_serve(const struct srv_copy *copies, size_t n, size_t n_replicas)
{
	struct group own = group_of(copies, n, &copies[0]);

	if (own.n_copies - own.superseded > n_replicas / 2)
		return true;
	/* Neither a copy that its own host has left nor a minority of another system can stop this one. */
	for (size_t i = 1; i < n; i++)
		if (srv_history_conflict(copies, n, i) &&
		    (!copies[i].is_superseded || own.superseded > 0) &&
		    (srv_history_same_system(copies[0].generation.system_id,
					     copies[i].generation.system_id) ||
		     group_of(copies, n, &copies[i]).n_copies > n_replicas / 2))
			return false;
	return true;
}

static bool
is_comparable(const struct srv_copy *a, const struct srv_copy *b)
{
	return srv_history_same_group(a, b) && a->checksum_kind != 0 &&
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
