/* Describes the world as server/health would, and asks the product's rules whether hosts may stop. */
#include "common/str.h"
#include "maintenance/admission.h"
#include "sim.h"

#define TIER_BYTES 1000

struct host_facts {
	Health__Host         host;
	Health__HostFacts    facts;
	Health__Database     database;
	Health__DatabaseCopy copy;
	Health__Engine       engine, *engines[1];
	Health__Rank         rank;
};

struct pool_facts {
	Health__Pool        pool;
	Health__PoolStatus  status;
	Health__PoolHistory history;
	Health__PoolTier    tier, *tiers[1];
	Admin__RankTargets  in_use[HOSTS], *in_use_list[HOSTS];
	uint32_t            service_ranks[HOSTS];
	char                ranks[5][2 * HOSTS];
};

struct facts {
	Health__SystemFacts system;
	struct host_facts   hosts[HOSTS];
	struct pool_facts   pools[POOLS];
	Health__Host       *host_list[HOSTS];
	Health__Rank       *rank_list[HOSTS];
	Health__Pool       *pool_list[POOLS];
	Admin__Reservation *reservations[SLOTS];
};

static char *
ranks_text(unsigned mask, char text[2 * HOSTS])
{
	char *end = text;

	for (EACH(rank, mask)) {
		if (end > text)
			*end++ = ',';
		*end++ = (char)('0' + rank);
	}
	*end = '\0';
	return text;
}

static void
describe_host(struct world *w, unsigned i, uint32_t index, struct host_facts *h)
{
	const struct sys_member *m = &w->db.members[i];

	*h                   = (struct host_facts){HEALTH__HOST__INIT,     HEALTH__HOST_FACTS__INIT,
						   HEALTH__DATABASE__INIT, HEALTH__DATABASE_COPY__INIT,
						   HEALTH__ENGINE__INIT,   {&h->engine},
						   HEALTH__RANK__INIT};
	h->rank.rank         = i;
	h->rank.host         = index;
	h->rank.state        = TEXT(sys_member_state_name(m->state));
	h->rank.fault_domain = m->fault_domain;
	h->host.address      = TEXT(m->addr);
	h->host.role    = i < REPLICAS ? HEALTH__HOST__ROLE__VOTER : HEALTH__HOST__ROLE__MEMBER;
	h->host.contact = HEALTH__HOST__CONTACT__UNREACHABLE;
	if ((hosts_reachable(w) & BIT(i)) == 0)
		return;
	h->host.contact       = HEALTH__HOST__CONTACT__ANSWERED;
	h->host.facts         = &h->facts;
	h->facts.database     = &h->database;
	h->facts.copy         = i < REPLICAS ? &h->copy : NULL;
	h->facts.engines      = h->engines;
	h->facts.n_engines    = 1;
	h->database.is_leader = w->leader.host == BIT(i);
	h->database.state =
	    i < REPLICAS ? HEALTH__DATABASE__STATE__RUNNING : HEALTH__DATABASE__STATE__NO_REPLICA;
	h->engine.rank  = i;
	h->engine.state = (w->up & BIT(i)) != 0        ? HEALTH__ENGINE__STATE__READY
			  : (w->started & BIT(i)) != 0 ? HEALTH__ENGINE__STATE__JOINING
						       : HEALTH__ENGINE__STATE__STOPPED;
}

