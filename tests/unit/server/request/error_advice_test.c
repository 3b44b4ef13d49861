/* Errors of a replica whose database is contested. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "server/request/error_advice.h"

static void
risky_advice_gives_way_to_a_check(void **state)
{
	static const struct {
		const char *error, *kept;
	} cases[] = {
	    {"nothing was erased: rank 1; start it or, if it is gone, run dmg system exclude",
	     "nothing was erased: rank 1; further steps must wait"},
	    {"other storage; check the mount. Only if it is lost: exit; then dmg storage format",
	     "other storage; check the mount; further steps must wait"},
	    {"pool tank does not answer; start its ranks", NULL},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct rpc_status error = RPC_STATUS_INIT, sent = RPC_STATUS_INIT;

		rpc_status_set(&error, RPC_UNKNOWN, "%s", cases[i].error);
		assert_int_equal(srv_withhold_advice(&error, &sent), cases[i].kept != NULL);
		if (cases[i].kept != NULL)
			assert_memory_equal(sent.message, cases[i].kept, strlen(cases[i].kept));
		rpc_status_fini(&error);
		rpc_status_fini(&sent);
	}
}

static void
a_fault_keeps_its_code_and_description(void **state)
{
	struct rpc_status error = RPC_STATUS_INIT, sent = RPC_STATUS_INIT;
	struct fault      f = FAULT_INIT;

	(void)fault_set(&f, FAULT_SERVER_JOIN_REPLACE_ENABLED_POOL_RANK, "rank 1 is enabled");
	rpc_status_from_fault(&error, &f);
	assert_true(srv_withhold_advice(&error, &sent));
	assert_int_equal(sent.fault.code, f.code);
	assert_string_equal(sent.message, error.message);
	assert_null(strstr(sent.fault.resolution, "exclude"));
	rpc_status_fini(&error);
	rpc_status_fini(&sent);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(risky_advice_gives_way_to_a_check),
	    cmocka_unit_test(a_fault_keeps_its_code_and_description),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
