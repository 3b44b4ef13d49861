/* Reservations on a real replica. */
#include "system/reservation.h"

#include <stdio.h>

#include "common/str.h"
#include "sys_db_fixture.h"

#define RANKS 3

/* As release 0.3.0 stores it: host 10.0.0.2:10001 with rank 1 is in maintenance. */
#define STORED                                                                                     \
	"0a0e31302e302e302e323a31303030312201312a06726f6f7440613202697438e807"                     \
	"40d00f48ffffffffffffffffff01"

/* Release 0.6.0 adds that pool "p" used only targets 0-1 of that rank. */
#define STORED_WITH_TARGETS STORED "520f0a01701201311a0708011203302d31"

/* Release 0.9.0 adds that the hold has replaced a drain. */
#define STORED_AFTER_DRAIN STORED "c80101"

/* Release 0.9.0: a rolling restart of ranks 0-2 with a drain, and up to 20 hosts in a step. */
#define STORED_PLAN "0a0f726f6c6c696e675f7265737461727410042203302d325801b80101c00114"

static size_t n_decoded;

// NOLINTBEGIN(bugprone-reserved-identifier): the linker's names
ProtobufCMessage *__real_sys_attr_to_message(const ProtobufCMessageDescriptor *d, const char *text);
ProtobufCMessage *__wrap_sys_attr_to_message(const ProtobufCMessageDescriptor *d, const char *text);

ProtobufCMessage *
__wrap_sys_attr_to_message(const ProtobufCMessageDescriptor *d, const char *text)
{
	n_decoded++;
	return __real_sys_attr_to_message(d, text);
}
// NOLINTEND(bugprone-reserved-identifier)

static enum sys_join_result
join(uint32_t rank, uint64_t incarnation)
{
	char                uuid[40], addr[32], domain[16];
	struct sys_join_req req = {.rank         = rank,
				   .uuid         = uuid,
				   .addr         = addr,
				   .uri          = "ofi+tcp://10.0.0.1:20000",
				   .fault_domain = domain,
				   .incarnation  = incarnation};

	(void)snprintf(uuid, sizeof(uuid), "11111111-0000-4000-8000-00000000000%u", rank);
	(void)snprintf(addr, sizeof(addr), "10.0.0.%u:10001", rank + 1);
	(void)snprintf(domain, sizeof(domain), "/host%u", rank);
	assert_int_equal(await(sys_db_join(x.db, &req, 1, on_joined, NULL)), 0);
	return x.outcome.result;
}

static void
stop(uint32_t rank)
{
	struct sys_rank_result result = {.rank = rank, .state = SYS_MEMBER_STOPPED};

	assert_int_equal(await(sys_db_update_members(x.db, &result, 1, false, on_done, NULL)), 0);
}

static int
setup(void **state)
{
	(void)set_up_db(state);
	set_attr(SYS_ATTR_FABRIC_PROVIDERS, "ofi+tcp");
	for (uint32_t rank = 0; rank < RANKS; rank++)
		assert_int_equal(join(rank, 100 + rank), SYS_JOIN_ADDED);
	return 0;
}

static bool
is_protected(uint32_t rank)
{
	return sys_rank_state_is_protected(sys_db_rank_state(x.db, rank));
}

static void
a_stored_reservation_protects_its_ranks_across_their_restarts(void **state)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	struct sys_rank_result excluded = {.rank = 1, .state = SYS_MEMBER_EXCLUDED};

	assert_false(sys_db_healing_is_suspended(x.db));
	set_attr(SYS_ATTR_RESERVATION "10.0.0.2:10001", STORED);
	set_attr(SYS_ATTR_RESERVATION "damaged", "0a7f");
	assert_int_equal(sys_reservations_read(x.db, &table), 0);
	assert_int_equal(table.list.n, 1);
	assert_string_equal(table.list.v[0].msg->owner, "root@a");
	assert_int_equal(table.list.v[0].msg->end_ms, 2000);
	assert_true(sys_db_healing_is_suspended(x.db));
	assert_int_equal(join(1, 500), SYS_JOIN_REJOINED);
	assert_true(is_protected(1));
	assert_false(is_protected(2));
	assert_int_equal(await(sys_db_update_members(x.db, &excluded, 1, false, on_done, NULL)), 0);
	assert_int_equal(sys_db_member(x.db, 1)->state, SYS_MEMBER_EXCLUDED);
	assert_true(is_protected(1));
}

static void
a_stored_reservation_has_the_targets_that_were_in_use(void **state)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	const Admin__PoolRanks                                  *before;

	set_attr(SYS_ATTR_RESERVATION "10.0.0.2:10001", STORED_WITH_TARGETS);
	assert_int_equal(sys_reservations_read(x.db, &table), 0);
	assert_int_equal(table.list.n, 1);
	before = reservation_disabled_before(table.list.v[0].msg, "p");
	assert_string_equal(reservation_targets_before(before, 1), "0-1");
	assert_null(reservation_targets_before(before, 2));
}

static void
a_stored_plan_has_its_drain_and_its_number_of_hosts(void **state)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};

	set_attr(SYS_ATTR_RESERVATION SYS_RESERVATION_ROLLING_RESTART, STORED_PLAN);
	assert_int_equal(sys_reservations_read(x.db, &table), 0);
	assert_int_equal(table.list.n, 1);
	assert_true(reservation_is_plan(table.list.v[0].msg));
	assert_true(table.list.v[0].msg->drain);
	assert_int_equal(table.list.v[0].msg->max_hosts, 20);
	assert_int_equal(sys_db_rank_state(x.db, 1), SYS_RANK_IN_SERVICE);
}

