#include "server/db/split_brain.h"

#include "server/db/poll_result.h"

bool
srv_member_has_left(const struct srv_member_report *host, const struct sys_generation *own,
		    uint64_t other_running_id)
{
	if (host->system_id != own->system_id ||
	    !db_ref_differs(host->follows, sys_generation_ref(own)))
		return false;
	return srv_history_is_superseded(own, host->system_id, host->follows) ||
	       host->follows_running || host->follows.id == other_running_id;
}

/* A host records a database only when its engine has joined. One that a member leads counts before that. */
struct srv_member_report
srv_member_report_from_status(const Replicas__ReplicaStatusResp *m, bool is_replica)
{
	struct srv_member_report h = {.system_id  = m->host_system,
				      .follows    = {m->follows, m->follows_number},
				      .is_replica = is_replica};
	struct sys_generation    g;

	if (m->history == NULL || m->history->lineage != m->host_system)
		return h;
	srv_generation_from_wire(m->history, &g);
	if (!is_replica && m->is_leader && db_ref_may_follow(h.follows, sys_generation_ref(&g)))
		h.follows = sys_generation_ref(&g);
	return h;
}

struct srv_split_brain
srv_split_brain_assess(const struct srv_member_report *hosts, size_t n,
		       const struct sys_generation *own, uint64_t other_running_id)
{
	struct db_ref          ref    = sys_generation_ref(own);
	struct srv_split_brain sum    = {0};
	size_t                 n_gone = 0, n_stay = 0;

	for (const struct srv_member_report *h = hosts; h < hosts + n; h++) {
		n_stay += !h->is_replica && h->system_id != 0 &&
			  srv_history_same_system(h->system_id, own->system_id) &&
			  !db_ref_differs(h->follows, ref);
		if (!srv_member_has_left(h, own, other_running_id))
			continue;
		n_gone += !h->is_replica;
		sum.exists       = true;
		sum.other_number = MAX(sum.other_number, h->follows.number);
		if (!srv_history_is_superseded(own, h->system_id, h->follows))
			sum.other_running_id = h->follows.id;
		else if (h->is_self)
			sum.is_superseded = true;
	}
	sum.is_superseded = sum.is_superseded || (n_gone > 0 && n_gone >= n_stay);
	return sum;
}
