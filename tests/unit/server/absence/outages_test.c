/* When a pool with rd_fac:1 stops waiting for failed, late and silent hosts. Virtual time. */
#include "server/absence/machine.h"

#include "common/engine_faults.h"
#include "members.h"
#include "rpc/message.h"

#define RANKS    6 /* one on each host; the pool has all */
#define OWN      (AVAIL_HEAL_EXCLUDE | AVAIL_HEAL_REBUILD)
#define FOLLOW_S 300
#define SLACK_S  15
#define NEVER    3600

static struct fixture {
	unsigned                 now_s;
	struct avail            *machine;
	struct sys_member        members[RANKS];
	const struct sys_member *list[RANKS];
	bool                     is_silent[RANKS];
	uint32_t                 service[3];
	uint32_t                 self_heal;
	bool                     is_saved;
	Admin__SavedPoolPolicy   saved;
	Admin__Reservation      *reservation;
	enum sys_pool_exclusion  exclusion;
	size_t                   n_started;
	uint32_t returning; /* if not 0, it is taken back before its rebuild has ended */
	uint32_t absent_faults;
} f;

static bool
runs(uint32_t rank)
{
	return f.members[rank].state == SYS_MEMBER_JOINED;
}

static void
answer(const struct avail_request *request)
{
	struct avail_pool_map map = {.rd_fac = 1, .self_heal = f.self_heal};

	if (request->kind == AVAIL_POLL || request->kind == AVAIL_POLL_MAP) {
		poll_members(f.machine, f.list, RANKS,
			     (struct sys_engine_view){.absent_faults = f.absent_faults},
			     f.is_silent, f.now_s * 1000ULL);
	} else if (request->kind == AVAIL_POOL_QUERY) {
		assert_int_equal(rank_set_add_range(&map.used, 0, RANKS - 1), 0);
		map.degraded = f.returning != 0;
		if (map.degraded)
			assert_int_equal(rank_set_add(&map.returning, f.returning), 0);
		avail_pool_queried(f.machine, &request->pool, &map, f.now_s * 1000ULL);
	} else if (request->kind == AVAIL_RANKS_START) {
		f.n_started += rank_set_count(&request->ranks);
		avail_ranks_changed(f.machine, request->id, NULL, &request->ranks);
	} else if (request->kind != AVAIL_RANKS_EXAMINE) {
		if (request->kind == AVAIL_POOL_SET_POLICY)
			f.self_heal = request->self_heal;
		avail_pool_changed(f.machine, &request->pool, NULL, f.now_s * 1000ULL);
	}
}

static void
store_reservation(const Admin__Reservation *msg)
{
	if (f.reservation != NULL)
		admin__reservation__free_unpacked(f.reservation, NULL);
	f.reservation = msg != NULL ? rpc_message_copy(&msg->base) : NULL;
}

static void
step(void)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table   = {0};
	_cleanup_(avail_actions_fini) struct avail_actions       actions = {0};
	struct avail_stored_pool pool = {{"tank"}, "tank", f.service, ARRAY_SIZE(f.service)};
	struct avail_input       in   = {.members           = {f.list, RANKS},
					 .table             = &table,
					 .pools             = &pool,
					 .n_pools           = 1,
					 .exclusion         = f.exclusion,
					 .pools_may_exclude = true,
					 .power_on_wait_ms  = 1800000,
					 .times             = avail_times_of(NULL)};

	in.now_ms = in.wall_ms = ++f.now_s * 1000ULL;
	pool.saved             = f.is_saved ? &f.saved : NULL;
	if (f.reservation != NULL) {
		struct sys_reservation copy = {rpc_message_copy(&f.reservation->base)};

		assert_int_equal(rank_set_parse(&copy.ranks, f.reservation->ranks, NULL), 0);
		assert_int_equal(vec_push(&table.list, copy), 0);
	}
	assert_int_equal(avail_step(f.machine, &in, &actions), 0);
	f.exclusion = actions.exclusion;
	vec_foreach (&actions.reservations, change)
		store_reservation(change->drop ? NULL : change->msg);
	vec_foreach (&actions.policies, change)
		f.is_saved = !change->drop;
	vec_foreach (&actions.requests, request)
		answer(request);
}

/* Runs until the pool may exclude ranks, or for limit_s. The pool asks 10 s after a change. */
static unsigned
waits_s(unsigned limit_s)
{
	for (unsigned s = 0; s < limit_s; s++) {
		step();
		if (s >= 10 && f.exclusion != SYS_POOL_EXCLUSION_PAUSED && f.self_heal == OWN &&
		    runs(f.service[0]) + runs(f.service[1]) + runs(f.service[2]) >= 2)
			return s;
	}
	return limit_s;
}

