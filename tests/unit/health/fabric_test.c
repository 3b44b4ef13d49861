/* Loopback fabric addresses on two made-up hosts with one rank each. */
#include "health/health.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

/* Rank 0 has a loopback address. */
static bool
is_reported(const char *first, const char *second, const char *second_state)
{
	Health__SystemFacts  facts       = HEALTH__SYSTEM_FACTS__INIT;
	Health__Host         hosts[]     = {HEALTH__HOST__INIT, HEALTH__HOST__INIT};
	Health__Rank         ranks[]     = {HEALTH__RANK__INIT, HEALTH__RANK__INIT};
	Health__Host        *host_list[] = {&hosts[0], &hosts[1]};
	Health__Rank        *rank_list[] = {&ranks[0], &ranks[1]};
	struct health_report report;
	bool                 found = false;

	hosts[0].address         = TEXT(first);
	hosts[1].address         = TEXT(second);
	hosts[0].role            = HEALTH__HOST__ROLE__VOTER;
	ranks[0].state           = TEXT("joined");
	ranks[0].loopback_fabric = true;
	ranks[1].state           = TEXT(second_state);
	ranks[1].rank = ranks[1].host = 1;
	facts.has_database            = true;
	facts.hosts                   = host_list;
	facts.ranks                   = rank_list;
	facts.n_hosts = facts.n_ranks = 2;
	assert_int_equal(health_evaluate(&facts, &report), 0);
	vec_foreach (&report.problems, p) {
		if (strcmp(p->id, "FABRIC_LOOPBACK") == 0) {
			assert_string_equal(p->ranks, "0");
			found = true;
		}
	}
	health_report_fini(&report);
	return found;
}

static void
loopback_is_an_error_only_among_several_machines(void **state)
{
	assert_true(is_reported("10.0.0.1:10001", "10.0.0.12:10001", "joined"));
	assert_true(is_reported("127.0.1.1:10001", "10.0.0.2:10001", "stopped"));
	assert_false(is_reported("10.0.0.1:10001", "10.0.0.2:10001", "adminexcluded"));
	assert_false(is_reported("10.0.0.1:10001", "10.0.0.1:10002", "joined"));
	assert_false(is_reported("127.0.0.1:10001", "127.0.0.2:10001", "joined"));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(loopback_is_an_error_only_among_several_machines),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
