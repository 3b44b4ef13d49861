/* The requests of a probe and what it makes of the answers. The pool has 3 ranks of 2 targets. */
#include "health/pool_probe.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "common/der.h"
#include "common/pool_prop.h"

static struct health_pool_probe *probe;
static Mgmt__PoolRebuildStatus   rebuild;

static int
setup(void **state)
{
	mgmt__pool_rebuild_status__init(&rebuild);
	return health_pool_probe_new("daos_server", "tank", NULL, 0, &probe);
}

static int
teardown(void **state)
{
	probe = health_pool_probe_free(probe);
	return 0;
}

static const char *
next(void)
{
	struct health_pool_request request;

	return health_pool_probe_next(probe, &request) ? request.method : "";
}

static const Health__PoolStatus *
result(void)
{
	Health__Pool pool = HEALTH__POOL__INIT;

	health_pool_probe_result(probe, &pool);
	return pool.status;
}

static void
answer_map_with(uint32_t disabled_targets)
{
	Mgmt__PoolQueryResp resp = MGMT__POOL_QUERY_RESP__INIT;

	resp.rebuild          = &rebuild;
	resp.total_engines    = 3;
	resp.total_targets    = 6;
	resp.disabled_targets = disabled_targets;
	resp.enabled_ranks    = TEXT("0");
	resp.disabled_ranks   = TEXT("[1-2]");
	assert_string_equal(next(), "PoolQuery");
	health_pool_probe_answer(probe, &resp.base);
}

static void
answer_map(void)
{
	answer_map_with(4);
}

#define STATE(name) MGMT__POOL_QUERY_TARGET_INFO__TARGET_STATE__##name

static void
answer_states(Mgmt__PoolQueryTargetInfo__TargetState first,
	      Mgmt__PoolQueryTargetInfo__TargetState second)
{
	Mgmt__PoolQueryTargetResp resp = MGMT__POOL_QUERY_TARGET_RESP__INIT;
	Mgmt__PoolQueryTargetInfo a = MGMT__POOL_QUERY_TARGET_INFO__INIT, b = a, *list[] = {&a, &b};

	a.state      = first;
	b.state      = second;
	resp.infos   = list;
	resp.n_infos = 2;
	assert_string_equal(next(), "PoolQueryTarget");
	health_pool_probe_answer(probe, &resp.base);
}

static void
answer_targets(Mgmt__PoolQueryTargetInfo__TargetState second)
{
	answer_states(STATE(DOWN_OUT), second);
}

static void
a_degraded_pool_is_asked_for_its_disabled_targets(void **state)
{
	rebuild.degraded = true;
	answer_map();
	answer_targets(MGMT__POOL_QUERY_TARGET_INFO__TARGET_STATE__DOWN_OUT);
	assert_false(result()->has_unrebuilt_ranks);
	answer_targets(MGMT__POOL_QUERY_TARGET_INFO__TARGET_STATE__DOWN);
	assert_string_equal(next(), "");
	assert_true(result()->has_unrebuilt_ranks);
	assert_string_equal(result()->unrebuilt_ranks, "2");
}

static void
targets_and_containers_may_stay_unknown(void **state)
{
	rebuild.degraded = true;
	health_pool_probe_want(probe, HEALTH_POOL_CONTAINERS | HEALTH_POOL_SPACE);
	answer_map();
	assert_string_equal(next(), "PoolQueryTarget");
	health_pool_probe_fail(probe, "no answer");
	assert_string_equal(next(), "ListContainers");
	health_pool_probe_fail(probe, "no answer");
	assert_string_equal(next(), "PoolQuery");
	assert_false(result()->has_unrebuilt_ranks);
	assert_false(result()->has_containers);
}

static bool
runs_except(uint32_t rank, const void *stopped)
{
	return rank != *(const uint32_t *)stopped;
}

