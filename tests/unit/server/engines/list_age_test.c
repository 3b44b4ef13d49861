/* The lists that a monitor causes, in simulated time. */
#include "server/engines/list_age.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define START_MS  1000ULL
#define PROBE_MS  10000ULL
#define MINUTE_MS 60000ULL

static unsigned
count_lists(struct srv_list_age *age, uint64_t from_ms, uint64_t period_ms)
{
	unsigned n = 0;

	for (uint64_t now = from_ms + PROBE_MS; now <= from_ms + period_ms; now += PROBE_MS) {
		if (!srv_list_is_due(age, now, true))
			continue;
		age->listed_ms = now;
		n++;
	}
	return n;
}

static void
an_idle_engine_lists_once_in_five_minutes(void **state)
{
	struct srv_list_age age = {0};

	assert_true(srv_list_is_due(&age, START_MS, true));
	age.listed_ms = START_MS;
	assert_true(srv_list_is_due(&age, START_MS, false));
	assert_int_equal(count_lists(&age, START_MS, 60 * MINUTE_MS), 12);
}

static void
a_change_is_followed_until_it_is_a_minute_old(void **state)
{
	struct srv_list_age age = {.listed_ms = START_MS, .changed_ms = START_MS};

	assert_true(srv_list_is_due(&age, 3 * MINUTE_MS, true)); /* also if nobody has looked */
	assert_int_equal(count_lists(&age, START_MS, 4 * MINUTE_MS), 6);
}

static void
no_list_meets_the_led_of_a_drive_that_has_just_failed(void **state)
{
	struct srv_list_age age = {.changed_ms = START_MS, .failed_ms = START_MS};

	assert_false(srv_list_is_due(&age, START_MS + 1, false));
	assert_true(srv_list_is_due(&age, START_MS + PROBE_MS, true));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(an_idle_engine_lists_once_in_five_minutes),
	    cmocka_unit_test(a_change_is_followed_until_it_is_a_minute_old),
	    cmocka_unit_test(no_list_meets_the_led_of_a_drive_that_has_just_failed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
