/* Properties that the server computes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/sysprop.h"
#include "common/version.h"
#include "harness/release.h"
#include "server/db/db_private.h"

static const char *release;

const char *
har_harness_release(struct har_harness *h)
{
	return release;
}

static void
test_computed_properties(void **state)
{
	static const struct {
		const char *release, *reported;
	} rows[] = {{"2.8.2", "2.8.2"},
		    {"2.8.17", "2.8.17"},
		    {"2.9.100", DAOS_VERSION},
		    {"embedded", DAOS_VERSION},
		    {"", DAOS_VERSION}};
	struct cfg_server cfg = {.name = (char *)(uintptr_t) "another"};
	struct srv_db     s   = {.cfg = &cfg};

	assert_string_equal(srv_system_property(&s, sysprop_find("daos_system")), "another");
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		release = rows[i].release;
		assert_string_equal(srv_system_property(&s, sysprop_find("daos_version")),
				    rows[i].reported);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_computed_properties),
	};

	return cmocka_run_group_tests_name("properties", tests, NULL, NULL);
}
