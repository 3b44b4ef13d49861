/* The steps of a removal, on a made-up system with one pool. */
#include "maintenance/removal_steps.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "assert_text.h"
#include "maintenance/admission.h"

#define HOSTS   7
#define ENGINES 2
#define HOST(i) (1U << (i))
#define OLD     (HOST(1) | HOST(2) | HOST(3))

/* Host 0 is the replica, and outside the pool. Host i has rank 10i, and perhaps 10i + 1. */
static struct system {
	Health__SystemFacts   facts;
	Health__Host          hosts[HOSTS], *host_list[HOSTS];
	Health__HostFacts     host_facts[HOSTS];
	Health__Database      databases[HOSTS];
	Health__DatabaseCopy  copy;
	Health__Engine        engines[HOSTS][ENGINES], *engine_list[HOSTS][ENGINES];
	Health__Rank          ranks[HOSTS][ENGINES], *rank_list[HOSTS * ENGINES];
	char                  addresses[HOSTS][16], domains[HOSTS][8], own_ranks[HOSTS][8];
	Health__Pool          pool, *pool_list[1];
	Health__PoolStatus    status;
	Health__PoolTier      tier, *tier_list[1];
	uint32_t              service[9];
	Admin__Reservation    reservations[HOSTS], *reservation_list[HOSTS];
	struct health_removal removal;
	struct health_report  report;
	struct strbuf         text;
} s;

static void
add_host(unsigned i, unsigned engines)
{
	(void)snprintf(s.addresses[i], sizeof(s.addresses[i]), "node%u:1", i);
	(void)snprintf(s.domains[i], sizeof(s.domains[i]), "/node%u", i);
	s.hosts[i]                = (Health__Host)HEALTH__HOST__INIT;
	s.host_facts[i]           = (Health__HostFacts)HEALTH__HOST_FACTS__INIT;
	s.databases[i]            = (Health__Database)HEALTH__DATABASE__INIT;
	s.host_list[i]            = &s.hosts[i];
	s.hosts[i].address        = s.addresses[i];
	s.hosts[i].role           = i == 0 ? HEALTH__HOST__ROLE__VOTER : HEALTH__HOST__ROLE__MEMBER;
	s.hosts[i].contact        = HEALTH__HOST__CONTACT__ANSWERED;
	s.hosts[i].facts          = &s.host_facts[i];
	s.host_facts[i].database  = &s.databases[i];
	s.host_facts[i].copy      = &s.copy;
	s.host_facts[i].engines   = s.engine_list[i];
	s.host_facts[i].n_engines = engines;
	s.databases[i].is_leader  = i == 0;
	s.databases[i].state =
	    i == 0 ? HEALTH__DATABASE__STATE__RUNNING : HEALTH__DATABASE__STATE__NO_REPLICA;
	for (unsigned k = 0; k < engines; k++) {
		Health__Rank *rank = s.rank_list[s.facts.n_ranks++] = &s.ranks[i][k];

		health__engine__init(s.engine_list[i][k] = &s.engines[i][k]);
		health__rank__init(rank);
		s.engines[i][k].rank = rank->rank = (10 * i) + k;
		s.engines[i][k].state             = HEALTH__ENGINE__STATE__READY;
		rank->host                        = i;
		rank->state                       = TEXT("joined");
		rank->fault_domain                = s.domains[i];
	}
}

static int
teardown(void **state)
{
	health_removal_fini(&s.removal);
	health_report_fini(&s.report);
	strbuf_fini(&s.text);
	return 0;
}

static void
set_service(const char *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set set = RANK_SET_INIT;

	assert_int_equal(rank_set_parse(&set, ranks, NULL), 0);
	s.pool.n_service_ranks                                           = 0;
	rank_set_foreach(&set, rank) s.service[s.pool.n_service_ranks++] = (uint32_t)rank;
}

