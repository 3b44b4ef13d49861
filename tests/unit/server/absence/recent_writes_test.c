/* What maintenance waits for before it stops a rank. The machine runs on virtual time, in steps of a second. */
#include "server/absence/machine.h"

#include "common/engine_faults.h"
#include "members.h"
#include "rpc/message.h"

#define RANKS    3 /* rank 0 is to stop, and shares its pool with rank 1 */
#define LIMIT_S  300
#define FOR_EVER UINT32_MAX

static const struct uuid pool_ids[] = {{"shared"}, {"other"}};

/* Each is the second until which it goes on. */
struct load {
	unsigned shared_pool_s, other_pool_s; /* partial updates */
	unsigned uncommitted_s;
	unsigned burst_gap_s; /* if not 0, writes are uncommitted only once in so many seconds */
	bool     no_metrics, force, degrade, held, drain;
	uint32_t absent_faults[RANKS];
};

struct fixture {
	struct load              load;
	unsigned                 now_s, n_at_risk;
	bool                     moves;
	bool                     starts_idle; /* data moves only once the leader has asked for it */
	bool                     is_requested;
	unsigned                 n_at_risk_before_request;
	struct avail            *machine;
	struct sys_member        members[RANKS];
	const struct sys_member *list[RANKS];
	struct sys_reservations  table;
	Admin__Reservation      *msg;
};

static void
answer_poll(struct fixture *f)
{
	struct sys_host_view hosts[RANKS] = {0};

	for (uint32_t rank = 0; rank < RANKS; rank++) {
		unsigned until_s = rank < 2 ? f->load.shared_pool_s : f->load.other_pool_s;
		struct sys_partial_updates updates = {pool_ids[rank / 2], MIN(f->now_s, until_s)};
		struct sys_engine_view     engine  = {.rank       = rank,
						      .answered   = true,
						      .has_writes = !f->load.no_metrics,
						      .uncommitted = f->now_s < f->load.uncommitted_s};

		if (f->load.burst_gap_s != 0 && f->now_s % f->load.burst_gap_s != 0)
			engine.uncommitted = 0;
		engine.absent_faults = f->load.absent_faults[rank];
		if (rank > 0 && until_s > 0)
			assert_int_equal(vec_push(&engine.partial_updates, updates), 0);
		assert_int_equal(vec_push(&hosts[rank].engines, engine), 0);
	}
	avail_hosts_polled(f->machine, &(struct sys_members){f->list, RANKS}, hosts, RANKS,
			   f->now_s * 1000ULL);
	for (size_t i = 0; i < RANKS; i++)
		sys_host_view_fini(&hosts[i]);
}

/* The pools never exclude by themselves, so the leader need not make them wait. */
static void
answer_query(struct fixture *f, const struct uuid *pool)
{
	struct avail_pool_map map   = {.self_heal = AVAIL_HEAL_REBUILD,
				       .busy      = f->moves && (!f->starts_idle || f->is_requested)};
	const char           *ranks = strcmp(pool->s, "shared") == 0 ? "0-1" : "2";

	assert_int_equal(rank_set_parse(&map.used, ranks, NULL), 0);
	avail_pool_queried(f->machine, pool, &map, f->now_s * 1000ULL);
}

static void
step(struct fixture *f)
{
	_cleanup_(avail_actions_fini) struct avail_actions actions = {0};
	const struct avail_stored_pool pools[] = {{pool_ids[1], "other", &(uint32_t){2}, 1},
						  {pool_ids[0], "shared", &(uint32_t){1}, 1}};
	const struct avail_input       in      = {.now_ms  = ++f->now_s * 1000ULL,
						  .members = {f->list, RANKS},
						  .table   = &f->table,
						  .pools   = pools,
						  .times   = avail_times_of(NULL),
						  .n_pools = ARRAY_SIZE(pools)};

	assert_int_equal(avail_step(f->machine, &in, &actions), 0);
	vec_foreach (&actions.at_risk, pool) {
		assert_string_equal(pool->s, "shared");
		f->n_at_risk++;
	}
	vec_foreach (&actions.requests, request) {
		if (request->kind == AVAIL_POOL_QUERY) {
			answer_query(f, &request->pool);
		} else if (f->moves && request->kind > AVAIL_POOL_QUERY) {
			if (request->kind == AVAIL_POOL_DRAIN && !f->is_requested)
				f->n_at_risk_before_request = f->n_at_risk;
			f->is_requested |= request->kind == AVAIL_POOL_DRAIN;
			avail_pool_changed(f->machine, &request->pool, NULL, in.now_ms);
		} else {
			assert_true(f->moves || request->kind == AVAIL_POLL_WRITES);
			answer_poll(f);
		}
	}
}

