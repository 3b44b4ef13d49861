#include "server/db/followers.h"

#include "server/db/round.h"

bool
srv_follows_rival(const struct srv_follower *host, const struct sys_generation *own,
		  uint64_t running_rival)
{
	struct db_ref ref = sys_generation_ref(own);

	if (host->system_id != own->system_id || !db_ref_differs(host->follows, ref))
		return false;
	return !db_ref_may_follow(host->follows, ref) || host->is_led_elsewhere ||
	       host->follows.id == running_rival;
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
	h.holds_followed = is_replica && m->state == REPLICAS__STATE__RUNNING &&
			   !m->is_being_wiped && h.follows.id == sys_generation_ref(&g).id;
	return h;
}

struct srv_following
srv_following_count(const struct srv_follower *hosts, size_t n, const struct sys_generation *own,
		    uint64_t running_rival)
{
	struct db_ref        ref    = sys_generation_ref(own);
	struct srv_following sum    = {0};
	size_t               n_gone = 0, n_stay = 0, n_others = 0, n_left = 0;
	bool                 rival_exists = false, is_abandoned = false;

	for (const struct srv_follower *h = hosts; h < hosts + n; h++) {
		bool is_other_system = !srv_history_same_system(h->system_id, own->system_id);
		bool has_rival       = srv_follows_rival(h, own, running_rival);

		n_others += !h->is_self;
		n_left += !h->is_self && (has_rival || is_other_system);
		n_stay += !h->is_replica && !is_other_system && !db_ref_differs(h->follows, ref) &&
			  h->system_id != 0;
		if (!has_rival)
			continue;
		n_gone += !h->is_replica;
		is_abandoned  = is_abandoned || (h->is_self && !db_ref_may_follow(h->follows, ref));
		rival_exists  = rival_exists || h->is_led_elsewhere || h->holds_followed;
		sum.has_rival = true;
		sum.rival_number = MAX(sum.rival_number, h->follows.number);
		if (db_ref_may_follow(h->follows, ref))
			sum.running_rival = h->follows.id;
	}
	sum.is_deserted = n_gone > 0 && n_gone >= n_stay;
	/* A host that is silent, or has yet to come over, has not left. A rival that was not seen may be lost. */
	sum.is_released = (sum.is_deserted || (n_left > 0 && n_left == n_others)) &&
			  (rival_exists || !sum.has_rival);
	sum.is_deserted = sum.is_deserted || is_abandoned;
	return sum;
}
