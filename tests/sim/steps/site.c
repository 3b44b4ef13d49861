/* Describes a synthetic system as server/health would. */
#include "site.h"

#include <string.h>

#define TARGETS    8
#define TIER_BYTES 1000000

/* SplitMix64. */
unsigned
draw(uint64_t *random, unsigned n)
{
	uint64_t z = *random += 0x9e3779b97f4a7c15ULL;

	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ULL;
	z = (z ^ (z >> 27)) * 0x94d049bb133111ebULL;
	return n > 0 ? (unsigned)((z ^ (z >> 31)) % n) : 0;
}

static void *
own(struct site *s, void *p)
{
	must(p != NULL && vec_push(&s->memory, p) == 0);
	return p;
}

static void *
own_copy(struct site *s, const void *value, size_t size)
{
	return memcpy(own(s, malloc(size)), value, size);
}

#define NEW(s, type, ...) ((type *)own_copy(s, &(type)__VA_ARGS__, sizeof(type)))

static void *
new_list(struct site *s, size_t n)
{
	return own(s, calloc(n + 1, sizeof(void *)));
}

/* Whether something is in trouble, which one in n are. */
static bool
fails(struct site *s, unsigned n)
{
	return s->shape.has_faults && draw(&s->random, n) == 0;
}

unsigned
site_rack_of(const struct site *s, size_t host)
{
	return (unsigned)host * s->shape.racks / s->shape.hosts;
}

static void
add_rank(struct site *s, uint32_t index, Health__HostFacts *host, char *domain)
{
	Health__Engine *engine = NEW(s, Health__Engine, HEALTH__ENGINE__INIT);
	Health__Rank   *rank   = NEW(s, Health__Rank, HEALTH__RANK__INIT);

	engine->rank = rank->rank = (uint32_t)s->facts.n_ranks;
	engine->state             = HEALTH__ENGINE__STATE__READY;
	rank->host                = index;
	rank->fault_domain        = domain;
	rank->state               = TEXT("joined");
	if (fails(s, 2 * s->shape.hosts))
		rank->state = TEXT(draw(&s->random, 2) == 0 ? "stopped" : "adminexcluded");
	host->engines[host->n_engines++]   = engine;
	s->facts.ranks[s->facts.n_ranks++] = rank;
}

static void
add_host(struct site *s, uint32_t index)
{
	Health__Host      *host  = NEW(s, Health__Host, HEALTH__HOST__INIT);
	Health__HostFacts *facts = NEW(s, Health__HostFacts, HEALTH__HOST_FACTS__INIT);
	unsigned           rack  = site_rack_of(s, index);
	char              *domain =
	    own(s, s->shape.racks_are_domains ? str_format("/rack%u", rack)
					      : str_format("/rack%u/host%u", rack, index));

	host->address   = own(s, str_format("10.0.%u.%u:10001", index / 256, index % 256));
	host->contact   = HEALTH__HOST__CONTACT__ANSWERED;
	host->facts     = facts;
	facts->database = NEW(s, Health__Database, HEALTH__DATABASE__INIT);
	facts->engines  = new_list(s, s->shape.ranks_per_host);
	for (unsigned i = 0; i < s->shape.ranks_per_host; i++)
		add_rank(s, index, facts, domain);
	s->facts.hosts[s->facts.n_hosts++] = host;
}

/* Chooses up to n of the hosts. Returns their number. */
static unsigned
place(struct site *s, const uint32_t *hosts, unsigned count, unsigned n, uint32_t *ret)
{
	unsigned first = draw(&s->random, count);

	n = MIN(n, count);
	for (unsigned i = 0; i < n; i++) {
		unsigned at = i;

		if (s->shape.placement == PLACE_SPREAD)
			at = (first + i * count / n) % count;
		else if (s->shape.placement == PLACE_RANDOM)
			for (at = draw(&s->random, count); rank_is_among(hosts[at], ret, i);)
				at = (at + 1) % count;
		ret[i] = hosts[at];
	}
	return n;
}

static void
add_voters(struct site *s, const uint32_t *all)
{
	uint32_t voters[7];
	unsigned n = place(s, all, s->shape.hosts, MIN(s->shape.voters, 7U), voters);

	for (unsigned i = 0; i < n; i++) {
		Health__Host *host = s->facts.hosts[voters[i]];

		host->role                       = HEALTH__HOST__ROLE__VOTER;
		host->facts->database->state     = HEALTH__DATABASE__STATE__RUNNING;
		host->facts->database->is_leader = i == 0;
		if (i > 0 && fails(s, 10))
			host->facts->database->leader_age_ms = 60000;
	}
}