static void
lose(uint32_t rank)
{
	f.members[rank].state = SYS_MEMBER_EXCLUDED;
	avail_rank_reported(f.machine, rank);
}

static void
boot(uint32_t rank)
{
	f.members[rank].state       = SYS_MEMBER_JOINED;
	f.members[rank].incarnation = f.now_s;
}

static int
setup(void **state)
{
	f = (struct fixture){
	    .service = {0, 1, 2}, .self_heal = OWN, .saved = ADMIN__SAVED_POOL_POLICY__INIT};
	f.saved.self_heal = OWN;
	join_members(f.members, f.list, RANKS);
	assert_int_equal(avail_new(&f.machine), 0);
	return waits_s(NEVER) < SLACK_S ? 0 : -1;
}

static int
teardown(void **state)
{
	store_reservation(NULL);
	avail_free(f.machine);
	return 0;
}

static void
lose_two(uint32_t first)
{
	lose(first);
	lose(first + 1);
	assert_int_equal(waits_s(NEVER), NEVER);
}

static void
the_second_host_gets_five_minutes_and_is_not_started(void **state)
{
	lose_two(4);
	boot(4);
	assert_in_range(waits_s(NEVER), FOLLOW_S, FOLLOW_S + 2 * SLACK_S);
	assert_int_equal(f.n_started, 0);
}

static void
its_return_ends_the_wait(void **state)
{
	lose_two(4);
	boot(4);
	assert_int_equal(waits_s(120), 120);
	boot(5);
	assert_in_range(waits_s(NEVER), 0, SLACK_S);
}

static void
a_returning_rank_that_fails_again_counts_once(void **state)
{
	f.returning     = 4;
	f.absent_faults = ENGINE_FAULT_OVERLAPS;
	lose(4);
	assert_in_range(waits_s(NEVER), 0, SLACK_S);
}

static void
uncorrected_engines_wait_for_it(void **state)
{
	f.returning = 4;
	lose(4);
	assert_int_equal(waits_s(NEVER), NEVER);
}

static void
another_rank_that_fails_meanwhile_is_the_second(void **state)
{
	f.returning     = 4;
	f.absent_faults = ENGINE_FAULT_OVERLAPS;
	lose(5);
	assert_int_equal(waits_s(NEVER), NEVER);
}

static void
an_administrator_ends_the_wait(void **state)
{
	lose_two(4);
	boot(4);
	assert_int_equal(waits_s(60), 60);
	f.members[5].state = SYS_MEMBER_ADMIN_EXCLUDED;
	assert_in_range(waits_s(NEVER), 0, SLACK_S);
}

static void
each_return_leaves_the_others_that_time(void **state)
{
	lose(3);
	lose_two(4);
	boot(3);
	assert_int_equal(waits_s(FOLLOW_S - 20), FOLLOW_S - 20);
	boot(4);
	assert_in_range(waits_s(NEVER), FOLLOW_S, FOLLOW_S + 2 * SLACK_S);
}

static void
a_return_after_that_time_begins_another_wait(void **state)
{
	lose(3);
	lose_two(4);
	boot(3);
	assert_int_equal(waits_s(NEVER), NEVER);
	boot(4);
	assert_in_range(waits_s(NEVER), FOLLOW_S, FOLLOW_S + 2 * SLACK_S);
}

static void
a_pool_that_had_lost_its_quorum_waits_too(void **state)
{
	lose_two(1);
	boot(1);
	assert_in_range(waits_s(NEVER), FOLLOW_S, FOLLOW_S + 2 * SLACK_S);
}

static void
a_silent_server_counts_only_until_the_engines_would_know(void **state)
{
	unsigned death_s = (unsigned)(avail_times_of(NULL).death_ms / 1000);

	f.is_silent[3] = true;
	lose(5);
	assert_in_range(waits_s(NEVER), death_s, death_s + SLACK_S);
	lose(3);
	assert_int_equal(waits_s(NEVER), NEVER);
}

int
main(void)
{
#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
	    CASE(the_second_host_gets_five_minutes_and_is_not_started),
	    CASE(its_return_ends_the_wait),
	    CASE(a_returning_rank_that_fails_again_counts_once),
	    CASE(uncorrected_engines_wait_for_it),
	    CASE(another_rank_that_fails_meanwhile_is_the_second),
	    CASE(an_administrator_ends_the_wait),
	    CASE(each_return_leaves_the_others_that_time),
	    CASE(a_return_after_that_time_begins_another_wait),
	    CASE(a_pool_that_had_lost_its_quorum_waits_too),
	    CASE(a_silent_server_counts_only_until_the_engines_would_know),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
