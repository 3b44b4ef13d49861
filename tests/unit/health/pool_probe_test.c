/* The requests of a probe and what it makes of the answers. The pool has 3 ranks of 2 targets. */
#include "health/pool_probe.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "common/der.h"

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
answer_map(void)
{
	Mgmt__PoolQueryResp resp = MGMT__POOL_QUERY_RESP__INIT;

	resp.rebuild          = &rebuild;
	resp.total_engines    = 3;
	resp.total_targets    = 6;
	resp.disabled_targets = 4;
	resp.disabled_ranks   = TEXT("[1-2]");
	assert_string_equal(next(), "PoolQuery");
	health_pool_probe_answer(probe, &resp.base);
}

static void
answer_targets(Mgmt__PoolQueryTargetInfo__TargetState second)
{
	Mgmt__PoolQueryTargetResp resp = MGMT__POOL_QUERY_TARGET_RESP__INIT;
	Mgmt__PoolQueryTargetInfo a = MGMT__POOL_QUERY_TARGET_INFO__INIT, b = a, *list[] = {&a, &b};

	a.state      = MGMT__POOL_QUERY_TARGET_INFO__TARGET_STATE__DOWN_OUT;
	b.state      = second;
	resp.infos   = list;
	resp.n_infos = 2;
	assert_string_equal(next(), "PoolQueryTarget");
	health_pool_probe_answer(probe, &resp.base);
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

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(a_degraded_pool_is_asked_for_its_disabled_targets),
	    CASE(targets_and_containers_may_stay_unknown),
	    CASE(a_rebuild_that_retries_has_not_failed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
