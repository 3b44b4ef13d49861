/* A series is a text with a letter for each answer: r runs, e shows an error, s stopped, d done. */
#include "health/rebuild_failures.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "common/der.h"

/* A + in the series takes a target out. Each answer has another version of the map. */
static int32_t
error_after(const char *series)
{
	struct health_rebuild_failures failures = {0};
	Mgmt__PoolRebuildStatus        rebuild  = MGMT__POOL_REBUILD_STATUS__INIT;
	Mgmt__PoolQueryResp            map      = MGMT__POOL_QUERY_RESP__INIT;

	map.rebuild = &rebuild;
	for (const char *c = series; *c != '\0'; c++) {
		map.version++;
		map.disabled_targets += *c == '+';
		rebuild.state  = *c == 'd' ? MGMT__POOL_REBUILD_STATUS__STATE__DONE
					   : MGMT__POOL_REBUILD_STATUS__STATE__BUSY;
		rebuild.status = *c == 'e' ? -DER_INVAL : 0;
		if (*c == 's')
			rebuild.status = -DER_OP_CANCELED;
		health_rebuild_failures_add(&failures, &map);
	}
	return health_rebuild_failures_repeated(&failures);
}

static void
one_failure_is_not_repeated(void **state)
{
	assert_int_equal(error_after("rrrr"), 0);
	assert_int_equal(error_after("rreeeerreeeerrrrr"), 0);
}

static void
a_second_failure_counts_also_during_the_next_attempt(void **state)
{
	assert_int_equal(error_after("rerere"), -DER_INVAL);
	assert_int_equal(error_after("rererererrrrr"), -DER_INVAL);
}

static void
a_pause_between_attempts_keeps_the_count(void **state)
{
	assert_int_equal(error_after("reredrrer"), -DER_INVAL);
	assert_int_equal(error_after("rerererdrr"), 0); /* perhaps other work */
}

static void
another_loss_an_end_or_a_stop_ends_the_finding(void **state)
{
	assert_int_equal(error_after("rere+rere"), 0);
	assert_int_equal(error_after("rerere+"), 0);
	assert_int_equal(error_after("rererd"), 0);
	assert_int_equal(error_after("rereresrere"), 0);
}

/* Each restart shows its status before the cleanup, and before the next attempt. */
static int32_t
error_after_restarts(unsigned n, bool changes_map)
{
	struct health_rebuild_failures failures = {0};
	Mgmt__PoolRebuildStatus        rebuild  = MGMT__POOL_REBUILD_STATUS__INIT;
	Mgmt__PoolQueryResp            map      = MGMT__POOL_QUERY_RESP__INIT;

	map.rebuild   = &rebuild;
	rebuild.state = MGMT__POOL_REBUILD_STATUS__STATE__BUSY;
	for (unsigned i = 0; i < 4 * n; i++) {
		map.version += changes_map && i % 4 == 0;
		rebuild.status = i % 2 == 0 ? -DER_STALE : 0;
		health_rebuild_failures_add(&failures, &map);
	}
	return health_rebuild_failures_repeated(&failures);
}

static void
restarts_count_only_as_a_loop_on_one_map(void **state)
{
	assert_int_equal(error_after_restarts(50, true), 0);
	assert_int_equal(error_after_restarts(4, false), 0);
	assert_int_equal(error_after_restarts(5, false), -DER_STALE);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(one_failure_is_not_repeated),
	    cmocka_unit_test(a_second_failure_counts_also_during_the_next_attempt),
	    cmocka_unit_test(restarts_count_only_as_a_loop_on_one_map),
	    cmocka_unit_test(a_pause_between_attempts_keeps_the_count),
	    cmocka_unit_test(another_loss_an_end_or_a_stop_ends_the_finding),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