static Health__PoolStatus *
new_status(struct site *s, const uint32_t *hosts, unsigned n, unsigned rd_fac)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	Health__PoolStatus *status = NEW(s, Health__PoolStatus, HEALTH__POOL_STATUS__INIT);
	Health__PoolTier   *tier   = NEW(s, Health__PoolTier, HEALTH__POOL_TIER__INIT);
	unsigned            per = s->shape.ranks_per_host, full = s->shape.full_percent;

	for (unsigned i = 0; i < n; i++)
		must(rank_set_add_range(&ranks, hosts[i] * per, hosts[i] * per + per - 1) == 0);
	status->total_targets = n * per * TARGETS;
	if (n > 1 && fails(s, 8)) {
		must(rank_set_del(&ranks, hosts[0] * per) == 0);
		status->disabled_ranks    = own(s, str_format("%u", hosts[0] * per));
		status->disabled_targets  = TARGETS;
		status->has_partial_ranks = true;
		status->degraded          = draw(&s->random, 3) == 0;
	}
	if (fails(s, 30))
		status->rebuild = HEALTH__POOL_STATUS__REBUILD__BUSY;
	if (s->shape.varies)
		full = draw(&s->random, full + 1);
	status->enabled_ranks = own(s, rank_set_wire_text(&ranks));
	status->has_rd_fac    = true;
	status->rd_fac        = rd_fac;
	status->excludes      = true;
	status->tiers         = new_list(s, 1);
	status->tiers[0]      = tier;
	status->n_tiers       = 1;
	tier->nvme            = true; /* a pool on SCM alone is full much sooner */
	tier->total_bytes     = TIER_BYTES;
	tier->free_bytes      = (uint64_t)TIER_BYTES / 100 * (100 - full);
	return status;
}

static void
add_pool(struct site *s)
{
	const struct shape        *shape = &s->shape;
	_cleanup_(freep) uint32_t *hosts = calloc(shape->hosts, sizeof(*hosts));
	Health__Pool              *pool  = NEW(s, Health__Pool, HEALTH__POOL__INIT);
	unsigned wanted = shape->pool_hosts ?: shape->hosts, rd_fac = shape->rd_fac, n = 0;

	must(hosts != NULL);
	if (shape->varies) {
		wanted = 1 + MAX(draw(&s->random, wanted), draw(&s->random, wanted));
		rd_fac = draw(&s->random, 16) == 0 ? 0 : 1 + draw(&s->random, rd_fac);
	}
	for (unsigned i = 0; i < shape->hosts; i++)
		if (draw(&s->random, shape->hosts - i) < wanted - n)
			hosts[n++] = i;
	pool->uuid = pool->label = own(s, str_format("pool%zu", s->facts.n_pools));
	pool->state              = TEXT("Ready");
	pool->service_ranks      = own(s, calloc(2 * rd_fac + 1, sizeof(uint32_t)));
	pool->n_service_ranks    = place(s, hosts, n, 2 * rd_fac + 1, pool->service_ranks);
	for (size_t i = 0; i < pool->n_service_ranks; i++)
		pool->service_ranks[i] *= shape->ranks_per_host;
	pool->status                       = fails(s, 60) ? NULL : new_status(s, hosts, n, rd_fac);
	s->facts.pools[s->facts.n_pools++] = pool;
}

void
site_init(struct site *s, struct shape shape, uint64_t seed)
{
	_cleanup_(freep) uint32_t *all = calloc(shape.hosts, sizeof(*all));

	must(all != NULL);
	*s                    = (struct site){HEALTH__SYSTEM_FACTS__INIT, shape, seed};
	s->facts.has_database = true;
	s->facts.self_heal    = TEXT("exclude;pool_exclude;pool_rebuild");
	s->facts.hosts        = new_list(s, shape.hosts);
	s->facts.ranks        = new_list(s, (size_t)shape.hosts * shape.ranks_per_host);
	s->facts.pools        = new_list(s, shape.pools);
	for (uint32_t i = 0; i < shape.hosts; i++) {
		all[i] = i;
		add_host(s, i);
	}
	add_voters(s, all);
	for (unsigned i = 0; i < shape.pools; i++)
		add_pool(s);
}

void
site_fini(struct site *s)
{
	vec_foreach (&s->memory, p)
		free(*p);
	vec_fini(&s->memory);
}
