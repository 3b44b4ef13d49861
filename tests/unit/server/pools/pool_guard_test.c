/* What each kind of reservation forbids, on a real replica. Rank 1 is the reserved one. */
#include "server/pools/pool_guard.h"

#include "sys_db_fixture.h"
#include "system/attr_message.h"
#include "system/reservation.h"

#define HOST     "10.0.0.2:10001"
#define POOL     "11111111-0000-4000-8000-0000000000aa"
#define KIND(k)  ADMIN__RESERVATION__KIND__##k
#define PHASE(p) ADMIN__RESERVATION__PHASE__##p

static void
reserve(Admin__Reservation__Kind kind, Admin__Reservation__Phase phase, bool degrade)
{
	Admin__Reservation     msg  = ADMIN__RESERVATION__INIT;
	_cleanup_(freep) char *text = NULL;

	msg.name    = (char *)HOST;
	msg.ranks   = (char *)"1";
	msg.kind    = kind;
	msg.phase   = phase;
	msg.degrade = degrade;
	msg.end_ms  = 1800000000500;
	text        = sys_attr_from_message(&msg.base);
	set_attr(SYS_ATTR_RESERVATION HOST, text);
}

static int
setup(void **state)
{
	(void)set_up_db(state);
	set_attr(SYS_ATTR_FABRIC_PROVIDERS, "ofi+tcp");
	(void)await(
	    sys_db_join(x.db,
			&(struct sys_join_req){.rank = 1,
					       .uuid = "11111111-0000-4000-8000-000000000001",
					       .addr = HOST,
					       .uri  = "ofi+tcp://10.0.0.2:20000",
					       .fault_domain = "/host2"},
			1, on_joined, NULL));
	assert_non_null(sys_db_member(x.db, 1));
	return 0;
}

static void
a_pool_with_a_held_rank_that_is_down_is_not_destroyed(void **state)
{
	struct sys_pool        with    = {.uuid = {POOL}, .ranks = (char *)"[0-1]"};
	struct sys_pool        without = {.uuid = {POOL}, .ranks = (char *)"0"};
	struct sys_rank_result stopped = {.rank = 1, .state = SYS_MEMBER_STOPPED};
	struct fault           f       = FAULT_INIT;

	reserve(KIND(MAINTENANCE), PHASE(DOWN), false);
	assert_int_equal(srv_guard_destruction(x.db, &with, NULL), 0);
	assert_int_equal(await(sys_db_update_members(x.db, &stopped, 1, false, on_done, NULL)), 0);
	assert_int_equal(srv_guard_destruction(x.db, &with, &f), -EINVAL);
	assert_non_null(strstr(f.description, "dmg system maintenance exit " HOST));
	assert_non_null(strstr(f.description,
			       "try again when the maintenance of " HOST
			       " has ended; it is planned until 2027-01-15T08:00:00Z."));
	assert_int_equal(srv_guard_destruction(x.db, &without, NULL), 0);
	set_attr(SYS_ATTR_POOL_POLICY POOL, "0803"); /* it was extended to the rank */
	assert_int_equal(srv_guard_destruction(x.db, &without, NULL), -EINVAL);
	reserve(KIND(MAINTENANCE), PHASE(DOWN), true);
	assert_int_equal(srv_guard_destruction(x.db, &with, NULL), 0);
}

static void
a_held_rank_is_absent_while_it_is_down(void **state)
{
	_cleanup_(rank_set_fini) struct rank_set absent  = RANK_SET_INIT;
	struct sys_rank_result                   stopped = {.rank = 1, .state = SYS_MEMBER_STOPPED};

	reserve(KIND(MAINTENANCE), PHASE(DOWN), false);
	assert_int_equal(sys_db_awaited_ranks(x.db, &absent), 0);
	assert_true(rank_set_empty(&absent));
	assert_int_equal(await(sys_db_update_members(x.db, &stopped, 1, false, on_done, NULL)), 0);
	assert_int_equal(sys_db_awaited_ranks(x.db, &absent), 0);
	assert_true(rank_set_has(&absent, 1));
}

static void
an_overridden_self_heal_cannot_be_set(void **state)
{
	struct fault f = FAULT_INIT;

	assert_int_equal(srv_guard_self_heal(x.db, &(struct uuid){POOL}, NULL), 0);
	set_attr(SYS_ATTR_POOL_POLICY POOL, "0803");
	assert_int_equal(srv_guard_self_heal(x.db, &(struct uuid){POOL}, &f), -EINVAL);
	assert_non_null(strstr(f.description, "dmg system health"));
	set_attr(SYS_ATTR_POOL_POLICY POOL, "");
	assert_int_equal(srv_guard_self_heal(x.db, &(struct uuid){POOL}, NULL), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, tear_down_db)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    TEST(a_pool_with_a_held_rank_that_is_down_is_not_destroyed),
	    TEST(a_held_rank_is_absent_while_it_is_down),
	    TEST(an_overridden_self_heal_cannot_be_set),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
