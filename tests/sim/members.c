/* The engine of each host: whom it joins, what it answers, and whose orders it takes. */
#include "server/request/gate.h"
#include "sim.h"

#define JOIN_MS 300

static struct db_ref
ref_of(const struct host *leader)
{
	return sys_generation_ref(&leader->disk.dir.generation);
}

static bool
admits(const struct host *leader, const struct host *h)
{
	return host_leads(leader) && !leader->disk.dir.takeover_pending &&
	       srv_history_same_system(h->disk.system, leader->disk.dir.generation.system_id) &&
	       db_ref_may_follow(h->disk.follows, ref_of(leader));
}

static void
join(struct world *w, struct host *h, struct host *leader)
{
	struct db_ref ref = ref_of(leader);
	struct entry *e   = NULL;

	if ((last_entry(&leader->disk.dir)->members & BIT(h->index)) == 0)
		e = raft_append(leader);
	if (e != NULL)
		e->members |= BIT(h->index);
	if (h->disk.follows.id == ref.id)
		ref.number = MAX(ref.number, h->disk.follows.number);
	else
		note(w, "h%u follows h%u", h->index, leader->index);
	h->disk.replaces_rank = false;
	h->disk.has_rank      = true;
	h->disk.system        = leader->disk.dir.generation.system_id;
	h->disk.follows       = ref;
	h->disk.joined        = leader->disk.dir.generation.id;
}

/* A join and a check-in have the same effect here. */
void
members_tick(struct world *w, struct host *h)
{
	bool is_waiting = host_is_replica(h) &&
			  (h->life.resume_to == SRV_LIFE_UNMOUNTED || srv_life_is_busy(&h->life));

	if (!h->disk.formatted || is_waiting || w->now_ms < h->join_ms)
		return;
	h->join_ms = w->now_ms + JOIN_MS;
	EACH(i)
	if ((h->replicas & BIT(i)) != 0 && reaches(w, h, &w->hosts[i]) && admits(&w->hosts[i], h)) {
		join(w, h, &w->hosts[i]);
		return;
	}
}

static bool
follows_running(const struct world *w, const struct host *asker, const struct host *member)
{
	EACH(i)
	if ((member->replicas & ~asker->poll.hosts & BIT(i)) != 0 && i != asker->index &&
	    reaches(w, asker, &w->hosts[i]) && host_leads(&w->hosts[i]) &&
	    ref_of(&w->hosts[i]).id == member->disk.follows.id)
		return true;
	return false;
}

size_t
members_ask(struct world *w, struct host *h, struct srv_member_report *ret)
{
	unsigned replicas = h->poll.answered | BIT(h->index);
	unsigned members  = last_entry(&h->disk.dir)->members & ~h->poll.hosts & ~BIT(h->index);
	size_t   n        = 0;

	EACH(i)
	{
		const struct host        *other = &w->hosts[i];
		struct srv_member_report *last  = &h->poll.members[i];

		if (((replicas | members) & BIT(i)) == 0)
			continue;
		last->follows_running = false;
		if (reaches(w, h, other)) {
			struct answer a;

			host_answer(w, other, h->index, &a);
			*last = srv_member_report_from_status(&a.resp, (members & BIT(i)) == 0);
			last->follows_running = !last->is_replica && follows_running(w, h, other);
		}
		last->is_replica = (members & BIT(i)) == 0;
		ret[n++]         = *last;
	}
	return n;
}

unsigned
members_obeying(struct world *w, const struct host *leader)
{
	struct srv_gate_request order = {.path      = "/ctl.CtlSvc/StopRanks",
					 .system_id = leader->disk.dir.generation.system_id,
					 .database  = ref_of(leader)};
	unsigned                hosts = 0;

	EACH(i)
	{
		const struct host *h = &w->hosts[i];

		if ((last_entry(&leader->disk.dir)->members & BIT(i)) == 0 ||
		    !reaches(w, leader, h) || h->disk.system != order.system_id)
			continue;
		if (srv_gate_is_foreign_order(&order,
					      &(struct srv_gate_self){.host_id  = h->disk.system,
								      .followed = h->disk.follows}))
			w->coverage->refused_orders++;
		else
			hosts |= BIT(i);
	}
	return hosts;
}
