/*
 * Every acknowledged entry is in the logs of a majority, so the newest log of any majority has it.
 * A blank replica may have lost such an entry. It counts only when no replica is left to wait for.
 */
#include "migrate/election.h"

#include <string.h>

bool
mig_is_newer(const struct mig_replica *a, const struct mig_replica *b)
{
	if (a->position.term != b->position.term)
		return a->position.term > b->position.term;
	if (a->position.index != b->position.index)
		return a->position.index > b->position.index;
	return strcmp(a->address, b->address) < 0;
}

/*
 * A database in this server's format is not always the result of this takeover. Its replica may have
 * missed an export, or may have been formatted while the others were down.
 */
static bool
supersedes(const struct mig_replica *r, const struct mig_replica *own, size_t n)
{
	if (r->state != MIG_REPLICA_NATIVE)
		return false;
	if (r->n_voters > n / 2)
		return r->is_leader;
	/* Until a majority has it, a conversion accepts no changes, so its version says what it has. */
	if (r->generation->origin == SYS_ORIGIN_TAKEOVER)
		return r->data_version > own->data_version;
	return sys_generation_replaces(r->generation, SYS_GENERATION_UPSTREAM);
}

struct mig_decision
mig_decide(const struct mig_replica *replicas, size_t n)
{
	const struct mig_replica *newest     = &replicas[0];
	const struct mig_replica *converted  = NULL;
	struct mig_decision       d          = {.step = MIG_CAMPAIGN};
	size_t                    n_copies   = 0;
	size_t                    votes      = 0;
	size_t                    own_format = 0;

	for (const struct mig_replica *r = replicas; r < replicas + n; r++) {
		if (supersedes(r, &replicas[0], n) && (converted == NULL || r->is_leader))
			converted = r;
		own_format += r->state == MIG_REPLICA_NATIVE;
		d.n_unknown += r->state == MIG_REPLICA_UNKNOWN;
		if (r->state != MIG_REPLICA_UPSTREAM)
			continue;
		n_copies++;
		votes += r->votes_for_us;
		d.n_logs += r->position.index > 0;
		if (mig_is_newer(r, newest))
			newest = r;
	}
	if (converted != NULL) {
		d.step = converted->is_leader ? MIG_FOLLOW : MIG_WAIT_PEER;
		d.peer = converted->address;
	} else if (d.n_logs <= n / 2 && (d.n_unknown > 0 || own_format > n / 2)) {
		d.step = MIG_WAIT_MAJORITY;
	} else if (newest != &replicas[0]) {
		d.step = MIG_WAIT_PEER;
		d.peer = newest->address;
	} else if (votes == n_copies) {
		d.step = MIG_CONVERT;
	}
	return d;
}