static void
new_system(unsigned engines, const char *pool_ranks, const char *service, uint32_t wanted)
{
	(void)teardown(NULL);
	s = (struct system){.facts     = HEALTH__SYSTEM_FACTS__INIT,
			    .copy      = HEALTH__DATABASE_COPY__INIT,
			    .pool      = HEALTH__POOL__INIT,
			    .status    = HEALTH__POOL_STATUS__INIT,
			    .tier      = HEALTH__POOL_TIER__INIT,
			    .pool_list = {&s.pool},
			    .tier_list = {&s.tier}};
	for (unsigned i = 0; i < HOSTS; i++)
		add_host(i, engines);
	s.facts.has_database = true;
	s.facts.hosts        = s.host_list;
	s.facts.n_hosts      = HOSTS;
	s.facts.ranks        = s.rank_list;
	s.facts.pools        = s.pool_list;
	s.facts.n_pools      = 1;
	s.facts.reservations = s.reservation_list;
	s.pool.label         = TEXT("tank");
	s.pool.state         = TEXT("Ready");
	s.pool.service_ranks = s.service;
	s.pool.status        = &s.status;
	set_service(service);
	s.status.total_targets           = 6 * engines;
	s.status.enabled_ranks           = TEXT(pool_ranks);
	s.status.has_rd_fac              = true;
	s.status.wanted_service_replicas = wanted;
	s.status.tiers                   = s.tier_list;
	s.status.n_tiers                 = 1;
	s.tier.total_bytes = s.tier.free_bytes = 1000;
}

#define SIX    "10,20,30,40,50,60"
#define TWELVE "10-11,20-21,30-31,40-41,50-51,60-61"

/* The ranks of each step, or else the first reason and its fix. */
static const char *
plan(unsigned mask, bool now)
{
	bool hosts[HOSTS];

	for (unsigned i = 0; i < HOSTS; i++)
		hosts[i] = (mask & HOST(i)) != 0;
	(void)teardown(NULL);
	assert_int_equal((now ? health_may_remove_now : health_may_remove)(&s.facts, hosts,
									   &s.removal, &s.report),
			 0);
	if (s.report.problems.n > 0)
		strbuf_addf(&s.text, "%s: %s", s.report.problems.v[0].id,
			    s.report.problems.v[0].fix);
	for (size_t i = 0; s.report.problems.n == 0 && i < s.removal.steps.n; i++) {
		_cleanup_(freep) char *ranks = rank_set_text(&s.removal.steps.v[i]);

		strbuf_addf(&s.text, "%s%s", i > 0 ? " | " : "", ranks);
	}
	return strbuf_str(&s.text);
}

