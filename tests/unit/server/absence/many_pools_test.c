/* Maintenance of a host at a site with many slow pools, on virtual time. */
#include "server/absence/machine.h"

#include <stdio.h>

#include "common/str.h"
#include "members.h"

#define RANKS   4 /* the last one is maintained; every second pool has it */
#define RANK    (RANKS - 1)
#define POOLS   400
#define AT_ONCE 32
#define OWN     (AVAIL_HEAL_EXCLUDE | AVAIL_HEAL_REBUILD)

struct pool {
	struct rank_set        extent, used, disabled;
	uint32_t               self_heal;
	Admin__SavedPoolPolicy saved;
	bool                   has_saved, is_silent;
	unsigned               queries, map_queries, changes, resumes;
};

struct waiting {
	enum avail_request_kind kind;
	unsigned                pool;
	uint32_t                self_heal;
	bool                    only_map;
};

static struct site {
	uint64_t                 now_ms, round_ms; /* a round serves AT_ONCE requests */
	struct avail            *machine;
	struct sys_member        members[RANKS];
	const struct sys_member *list[RANKS];
	struct sys_reservations  table;
	enum sys_pool_exclusion  exclusion;
	struct pool              pools[POOLS];
	struct avail_stored_pool stored[POOLS];
	VEC(struct waiting) queue;
	uint64_t verdict; /* the request for one; it needs the answers of the pools */
	bool     is_host_silent;
} w;

static bool
is_on_host(unsigned pool)
{
	return pool % 2 == 1;
}

static unsigned
index_of(const struct uuid *uuid)
{
	uint32_t index = 0;

	assert_int_equal(str_to_u32(uuid->s, 10, &index), 0);
	return index;
}

static int
setup(void **state)
{
	static const uint32_t service = 0;

	memset(&w, 0, sizeof(w));
	w.round_ms = 100;
	join_members(w.members, w.list, RANKS);
	for (unsigned i = 0; i < POOLS; i++) {
		struct pool *p = &w.pools[i];

		p->self_heal = OWN;
		assert_int_equal(rank_set_add_range(&p->used, 0, RANK - !is_on_host(i)), 0);
		assert_int_equal(rank_set_copy(&p->extent, &p->used), 0);
		w.stored[i] = (struct avail_stored_pool){.name            = w.stored[i].uuid.s,
							 .service_ranks   = &service,
							 .n_service_ranks = 1,
							 .extent          = &p->extent};
		(void)snprintf(w.stored[i].uuid.s, sizeof(w.stored[i].uuid.s), "%04u", i);
	}
	return avail_new(&w.machine);
}

static int
teardown(void **state)
{
	avail_free(w.machine);
	sys_reservations_fini(&w.table);
	vec_fini(&w.queue);
	for (unsigned i = 0; i < POOLS; i++) {
		rank_set_fini(&w.pools[i].extent);
		rank_set_fini(&w.pools[i].used);
		rank_set_fini(&w.pools[i].disabled);
	}
	return 0;
}

static void
serve(const struct waiting *r)
{
	struct pool          *p    = &w.pools[r->pool];
	const struct uuid    *uuid = &w.stored[r->pool].uuid;
	struct avail_pool_map map  = {.rd_fac = 1, .self_heal = p->self_heal};

	if (r->kind == AVAIL_POOL_QUERY) {
		p->queries++;
		if (r->only_map)
			map = (struct avail_pool_map){.only_map = true};
		p->map_queries += r->only_map;
		assert_int_equal(rank_set_copy(&map.used, &p->used), 0);
		assert_int_equal(rank_set_copy(&map.disabled, &p->disabled), 0);
		avail_pool_queried(w.machine, uuid, p->is_silent ? NULL : &map, w.now_ms);
		avail_pool_map_fini(&map);
		return;
	}
	++*(r->kind == AVAIL_POOL_RESUME ? &p->resumes : &p->changes);
	if (r->kind == AVAIL_POOL_SET_POLICY)
		p->self_heal = r->self_heal;
	if (r->kind == AVAIL_POOL_DRAIN)
		assert_int_equal(rank_set_del(&p->used, RANK) ?: rank_set_add(&p->disabled, RANK),
				 0);
	avail_pool_changed(w.machine, uuid, NULL, w.now_ms);
}

