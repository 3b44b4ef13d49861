/*
 * The rule for discarding a copy, and the vote on checksums.
 *
 * A raft group discards its copies only because of a command: a recovery or restore has made a
 * successor, or an administrator has chosen another group. Successors form no cycle, so every chain of
 * them ends at a group that keeps its copies.
 */
#include "server/db/history.h"

#include <assert.h>

/* The sum of the reports of one raft group. */
struct group {
	size_t n_copies;
	size_t n_superseded;
	bool   chosen;
};

const char *
srv_discard_reason_text(enum srv_discard_reason reason)
{
	static const char *const texts[_SRV_DISCARD_MAX] = {
	    [SRV_DISCARD_SUCCESSOR] = "a recovery or restore has replaced it",
	    [SRV_DISCARD_CHOICE]    = "an administrator chose another database",
	    [SRV_DISCARD_CONTENT]   = "it differs from that of the majority at the same log index",
	    [SRV_DISCARD_LOG]       = "the leader lacks changes that were committed here",
	    [SRV_DISCARD_EXPELLED]  = "this replica is no longer in the raft group",
	    [SRV_DISCARD_REMOVED]   = "this replica was removed by command",
	    [SRV_DISCARD_TAKEOVER]  = "another replica has converted upstream's database",
	};

	assert(reason > SRV_DISCARD_NONE && reason < _SRV_DISCARD_MAX);
	return texts[reason];
}

bool
srv_history_same_system(uint64_t a, uint64_t b)
{
	return a == b || a == 0 || b == 0;
}