/* Runs the machine until the reservation no longer waits for the writes. */
static struct fixture *
flush(void **state, struct load load)
{
	struct fixture        *f = *state = calloc(1, sizeof(*f));
	Admin__Reservation     msg        = ADMIN__RESERVATION__INIT;
	struct sys_reservation stored     = {0};

	assert_non_null(f);
	f->load = load;
	join_members(f->members, f->list, RANKS);
	msg.name  = (char *)"host";
	msg.state = load.drain ? AVAIL_STATE(RESERVED) : AVAIL_STATE(FLUSHING);
	msg.phase =
	    load.drain ? ADMIN__RESERVATION__PHASE__DRAINING : ADMIN__RESERVATION__PHASE__DOWN;
	msg.drive       = load.drain;
	msg.force       = load.force;
	msg.incarnation = UINT64_MAX;
	msg.stopped     = load.held && !load.degrade;
	msg.was_held    = load.held && load.degrade;
	msg.degrade     = load.degrade;
	f->msg = stored.msg = rpc_message_copy(&msg.base);
	assert_non_null(f->msg);
	assert_int_equal(rank_set_add(&stored.ranks, 0), 0);
	assert_int_equal(vec_push(&f->table.list, stored), 0);
	assert_int_equal(avail_new(&f->machine), 0);
	while (reservation_awaits_writes(f->msg) && f->now_s < LIMIT_S)
		step(f);
	return f;
}

static int
teardown(void **state)
{
	struct fixture *f = *state;

	avail_free(f->machine);
	sys_reservations_fini(&f->table);
	free(f);
	return 0;
}

static void
assert_stops(const struct fixture *f, unsigned from_s, unsigned to_s)
{
	assert_int_equal(f->msg->state, AVAIL_STATE(STOPPING));
	assert_in_range(f->now_s, from_s, to_s);
	assert_string_equal(f->msg->error, "");
}

static void
assert_refused(const struct fixture *f, const char *reason)
{
	assert_int_equal(f->msg->state,
			 f->load.degrade ? AVAIL_STATE(REINTEGRATING) : AVAIL_STATE(CONVERGING));
	assert_non_null(strstr(f->msg->error, reason));
	assert_non_null(strstr(f->msg->error, "the remedy"));
	assert_non_null(strstr(f->msg->error, "--degrade"));
	assert_non_null(strstr(f->msg->error, "--force"));
}

static void
test_no_writes_need_only_a_lull(void **state)
{
	const struct fixture *f = flush(state, (struct load){0});

	assert_stops(f, 6, 8);
	assert_string_equal(f->msg->note, "");
}

static void
test_writes_to_another_pool_need_no_wait(void **state)
{
	assert_stops(flush(state, (struct load){.other_pool_s  = FOR_EVER,
						.absent_faults = {ENGINE_FAULT_STALE_READS}}),
		     1, 3);
}

static void
test_refuses_under_bursts_that_the_first_poll_misses(void **state)
{
	assert_refused(flush(state, (struct load){.uncommitted_s = FOR_EVER, .burst_gap_s = 4}),
		       "ranks 0 keep having uncommitted writes");
}

static void
test_waits_for_aggregation_after_the_last_update(void **state)
{
	assert_stops(flush(state, (struct load){.shared_pool_s = 20}), 80, 82);
}

static void
test_waits_for_commits_and_a_lull(void **state)
{
	assert_stops(flush(state, (struct load){.uncommitted_s = 12}), 16, 18);
}