static void
describe_pool(const struct world *w, const struct pool *p, struct pool_facts *f)
{
	Health__PoolStatus *status   = &f->status;
	unsigned            partial  = pool_partial_ranks(p);
	bool                excludes = (p->self_heal & AVAIL_HEAL_EXCLUDE) != 0;

	*f                        = (struct pool_facts){HEALTH__POOL__INIT,
							HEALTH__POOL_STATUS__INIT,
							HEALTH__POOL_HISTORY__INIT,
							HEALTH__POOL_TIER__INIT,
							{&f->tier}};
	f->pool.uuid              = TEXT(p->uuid.s);
	f->pool.state             = TEXT("Ready");
	f->pool.history           = &f->history;
	f->pool.policy_overridden = w->db.saved[p - w->pools] != NULL;
	f->pool.service_ranks     = f->service_ranks;
	for (EACH(rank, w->db.service[p - w->pools]))
		f->service_ranks[f->pool.n_service_ranks++] = rank;
	if (p->leader == 0)
		return;
	f->pool.status            = status;
	status->total_targets     = 2 * COUNT(p->ranks);
	status->disabled_targets  = 2 * COUNT(p->ranks & ~p->enabled) + COUNT(partial);
	status->enabled_ranks     = ranks_text(p->enabled & ~partial, f->ranks[0]);
	status->disabled_ranks    = ranks_text((p->ranks & ~p->enabled) | partial, f->ranks[1]);
	status->partial_ranks     = ranks_text(partial, f->ranks[4]);
	status->has_partial_ranks = true;
	status->dead_ranks        = ranks_text(p->enabled & w->dead, f->ranks[2]);
	status->unrebuilt_ranks =
	    ranks_text((p->unrebuilt & ~p->enabled) | (partial & p->second_down), f->ranks[3]);
	status->has_unrebuilt_ranks = status->has_rd_fac = true;
	status->rd_fac                                   = p->rd_fac;
	status->degraded                                 = p->unrebuilt != 0;
	status->rebuild         = p->work_ms > 0 || p->delayed ? HEALTH__POOL_STATUS__REBUILD__BUSY
							       : HEALTH__POOL_STATUS__REBUILD__IDLE;
	status->excludes        = excludes;
	status->delays_rebuild  = (p->self_heal & AVAIL_HEAL_DELAY) != 0;
	status->self_heal_off   = !excludes || p->self_heal == AVAIL_HEAL_EXCLUDE;
	status->partial_targets = f->in_use_list;
	for (EACH(rank, partial & w->up)) {
		admin__rank_targets__init(&f->in_use[rank]);
		f->in_use[rank].rank                        = rank;
		f->in_use[rank].targets                     = TEXT("0");
		f->in_use_list[status->n_partial_targets++] = &f->in_use[rank];
	}
	/* The query for space needs every rank. */
	status->tiers       = f->tiers;
	status->n_tiers     = (p->enabled & ~w->up) == 0;
	f->tier.total_bytes = f->tier.free_bytes = TIER_BYTES;
	f->tier.min_target_free_bytes = f->tier.mean_target_free_bytes = TIER_BYTES / HOSTS;
}

static void
describe_system(struct world *w, struct facts *f)
{
	Health__SystemFacts *system = &f->system;

	health__system_facts__init(system);
	for (EACH(i, ALL & ~w->db.removed)) {
		describe_host(w, i, (uint32_t)system->n_hosts, &f->hosts[i]);
		f->host_list[system->n_hosts++] = &f->hosts[i].host;
		f->rank_list[system->n_ranks++] = &f->hosts[i].rank;
	}
	for (unsigned i = 0; i < POOLS; i++) {
		describe_pool(w, &w->pools[i], &f->pools[i]);
		f->pool_list[system->n_pools++] = &f->pools[i].pool;
	}
	for (unsigned i = 0; i < SLOTS; i++)
		if (w->db.reservations[i] != NULL)
			f->reservations[system->n_reservations++] = w->db.reservations[i];
	system->has_database = true;
	system->time_ms      = host_wall_ms(w, next_rank(w->leader.host, 0));
	system->hosts        = f->host_list;
	system->ranks        = f->rank_list;
	system->pools        = f->pool_list;
	system->reservations = f->reservations;
}

bool
facts_enter(struct world *w, const Admin__ReserveReq *req)
{
	_cleanup_(health_admission_fini) struct health_admission a = {0};
	struct facts                                             facts;

	describe_system(w, &facts);
	must(health_admit(&facts.system, req, &a) == 0);
	if (a.decision.granted != NULL)
		return leader_reserve(w, a.granted) == 0;
	note(w, "the leader refuses: %s", a.decision.error);
	return false;
}

enum avail_verdict
facts_judge(struct world *w, unsigned slot, unsigned *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set next = set_of(*ranks);
	_cleanup_(strbuf_fini) struct strbuf     why  = STRBUF_INIT;
	struct facts                             facts;
	int                                      r;

	describe_system(w, &facts);
	must(health_choose_step(&facts.system, slot_name(slot), &next) >= 0);
	*ranks = 0;
	rank_set_foreach(&next, rank) *ranks |= BIT(rank);
	r = health_judge_stop(&facts.system, slot_name(slot), &next, &why);
	must(r >= 0 || r == -ENOENT);
	note(w, "%s gets verdict %d: %s", slot_name(slot), r, strbuf_str(&why));
	return r == HEALTH_REACHED       ? AVAIL_GO
	       : r == HEALTH_IN_PROGRESS ? AVAIL_WAIT
	       : r == HEALTH_BLOCKED     ? AVAIL_REFUSE
					 : AVAIL_UNSURE;
}