static void
a_stored_hold_knows_that_it_replaced_a_drain(void **state)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};

	set_attr(SYS_ATTR_RESERVATION "10.0.0.2:10001", STORED_AFTER_DRAIN);
	assert_int_equal(sys_reservations_read(x.db, &table), 0);
	assert_int_equal(table.list.n, 1);
	assert_true(table.list.v[0].msg->was_drained);
	assert_false(reservation_is_drain(table.list.v[0].msg));
}

static void
reservations_are_decoded_once_for_all_ranks(void **state)
{
	set_attr(SYS_ATTR_RESERVATION "10.0.0.2:10001", STORED);
	n_decoded = 0;
	for (uint32_t rank = 0; rank < RANKS; rank++)
		assert_int_equal(is_protected(rank), rank == 1);
	assert_int_equal(n_decoded, 1);
	set_attr(SYS_ATTR_RESERVATION "10.0.0.2:10001", "");
	assert_false(is_protected(1));
}

static void
of_two_changes_on_the_same_view_only_the_first_is_stored(void **state)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table  = {0};
	Admin__Reservation                                       msg    = ADMIN__RESERVATION__INIT;
	const Admin__Reservation                                *put    = &msg;
	struct sys_reservation_change                            change = {.put = &put, .n_put = 1};

	msg.name = TEXT("first");
	assert_int_equal(sys_db_change_reservations(x.db, &change, on_done, NULL), 0);
	msg.name = TEXT("second");
	assert_int_equal(sys_db_change_reservations(x.db, &change, on_done, NULL), 0);
	while (x.err == 0)
		(void)loop_run_once(x.loop, true);
	assert_int_equal(x.err, -ESTALE);
	assert_int_equal(sys_reservations_read(x.db, &table), 0);
	assert_int_equal(table.list.n, 1);
	assert_non_null(sys_reservations_find(&table, "first"));
}

static void
a_stopped_system_protects_each_rank_until_it_is_back(void **state)
{
	stop(0);
	stop(1);
	assert_int_equal(await(sys_db_await_power_on(x.db, on_done, NULL)), 0);
	assert_false(sys_db_healing_is_suspended(x.db));
	stop(2);
	assert_int_equal(await(sys_db_await_power_on(x.db, on_done, NULL)), 0);
	assert_true(is_protected(0));
	assert_int_equal(join(0, 200), SYS_JOIN_REJOINED);
	stop(0);
	assert_false(is_protected(0));
	assert_int_equal(await(sys_db_admin_exclude(x.db, &(uint32_t){1}, 1, false, on_done, NULL)),
			 0);
	assert_false(is_protected(1));
	assert_true(is_protected(2));
}

static void
a_repeated_wait_keeps_a_late_rank_that_a_join_has_excluded(void **state)
{
	struct sys_rank_result excluded = {.rank = 2, .state = SYS_MEMBER_EXCLUDED};
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};

	assert_int_equal(await(sys_db_presume_outage(x.db, on_done, NULL)), 0);
	assert_int_equal(await(sys_db_update_members(x.db, &excluded, 1, false, on_done, NULL)), 0);
	assert_int_equal(await(sys_db_presume_outage(x.db, on_done, NULL)), 0);
	assert_int_equal(sys_reservations_read(x.db, &table), 0);
	assert_true(
	    rank_set_has(&sys_reservations_find(&table, SYS_RESERVATION_POWER_ON)->ranks, 2));
}

static void
removed_storage_cannot_join_again(void **state)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};

	set_attr(SYS_ATTR_RESERVATION "10.0.0.2:10001", STORED);
	assert_int_equal(sys_reservations_read(x.db, &table), 0);
	assert_int_equal(await(sys_db_remove_reserved(x.db, table.list.v, on_done, NULL)), -EPERM);
	assert_true(sys_db_healing_is_suspended(x.db));
	stop(1);
	assert_int_equal(await(sys_db_remove_reserved(x.db, table.list.v, on_done, NULL)), 0);
	assert_false(sys_db_healing_is_suspended(x.db));
	assert_int_equal(join(1, 500), SYS_JOIN_REFUSED);
	set_attr(SYS_ATTR_REMOVED "11111111-0000-4000-8000-000000000001", ""); /* other storage */
	assert_int_equal(join(1, 500), SYS_JOIN_REFUSED);
	assert_null(sys_db_member(x.db, 1));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, tear_down_db)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    TEST(a_stored_reservation_protects_its_ranks_across_their_restarts),
	    TEST(a_stored_reservation_has_the_targets_that_were_in_use),
	    TEST(a_stored_plan_has_its_drain_and_its_number_of_hosts),
	    TEST(a_stored_hold_knows_that_it_replaced_a_drain),
	    TEST(reservations_are_decoded_once_for_all_ranks),
	    TEST(of_two_changes_on_the_same_view_only_the_first_is_stored),
	    TEST(a_stopped_system_protects_each_rank_until_it_is_back),
	    TEST(a_repeated_wait_keeps_a_late_rank_that_a_join_has_excluded),
	    TEST(removed_storage_cannot_join_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
