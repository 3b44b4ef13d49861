/* Errors of a replica whose database is contested. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "common/advice.h"
#include "server/request/error_advice.h"

static void
risky_advice_gives_way_to_a_check(void **state)
{
	struct rpc_status error = RPC_STATUS_INIT, sent = RPC_STATUS_INIT;
	struct fault      f = FAULT_INIT;

	(void)fault_plain(&f, -EIO, "nothing was erased");
	fault_advise(&f, ADVICE(START_RANKS, .ranks = "1"), "start rank 1");
	rpc_status_from_fault(&error, &f);
	assert_false(srv_withhold_advice(&error, &sent));

	fault_advise(&f, ADVICE(EXCLUDE_RANKS, .ranks = "1"), "If it is gone, exclude it");
	rpc_status_from_fault(&error, &f);
	assert_string_equal(error.message,
			    "nothing was erased; start rank 1. If it is gone, exclude it");
	assert_true(srv_withhold_advice(&error, &sent));
	assert_true(
	    str_starts(sent.message, "nothing was erased; start rank 1; further steps must wait"));
	assert_null(strstr(sent.message, "exclude"));
	assert_null(strstr(sent.fault.advice, "exclude"));
	rpc_status_fini(&error);
	rpc_status_fini(&sent);
}

static void
a_fault_keeps_its_code_and_description(void **state)
{
	struct rpc_status error = RPC_STATUS_INIT, sent = RPC_STATUS_INIT;
	struct fault      f = FAULT_INIT;

	(void)fault_set(&f, FAULT_SERVER_JOIN_REPLACE_ENABLED_POOL_RANK, "rank 1 is enabled");
	fault_advise(&f, ADVICE(EXCLUDE_RANKS, .ranks = "1"), "if it is lost, exclude it");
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
