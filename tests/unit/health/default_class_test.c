/* The default class of a pool, and what health and the commands say if its fault domains are too few. */
#include "health/default_class.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "assert_text.h"
#include "health/health.h"
#include "maintenance/exclusion.h"

#define RANKS_MAX 24
#define TOO_FEW   "POOL_TOO_FEW_DOMAINS"

static struct system {
	Health__SystemFacts facts;
	Health__Host        hosts[RANKS_MAX], *host_list[RANKS_MAX];
	Health__HostFacts   host_facts;
	Health__Database    database;
	Health__Engine      engine, *engine_list[1];
	Health__Rank        ranks[RANKS_MAX], *rank_list[RANKS_MAX];
	char                addresses[RANKS_MAX][8], domains[RANKS_MAX][8], enabled[64];
	Health__Pool        pool, *pool_list[1];
	Health__PoolStatus  status;
	Health__PoolHistory history;
	Admin__Reservation  reservation, *reservation_list[1];
} s;

static struct health_report report;

/* All ranks are in the pool, with one target each. Host 0 leads the system. */
static void
make_system(uint32_t rd_fac, unsigned n_ranks, unsigned per_host, unsigned per_domain)
{
	s = (struct system){.facts            = HEALTH__SYSTEM_FACTS__INIT,
			    .host_facts       = HEALTH__HOST_FACTS__INIT,
			    .database         = HEALTH__DATABASE__INIT,
			    .engine           = HEALTH__ENGINE__INIT,
			    .engine_list      = {&s.engine},
			    .pool             = HEALTH__POOL__INIT,
			    .pool_list        = {&s.pool},
			    .status           = HEALTH__POOL_STATUS__INIT,
			    .history          = HEALTH__POOL_HISTORY__INIT,
			    .reservation      = ADMIN__RESERVATION__INIT,
			    .reservation_list = {&s.reservation}};
	for (unsigned i = 0; i < n_ranks; i++) {
		(void)snprintf(s.addresses[i], sizeof(s.addresses[i]), "n%u:1", (uint8_t)i);
		(void)snprintf(s.domains[i], sizeof(s.domains[i]), "/d%u",
			       (uint8_t)(i / per_domain));
		health__host__init(s.host_list[i] = &s.hosts[i]);
		health__rank__init(s.rank_list[i] = &s.ranks[i]);
		s.hosts[i].address      = s.addresses[i];
		s.ranks[i].rank         = i;
		s.ranks[i].host         = i / per_host;
		s.ranks[i].state        = TEXT("joined");
		s.ranks[i].fault_domain = s.domains[i];
	}
	s.hosts[0].role        = HEALTH__HOST__ROLE__VOTER;
	s.hosts[0].contact     = HEALTH__HOST__CONTACT__ANSWERED;
	s.hosts[0].facts       = &s.host_facts;
	s.host_facts.database  = &s.database;
	s.host_facts.engines   = s.engine_list;
	s.host_facts.n_engines = 1;
	s.engine.state         = HEALTH__ENGINE__STATE__READY;
	s.database.state       = HEALTH__DATABASE__STATE__RUNNING;
	s.database.is_leader   = true;
	s.facts.has_database   = true;
	s.facts.hosts          = s.host_list;
	s.facts.n_hosts        = n_ranks / per_host;
	s.facts.ranks          = s.rank_list;
	s.facts.n_ranks        = n_ranks;
	s.facts.pools          = s.pool_list;
	s.facts.n_pools        = 1;
	s.facts.reservations   = s.reservation_list;
	s.pool.label           = TEXT("tank");
	s.pool.state           = TEXT("Ready");
	s.pool.status          = &s.status;
	s.pool.history         = &s.history;
	(void)snprintf(s.enabled, sizeof(s.enabled), "0-%u", n_ranks - 1);
	s.status.enabled_ranks = s.enabled;
	s.status.total_targets = n_ranks;
	s.status.has_rd_fac    = true;
	s.status.rd_fac        = rd_fac;
}

/* The last ranks leave the pool, and their data is elsewhere. */
static void
take_out(unsigned n)
{
	static char disabled[64];
	unsigned    total = s.status.total_targets;

	(void)snprintf(s.enabled, sizeof(s.enabled), "0-%u", total - n - 1);
	(void)snprintf(disabled, sizeof(disabled), "%u-%u", total - n, total - 1);
	s.status.disabled_ranks   = disabled;
	s.status.disabled_targets = n;
}

static void
remove_from_system(unsigned n)
{
	take_out(n);
	s.facts.n_ranks -= n;
}

static int
teardown(void **state)
{
	health_report_fini(&report);
	return 0;
}

static const struct health_problem *
problem(const char *id)
{
	health_report_fini(&report);
	assert_int_equal(health_evaluate(&s.facts, &report), 0);
	vec_foreach (&report.problems, p)
		if (str_eq(p->id, id))
			return p;
	return NULL;
}