static void
a_step_takes_what_the_service_can_spare(void **state)
{
	static const struct {
		unsigned    engines;
		const char *service;
		uint32_t    wanted;
		const char *steps;
	} cases[] = {
	    {1, "40,50,60", 3, "10,20,30"},
	    {1, "10,40,50", 3, "10,20,30"},
	    {1, "10,20,50", 3, "10,30 | 20"},
	    {1, "10,20,30", 3, "10 | 20 | 30"},
	    {1, "10,20,30", 0, "10 | 20 | 30"},
	    {1, "10,20,30,40,50", 5, "10,20 | 30"},
	    {2, "10,20,30,40,50", 5, "10-11,20-21 | 30-31"},
	    {2, "10,20,30-31,40", 5, "30-31 | 10-11,20-21"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		new_system(cases[i].engines, cases[i].engines == 1 ? SIX : TWELVE, cases[i].service,
			   cases[i].wanted);
		assert_string_equal(plan(OLD, false), cases[i].steps);
		assert_string_equal(plan(OLD, true), cases[i].steps);
	}
}

static void
a_removal_that_cannot_end_is_refused_with_a_way_on(void **state)
{
	new_system(1, SIX, "30", 1);
	assert_contains(plan(OLD, false), "STOP_POOL_SERVICE: a pool with svc_rf 0");
	assert_string_equal(plan(HOST(1) | HOST(2), false), "10,20");
	s.status.single_copy = true;
	assert_contains(plan(OLD, false), "dmg pool set-prop tank svc_rf:1");

	/* The last old host would have one of two replicas. */
	new_system(1, "10,20,30,40", "10,20,30", 3);
	assert_contains(plan(OLD, false), "STOP_POOL_SERVICE: first give the pool ranks");
	assert_string_equal(plan(HOST(1) | HOST(2), false), "10 | 20");

	new_system(1, SIX, "10,20,40", 3);
	s.pool.ranks_without_replica = TEXT("40");
	assert_contains(plan(OLD, false), "STOP_POOL_SERVICE: first bring back");
}

static void
a_growing_service_is_awaited(void **state)
{
	new_system(1, SIX, "10", 3); /* just extended */
	assert_string_equal(plan(HOST(1), false), "10");
	assert_contains(plan(HOST(1), true), "STOP_POOL_SERVICE: wait");

	/* With rank 20 as a fourth replica, only two would remain. */
	new_system(1, SIX, "10,40,50", 5);
	assert_string_equal(plan(HOST(1) | HOST(2), true), "10,20");
	assert_true(s.removal.is_early);
	assert_string_equal(plan(HOST(1), true), "10");
	assert_false(s.removal.is_early);
}

static void
reserve_drained(unsigned host)
{
	Admin__Reservation *r = &s.reservations[host];

	admin__reservation__init(r);
	(void)snprintf(s.own_ranks[host], sizeof(s.own_ranks[host]), "%u", 10 * host);
	r->name                                      = s.addresses[host];
	r->ranks                                     = s.own_ranks[host];
	r->kind                                      = ADMIN__RESERVATION__KIND__REMOVAL;
	r->phase                                     = ADMIN__RESERVATION__PHASE__DRAINED;
	r->state                                     = ADMIN__RESERVATION__STATE__CHECKING;
	r->drive                                     = true;
	s.reservation_list[s.facts.n_reservations++] = r;
}

static int
admit(char **addresses, size_t n, struct health_admission *ret)
{
	Admin__ReserveReq req = ADMIN__RESERVE_REQ__INIT;

	req.kind        = ADMIN__RESERVATION__KIND__REMOVAL;
	req.addresses   = addresses;
	req.n_addresses = n;
	health_admission_fini(ret);
	assert_int_equal(health_admit(&s.facts, &req, ret), 0);
	return (int)ret->decision.error_number;
}

static void
the_leader_names_the_steps_and_waits_between_them(void **state)
{
	_cleanup_(health_admission_fini) struct health_admission a     = {0};
	_cleanup_(rank_set_fini) struct rank_set                 ranks = RANK_SET_INIT;
	char *list[] = {s.addresses[1], s.addresses[2], s.addresses[3]};

	new_system(1, SIX, "10,20,30,40,50", 5);
	assert_int_equal(admit(list, 3, &a), 0);
	assert_string_equal(a.notes.v[1], "Planned step 1 of 2: remove node[1-2]:1 (ranks 10,20)");
	assert_string_equal(a.notes.v[2], "Planned step 2 of 2: remove node3:1 (ranks 30)");
	assert_false(health_note_is_warning(a.notes.v[1]));

	new_system(1, "40,50,60", "20,30", 3); /* host 1 has gone */
	s.status.disabled_ranks = TEXT("10,20,30");
	reserve_drained(2);
	reserve_drained(3);
	assert_int_equal(health_judge_stop(&s.facts, s.addresses[3], &ranks, &s.text),
			 HEALTH_STALLED);
	assert_int_equal(admit(list + 1, 2, &a), 0);
	set_service("20,30,60");
	assert_int_equal(health_choose_step(&s.facts, s.addresses[3], &ranks), 0);
	assert_true(rank_set_count(&ranks) == 1 && rank_set_has(&ranks, 20));
	assert_int_equal(health_judge_stop(&s.facts, s.addresses[3], &ranks, &s.text),
			 HEALTH_REACHED);

	/* Unless the leader chooses the steps, both count as stopping. */
	s.reservations[2].drive = s.reservations[3].drive = false;
	assert_int_equal(health_judge_stop(&s.facts, s.addresses[3], &ranks, &s.text),
			 HEALTH_BLOCKED);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_step_takes_what_the_service_can_spare),
	    cmocka_unit_test(a_removal_that_cannot_end_is_refused_with_a_way_on),
	    cmocka_unit_test(a_growing_service_is_awaited),
	    cmocka_unit_test(the_leader_names_the_steps_and_waits_between_them),
	};

	return cmocka_run_group_tests(tests, NULL, teardown);
}
