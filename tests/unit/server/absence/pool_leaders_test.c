/* The end of a drain whose rank leads a pool. Virtual time. */
#include "common/engine_faults.h"
#include "common/str.h"
#include "server/absence/machine.h"

#include "members.h"

#define RANKS 3 /* rank 0 returns; it leads pool a, and rank 1 leads pool b */
#define POOLS 2
#define END_S 100

struct scenario {
	unsigned drained_s;   /* pool b is being drained until then */
	unsigned reelections; /* that rank 0 wins */
	bool     b_uses_rank, is_sole_replica, is_embedded, was_stopped, leads_none, start_fails;
	uint32_t absent_faults;
};

struct fixture {
	struct scenario          is;
	unsigned                 now_s, stops;
	bool                     has_rank[POOLS];
	struct avail            *machine;
	struct sys_member        members[RANKS];
	const struct sys_member *list[RANKS];
	struct sys_reservations  table;
	struct strbuf            changes;
};

static bool
leads(const struct fixture *f, const struct uuid *pool)
{
	return str_eq(pool->s, "a") && !f->is.leads_none && f->stops <= f->is.reelections;
}

static void
answer_query(struct fixture *f, const struct uuid *pool)
{
	bool                  is_b = str_eq(pool->s, "b");
	struct avail_pool_map map  = {.rd_fac      = 1,
				      .self_heal   = AVAIL_HEAL_EXCLUDE | AVAIL_HEAL_REBUILD,
				      .single_copy = f->is.is_embedded,
				      .has_leader  = true,
				      .leader      = leads(f, pool) ? 0 : 1,
				      .busy        = is_b && f->now_s < f->is.drained_s};

	assert_int_equal(rank_set_parse(&map.used, "1-2", NULL), 0);
	assert_int_equal(rank_set_add(f->has_rank[is_b] || map.busy ? &map.used : &map.disabled, 0),
			 0);
	avail_pool_queried(f->machine, pool, &map, f->now_s * 1000ULL);
}

static void
answer(struct fixture *f, const struct avail_request *request)
{
	const struct rank_set none = RANK_SET_INIT;

	if (request->kind == AVAIL_POLL || request->kind == AVAIL_POLL_MAP ||
	    request->kind == AVAIL_POLL_WRITES) {
		poll_members(f->machine, f->list, RANKS,
			     (struct sys_engine_view){.absent_faults = f->is.absent_faults}, NULL,
			     f->now_s * 1000ULL);
	} else if (request->kind == AVAIL_POOL_QUERY) {
		answer_query(f, &request->pool);
	} else if (request->kind == AVAIL_POOL_REINTEGRATE && leads(f, &request->pool) &&
		   !f->is.is_embedded &&
		   (f->is.absent_faults & ENGINE_FAULT_SKIPPED_OBJECTS) == 0) {
		strbuf_add(&f->changes, "declined ");
		avail_pool_declined(f->machine, &request->pool, AVAIL_DECLINE_LEADER,
				    f->now_s * 1000ULL);
	} else if (request->kind == AVAIL_POOL_REINTEGRATE) {
		strbuf_addf(&f->changes, "%s ", request->pool.s);
		f->has_rank[str_eq(request->pool.s, "b")] = true;
		avail_pool_changed(f->machine, &request->pool, NULL, f->now_s * 1000ULL);
	} else if (request->kind == AVAIL_RANKS_STOP) {
		assert_true(f->now_s >= f->is.drained_s);
		strbuf_add(&f->changes, "stop ");
		f->stops++;
		f->members[0].state = SYS_MEMBER_STOPPED;
		avail_ranks_changed(f->machine, request->id, NULL, &none);
	} else {
		assert_int_equal(request->kind, AVAIL_RANKS_START);
		strbuf_add(&f->changes, "start ");
		f->members[0].state = f->is.start_fails ? SYS_MEMBER_ERRORED : SYS_MEMBER_JOINED;
		avail_ranks_changed(f->machine, request->id, f->is.start_fails ? "no" : NULL,
				    &none);
	}
}

