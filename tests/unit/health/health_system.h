/*
 * The facts of a healthy system with one pool, which a case then changes. Define HOSTS and
 * ENGINES, which counts those of a host, before including this for another size. Ranks are numbered host by host.
 */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "common/str.h"
#include "health/health.h"

#ifndef HOSTS
#define HOSTS 3
#endif
#ifndef ENGINES
#define ENGINES 1
#endif
#define RANKS (ENGINES * HOSTS)

static struct system {
	Health__SystemFacts  facts;
	Health__Host         hosts[HOSTS], *host_list[HOSTS];
	Health__HostFacts    host_facts[HOSTS];
	Health__Database     databases[HOSTS];
	Health__DatabaseCopy copies[HOSTS];
	Health__Engine       engines[RANKS], *engine_list[RANKS];
	Health__Rank         ranks[RANKS], *rank_list[RANKS];
	char                 addresses[HOSTS][32], domains[HOSTS][16];
	Health__Pool         pool, *pool_list[1];
	Health__PoolStatus   status;
	Health__PoolTier     tier, *tier_list[1];
	uint32_t             service_ranks[3];
	unsigned             n_replicas;
} s;

static struct health_report report;

/* Also undoes what a case has done to the host. */
static inline void
add_host(unsigned i)
{
	bool is_replica = i < s.n_replicas;

	(void)snprintf(s.addresses[i], sizeof(s.addresses[i]), "node%u:10001", i);
	(void)snprintf(s.domains[i], sizeof(s.domains[i]), "/node%u", i);
	health__host__init(s.host_list[i] = &s.hosts[i]);
	health__host_facts__init(&s.host_facts[i]);
	health__database__init(&s.databases[i]);
	health__database_copy__init(&s.copies[i]);
	s.hosts[i].address = s.addresses[i];
	s.hosts[i].role    = is_replica ? HEALTH__HOST__ROLE__VOTER : HEALTH__HOST__ROLE__MEMBER;
	s.hosts[i].contact = HEALTH__HOST__CONTACT__ANSWERED;
	s.hosts[i].facts   = &s.host_facts[i];
	s.host_facts[i].database  = &s.databases[i];
	s.host_facts[i].copy      = &s.copies[i];
	s.host_facts[i].engines   = &s.engine_list[ENGINES * (size_t)i];
	s.host_facts[i].n_engines = ENGINES;
	s.databases[i].state =
	    is_replica ? HEALTH__DATABASE__STATE__RUNNING : HEALTH__DATABASE__STATE__NO_REPLICA;
	s.databases[i].is_leader  = i == 0;
	s.copies[i].data_version  = 5000;
	s.copies[i].checksum_kind = 1;
	for (unsigned rank = ENGINES * i; rank < ENGINES * (i + 1); rank++) {
		health__engine__init(s.engine_list[rank] = &s.engines[rank]);
		health__rank__init(s.rank_list[rank] = &s.ranks[rank]);
		s.engines[rank].rank = s.ranks[rank].rank = rank;
		s.engines[rank].state                     = HEALTH__ENGINE__STATE__READY;
		s.ranks[rank].host                        = i;
		s.ranks[rank].state                       = TEXT("joined");
		s.ranks[rank].fault_domain                = s.domains[i];
	}
}

/* The first hosts are the replicas, and host 0 leads. The pool has rd_fac 1 and no container. */
static inline void
make_system(unsigned n_replicas, const char *pool_ranks, uint32_t n_targets,
	    const uint32_t service[3])
{
	s = (struct system){.facts         = HEALTH__SYSTEM_FACTS__INIT,
			    .pool          = HEALTH__POOL__INIT,
			    .status        = HEALTH__POOL_STATUS__INIT,
			    .tier          = HEALTH__POOL_TIER__INIT,
			    .pool_list     = {&s.pool},
			    .tier_list     = {&s.tier},
			    .service_ranks = {service[0], service[1], service[2]},
			    .n_replicas    = n_replicas};
	for (unsigned i = 0; i < HOSTS; i++)
		add_host(i);
	s.facts.has_database    = true;
	s.facts.hosts           = s.host_list;
	s.facts.n_hosts         = HOSTS;
	s.facts.ranks           = s.rank_list;
	s.facts.n_ranks         = ARRAY_SIZE(s.ranks);
	s.facts.pools           = s.pool_list;
	s.facts.n_pools         = 1;
	s.pool.label            = TEXT("tank");
	s.pool.state            = TEXT("Ready");
	s.pool.service_ranks    = s.service_ranks;
	s.pool.n_service_ranks  = ARRAY_SIZE(s.service_ranks);
	s.pool.status           = &s.status;
	s.status.total_targets  = n_targets;
	s.status.enabled_ranks  = TEXT(pool_ranks);
	s.status.has_rd_fac     = true;
	s.status.rd_fac         = 1;
	s.status.has_containers = true;
	s.status.tiers          = s.tier_list;
	s.status.n_tiers        = 1;
	s.tier.total_bytes = s.tier.free_bytes = 1000;
}

/* Host 0 becomes a:1 in the fault domain /a, and so on. */
static inline void
name_hosts_by_letters(void)
{
	for (unsigned i = 0; i < HOSTS; i++) {
		(void)snprintf(s.addresses[i], sizeof(s.addresses[i]), "%c:1", (int)('a' + i));
		(void)snprintf(s.domains[i], sizeof(s.domains[i]), "/%c", (int)('a' + i));
	}
}

static inline void
kill_host(unsigned i)
{
	s.hosts[i].contact = HEALTH__HOST__CONTACT__UNREACHABLE;
	s.hosts[i].failure = HEALTH__HOST__FAILURE__REFUSED;
	s.hosts[i].facts   = NULL;
}

static inline void
evaluate(void)
{
	health_report_fini(&report);
	assert_int_equal(health_evaluate(&s.facts, &report), 0);
}

static inline int
free_report(void **state)
{
	health_report_fini(&report);
	return 0;
}
