/* No limit of maintenance may end before the engines can have acted, whatever the site has set. */
#include "server/absence/times.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "config/config.h"

/* The second of two engines has the setting. */
static struct avail_times
times_with(uint32_t crt_timeout, const char *variable)
{
	char              text[64];
	char             *list[]     = {text};
	struct cfg_engine engines[2] = {0};
	struct cfg_server cfg        = {.engines = engines, .n_engines = 2};

	(void)snprintf(text, sizeof(text), "%s", variable);
	cfg.fabric.crt_timeout = crt_timeout;
	engines[1].env_vars    = (struct cfg_list){.v = list, .n = 1};
	return avail_times_of(&cfg);
}

static void
unset_and_unreadable_settings_are_the_defaults(void **state)
{
	struct avail_times defaults = avail_times_of(NULL);
	struct avail_times t        = times_with(0, "SWIM_SUSPECT_TIMEOUT=long");

	assert_memory_equal(&t, &defaults, sizeof(t));
	assert_int_equal(t.rpc_ms, 60000);
	assert_int_equal(t.change_ms, 120000);
}

static void
limits_outlast_the_rpc_timeout(void **state)
{
	struct avail_times t = times_with(300, "OTHER=1");

	assert_true(t.change_ms > 300000);
	assert_true(t.converge_ms > 300000);
	assert_true(t.evict_ms > 300000 + t.event_delay_ms);
}

static void
limits_outlast_the_suspicion_and_the_event_delay(void **state)
{
	assert_true(times_with(0, "SWIM_SUSPECT_TIMEOUT=2880000").detect_ms > 2880000);
	assert_true(times_with(0, "SWIM_PROTOCOL_PERIOD_LEN=30000").detect_ms > 4 * 30000ULL);
	assert_true(times_with(0, "CRT_EVENT_DELAY=200").queue_ms > 200000);
	assert_true(times_with(0, "CRT_EVENT_DELAY=200").evict_ms > 260000);
}

static void
fast_settings_do_not_shorten_the_limits(void **state)
{
	assert_int_equal(times_with(10, "OTHER=1").change_ms, avail_times_of(NULL).change_ms);
}

static void
limits_cover_old_and_new_settings(void **state)
{
	struct avail_times slow   = times_with(300, "SWIM_SUSPECT_TIMEOUT=90000");
	struct avail_times late   = times_with(0, "CRT_EVENT_DELAY=40");
	struct avail_times both   = avail_times_for_both(slow, late);
	struct avail_times turned = avail_times_for_both(late, slow);

	assert_memory_equal(&both, &turned, sizeof(both));
	assert_int_equal(both.rpc_ms, 300000);
	assert_int_equal(both.death_ms, slow.death_ms);
	assert_int_equal(both.queue_ms, late.queue_ms);
	assert_int_equal(both.event_delay_ms, 10000);
	both = avail_times_for_both(slow, slow);
	assert_memory_equal(&both, &slow, sizeof(both));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(limits_cover_old_and_new_settings),
	    cmocka_unit_test(unset_and_unreadable_settings_are_the_defaults),
	    cmocka_unit_test(limits_outlast_the_rpc_timeout),
	    cmocka_unit_test(limits_outlast_the_suspicion_and_the_event_delay),
	    cmocka_unit_test(fast_settings_do_not_shorten_the_limits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
