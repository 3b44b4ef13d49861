/* The texts are spelt out, because servers of upstream and of earlier releases send them so. */
#include "common/error_cause.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/str.h"

#define WAITING     "pool-waiting-for-host"
#define UNREACHABLE "server-unreachable"

static void
each_text_has_its_cause(void **state)
{
	static const struct {
		const char *text, *of_pools, *of_others;
	} rows[] = {
	    {"unable to find pool service with uuid 1111", "no-such-pool", "no-such-pool"},
	    {"unable to find pool service with rank 3", NULL, NULL},
	    {"server: code = 609 description = \"exists\"", "label-in-use", "label-in-use"},
	    {"server: code = 6090 description = \"other\"", NULL, NULL},
	    {"DER_NOSPACE(-1007): No space on storage target", "no-space", "no-space"},
	    {"DER_BUSY(-1012): Device or resource busy", "pool-busy", NULL},
	    {"invalid label \"DER_BUSY\"", NULL, NULL},
	    {"request timed out (last failure: system: code = 402 description = \"locked\")",
	     "pool-busy", "pool-busy"},
	    {"rank 1 is in maintenance, so the pool cannot be destroyed: first", WAITING, WAITING},
	    {"the space is not known while rank 2 is down", WAITING, WAITING},
	    {"control.PoolEvictReq request timed out: ranks 1-2 do not run", WAITING, NULL},
	    {"control.PoolEvictReq request timed out: daos_server on a (rank 1) does not answer",
	     WAITING, NULL},
	    {"control.PoolEvictReq request timed out: no answer from a within 5m0s", NULL, NULL},
	    {"client: code = 506 description = \"refused\"", UNREACHABLE, UNREACHABLE},
	    {"client: code = 504 description = \"not resolved\"", NULL, NULL},
	    {"DER_TIMEDOUT(-1011): Time out", "timed-out", "timed-out"},
	    {"raft service unavailable (not started yet?)", "unavailable", "unavailable"},
	    {"control.PoolCreateReq request timed out: the management service has no quorum: 1",
	     "no-quorum", "no-quorum"},
	    {"rpc error: code = Unauthenticated desc = the certificate has been revoked",
	     "not-permitted", "not-permitted"},
	    {"pool tank rebuild failed: DER_NOSPACE(-1007): no space", "rebuild-failed",
	     "rebuild-failed"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		assert_string_equal(error_cause_of(rows[i].text, true) ?: "",
				    rows[i].of_pools ?: "");
		assert_string_equal(error_cause_of(rows[i].text, false) ?: "",
				    rows[i].of_others ?: "");
	}
}

static void
a_code_counts_before_the_text(void **state)
{
	static const struct {
		uint32_t    fault_code;
		int32_t     daos_status;
		const char *text, *cause;
	} rows[] = {
	    {609, 0, "reworded", "label-in-use"},
	    {0, -1007, "reworded", "no-space"},
	    {506, 0, "reworded", UNREACHABLE},
	    {611, 0, "reworded", "unavailable"},
	    {0, -1007, "unable to find pool service with label \"a\"", "no-space"},
	    {0, -1003, "invalid entry \"DER_NOSPACE(-1007): \"", NULL},
	    /* The causes of earlier releases. */
	    {0, -1007, "pool tank rebuild failed: DER_NOSPACE(-1007): full", "rebuild-failed"},
	    {510, 0, "timed out (last failure: system: code = 402 description = \"\")",
	     "pool-busy"},
	    {510, 0, "timed out: the management service has no quorum", "no-quorum"},
	    {506, 0, "refused: the management service has no quorum", "no-quorum"},
	    {606, 0, "the space is not known while rank 2 is down", WAITING},
	    /* A request that has timed out may have acted, whatever its last attempt met. */
	    {510, 0, "timed out (last failure: client: code = 506 description = \"\")",
	     "timed-out"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		assert_string_equal(error_cause_of_coded(rows[i].fault_code, rows[i].daos_status,
							 rows[i].text, true)
					?: "",
				    rows[i].cause ?: "");
}

static void
different_causes_have_none_in_common(void **state)
{
	struct error_causes causes = {0};

	error_causes_add(&causes, "no-space");
	error_causes_add(&causes, "no-space");
	assert_string_equal(causes.common, "no-space");
	error_causes_add(&causes, NULL);
	error_causes_add(&causes, "no-space");
	assert_null(causes.common);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(each_text_has_its_cause),
	    cmocka_unit_test(a_code_counts_before_the_text),
	    cmocka_unit_test(different_causes_have_none_in_common),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
