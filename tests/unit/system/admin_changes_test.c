/* Stamps of an administrator's changes, and what a snapshot tells about a change that it lacks. */
#include "system/admin_changes.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "system/state_private.h"

#define TICK_NS 65521ULL /* stamps of such times need no rounding */

static uint64_t
apply(struct sys_state *s, const char *action, uint64_t ticks, bool is_first_of_leader)
{
	Sysdb__Command cmd = SYSDB__COMMAND__INIT;

	cmd.action  = (char *)(uintptr_t)action;
	cmd.time_ns = ticks * TICK_NS;
	(void)sys_command_stamp(&cmd, s, is_first_of_leader);
	sys_state_note_command(s, &cmd);
	return sys_command_admin_ns(&cmd) / TICK_NS;
}

static void
stamps_rise_whatever_the_clock_says(void **state)
{
	_cleanup_(sys_state_fini) struct sys_state s;

	assert_int_equal(sys_state_init(&s), 0);
	assert_int_equal(apply(&s, "add pool", 100, true), 100);
	assert_int_equal(apply(&s, "join members", 200, false), 0);
	assert_int_equal(apply(&s, "remove pool", 50, false), 101);
	assert_int_equal(s.admin_ns, 101 * TICK_NS);
}

static bool
is_stamped(const struct sys_state *s, Sysdb__Op op)
{
	Sysdb__Command cmd = SYSDB__COMMAND__INIT;
	Sysdb__Op     *ops = &op;

	cmd.ops   = &ops;
	cmd.n_ops = 1;
	return sys_command_stamp(&cmd, s, false);
}

static void
new_ranks_and_maintenance_count_but_a_power_failure_does_not(void **state)
{
	_cleanup_(sys_state_fini) struct sys_state s;
	Sysdb__Member                              member = SYSDB__MEMBER__INIT;
	Sysdb__Attr                                attr   = SYSDB__ATTR__INIT;
	Sysdb__Op set = {.op_case = SYSDB__OP__OP_SET_ATTR, .set_attr = &attr};

	assert_int_equal(sys_state_init(&s), 0);
	assert_true(is_stamped(
	    &s, (Sysdb__Op){.op_case = SYSDB__OP__OP_PUT_MEMBER, .put_member = &member}));
	attr.key = (char *)"mgmt.reservation.10.0.0.1:10001";
	assert_true(is_stamped(&s, set));
	attr.key = (char *)"mgmt.reservation.power_on";
	assert_false(is_stamped(&s, set));
}

static void
a_snapshot_shows_that_a_leader_began_without_a_change(void **state)
{
	_cleanup_(sys_state_fini) struct sys_state s, loaded = {0};
	_cleanup_(freep) void                     *snapshot = NULL;
	size_t                                     len;

	assert_int_equal(sys_state_init(&s), 0);
	(void)apply(&s, "add pool", 100, true);
	(void)apply(&s, "add pool", 110, false);
	for (uint64_t ticks = 200; ticks < 5000; ticks++)
		(void)apply(&s, "add pool", ticks, ticks == 200);
	assert_int_equal(sys_snapshot_pack(&s, &snapshot, &len), 0);
	assert_int_equal(sys_snapshot_unpack(snapshot, len, &loaded, NULL), 0);
	assert_true(sys_state_lacks_change(&loaded, 120 * TICK_NS));
	assert_true(sys_state_lacks_change(&loaded, 5000 * TICK_NS));
	for (uint64_t *kept = (uint64_t[]){100, 110, 200, 300, 4999, 0}; *kept != 0; kept++)
		assert_false(sys_state_lacks_change(&loaded, *kept * TICK_NS));
	assert_false(sys_state_lacks_change(&loaded, 0));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(stamps_rise_whatever_the_clock_says),
	    cmocka_unit_test(new_ranks_and_maintenance_count_but_a_power_failure_does_not),
	    cmocka_unit_test(a_snapshot_shows_that_a_leader_began_without_a_change),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
