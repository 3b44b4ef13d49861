/* Times and ages as people type them. */
#include "common/time_parse.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define NOW_MS 1769864400000ULL /* 2026-01-31T13:00:00Z */

static void
test_accepted(void **state)
{
	static const struct {
		const char *text;
		uint64_t    ms;
	} rows[] = {
	    {"90s", NOW_MS - 90000},
	    {"1h30m", NOW_MS - 5400000},
	    {"999999999w", 0},
	    {"2026-01-31T13:00:00Z", NOW_MS},
	    {"2026-01-31T13:00:00.250999Z", NOW_MS + 250},
	    {"2026-01-31T15:00:00+02:00", NOW_MS},
	    {"2026-01-31T12:00:00-0100", NOW_MS},
	    {"2026-01-31 14:00", NOW_MS},
	    {"2026-01-31", NOW_MS - 14 * 3600000ULL},
	};

	assert_int_equal(setenv("TZ", "CET-1", 1), 0);
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		uint64_t ms = 1;

		if (time_parse(rows[i].text, NOW_MS, &ms) != 0 || ms != rows[i].ms)
			fail_msg("%s", rows[i].text);
	}
}

static void
test_refused(void **state)
{
	static const char *const texts[] = {
	    "",           "5",           "h",
	    "-1h",        "1y",          "1h5",
	    "2026-02-30", "2026-01-31T", "2026-01-31 25:00",
	    "01/02/2026", "26-01-31",    "2026-01-31 10:00 tomorrow"};
	uint64_t ms;

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
		if (time_parse(texts[i], NOW_MS, &ms) != -EINVAL)
			fail_msg("%s", texts[i]);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_accepted),
	    cmocka_unit_test(test_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
