/* Properties that the server computes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/sysprop.h"
#include "common/version.h"
#include "server/db/db_private.h"

static void
test_computed_properties(void **state)
{
	struct cfg_server cfg = {.name = (char *)(uintptr_t) "another"};
	struct srv_db     s   = {.cfg = &cfg};

	assert_string_equal(srv_system_property(&s, sysprop_find("daos_system")), "another");
	assert_string_equal(srv_system_property(&s, sysprop_find("daos_version")), DAOS_VERSION);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_computed_properties),
	};

	return cmocka_run_group_tests_name("properties", tests, NULL, NULL);
}
