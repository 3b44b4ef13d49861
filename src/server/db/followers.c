#include "server/db/followers.h"

#include "server/db/round.h"

bool
srv_follows_rival(const struct srv_follower *host, const struct sys_generation *own,
		  uint64_t running_rival)
{
	if (host->system_id != own->system_id ||
	    !db_ref_differs(host->follows, sys_generation_ref(own)))
		return false;
	return srv_history_is_superseded(own, host->system_id, host->follows) ||
	       host->is_led_elsewhere || host->follows.id == running_rival;
}

/* A host records a database only when its engine has joined. One that a member leads counts before that. */
struct srv_follower
srv_follower_from_status(const Replicas__ReplicaStatusResp *m, bool is_replica)
{
	struct srv_follower   h = {.system_id  = m->host_system,
				   .follows    = {m->follows, m->follows_number},
				   .is_replica = is_replica};
	struct sys_generation g;

	if (m->history == NULL || m->history->lineage != m->host_system)
		return h;
	srv_generation_from_wire(m->history, &g);
	if (!is_replica && m->is_leader && db_ref_may_follow(h.follows, sys_generation_ref(&g)))
		h.follows = sys_generation_ref(&g);
	return h;
}

struct srv_following
srv_following_count(const struct srv_follower *hosts, size_t n, const struct sys_generation *own,
		    uint64_t running_rival)
{
	struct db_ref        ref    = sys_generation_ref(own);
	struct srv_following sum    = {0};
	size_t               n_gone = 0, n_stay = 0;

	for (const struct srv_follower *h = hosts; h < hosts + n; h++) {
		n_stay += !h->is_replica && h->system_id != 0 &&
			  srv_history_same_system(h->system_id, own->system_id) &&
			  !db_ref_differs(h->follows, ref);
		if (!srv_follows_rival(h, own, running_rival))
			continue;
		n_gone += !h->is_replica;
		sum.has_rival    = true;
		sum.rival_number = MAX(sum.rival_number, h->follows.number);
		if (!srv_history_is_superseded(own, h->system_id, h->follows))
			sum.running_rival = h->follows.id;
		else if (h->is_self)
			sum.is_superseded = true;
	}
	sum.is_superseded = sum.is_superseded || (n_gone > 0 && n_gone >= n_stay);
	return sum;
}