static void
space_is_not_asked_while_a_used_rank_is_down(void **state)
{
	static const struct {
		const char *dead;
		uint32_t    stopped;
		const char *request, *error;
	} cases[] = {
	    {"1", 9, "", "rank 1 is down"},
	    {"", 0, "", "rank 0 is down"},
	    {"", 2, "PoolQuery", ""}, /* it is out of the pool */
	    {"", 9, "PoolQuery", ""},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		Mgmt__PoolQueryResp resp = MGMT__POOL_QUERY_RESP__INIT;
		Health__Pool        pool = HEALTH__POOL__INIT;

		assert_int_equal(teardown(state), 0);
		assert_int_equal(setup(state), 0);
		health_pool_probe_want(probe, HEALTH_POOL_SPACE);
		health_pool_probe_ranks_run(probe, runs_except, &cases[i].stopped);
		resp.rebuild          = &rebuild;
		resp.total_engines    = 3;
		resp.total_targets    = 6;
		resp.disabled_targets = 2;
		resp.enabled_ranks    = TEXT("[0-1]");
		resp.disabled_ranks   = TEXT("2");
		resp.dead_ranks       = TEXT(cases[i].dead);
		assert_string_equal(next(), "PoolQuery");
		health_pool_probe_answer(probe, &resp.base);
		assert_string_equal(next(), cases[i].request);
		health_pool_probe_result(probe, &pool);
		assert_non_null(pool.status);
		assert_string_equal(pool.error, cases[i].error);
	}
}

static void
a_rebuild_that_retries_has_not_failed(void **state)
{
	static const struct {
		Mgmt__PoolRebuildStatus__State state;
		int32_t                        status;
		Health__PoolStatus__Rebuild    expected;
	} cases[] = {
	    {MGMT__POOL_REBUILD_STATUS__STATE__BUSY, -DER_STALE,
	     HEALTH__POOL_STATUS__REBUILD__BUSY},
	    {MGMT__POOL_REBUILD_STATUS__STATE__BUSY, -DER_NOSPACE,
	     HEALTH__POOL_STATUS__REBUILD__FAILED},
	    {MGMT__POOL_REBUILD_STATUS__STATE__DONE, -DER_IO, HEALTH__POOL_STATUS__REBUILD__FAILED},
	    {MGMT__POOL_REBUILD_STATUS__STATE__IDLE, -DER_OP_CANCELED,
	     HEALTH__POOL_STATUS__REBUILD__STOPPED},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		assert_int_equal(teardown(state) + setup(state), 0);
		rebuild.state  = cases[i].state;
		rebuild.status = cases[i].status;
		answer_map();
		assert_string_equal(next(), "");
		assert_int_equal(result()->rebuild, cases[i].expected);
	}
}

static const struct health_pool_details *
answer_properties(void)
{
	Mgmt__PoolGetPropResp resp = MGMT__POOL_GET_PROP_RESP__INIT;
	Mgmt__PoolProperty    a = MGMT__POOL_PROPERTY__INIT, b = a, *list[] = {&a, &b};

	a.number     = pool_prop_find("rd_fac")->number;
	b.number     = pool_prop_find("self_heal")->number;
	a.value_case = b.value_case = MGMT__POOL_PROPERTY__VALUE_NUMVAL;
	a.numval                    = 2;
	b.numval                    = 5;
	resp.properties             = list;
	resp.n_properties           = 2;
	assert_null(health_pool_probe_details(probe));
	assert_string_equal(next(), "PoolGetProp");
	health_pool_probe_answer(probe, &resp.base);
	assert_string_equal(next(), "");
	assert_int_equal(health_pool_probe_details(probe)->rd_fac, 2);
	assert_int_equal(health_pool_probe_details(probe)->self_heal, 5);
	return health_pool_probe_details(probe);
}

static void
a_rank_whose_targets_do_not_answer_stays_in_use(void **state)
{
	const struct health_pool_details *details;

	health_pool_probe_want(probe, HEALTH_POOL_PROPERTIES | HEALTH_POOL_ALL_TARGETS);
	answer_map_with(3);
	assert_string_equal(next(), "PoolQueryTarget");
	health_pool_probe_fail(probe, "no answer");
	answer_targets(MGMT__POOL_QUERY_TARGET_INFO__TARGET_STATE__DOWN_OUT);
	details = answer_properties();
	assert_string_equal(result()->partial_ranks, "1");
	assert_false(rank_set_has(&details->not_down, 1));
	assert_true(rank_set_has(&details->not_down, 2));
}

