/* A reservation waits for the pools that are being created on its ranks, and then judges them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "rpc/message.h"
#include "server/absence/machine.h"

#define BEGIN_MS 1800000000000ULL
#define STEP_MS  1000

/* Rank 0 is reserved, and rank 1 is not. */
static struct world {
	struct sys_member        members[2];
	const struct sys_member *member_list[2];
	struct sys_reservations  table;
	struct avail_stored_pool pool;
	struct avail_input       in;
	struct avail            *machine;
	Admin__Reservation      *msg;
	enum avail_verdict       verdict;
	unsigned                 n_questions, n_drains;
	bool                     is_busy; /* the pool is rebuilding */
	const char              *drain_error;
	bool                     has_lost_rank_1;
} w;

static struct rank_range     ranges[]      = {{0, 0}, {1, 1}};
static const struct rank_set reserved_rank = {&ranges[0], 1, 1}, other_rank = {&ranges[1], 1, 1};

static int
setup(void **state)
{
	Admin__Reservation     msg    = ADMIN__RESERVATION__INIT;
	struct sys_reservation stored = {0};

	w = (struct world){.in = {.now_ms  = STEP_MS,
				  .members = {w.member_list, 2},
				  .table   = &w.table,
				  .pools   = &w.pool,
				  .times   = avail_times_of(NULL)}};
	for (uint32_t rank = 0; rank < 2; rank++) {
		w.members[rank]     = (struct sys_member){.rank = rank, .state = SYS_MEMBER_JOINED};
		w.member_list[rank] = &w.members[rank];
	}
	msg.name     = TEXT("host");
	msg.state    = AVAIL_STATE(CHECKING);
	msg.drive    = true;
	msg.begin_ms = BEGIN_MS;
	w.msg = stored.msg = rpc_message_copy(&msg.base);
	return w.msg == NULL || rank_set_add(&stored.ranks, 0) < 0 ||
	       vec_push(&w.table.list, stored) < 0 || avail_new(&w.machine) < 0;
}

static int
teardown(void **state)
{
	avail_free(w.machine);
	sys_reservations_fini(&w.table);
	return 0;
}

static void
answer_query(const struct uuid *pool)
{
	struct avail_pool_map map = {.busy = w.is_busy, .version = w.is_busy ? 1 : 2};

	assert_int_equal(rank_set_add_range(&map.used, 0, w.has_lost_rank_1 ? 0 : 1), 0);
	avail_pool_queried(w.machine, pool, &map, w.in.now_ms);
}

/* Returns whether the reservation has left its state, or has failed, within that time. */
static bool
moves_within(uint64_t ms)
{
	Admin__Reservation__State before = w.msg->state;

	for (uint64_t end_ms = w.in.now_ms + ms; w.in.now_ms < end_ms; w.in.now_ms += STEP_MS) {
		_cleanup_(avail_actions_fini) struct avail_actions actions = {0};

		assert_int_equal(avail_step(w.machine, &w.in, &actions), 0);
		w.in.exclusion = actions.exclusion;
		vec_foreach (&actions.requests, request) {
			w.n_questions += request->kind == AVAIL_JUDGE;
			w.n_drains += request->kind == AVAIL_POOL_DRAIN;
			if (request->kind == AVAIL_POOL_QUERY)
				answer_query(&request->pool);
			else if (request->kind == AVAIL_POOL_DRAIN)
				avail_pool_changed(w.machine, &request->pool, w.drain_error,
						   w.in.now_ms);
			else if (request->kind == AVAIL_JUDGE)
				avail_judged(w.machine, request->id, w.verdict, "a reason",
					     w.in.now_ms);
			else if (request->kind <= AVAIL_POLL_MAP)
				avail_hosts_polled(w.machine, &w.in.members, NULL, 0, w.in.now_ms);
		}
		if (w.msg->state != before || !w.msg->drive)
			return true;
	}
	return false;
}

static void
a_hold_is_judged_after_a_creation_on_its_ranks(void **state)
{
	w.in.creating = reserved_rank;
	assert_false(moves_within(300000));
	assert_int_equal(w.n_questions, 0);
	w.in.creating = other_rank;
	assert_true(moves_within(10000));
	assert_int_equal(w.n_questions, 1);
	assert_int_equal(w.msg->state, AVAIL_STATE(FLUSHING));
}

static void
a_forced_hold_waits_only_briefly(void **state)
{
	w.msg->force  = true;
	w.in.creating = reserved_rank;
	assert_false(moves_within(20000));
	assert_true(moves_within(20000));
	assert_int_equal(w.msg->state, AVAIL_STATE(FLUSHING));
}

static void
a_drain_does_not_begin_if_a_new_pool_cannot_be_drained(void **state)
{
	w.msg->state  = AVAIL_STATE(RESERVED);
	w.msg->phase  = ADMIN__RESERVATION__PHASE__DRAINING;
	w.verdict     = AVAIL_REFUSE;
	w.in.creating = w.in.unfinished = reserved_rank;
	assert_false(moves_within(300000));
	w.in.creating = w.in.unfinished = other_rank;

	w.pool = (struct avail_stored_pool){
	    .name = "job", .extent = &reserved_rank, .new_until_wall_ms = BEGIN_MS + 1};
	w.in.n_pools = 1;
	assert_true(moves_within(10000));
	assert_int_equal(w.msg->state, AVAIL_STATE(RESERVED));
	assert_string_equal(w.msg->error, "the drain has not begun: a reason");
}

