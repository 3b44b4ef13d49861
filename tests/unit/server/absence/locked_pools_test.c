/* How long a pool that does not answer keeps the others from excluding a dead rank. Virtual time. */
#include "server/absence/machine.h"

#include "members.h"

#define RANKS         4 /* the pool has all; rank 0 runs its service */
#define FAILURE_S     20
#define END_S         200
#define EVENT_DELAY_S 10 /* after which the pools ask */
#define OWN           (AVAIL_HEAL_EXCLUDE | AVAIL_HEAL_REBUILD)

struct scenario {
	unsigned deaths;    /* at FAILURE_S, when the pool is locked for good */
	bool     is_held;   /* rank 1 is in maintenance */
	bool     was_whole; /* at the poller's latest answer */
};

struct fixture {
	struct scenario          is;
	unsigned                 now_s;
	struct avail            *machine;
	struct sys_member        members[RANKS];
	const struct sys_member *list[RANKS];
	struct rank_set          all;
	struct sys_reservations  table;
	enum sys_pool_exclusion  exclusion;
};

static void
answer_query(struct fixture *f, const struct uuid *pool)
{
	struct avail_pool_map map = {.rd_fac    = 1,
				     .self_heal = f->is.is_held ? AVAIL_HEAL_REBUILD : OWN};

	assert_int_equal(rank_set_copy(&map.used, &f->all), 0);
	avail_pool_queried(f->machine, pool, &map, f->now_s * 1000ULL);
}

static void
step(struct fixture *f)
{
	_cleanup_(avail_actions_fini) struct avail_actions actions = {0};
	Admin__SavedPoolPolicy                             saved   = ADMIN__SAVED_POOL_POLICY__INIT;
	struct avail_stored_pool pool = {{"locked"}, "locked", &(uint32_t){0}, 1};
	const struct avail_input in   = {.now_ms            = ++f->now_s * 1000ULL,
					 .members           = {f->list, RANKS},
					 .table             = &f->table,
					 .pools             = &pool,
					 .n_pools           = 1,
					 .exclusion         = f->exclusion,
					 .pools_may_exclude = true,
					 .times             = avail_times_of(NULL)};

	saved.self_heal     = OWN;
	pool.saved          = f->is.is_held ? &saved : NULL;
	pool.whole.used     = f->is.was_whole ? &f->all : NULL;
	pool.whole.rd_fac   = 1;
	pool.whole.asked_ms = MIN(f->now_s, (unsigned)FAILURE_S) * 1000ULL;
	assert_int_equal(avail_step(f->machine, &in, &actions), 0);
	f->exclusion = actions.exclusion;
	vec_foreach (&actions.requests, request) {
		if (request->kind == AVAIL_POLL || request->kind == AVAIL_POLL_MAP)
			poll_members(f->machine, f->list, RANKS, (struct sys_engine_view){0}, NULL,
				     f->now_s * 1000ULL);
		else if (request->kind == AVAIL_POOL_QUERY && f->now_s < FAILURE_S)
			answer_query(f, &request->pool);
	}
}

static void
hold_rank_1(struct fixture *f)
{
	struct sys_reservation stored = {.msg = malloc(sizeof(*stored.msg))};

	assert_non_null(stored.msg);
	admin__reservation__init(stored.msg);
	stored.msg->name    = strdup("host");
	stored.msg->state   = AVAIL_STATE(RESERVED);
	stored.msg->left_ms = 3600000;
	stored.msg->stopped = true;
	assert_int_equal(rank_set_add(&stored.ranks, 1), 0);
	assert_int_equal(vec_push(&f->table.list, stored), 0);
	f->members[1].state = SYS_MEMBER_STOPPED;
}

static unsigned
paused_seconds(struct scenario is)
{
	struct fixture f      = {.is = is, .exclusion = SYS_POOL_EXCLUSION_OPEN};
	unsigned       paused = 0;

	join_members(f.members, f.list, RANKS);
	assert_int_equal(rank_set_add_range(&f.all, 0, RANKS - 1), 0);
	if (is.is_held)
		hold_rank_1(&f);
	assert_int_equal(avail_new(&f.machine), 0);
	while (f.now_s < FAILURE_S)
		step(&f);
	for (unsigned i = 1; i <= is.deaths; i++) {
		f.members[RANKS - i].state = SYS_MEMBER_EXCLUDED;
		avail_rank_reported(f.machine, RANKS - i);
	}
	while (f.now_s < END_S) {
		step(&f);
		paused += f.exclusion == SYS_POOL_EXCLUSION_PAUSED;
	}
	avail_free(f.machine);
	sys_reservations_fini(&f.table);
	rank_set_fini(&f.all);
	return paused;
}

static void
a_pool_that_tolerates_the_failure_delays_no_other(void **state)
{
	assert_in_range(paused_seconds((struct scenario){.deaths = 1, .was_whole = true}), 1,
			EVENT_DELAY_S - 1);
}

static void
a_waiting_pool_delays_no_other(void **state)
{
	assert_int_equal(paused_seconds((struct scenario){.deaths = 1, .is_held = true}), 0);
}

static void
all_wait_for_a_pool_that_may_lose_data(void **state)
{
	unsigned limit_s = (unsigned)(avail_times_of(NULL).change_ms / 1000);

	assert_int_equal(paused_seconds((struct scenario){.deaths = 2, .was_whole = true}),
			 limit_s);
	assert_int_equal(paused_seconds((struct scenario){.deaths = 1}), limit_s);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_pool_that_tolerates_the_failure_delays_no_other),
	    cmocka_unit_test(a_waiting_pool_delays_no_other),
	    cmocka_unit_test(all_wait_for_a_pool_that_may_lose_data),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
