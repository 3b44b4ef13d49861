/* What counts as a hung loop, and how long a recovery waits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "server/daemon/recovery.h"
#include "server/daemon/watchdog.h"

static void
a_blocked_or_spinning_loop_is_hung(void **state)
{
	assert_int_equal(srv_watchdog_hung_ms('S', 0), SRV_WATCHDOG_BEAT_MS);
	assert_int_equal(srv_watchdog_hung_ms('R', 990), 990);
}

static void
a_loop_that_waits_for_processor_disk_or_debugger_is_not(void **state)
{
	assert_int_equal(srv_watchdog_hung_ms('R', 0), 0);
	assert_int_equal(srv_watchdog_hung_ms('D', 0), 0);
	assert_int_equal(srv_watchdog_hung_ms('t', 0), 0);
}

static void
a_paused_machine_counts_for_one_period(void **state)
{
	assert_int_equal(srv_watchdog_hung_ms('R', 3600000), SRV_WATCHDOG_BEAT_MS);
}

static void
the_delay_doubles_up_to_its_limit(void **state)
{
	static const uint32_t delays_s[] = {0, 1, 2, 4, 8, 16, 30, 30};

	for (uint32_t i = 0; i < ARRAY_SIZE(delays_s); i++)
		assert_int_equal(srv_recovery_delay_s(i), delays_s[i]);
	assert_int_equal(srv_recovery_delay_s(UINT32_MAX), 30);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_blocked_or_spinning_loop_is_hung),
	    cmocka_unit_test(a_loop_that_waits_for_processor_disk_or_debugger_is_not),
	    cmocka_unit_test(a_paused_machine_counts_for_one_period),
	    cmocka_unit_test(the_delay_doubles_up_to_its_limit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