static void
a_drain_after_a_hold_is_judged_when_the_pool_has_its_own_policy(void **state)
{
	static const Admin__SavedPoolPolicy saved = ADMIN__SAVED_POOL_POLICY__INIT;

	w.msg->state = AVAIL_STATE(RESERVED);
	w.msg->phase = ADMIN__RESERVATION__PHASE__DRAINING;
	w.verdict    = AVAIL_REFUSE;
	w.pool       = (struct avail_stored_pool){.uuid = {"11111111-1111-4111-8111-111111111111"},
						  .name = "job",
						  .service_ranks     = &other_rank.v->lo,
						  .n_service_ranks   = 1,
						  .saved             = &saved,
						  .new_until_wall_ms = BEGIN_MS + 1};
	w.in.n_pools = 1;
	assert_false(moves_within(10000));
	assert_int_equal(w.n_questions, 0);

	w.pool.saved = NULL;
	w.verdict    = AVAIL_GO;
	assert_true(moves_within(10000));
	assert_int_equal(w.msg->state, AVAIL_STATE(DRAINING_POOLS));
}

static void
a_drain_waits_for_an_extension_and_its_rebuild(void **state)
{
	w.msg->state  = AVAIL_STATE(RESERVED);
	w.msg->phase  = ADMIN__RESERVATION__PHASE__DRAINING;
	w.pool        = (struct avail_stored_pool){.uuid = {"11111111-1111-4111-8111-111111111111"},
						   .name = "old",
						   .service_ranks   = &other_rank.v->lo,
						   .n_service_ranks = 1};
	w.in.n_pools  = 1;
	w.in.creating = reserved_rank;
	assert_false(moves_within(60000));
	w.in.creating = other_rank;
	w.is_busy     = true;
	w.drain_error = "DER_BUSY";
	assert_true(moves_within(10000));
	assert_int_equal(w.n_questions, 1);
	assert_int_equal(w.msg->state, AVAIL_STATE(DRAINING_POOLS));
	assert_false(moves_within(600000));
	assert_true(w.n_drains > 3);

	w.is_busy = false;
	assert_true(moves_within(60000));
	assert_string_equal(w.msg->error, "the drain has failed: pool old refuses it: DER_BUSY");
}

static void
begin_draining(void)
{
	w.msg->state = AVAIL_STATE(DRAINING_POOLS);
	w.msg->phase = ADMIN__RESERVATION__PHASE__DRAINING;
	w.pool       = (struct avail_stored_pool){.uuid = {"11111111-1111-4111-8111-111111111111"},
						  .name = "tank",
						  .service_ranks   = &other_rank.v->lo,
						  .n_service_ranks = 1};
	w.in.n_pools = 1;
	w.is_busy    = true;
	assert_false(moves_within(10000));
	assert_int_equal(w.n_drains, 1);
}

static void
a_drain_says_at_once_that_its_rank_has_failed(void **state)
{
	begin_draining();
	assert_string_equal(w.msg->note, "");
	w.members[0].state = SYS_MEMBER_EXCLUDED;
	assert_false(moves_within(3000));
	assert_non_null(strstr(w.msg->note, "the clients of pool tank block"));
}

static void
a_drain_is_repeated_once_after_the_loss_of_another_rank(void **state)
{
	begin_draining();
	w.has_lost_rank_1 = true;
	assert_false(moves_within(10000));
	assert_int_equal(w.n_drains, 1);
	w.is_busy = false;
	assert_false(moves_within(30000));
	assert_int_equal(w.n_drains, 2);
}

/* Not a creation, but the same race: the admission has seen an older map. */
static void
a_rank_that_was_reintegrated_meanwhile_returns_after_its_drain(void **state)
{
	Admin__PoolRanks before = ADMIN__POOL_RANKS__INIT;

	w.pool       = (struct avail_stored_pool){.uuid = {"11111111-1111-4111-8111-111111111111"},
						  .name = "job",
						  .service_ranks   = &other_rank.v->lo,
						  .n_service_ranks = 1};
	w.in.n_pools = 1;
	before.uuid  = w.pool.uuid.s;
	before.ranks = TEXT("0");
	w.msg->state = AVAIL_STATE(DRAINING_POOLS);
	w.msg->phase = ADMIN__RESERVATION__PHASE__DRAINING;
	w.msg->disabled_before = malloc(sizeof(Admin__PoolRanks *));
	assert_non_null(w.msg->disabled_before);
	w.msg->disabled_before[w.msg->n_disabled_before++] = rpc_message_copy(&before.base);

	assert_false(moves_within(10000));
	assert_int_equal(w.n_drains, 1);
	assert_string_equal(w.msg->disabled_before[0]->ranks, "");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup_teardown(a_hold_is_judged_after_a_creation_on_its_ranks, setup,
					    teardown),
	    cmocka_unit_test_setup_teardown(a_forced_hold_waits_only_briefly, setup, teardown),
	    cmocka_unit_test_setup_teardown(a_drain_does_not_begin_if_a_new_pool_cannot_be_drained,
					    setup, teardown),
	    cmocka_unit_test_setup_teardown(
		a_drain_after_a_hold_is_judged_when_the_pool_has_its_own_policy, setup, teardown),
	    cmocka_unit_test_setup_teardown(a_drain_waits_for_an_extension_and_its_rebuild, setup,
					    teardown),
	    cmocka_unit_test_setup_teardown(a_drain_says_at_once_that_its_rank_has_failed, setup,
					    teardown),
	    cmocka_unit_test_setup_teardown(a_drain_is_repeated_once_after_the_loss_of_another_rank,
					    setup, teardown),
	    cmocka_unit_test_setup_teardown(
		a_rank_that_was_reintegrated_meanwhile_returns_after_its_drain, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