static void
take_request(const struct avail_request *r)
{
	if (r->kind <= AVAIL_POLL_MAP) {
		poll_members(w.machine, w.list, RANKS, (struct sys_engine_view){.has_writes = true},
			     NULL, w.now_ms);
	} else if (r->kind <= AVAIL_POOL_RESUME) {
		struct waiting waiting = {r->kind, index_of(&r->pool), r->self_heal, r->only_map};

		assert_int_equal(vec_push(&w.queue, waiting), 0);
	} else if (r->kind == AVAIL_JUDGE) {
		w.verdict = r->id;
	} else if (r->kind == AVAIL_RANKS_STOP && w.is_host_silent) {
		avail_ranks_changed(w.machine, r->id, NULL, &w.table.list.v[0].ranks);
	} else if (r->kind == AVAIL_RANKS_STOP || r->kind == AVAIL_RANKS_RETIRE) {
		w.members[RANK].state = SYS_MEMBER_STOPPED;
		avail_ranks_changed(w.machine, r->id, NULL, &(struct rank_set)RANK_SET_INIT);
	}
}

/* Returns whether something was stored. */
static bool
step(void)
{
	_cleanup_(avail_actions_fini) struct avail_actions actions = {0};
	const struct avail_input                           in      = {.now_ms    = w.now_ms,
								      .members   = {w.list, RANKS},
								      .table     = &w.table,
								      .pools     = w.stored,
								      .n_pools   = POOLS,
								      .exclusion = w.exclusion,
								      .pools_may_exclude = true,
								      .times = avail_times_of(NULL)};

	for (unsigned i = 0; i < POOLS; i++)
		w.stored[i].saved = w.pools[i].has_saved ? &w.pools[i].saved : NULL;
	assert_int_equal(avail_step(w.machine, &in, &actions), 0);
	w.exclusion = actions.exclusion;
	vec_foreach (&actions.policies, change) {
		struct pool *p = &w.pools[index_of(&change->pool)];

		admin__saved_pool_policy__init(&p->saved);
		p->has_saved       = !change->drop;
		p->saved.self_heal = change->saved.self_heal;
	}
	vec_foreach (&actions.requests, request)
		take_request(request);
	if (actions.reservations.n > 0 && actions.reservations.v[0].drop)
		sys_reservations_fini(&w.table);
	return actions.store;
}

static void
run_round(void)
{
	w.now_ms += w.round_ms;
	assert_true(w.now_ms < 3600000);
	for (unsigned i = 0; i < AT_ONCE && w.queue.n > 0; i++) {
		serve(&w.queue.v[0]);
		vec_remove(&w.queue, 0);
	}
	if (w.verdict != 0 && w.queue.n == 0) {
		avail_judged(w.machine, w.verdict, AVAIL_GO, "", w.now_ms);
		w.verdict = 0;
	}
	while (step())
		;
}

static Admin__Reservation *
reserve(Admin__Reservation__Phase phase)
{
	struct sys_reservation stored = {.msg = malloc(sizeof(*stored.msg))};

	assert_non_null(stored.msg);
	admin__reservation__init(stored.msg);
	stored.msg->name    = strdup("host");
	stored.msg->phase   = phase;
	stored.msg->left_ms = 36000000;
	stored.msg->drive   = true;
	assert_int_equal(rank_set_add(&stored.ranks, RANK), 0);
	assert_int_equal(vec_push(&w.table.list, stored), 0);
	return stored.msg;
}

static void
await_stop(const Admin__Reservation *msg)
{
	while (msg->drive)
		run_round();
}

