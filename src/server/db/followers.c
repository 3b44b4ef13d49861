#include "server/db/followers.h"

bool
srv_follows_rival(const struct srv_follower *host, const struct sys_generation *own,
		  uint64_t running_rival)
{
	struct db_ref ref = sys_generation_ref(own);

	if (host->system != own->lineage || !db_ref_differs(host->follows, ref))
		return false;
	return !db_ref_may_follow(host->follows, ref) || host->is_led_elsewhere ||
	       host->follows.id == running_rival;
}

/*
 * A host that is silent, or has yet to come over from an earlier database, has not left. Nor has one whose
 * earlier database ran only in the past: that may have yielded to this one since.
 */
static bool
is_released(const struct srv_follower *hosts, size_t n, const struct sys_generation *own,
	    size_t n_stay)
{
	size_t n_others = 0, n_left = 0, n_gone = 0;

	for (const struct srv_follower *h = hosts; h < hosts + n; h++) {
		bool has_rival = srv_follows_rival(h, own, 0);

		n_others += !h->is_self;
		n_left +=
		    !h->is_self && (has_rival || !srv_history_same_system(h->system, own->lineage));
		n_gone += !h->is_replica && has_rival;
	}
	return (n_gone > 0 && n_gone >= n_stay) || (n_left > 0 && n_left == n_others);
}

struct srv_following
srv_following_count(const struct srv_follower *hosts, size_t n, const struct sys_generation *own,
		    uint64_t running_rival)
{
	struct db_ref        ref    = sys_generation_ref(own);
	struct srv_following sum    = {0};
	size_t               n_gone = 0, n_stay = 0;

	for (const struct srv_follower *h = hosts; h < hosts + n; h++) {
		bool is_stranger = !srv_history_same_system(h->system, own->lineage);

		n_stay += !h->is_replica && !is_stranger && !db_ref_differs(h->follows, ref) &&
			  h->system != 0;
		if (!srv_follows_rival(h, own, running_rival))
			continue;
		n_gone += !h->is_replica;
		sum.has_rival    = true;
		sum.rival_number = MAX(sum.rival_number, h->follows.number);
		if (db_ref_may_follow(h->follows, ref))
			sum.running_rival = h->follows.id;
	}
	sum.is_deserted = n_gone > 0 && n_gone >= n_stay;
	sum.is_released = is_released(hosts, n, own, n_stay);
	return sum;
}
