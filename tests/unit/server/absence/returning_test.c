/* A reservation, and with it `maintenance exit`, lasts until its pools have their own self_heal. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "server/absence/machine_private.h"

#define RESTORE_MS 1000

static bool
ends_beside_a_waiting_pool(bool is_settling, uint64_t now_ms)
{
	Admin__SavedPoolPolicy   saved  = ADMIN__SAVED_POOL_POLICY__INIT;
	struct avail_stored_pool stored = {.saved = &saved};
	struct avail_pool        pool = {.stored = &stored, .has_quorum = true, .must_wait = true};
	struct avail machine = {.pools = {.v = &pool, .n = 1}, .absences.is_settling = is_settling};
	struct avail_input    in       = {.now_ms = now_ms, .times.restore_ms = RESTORE_MS};
	struct avail_progress progress = {0};
	struct avail_item     item     = {.progress = &progress};

	avail_in_restoring(&(struct avail_step){.a = &machine, .in = &in}, &item);
	return item.dropped;
}

static void
restoring_outlasts_the_spread_of_a_return(void **state)
{
	assert_false(ends_beside_a_waiting_pool(true, 0));
	assert_true(ends_beside_a_waiting_pool(true, RESTORE_MS));
	assert_true(ends_beside_a_waiting_pool(false, 0));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(restoring_outlasts_the_spread_of_a_return),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
