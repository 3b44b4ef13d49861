/* The texts are spelt out, because servers of upstream and of earlier releases send them so. */
#include "common/error_cause.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/str.h"

#define WAITING "pool-waiting-for-host"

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
	    cmocka_unit_test(different_causes_have_none_in_common),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