static bool
same_system(const struct srv_copy *a, const struct srv_copy *b)
{
	return srv_history_same_system(a->generation.system_id, b->generation.system_id);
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

/* ---- groups ---- */

bool
srv_history_leaves_out(const struct srv_copy *a, const struct srv_copy *b)
{
	size_t shared = 0;

	if (srv_copy_has_voter(a, b->host))
		return false;
	if (!srv_copy_has_voter(b, b->host))
		return false;
	for (size_t i = 0; i < b->n_voters; i++)
		shared += srv_copy_has_voter(a, b->voters[i]);
	return 2 * shared < b->n_voters;
}

/* Whether a has a leader that can commit entries without the voters of b. */
static bool
is_led_without(const struct srv_copy *a, const struct srv_copy *b)
{
	if (a->leader == 0)
		return false;
	if (a->leader == b->leader)
		return false;
	return srv_history_leaves_out(a, b);
}

bool
srv_history_same_group(const struct srv_copy *a, const struct srv_copy *b)
{
	if (a->generation.id != b->generation.id)
		return false;
	if (!same_system(a, b)) /* Many systems have generation 0. */
		return false;
	return !is_led_without(a, b) && !is_led_without(b, a);
}

/* `of` is one of the copies. */
static struct group
group_of(const struct srv_copy *copies, size_t n, const struct srv_copy *of)
{
	struct group g = {0};

	for (const struct srv_copy *c = copies; c < copies + n; c++) {
		if (!srv_history_same_group(c, of))
			continue;
		g.n_copies++;
		g.n_superseded += c->is_superseded;
		g.chosen = g.chosen || c->chosen;
	}
	assert(g.n_copies > 0);
	return g;
}

/* ---- discarding a copy ---- */

/* Whether the command that made g saw every change. All copies count, because their logs may differ. */
static bool
covers_group(const struct sys_generation *g, const struct srv_copy *copies, size_t n,
	     const struct srv_copy *of)
{
	for (const struct srv_copy *c = copies; c < copies + n; c++) {
		if (!srv_history_same_group(c, of))
			continue;
		if (!sys_generation_covers(g, of->generation.id, c->admin_ns))
			return false;
	}
	return true;
}

/* Of several successors, the one with the highest number wins. */
static struct srv_discard
find_successor(const struct srv_copy *copies, size_t n, const struct srv_copy *own)
{
	const char *keep_reason = "no other database was made to replace it, and none was chosen";
	const struct srv_copy *found = NULL;

	for (const struct srv_copy *c = copies; c < copies + n; c++) {
		if (!same_system(c, own))
			continue;
		if (!sys_generation_replaces(&c->generation, own->generation.id))
			continue;
		if (!covers_group(&c->generation, copies, n, own)) {
			keep_reason = "it has changes that the recovery or restore did not see";
			continue;
		}
		if (found == NULL || c->generation.number > found->generation.number)
			found = c;
	}
	if (found == NULL)
		return (struct srv_discard){.keep_reason = keep_reason};
	return (struct srv_discard){.reason = SRV_DISCARD_SUCCESSOR, .winner = found};
}

/* Whether c matters to copies[index]. A former replica that was reused in another system does not. */
static bool
is_relevant(const struct srv_copy *c, const struct srv_copy *copies, size_t index)
{
	if (same_system(c, &copies[index]))
		return true;
	/* The reports do not say whether two other replicas list each other, so assume that they do. */
	if (index > 0)
		return true;
	return c->names_us;
}

struct srv_discard
srv_history_must_discard(const struct srv_copy *copies, size_t n, size_t index)
{
	struct group group;

	assert(index < n);
	group = group_of(copies, n, &copies[index]);
	if (group.n_copies == n) /* There is no other group. */
		return (struct srv_discard){.reason = SRV_DISCARD_NONE};
	if (group.chosen)
		return (struct srv_discard){.keep_reason = "an administrator chose it"};
	for (const struct srv_copy *c = copies; c < copies + n; c++) {
		if (!c->chosen)
			continue;
		if (!is_relevant(c, copies, index))
			continue;
		assert(!srv_history_same_group(c, &copies[index]));
		return (struct srv_discard){.reason = SRV_DISCARD_CHOICE, .winner = c};
	}
	return find_successor(copies, n, &copies[index]);
}

/* ---- conflicts ---- */

bool
srv_history_conflict(const struct srv_copy *copies, size_t n, size_t index)
{
	assert(index < n);
	if (srv_history_same_group(&copies[0], &copies[index]))
		return false;
	if (!is_relevant(&copies[index], copies, 0))
		return false;
	/*
	 * A copy with a successor is discarded without an administrator. After a choice, the conflict
	 * lasts until the other replica has discarded its copy.
	 */
	return srv_history_must_discard(copies, n, index).reason != SRV_DISCARD_SUCCESSOR;
}

bool
srv_history_may_serve(const struct srv_copy *copies, size_t n, size_t n_replicas)
{
	struct group own;

	assert(n > 0 && n <= n_replicas);
	own = group_of(copies, n, &copies[0]);
	if (own.n_copies - own.n_superseded > n_replicas / 2)
		return true;
	for (size_t i = 1; i < n; i++) {
		if (!srv_history_conflict(copies, n, i))
			continue;
		/* A superseded copy cannot stop a group that has no such copy itself. */
		if (copies[i].is_superseded && own.n_superseded == 0)
			continue;
		if (same_system(&copies[0], &copies[i]))
			return false;
		/* A group of another system stops this one only if it has the majority. */
		if (group_of(copies, n, &copies[i]).n_copies > n_replicas / 2)
			return false;
	}
	return true;
}

/* ---- checksums ---- */

static bool
is_comparable(const struct srv_copy *a, const struct srv_copy *b)
{
	if (!srv_history_same_group(a, b))
		return false;
	if (a->checksum_kind == 0 || a->checksum_kind != b->checksum_kind)
		return false;
	return a->applied_index == b->applied_index;
}

/* Whether a majority of the voters of copies[0], and at least two, have the checksum of `of`. */
static bool
is_majority_content(const struct srv_copy *copies, size_t n, const struct srv_copy *of)
{
	size_t equal = 0;

	for (const struct srv_copy *c = copies; c < copies + n; c++) {
		if (!srv_copy_has_voter(&copies[0], c->host)) /* A clone has no vote. */
			continue;
		if (!is_comparable(of, c))
			continue;
		equal += c->checksum == of->checksum;
	}
	return equal > MAX(copies[0].n_voters, 2U) / 2;
}

enum srv_content
srv_history_content(const struct srv_copy *copies, size_t n)
{
	const struct srv_copy *own     = &copies[0];
	enum srv_content       verdict = SRV_CONTENT_GOOD;

	assert(n > 0);
	if (is_majority_content(copies, n, own))
		return SRV_CONTENT_GOOD;
	for (size_t i = 1; i < n; i++) {
		if (!is_comparable(own, &copies[i]))
			continue;
		if (copies[i].checksum == own->checksum)
			continue;
		verdict = SRV_CONTENT_DISPUTED;
		/* In generation 0, a higher version may be a restore that never reached the others. */
		if (own->generation.id == 0 && own->data_version > copies[i].data_version)
			continue;
		if (is_majority_content(copies, n, &copies[i]))
			return SRV_CONTENT_OUTVOTED;
	}
	return verdict;
}