static void
a_rank_that_returns_makes_the_pool_busy(void **state)
{
	Mgmt__PoolQueryTargetResp resp = MGMT__POOL_QUERY_TARGET_RESP__INIT;
	Mgmt__PoolQueryTargetInfo info = MGMT__POOL_QUERY_TARGET_INFO__INIT, *list = &info;
	struct rank_range         range = {0, 5};

	rebuild.state = MGMT__POOL_REBUILD_STATUS__STATE__DONE;
	info.state    = MGMT__POOL_QUERY_TARGET_INFO__TARGET_STATE__UP;
	resp.infos    = &list;
	resp.n_infos  = 1;
	health_pool_probe_want(probe, HEALTH_POOL_PROPERTIES | HEALTH_POOL_ALL_TARGETS);
	assert_int_equal(health_pool_probe_returning(probe, &(struct rank_set){&range, 1, 1}), 0);
	answer_map();
	assert_string_equal(next(), "PoolQueryTarget");
	health_pool_probe_answer(probe, &resp.base);
	assert_true(answer_properties()->busy);
	assert_int_equal(rank_set_count(&health_pool_probe_details(probe)->not_down), 2);
}

/* The counts are also those of two ranks with one target out each. */
static void
a_new_rank_is_set_apart_from_the_disabled_ones(void **state)
{
	_cleanup_(rank_set_fini) struct rank_set used = RANK_SET_INIT, all = RANK_SET_INIT;
	uint32_t                                 stopped = 2;

	health_pool_probe_ranks_run(probe, runs_except, &stopped);
	answer_map_with(2);
	answer_targets(STATE(DOWN_OUT));
	assert_null(health_pool_probe_map(probe));
	answer_states(STATE(NEW), STATE(NEW));
	assert_string_equal(next(), "");
	assert_non_null(health_pool_probe_map(probe));
	assert_string_equal(result()->new_ranks, "2");
	assert_string_equal(result()->disabled_ranks, "1");
	assert_int_equal(health_targets_per_rank(result()), 2);
	assert_int_equal(health_used_ranks(result(), &used) + health_pool_ranks(result(), &all), 0);
	assert_int_equal(rank_set_count(&used), 1);
	assert_int_equal(rank_set_count(&all), 3);
}

static void
a_failure_that_was_taken_back_is_no_rebuild(void **state)
{
	static const struct {
		Mgmt__PoolRebuildStatus__State state;
		bool                           degraded;
		Health__PoolStatus__Rebuild    expected;
	} cases[] = {
	    {MGMT__POOL_REBUILD_STATUS__STATE__DONE, false, HEALTH__POOL_STATUS__REBUILD__IDLE},
	    {MGMT__POOL_REBUILD_STATUS__STATE__DONE, true, HEALTH__POOL_STATUS__REBUILD__FAILED},
	    {MGMT__POOL_REBUILD_STATUS__STATE__BUSY, false, HEALTH__POOL_STATUS__REBUILD__FAILED},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		assert_int_equal(teardown(state) + setup(state), 0);
		rebuild.state    = cases[i].state;
		rebuild.degraded = cases[i].degraded;
		rebuild.status   = -DER_NOSPACE;
		answer_map_with(2);
		answer_states(STATE(NEW), STATE(NEW));
		assert_int_equal(result()->rebuild, cases[i].expected);
		assert_int_equal(result()->rebuild_error, -DER_NOSPACE);
	}
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(a_degraded_pool_is_asked_for_its_disabled_targets),
	    CASE(targets_and_containers_may_stay_unknown),
	    CASE(space_is_not_asked_while_a_used_rank_is_down),
	    CASE(a_rebuild_that_retries_has_not_failed),
	    CASE(a_rank_whose_targets_do_not_answer_stays_in_use),
	    CASE(a_rank_that_returns_makes_the_pool_busy),
	    CASE(a_new_rank_is_set_apart_from_the_disabled_ones),
	    CASE(a_failure_that_was_taken_back_is_no_rebuild),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
