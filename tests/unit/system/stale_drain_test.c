/* A restore does not continue the drain or removal of a host, which may have been undone since the backup. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "system/attr_message.h"
#include "system/reservation.h"
#include "system/stale_state_private.h"

#define KEY SYS_ATTR_RESERVATION "10.0.0.3:10001"

static void
a_drain_is_forgotten(void **state)
{
	Admin__Reservation     msg  = ADMIN__RESERVATION__INIT;
	_cleanup_(freep) char *text = NULL;
	struct sys_state       empty;
	struct sys_txn         before, restored;

	msg.phase = ADMIN__RESERVATION__PHASE__DRAINED;
	text      = sys_attr_from_message(&msg.base);
	assert_int_equal(sys_state_init(&empty), 0);
	assert_int_equal(sys_txn_begin(&before, &empty, 0, "test"), 0);
	assert_int_equal(sys_txn_set_attr(&before, KEY, text), 0);
	for (int is_backup = 0; is_backup <= 1; is_backup++) {
		struct sys_stale_env env = {.is_backup = is_backup};

		assert_int_equal(sys_txn_begin(&restored, &before.scratch, 0, "seed"), 0);
		assert_int_equal(sys_stale_state_secure(&restored, &before.scratch, &env), 0);
		assert_int_equal(sys_state_attr(&restored.scratch, KEY) == NULL, is_backup);
		sys_txn_end(&restored);
	}
	sys_txn_end(&before);
	sys_state_fini(&empty);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(a_drain_is_forgotten)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
