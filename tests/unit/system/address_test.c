/* The rules for moving a host's ranks to another address. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "system/address.h"

#define OLD "10.0.0.1:10001"
#define NEW "10.0.0.9:10001"

static const struct sys_move rank0_moves = {
    .from = {.address = OLD, .contact = SYS_CONTACT_REFUSED},
    .to   = {.address = NEW, .contact = SYS_CONTACT_ANSWERED, .n_engines = 1},
};

static int
check(const struct sys_member *m, const struct sys_move *move)
{
	return sys_move_check(&(struct sys_members){.v = &m, .n = 1}, move, NULL);
}

static void
silent_host_keeps_joined_ranks(void **state)
{
	struct sys_member m    = {.addr = OLD, .state = SYS_MEMBER_EXCLUDED};
	struct sys_move   move = rank0_moves;

	move.from.contact = SYS_CONTACT_NONE;
	assert_int_equal(check(&m, &move), 1);
	m.state = SYS_MEMBER_JOINED;
	assert_int_equal(check(&m, &move), -EPERM);
	move.force = true;
	assert_int_equal(check(&m, &move), 1);
	m.last_update_ns = move.asked_ns + 1; /* it joined during the probe */
	assert_int_equal(check(&m, &move), -EPERM);
}

static void
new_host_must_have_a_rank_of_the_old(void **state)
{
	struct sys_member m = {.rank = 1, .addr = OLD, .state = SYS_MEMBER_STOPPED};

	assert_int_equal(check(&m, &rank0_moves), -ENOENT);
}

static void
next_owner_of_the_old_address_keeps_its_ranks(void **state)
{
	struct sys_member m    = {.rank = 1, .addr = OLD};
	struct sys_move   move = rank0_moves;

	assert_true(sys_move_includes(&move, &m));
	move.from.n_engines       = 1;
	move.from.engines[0].rank = 1;
	assert_false(sys_move_includes(&move, &m));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(silent_host_keeps_joined_ranks),
	    cmocka_unit_test(new_host_must_have_a_rank_of_the_old),
	    cmocka_unit_test(next_owner_of_the_old_address_keeps_its_ranks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