static void
test_refuses_under_steady_updates(void **state)
{
	assert_refused(flush(state, (struct load){.shared_pool_s = FOR_EVER}),
		       "stripes in pool shared");
}

static void
test_refuses_under_steady_uncommitted_writes(void **state)
{
	assert_refused(flush(state, (struct load){.uncommitted_s = FOR_EVER}),
		       "ranks 0 keep having uncommitted writes");
}

static void
test_degrade_waits_for_aggregation(void **state)
{
	const struct fixture *f = flush(state, (struct load){.shared_pool_s = 20, .degrade = true});

	assert_int_equal(f->msg->state, AVAIL_STATE(EXCLUDING));
	assert_in_range(f->now_s, 80, 82);
}

static void
test_degrade_refuses_under_steady_updates(void **state)
{
	assert_refused(flush(state, (struct load){.shared_pool_s = FOR_EVER, .degrade = true}),
		       "stripes in pool shared");
}

static void
test_a_refused_degrade_leaves_the_hold(void **state)
{
	const struct fixture *f =
	    flush(state, (struct load){.shared_pool_s = FOR_EVER, .degrade = true, .held = true});

	assert_non_null(strstr(f->msg->error, "nothing was stopped"));
	assert_int_equal(f->msg->state, AVAIL_STATE(RESERVED));
	assert_int_equal(sys_rank_state_of(&f->members[0], &f->table.list.v[0]), SYS_RANK_HELD);
}

static void
test_degrade_needs_no_commits(void **state)
{
	const struct fixture *f =
	    flush(state, (struct load){.uncommitted_s = FOR_EVER, .degrade = true});

	assert_int_equal(f->msg->state, AVAIL_STATE(EXCLUDING));
	assert_in_range(f->now_s, 1, 3);
}

static void
test_force_passes_and_names_the_risk(void **state)
{
	const struct fixture *f =
	    flush(state, (struct load){.shared_pool_s = FOR_EVER, .force = true});

	assert_stops(f, 1, 45);
	assert_non_null(strstr(f->msg->note, "overridden by --force: clients keep updating"));
}

static void
test_says_what_it_could_not_check(void **state)
{
	const struct fixture *f = flush(state, (struct load){.no_metrics = true});

	assert_stops(f, 10, 12);
	assert_string_equal(f->msg->note, "the recent writes of ranks 0-1 could not be checked");
}

static void
test_a_drain_waits_for_aggregation(void **state)
{
	const struct fixture *f = flush(
	    state, (struct load){.shared_pool_s = 20, .uncommitted_s = FOR_EVER, .drain = true});

	assert_int_equal(f->msg->state, AVAIL_STATE(DRAINING_POOLS));
	assert_in_range(f->now_s, 80, 82);
}

