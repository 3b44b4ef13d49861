/* How long the server waits for the helper. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "pbin/messages.h"
#include "pbin/pbin.h"
#include "storage/ops.h"

static uint64_t timeout_ms;

int __wrap_pbin_call(const struct pbin_opts *o, const char *method,
		     const struct pbin_message *req_type, const void *req,
		     const struct pbin_message *resp_type, void *resp, struct fault *f);

int
__wrap_pbin_call(const struct pbin_opts *o, const char *method, const struct pbin_message *req_type,
		 const void *req, const struct pbin_message *resp_type, void *resp, struct fault *f)
{
	timeout_ms = o->timeout_ms;
	return 0;
}

static uint64_t
limit_of(const char *method)
{
	struct pbin_nothing req = {0}, resp;

	assert_int_equal(stor_ops_system.helper(&stor_ops_system, PBIN_FIRMWARE_HELPER, method,
						&PBIN_NOTHING, &req, &PBIN_NOTHING, &resp, NULL),
			 0);
	return timeout_ms;
}

static void
only_a_firmware_update_has_no_time_limit(void **state)
{
	assert_true(limit_of(PBIN_NVME_FIRMWARE_UPDATE) == PBIN_NO_TIMEOUT);
	assert_true(limit_of(PBIN_SCM_FIRMWARE_UPDATE) == PBIN_NO_TIMEOUT);
	assert_true(limit_of(PBIN_NVME_FIRMWARE_QUERY) < PBIN_NO_TIMEOUT);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_a_firmware_update_has_no_time_limit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