static void
hold_and_exit(bool pool_asks)
{
	Admin__Reservation *msg = reserve(ADMIN__RESERVATION__PHASE__DOWN);

	while (w.exclusion != SYS_POOL_EXCLUSION_PAUSED)
		run_round();
	if (pool_asks)
		avail_pool_refused(w.machine);
	await_stop(msg);
	assert_true(msg->stopped);
	assert_string_equal(msg->note, "");
	for (unsigned i = 0; i < POOLS; i++)
		assert_int_equal(w.pools[i].self_heal, is_on_host(i) ? AVAIL_HEAL_REBUILD : OWN);

	w.members[RANK].state = SYS_MEMBER_JOINED;
	msg->phase            = ADMIN__RESERVATION__PHASE__ENDING;
	while (w.table.list.n > 0)
		run_round();
	for (unsigned i = 0; i < POOLS; i++) {
		assert_int_equal(w.pools[i].self_heal, OWN);
		assert_false(w.pools[i].has_saved);
	}
}

static void
a_hold_asks_its_pools_twice_and_no_others(void **state)
{
	hold_and_exit(false);
	for (unsigned i = 0; i < POOLS; i++) {
		assert_int_equal(w.pools[i].queries, is_on_host(i) ? 2 : 0);
		assert_int_equal(w.pools[i].map_queries, is_on_host(i));
		assert_int_equal(w.pools[i].changes, is_on_host(i) ? 2 : 0);
		assert_int_equal(w.pools[i].resumes, is_on_host(i));
	}
}

static void
all_pools_are_resumed_if_one_has_asked_during_the_pause(void **state)
{
	hold_and_exit(true);
	for (unsigned i = 0; i < POOLS; i++)
		assert_int_not_equal(w.pools[i].resumes, 0);
}

static void
a_hold_outlasts_its_time_limits_while_pools_answer(void **state)
{
	w.round_ms = 7000;
	hold_and_exit(false);
}

static void
a_hold_of_a_silent_host_names_the_way_on_for_a_hung_disk(void **state)
{
	const Admin__Reservation *msg = reserve(ADMIN__RESERVATION__PHASE__DOWN);

	w.is_host_silent = true;
	await_stop(msg);
	assert_non_null(strstr(msg->error, "host must not be shut down"));
	assert_non_null(strstr(msg->error, "follow \"A disk hangs\""));
}

static void
a_drain_outlasts_its_time_limit_while_pools_answer(void **state)
{
	const Admin__Reservation *msg = reserve(ADMIN__RESERVATION__PHASE__DRAINING);

	w.round_ms = 10000;
	await_stop(msg);
	assert_string_equal(msg->error, "");
	assert_true(w.now_ms > avail_times_of(NULL).change_ms);
	for (unsigned i = 0; i < POOLS; i++) {
		assert_false(rank_set_has(&w.pools[i].used, RANK));
		assert_true(is_on_host(i) || w.pools[i].queries == 0);
	}
}

static void
a_drain_that_fails_names_the_silent_pool(void **state)
{
	const Admin__Reservation *msg = reserve(ADMIN__RESERVATION__PHASE__DRAINING);

	w.round_ms             = 1000;
	w.pools[301].is_silent = true;
	await_stop(msg);
	assert_non_null(strstr(msg->error, "pool 0301 does not answer"));
}

static void
a_rank_that_has_returned_since_the_admission_counts_as_drained(void **state)
{
	Admin__Reservation *msg    = reserve(ADMIN__RESERVATION__PHASE__DRAINING);
	Admin__PoolRanks   *before = malloc(sizeof(*before));

	msg->disabled_before = malloc(sizeof(Admin__PoolRanks *));
	assert_non_null(before);
	assert_non_null(msg->disabled_before);
	admin__pool_ranks__init(before);
	before->uuid                                   = strdup(w.stored[1].uuid.s);
	before->ranks                                  = strdup("3");
	msg->disabled_before[msg->n_disabled_before++] = before;
	await_stop(msg);
	assert_string_equal(before->ranks, "");
}

int
main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
	    TEST(a_hold_asks_its_pools_twice_and_no_others),
	    TEST(all_pools_are_resumed_if_one_has_asked_during_the_pause),
	    TEST(a_hold_outlasts_its_time_limits_while_pools_answer),
	    TEST(a_hold_of_a_silent_host_names_the_way_on_for_a_hung_disk),
	    TEST(a_drain_outlasts_its_time_limit_while_pools_answer),
	    TEST(a_drain_that_fails_names_the_silent_pool),
	    TEST(a_rank_that_has_returned_since_the_admission_counts_as_drained),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