static void
test_each_wait_belongs_to_its_fault(void **state)
{
	enum {
		STALE  = ENGINE_FAULT_STALE_READS,
		PARITY = ENGINE_FAULT_WRONG_PARITY,
		BLOCKS = ENGINE_FAULT_WRONG_BLOCKS
	};
	static const struct {
		struct load load;
		const char *refusal;
	} cases[] = {
	    {{.absent_faults = {STALE | PARITY}}, NULL},
	    {{.absent_faults = {PARITY, STALE}}, "uncommitted"},
	    {{.absent_faults = {STALE | BLOCKS, PARITY | BLOCKS}}, "stripes"},
	    {{.degrade = true, .absent_faults = {BLOCKS, BLOCKS}}, NULL},
	    {{.degrade = true, .absent_faults = {PARITY | BLOCKS, PARITY}}, "stripes"},
	    {{.drain = true, .absent_faults = {BLOCKS, BLOCKS}}, NULL},
	    {{.drain = true, .absent_faults = {BLOCKS, 0, BLOCKS}}, "the drain has not begun"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct load           load = cases[i].load;
		const struct fixture *f;

		load.shared_pool_s = load.uncommitted_s = FOR_EVER;
		f                                       = flush(state, load);
		if (cases[i].refusal != NULL) {
			assert_non_null(strstr(f->msg->error, cases[i].refusal));
		} else {
			assert_string_equal(f->msg->error, "");
			assert_in_range(f->now_s, 1, 3);
		}
		(void)teardown(state);
	}
}

static void
test_force_begins_a_drain(void **state)
{
	const struct fixture *f =
	    flush(state, (struct load){.shared_pool_s = FOR_EVER, .drain = true, .force = true});

	assert_int_equal(f->msg->state, AVAIL_STATE(DRAINING_POOLS));
}

static void
test_a_forced_drain_is_reported_before_it_is_requested(void **state)
{
	struct fixture *f =
	    flush(state, (struct load){.shared_pool_s = FOR_EVER, .drain = true, .force = true});

	f->moves = f->starts_idle = true;
	for (unsigned i = 0; i < 30; i++)
		step(f);
	assert_true(f->is_requested);
	assert_int_equal(f->n_at_risk_before_request, 1);
	assert_int_equal(f->n_at_risk, 1);
}

static void
test_updates_while_data_moves_are_reported_once(void **state)
{
	static const struct {
		Admin__Reservation__State state;
		unsigned                  until_s, absent, n_at_risk;
	} cases[] = {
	    {AVAIL_STATE(DRAINING_POOLS), FOR_EVER, 0, 1},
	    {AVAIL_STATE(REINTEGRATING), FOR_EVER, 0, 1},
	    {AVAIL_STATE(REINTEGRATING), FOR_EVER, ENGINE_FAULT_WRONG_BLOCKS, 0},
	    {AVAIL_STATE(REINTEGRATING), 1, 0, 0}, /* an old count, as a new leader sees it */
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct fixture *f = flush(
		    state, (struct load){.drain         = true,
					 .other_pool_s  = FOR_EVER,
					 .absent_faults = {cases[i].absent, cases[i].absent}});

		f->moves              = true;
		f->msg->state         = cases[i].state;
		f->load.shared_pool_s = cases[i].until_s;
		if (cases[i].state == AVAIL_STATE(REINTEGRATING))
			f->msg->phase = ADMIN__RESERVATION__PHASE__ENDING;
		while (f->now_s < 30)
			step(f);
		assert_int_equal(f->msg->state, cases[i].state);
		assert_int_equal(f->n_at_risk, cases[i].n_at_risk);
		(void)teardown(state);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_teardown(test_no_writes_need_only_a_lull, teardown),
	    cmocka_unit_test_teardown(test_writes_to_another_pool_need_no_wait, teardown),
	    cmocka_unit_test_teardown(test_waits_for_aggregation_after_the_last_update, teardown),
	    cmocka_unit_test_teardown(test_waits_for_commits_and_a_lull, teardown),
	    cmocka_unit_test_teardown(test_refuses_under_steady_updates, teardown),
	    cmocka_unit_test_teardown(test_refuses_under_steady_uncommitted_writes, teardown),
	    cmocka_unit_test_teardown(test_refuses_under_bursts_that_the_first_poll_misses,
				      teardown),
	    cmocka_unit_test_teardown(test_degrade_waits_for_aggregation, teardown),
	    cmocka_unit_test_teardown(test_degrade_refuses_under_steady_updates, teardown),
	    cmocka_unit_test_teardown(test_a_refused_degrade_leaves_the_hold, teardown),
	    cmocka_unit_test_teardown(test_degrade_needs_no_commits, teardown),
	    cmocka_unit_test_teardown(test_force_passes_and_names_the_risk, teardown),
	    cmocka_unit_test_teardown(test_says_what_it_could_not_check, teardown),
	    cmocka_unit_test_teardown(test_a_drain_waits_for_aggregation, teardown),
	    cmocka_unit_test(test_updates_while_data_moves_are_reported_once),
	    cmocka_unit_test(test_each_wait_belongs_to_its_fault),
	    cmocka_unit_test_teardown(test_force_begins_a_drain, teardown),
	    cmocka_unit_test_teardown(test_a_forced_drain_is_reported_before_it_is_requested,
				      teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
