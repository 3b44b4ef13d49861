/*
 * The order of generations, and the vote on checksums. Two replicas that see the same reports reach
 * opposite conclusions, so they never both give up their copies.
 */
#include "server/db/history.h"

/* One generation, summed up over the replicas that report it. */
struct tally {
	const struct sys_generation *generation;
	uint64_t last_action_ns; /* its start, or an administrator's later change */
	size_t   holders;
	bool     has_quorum;   /* of its own raft group, which may be one voter */
	bool     has_majority; /* of all replicas */
	bool     provisional;
};

static struct tally
count(const struct srv_copy *copies, size_t n, const struct srv_copy *of)
{
	struct tally t      = {.generation     = &of->generation,
			       .last_action_ns = of->generation.started_ns};
	size_t       voters = 0;

	for (size_t i = 0; i < n; i++) {
		if (copies[i].generation.id != of->generation.id)
			continue;
		t.holders++;
		t.last_action_ns = MAX(t.last_action_ns, copies[i].admin_ns);
		t.has_quorum     = t.has_quorum || copies[i].has_leader;
		voters           = MAX(voters, copies[i].n_voters);
	}
	t.has_quorum   = t.has_quorum || t.holders > voters / 2;
	t.has_majority = t.has_quorum && voters > of->n_replicas / 2;
	t.provisional  = of->generation.provisional && voters <= of->n_replicas / 2;
	return t;
}

static bool
is_later(const struct tally *a, const struct tally *b)
{
	if (a->last_action_ns != b->last_action_ns)
		return a->last_action_ns > b->last_action_ns;
	return a->generation->id > b->generation->id;
}

/* Between unrelated databases only a recovery or a restore can displace a majority. */
static bool
later_prevails(const struct tally *later, const struct tally *earlier)
{
	return later->has_majority ||
	       (later->has_quorum &&
		(later->generation->origin != SYS_ORIGIN_FORMAT || !earlier->has_majority));
}

static bool
beats(const struct tally *a, const struct tally *b)
{
	if (a->provisional != b->provisional)
		return b->provisional;
	if (a->generation->lineage == b->generation->lineage)
		return is_later(a, b);
	return is_later(a, b) ? later_prevails(a, b) : a->has_majority && !later_prevails(b, a);
}

const struct srv_copy *
srv_history_winner(const struct srv_copy *copies, size_t n, size_t index)
{
	struct tally own = count(copies, n, &copies[index]);

	for (size_t i = 0; i < n; i++) {
		struct tally other;

		if (copies[i].generation.id == own.generation->id)
			continue;
		other = count(copies, n, &copies[i]);
		/* A former replica that now belongs to another system has no say. */
		if (!copies[i].names_us && other.generation->lineage != own.generation->lineage &&
		    (own.has_quorum || other.holders < 2))
			continue;
		if (beats(&other, &own))
			return &copies[i];
	}
	return NULL;
}

static bool
is_comparable(const struct srv_copy *a, const struct srv_copy *b)
{
	return a->generation.id == b->generation.id && a->checksum_kind != 0 &&
	       a->checksum_kind == b->checksum_kind && a->applied_index == b->applied_index;
}

static bool
is_majority_content(const struct srv_copy *copies, size_t n, const struct srv_copy *of)
{
	size_t equal = 0;

	for (size_t i = 0; i < n; i++)
		equal += is_comparable(of, &copies[i]) && copies[i].checksum == of->checksum;
	return equal > MAX(of->n_voters, 2U) / 2;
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