static void
step(struct fixture *f)
{
	static const uint32_t                              service[RANKS] = {0, 1, 2};
	_cleanup_(avail_actions_fini) struct avail_actions actions        = {0};
	const struct avail_stored_pool                     pools[POOLS]   = {
            {{"a"}, "a", service, f->is.is_sole_replica ? 1 : RANKS}, {{"b"}, "b", service, RANKS}};
	const struct avail_input in = {.now_ms            = ++f->now_s * 1000ULL,
				       .members           = {f->list, RANKS},
				       .table             = &f->table,
				       .pools             = pools,
				       .n_pools           = POOLS,
				       .exclusion         = SYS_POOL_EXCLUSION_OPEN,
				       .pools_may_exclude = true,
				       .times             = avail_times_of(NULL)};

	assert_int_equal(avail_step(f->machine, &in, &actions), 0);
	vec_foreach (&actions.requests, request)
		answer(f, request);
}

/* In `expected`, the name of a pool stands for its reintegration. */
static void
assert_changes(struct scenario is, const char *expected)
{
	struct fixture f = {.is = is, .has_rank[1] = is.b_uses_rank, .changes = STRBUF_INIT};
	struct sys_reservation stored = {.msg = malloc(sizeof(*stored.msg))};

	join_members(f.members, f.list, RANKS);
	assert_non_null(stored.msg);
	admin__reservation__init(stored.msg);
	stored.msg->name    = strdup("host");
	stored.msg->phase   = ADMIN__RESERVATION__PHASE__ENDING;
	stored.msg->state   = AVAIL_STATE(REINTEGRATING);
	stored.msg->stopped = is.was_stopped;
	assert_int_equal(rank_set_add(&stored.ranks, 0), 0);
	assert_int_equal(vec_push(&f.table.list, stored), 0);
	assert_int_equal(avail_new(&f.machine), 0);
	while (f.now_s < END_S && stored.msg->state == AVAIL_STATE(REINTEGRATING))
		step(&f);
	assert_string_equal(strbuf_str(&f.changes), expected);
	assert_int_equal(stored.msg->state, AVAIL_STATE(RESTORING));
	assert_int_equal(strstr(stored.msg->error, "stays out of pool a") != NULL,
			 strstr(expected, "declined") != NULL);
	avail_free(f.machine);
	sys_reservations_fini(&f.table);
	strbuf_fini(&f.changes);
}

static void
the_rank_restarts_between_the_last_drain_and_the_first_reintegration(void **state)
{
	assert_changes((struct scenario){0}, "stop start a b ");
	assert_changes((struct scenario){.drained_s = 30}, "stop start a b ");
}

static void
a_reelected_rank_restarts_again_but_not_forever(void **state)
{
	assert_changes((struct scenario){.was_stopped = true}, "stop start a b ");
	assert_changes((struct scenario){.reelections = 1}, "stop start stop start a b ");
	assert_changes((struct scenario){.reelections = 9},
		       "stop start stop start stop start declined b ");
}

static void
a_failed_start_ends_the_return(void **state)
{
	assert_changes((struct scenario){.start_fails = true}, "stop start ");
}

static void
a_rank_with_data_keeps_running(void **state)
{
	assert_changes((struct scenario){.b_uses_rank = true}, "declined ");
}

static void
no_rank_restarts_in_vain(void **state)
{
	assert_changes((struct scenario){.leads_none = true}, "a b ");
	assert_changes((struct scenario){.is_sole_replica = true}, "declined b ");
	assert_changes((struct scenario){.is_embedded = true}, "a b ");
	assert_changes((struct scenario){.absent_faults = ENGINE_FAULT_SKIPPED_OBJECTS}, "a b ");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_rank_restarts_between_the_last_drain_and_the_first_reintegration),
	    cmocka_unit_test(a_reelected_rank_restarts_again_but_not_forever),
	    cmocka_unit_test(a_failed_start_ends_the_return),
	    cmocka_unit_test(a_rank_with_data_keeps_running),
	    cmocka_unit_test(no_rank_restarts_in_vain),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
