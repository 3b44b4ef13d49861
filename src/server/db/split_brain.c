/* Counts the hosts that have left a copy of the system database, and those that still follow it. */
#include "server/db/split_brain.h"

#include <assert.h>

#include "server/db/poll_result.h"

struct srv_member_report
srv_member_report_from_status(const Replicas__ReplicaStatusResp *m, bool is_replica)
{
	struct srv_member_report h = {.system_id  = m->host_system,
				      .follows    = {m->follows, m->follows_number},
				      .is_replica = is_replica};
	struct sys_generation    g;

	if (m->history == NULL || m->history->lineage != m->host_system)
		return h;
	/*
	 * A host records a database only once its engine has joined. If the host leads a database
	 * itself, it counts as following that one already.
	 */
	srv_generation_from_wire(m->history, &g);
	if (!is_replica && m->is_leader && db_ref_may_follow(h.follows, sys_generation_ref(&g)))
		h.follows = sys_generation_ref(&g);
	return h;
}

bool
srv_member_has_left(const struct srv_member_report *host, const struct sys_generation *own,
		    uint64_t other_running_id)
{
	if (host->system_id != own->system_id)
		return false;
	if (!db_ref_differs(host->follows, sys_generation_ref(own)))
		return false;
	/* A host moves only to a higher number. */
	if (srv_history_is_superseded(own, host->system_id, host->follows))
		return true;
	/* This copy has the higher number, but it takes no host from a database that runs. */
	if (host->follows_running)
		return true;
	return host->follows.id == other_running_id;
}

/* Whether the host belongs to the system and follows no other database. */
static bool
has_stayed(const struct srv_member_report *host, const struct sys_generation *own)
{
	if (host->system_id == 0) /* It has never answered, or has not joined a system. */
		return false;
	if (!srv_history_same_system(host->system_id, own->system_id))
		return false;
	return !db_ref_differs(host->follows, sys_generation_ref(own));
}

static bool
have_half_left(const struct srv_member_report *hosts, size_t n, const struct sys_generation *own,
	       uint64_t other_running_id)
{
	size_t n_left = 0, n_stayed = 0;

	for (const struct srv_member_report *h = hosts; h < hosts + n; h++) {
		/* Replicas do not count: they must not outvote the hosts that they serve. */
		if (h->is_replica)
			continue;
		n_left += srv_member_has_left(h, own, other_running_id);
		n_stayed += has_stayed(h, own);
	}
	assert(n_left + n_stayed <= n);
	return n_left > 0 && n_left >= n_stayed;
}

struct srv_split_brain
srv_split_brain_assess(const struct srv_member_report *hosts, size_t n,
		       const struct sys_generation *own, uint64_t other_running_id)
{
	struct srv_split_brain split = {0};

	for (const struct srv_member_report *h = hosts; h < hosts + n; h++) {
		if (!srv_member_has_left(h, own, other_running_id))
			continue;
		split.exists       = true;
		split.other_number = MAX(split.other_number, h->follows.number);
		if (!srv_history_is_superseded(own, h->system_id, h->follows))
			split.other_running_id = h->follows.id;
		else if (h->is_self)
			split.reason = "its own host follows a later database";
	}
	if (split.reason == NULL && have_half_left(hosts, n, own, other_running_id))
		split.reason =
		    "at least half of the members that are not replicas follow another database";
	split.is_superseded = split.reason != NULL;
	assert(split.exists || !split.is_superseded);
	return split;
}
