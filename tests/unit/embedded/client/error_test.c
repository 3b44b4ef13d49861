#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "client/client_private.h"

static void
a_refusal_has_words_a_status_and_an_errno(void **state)
{
	struct daos_kv_error e = {.status = 7};

	assert_int_equal(dae_refused(&e, -DER_NOSPACE, "pool %s", "tank"), -ENOSPC);
	assert_int_equal(e.status, -1007);
	assert_string_equal(e.text, "pool tank: DER_NOSPACE(-1007): storage target is full");
	assert_int_equal(dae_refused(NULL, -DER_NO_PERM, "x"), -EACCES);
	assert_int_equal(dae_refused(&e, -DER_DOS, "x"), -EIO);
	assert_int_equal(dae_refused(&e, -99, "x"), -EIO);
}

static void
other_errors_have_no_status(void **state)
{
	struct daos_kv_error e = {.status = 7};

	assert_int_equal(dae_error(&e, -ENOMEM, "%d bytes", 5), -ENOMEM);
	assert_int_equal(e.status, 0);
	assert_string_equal(e.text, "5 bytes");
	assert_int_equal(dae_error(NULL, -EIO, "x"), -EIO);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_refusal_has_words_a_status_and_an_errno),
	    cmocka_unit_test(other_errors_have_no_status),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
