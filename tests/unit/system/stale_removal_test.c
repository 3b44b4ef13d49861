/* A restore does not finish the removal of a host, which may have been undone since the backup. */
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
a_removal_waits_for_its_command(void **state)
{
	Admin__Reservation     msg  = ADMIN__RESERVATION__INIT, *after;
	_cleanup_(freep) char *text = NULL;
	struct sys_state       empty;
	struct sys_txn         before, restored;

	msg.kind  = ADMIN__RESERVATION__KIND__REMOVAL;
	msg.state = ADMIN__RESERVATION__STATE__REMOVING;
	msg.drive = true;
	text      = sys_attr_from_message(&msg.base);
	assert_int_equal(sys_state_init(&empty), 0);
	assert_int_equal(sys_txn_begin(&before, &empty, 0, "test"), 0);
	assert_int_equal(sys_txn_set_attr(&before, KEY, text), 0);
	assert_int_equal(sys_txn_begin(&restored, &before.scratch, 0, "seed"), 0);
	assert_int_equal(
	    sys_stale_state_secure(&restored, &before.scratch, &(struct sys_stale_env){0}), 0);

	after = (Admin__Reservation *)sys_attr_to_message(&admin__reservation__descriptor,
							  sys_state_attr(&restored.scratch, KEY));
	assert_false(after->drive);
	assert_int_equal(after->state, ADMIN__RESERVATION__STATE__RESERVED);
	admin__reservation__free_unpacked(after, NULL);
	sys_txn_end(&restored);
	sys_txn_end(&before);
	sys_state_fini(&empty);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(a_removal_waits_for_its_command)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
