/* Which hangs end a server that is to stop. */
#include "server/daemon/stall.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void
a_stop_that_goes_on_is_cut_short_only_by_hung_storage(void **state)
{
	assert_false(srv_stall_ends_stop(SRV_DISK_HOLDS_NOTHING, false));
	assert_false(srv_stall_ends_stop(SRV_DISK_HOLDS_ACCESSES, false));
	assert_true(srv_stall_ends_stop(SRV_DISK_HOLDS_STORAGE, false));
}

static void
a_stop_that_is_stuck_ends_unless_only_backups_hang(void **state)
{
	assert_false(srv_stall_ends_stop(SRV_DISK_HOLDS_NOTHING, true));
	assert_true(srv_stall_ends_stop(SRV_DISK_HOLDS_ACCESSES, true));
	assert_true(srv_stall_ends_stop(SRV_DISK_HOLDS_STORAGE, true));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_stop_that_goes_on_is_cut_short_only_by_hung_storage),
	    cmocka_unit_test(a_stop_that_is_stuck_ends_unless_only_backups_hang),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