/* Empty if the domains suffice. */
static const char *
short_class(void)
{
	struct health_class_shortage shortage;
	int                          r = health_judge_default_class(&s.facts, &s.pool, &shortage);

	assert_in_range(r, 0, 1);
	assert_int_equal(problem(TOO_FEW) != NULL, r);
	return r == 1 ? shortage.class.name : "";
}

static void
the_class_follows_rd_fac_and_the_domains(void **state)
{
	static const struct {
		uint32_t    rd_fac;
		size_t      from, to;
		const char *name;
		size_t      width;
	} cases[] = {
	    {0, 1, 99, "SX", 1},       {1, 2, 2, "RP_2", 2},       {1, 3, 5, "EC_2P1", 3},
	    {1, 6, 9, "EC_4P1", 5},    {1, 10, 17, "EC_8P1", 9},   {1, 18, 99, "EC_16P1", 17},
	    {2, 3, 3, "RP_3", 3},      {2, 4, 7, "EC_2P2", 4},     {2, 8, 11, "EC_4P2", 6},
	    {2, 12, 19, "EC_8P2", 10}, {2, 20, 99, "EC_16P2", 18}, {3, 4, 9, "RP_4", 4},
	    {3, 10, 13, "EC_4P3", 7},  {3, 14, 21, "EC_8P3", 11},  {3, 22, 99, "EC_16P3", 19},
	    {4, 5, 99, "RP_5", 5},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		for (size_t n = cases[i].from; n <= cases[i].to; n++) {
			assert_string_equal(health_default_class(cases[i].rd_fac, n).name,
					    cases[i].name);
			assert_int_equal(health_default_class(cases[i].rd_fac, n).width,
					 cases[i].width);
		}
}

static void
ranks_that_are_out_count_for_the_class_but_hold_no_shard(void **state)
{
	static const struct {
		uint32_t rd_fac;
		unsigned ranks, per_host, per_domain, out;
		const char *class;
	} cases[] = {
	    {1, 3, 1, 1, 1, "EC_2P1"},   {1, 4, 1, 1, 1, ""},        {1, 2, 1, 1, 1, "RP_2"},
	    {2, 4, 1, 1, 1, "EC_2P2"},   {1, 6, 1, 1, 1, ""},        {1, 6, 1, 1, 2, "EC_4P1"},
	    {0, 3, 1, 1, 2, ""},         {1, 6, 2, 2, 1, ""},        {1, 6, 2, 2, 2, "EC_2P1"},
	    {1, 10, 2, 2, 2, ""},        {1, 12, 2, 2, 4, "EC_4P1"}, {2, 6, 1, 2, 1, ""},
	    {1, 4, 1, 2, 1, ""},         {1, 9, 1, 3, 3, "EC_2P1"},  {3, 22, 1, 1, 3, ""},
	    {3, 22, 1, 1, 4, "EC_16P3"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		make_system(cases[i].rd_fac, cases[i].ranks, cases[i].per_host,
			    cases[i].per_domain);
		assert_string_equal(short_class(), "");
		take_out(cases[i].out);
		assert_string_equal(short_class(), cases[i].class);
		if (cases[i].out % cases[i].per_host == 0)
			remove_from_system(cases[i].out);
		assert_string_equal(short_class(), cases[i].class);
	}
}

static void
a_degraded_pool_is_reported_once_it_has_rebuilt(void **state)
{
	make_system(1, 3, 1, 1);
	take_out(1);
	s.status.degraded = true;
	assert_string_equal(short_class(), "");
	s.status.degraded = false;
	assert_int_equal(problem(TOO_FEW)->severity, HEALTH_WARN);
	assert_string_equal(problem(TOO_FEW)->ranks, "2");
	assert_contains(problem(TOO_FEW)->summary, "may not survive another failure");
	s.status.single_copy = true;
	assert_string_equal(short_class(), "");
}

static void
drain_for_maintenance(void)
{
	s.history.drained_ranks = s.history.maintenance_ranks = TEXT("2");
	s.reservation.name                                    = s.addresses[2];
	s.reservation.ranks                                   = TEXT("2");
	s.reservation.phase                                   = ADMIN__RESERVATION__PHASE__DRAINED;
	s.reservation.state                                   = ADMIN__RESERVATION__STATE__RESERVED;
	s.facts.n_reservations                                = 1;
}

static void
the_fix_fits_the_reason_for_the_absence(void **state)
{
	make_system(1, 3, 1, 1);
	take_out(1);
	assert_contains(problem(TOO_FEW)->fix, "Bring back a failed rank");
	s.history.drained_ranks = TEXT("2");
	assert_contains(problem(TOO_FEW)->fix, "dmg pool reintegrate tank --ranks 2");
	drain_for_maintenance();
	assert_contains(problem(TOO_FEW)->fix, "dmg system maintenance exit n2:1");

	/* One more domain would make the class EC_4P1. */
	make_system(1, 5, 1, 1);
	remove_from_system(3);
	assert_contains(problem(TOO_FEW)->fix, "add ranks of 3 more fault domains");
	assert_null(strstr(problem(TOO_FEW)->fix, "stay out"));
}

static void
a_rank_that_its_maintenance_left_out_is_missed(void **state)
{
	make_system(0, 3, 1, 1);
	take_out(1);
	drain_for_maintenance();
	assert_null(problem("POOL_DEGRADED"));
	s.facts.n_reservations = 0;
	assert_string_equal(problem("POOL_DEGRADED")->ranks, "2");
	s.history.maintenance_ranks = TEXT("");
	assert_null(problem("POOL_DEGRADED"));
}

static void
a_failure_after_the_shortage_may_have_damaged_files(void **state)
{
	Health__PoolFailure failure = HEALTH__POOL_FAILURE__INIT;

	make_system(1, 3, 1, 1);
	failure.domains     = 1;
	failure.ranks       = TEXT("2");
	s.history.tolerated = &failure;
	take_out(1);
	assert_null(strstr(problem("CONTAINERS_UNCHECKED")->summary, "read wrong"));
	failure.ranks = TEXT("1");
	take_out(2);
	assert_contains(problem("CONTAINERS_UNCHECKED")->summary, "read wrong");
	assert_null(strstr(problem("CONTAINERS_UNCHECKED")->summary, "tolerate"));
}

enum command { DRAIN, DEGRADE, EXCLUDE };

static const char *
warning(enum command command, uint32_t rank)
{
	static char                          text[1024];
	_cleanup_(strbuf_fini) struct strbuf out   = STRBUF_INIT;
	struct rank_range                    range = {rank, rank};
	struct rank_set                      ranks = {&range, 1, 1};

	if (command == DRAIN)
		assert_int_equal(health_note_drained_classes(&s.facts, "tank", &ranks, 1, &out), 0);
	else if (command == DEGRADE)
		assert_int_equal(health_note_degraded_classes(&s.facts, &ranks, &out), 0);
	else
		assert_int_equal(health_exclusion_harms(&s.facts, &ranks, &out), 0);
	(void)snprintf(text, sizeof(text), "%s", strbuf_str(&out));
	return text;
}

static void
commands_warn_before_and_during_a_shortage(void **state)
{
	make_system(1, 4, 1, 1);
	assert_string_equal(warning(DRAIN, 2), "");
	assert_string_equal(warning(EXCLUDE, 2), "");
	s.history.drained_ranks = TEXT("3"); /* its drain still runs */
	assert_contains(warning(DRAIN, 2), "pool tank (2 of the 3 for EC_2P1)");
	assert_string_equal(warning(DRAIN, 9), "");
	take_out(1);
	assert_contains(warning(EXCLUDE, 2), "may not survive another failure: tank");
	assert_string_equal(warning(DEGRADE, 2), "");
	take_out(2);
	assert_contains(warning(DEGRADE, 1), "may not survive the exclusion");
	assert_contains(warning(EXCLUDE, 1), "may not survive the exclusion: tank");
	s.pool.label = TEXT("other");
	assert_string_equal(warning(DRAIN, 1), "");
}

static void
only_pools_with_all_their_redundancy_are_said_to_have_it(void **state)
{
	make_system(1, 3, 1, 1);
	assert_true(health_pools_have_redundancy(&s.facts));
	take_out(1);
	assert_false(health_pools_have_redundancy(&s.facts));
	make_system(0, 3, 1, 1);
	assert_false(health_pools_have_redundancy(&s.facts));
	make_system(1, 3, 1, 1);
	s.status.single_copy = true;
	assert_false(health_pools_have_redundancy(&s.facts));
	s.pool.status = NULL;
	assert_false(health_pools_have_redundancy(&s.facts));
}

static void
incremental_reintegration_is_a_warning(void **state)
{
	make_system(1, 3, 1, 1);
	assert_null(problem("POOL_INCREMENTAL"));
	s.status.reintegration = HEALTH__POOL_STATUS__REINTEGRATION__INCREMENTAL;
	assert_contains(problem("POOL_INCREMENTAL")->fix, "reintegration:data_sync");
}

int
main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, teardown)
	const struct CMUnitTest tests[] = {
	    TEST(the_class_follows_rd_fac_and_the_domains),
	    TEST(ranks_that_are_out_count_for_the_class_but_hold_no_shard),
	    TEST(a_degraded_pool_is_reported_once_it_has_rebuilt),
	    TEST(the_fix_fits_the_reason_for_the_absence),
	    TEST(a_rank_that_its_maintenance_left_out_is_missed),
	    TEST(a_failure_after_the_shortage_may_have_damaged_files),
	    TEST(commands_warn_before_and_during_a_shortage),
	    TEST(only_pools_with_all_their_redundancy_are_said_to_have_it),
	    TEST(incremental_reintegration_is_a_warning),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
