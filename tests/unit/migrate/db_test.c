/* Errors about the files of a database directory. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include "migrate/migrate_private.h"

#include <cmocka.h>

static void
only_a_file_that_was_read_is_attributed_to_upstream(void **state)
{
	struct fault f = FAULT_INIT;

	assert_int_equal(mig_file_fault(&f, -EIO, "/x/daos_system.db"), -EIO);
	assert_string_equal(f.description,
			    "system database file /x/daos_system.db: Input/output error");
	(void)fault_plain(&f, -EPROTO, "the file is empty");
	assert_int_equal(mig_file_fault(&f, -EPROTO, "/x/daos_system.db"), -EPROTO);
	assert_non_null(strstr(f.description, "upstream's"));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_a_file_that_was_read_is_attributed_to_upstream),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
