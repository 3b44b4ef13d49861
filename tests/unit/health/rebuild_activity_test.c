/* Series of answers as upstream's engine gives them. */
#include "health/rebuild_activity.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "common/der.h"

#define STATE(name) MGMT__POOL_REBUILD_STATUS__STATE__##name

static struct health_rebuild_activity activity;
static Mgmt__PoolRebuildStatus        rebuild;
static Mgmt__PoolQueryResp            map;
static uint64_t                       now_ms;

/* Returns the seconds for which nothing has moved. */
static uint64_t
answer_after(unsigned seconds)
{
	now_ms += seconds * 1000ULL;
	health_rebuild_activity_add(&activity, &map, now_ms);
	return health_rebuild_unmoved_ms(&activity, now_ms) / 1000;
}

static void
change_map(uint32_t total, uint32_t disabled)
{
	map.version++;
	map.total_targets    = total;
	map.disabled_targets = disabled;
	rebuild.state        = STATE(BUSY);
	assert_int_equal(answer_after(1), 0);
}

static int
setup(void **state)
{
	activity = (struct health_rebuild_activity){0};
	mgmt__pool_rebuild_status__init(&rebuild);
	mgmt__pool_query_resp__init(&map);
	map.rebuild       = &rebuild;
	map.version       = 1;
	map.total_targets = 8;
	rebuild.state     = STATE(DONE);
	return (int)answer_after(1000);
}

static void
the_map_and_each_counter_are_movement(void **state)
{
	assert_int_equal(answer_after(3000), 0);
	change_map(8, 2);
	assert_int_equal(answer_after(60), 60);
	rebuild.records++; /* within a large object */
	assert_int_equal(answer_after(60), 0);
	assert_int_equal(answer_after(60), 60);
	rebuild.objects++;
	assert_int_equal(answer_after(60), 0);
	assert_int_equal(answer_after(1500), 1500);
	change_map(8, 4);
}

static void
a_restart_is_remembered_until_the_end(void **state)
{
	change_map(8, 2);
	(void)answer_after(60);
	assert_false(activity.has_restarted);
	rebuild.status = -DER_STALE;
	change_map(8, 4);
	rebuild.status = 0;
	(void)answer_after(60);
	assert_true(activity.has_restarted);
	rebuild.state = STATE(DONE);
	(void)answer_after(60);
	assert_false(activity.has_restarted);
}

static void
the_error_of_an_earlier_rebuild_is_no_restart(void **state)
{
	rebuild.status = -DER_NOSPACE;
	change_map(8, 2);
	rebuild.status = 0;
	(void)answer_after(60);
	assert_false(activity.has_restarted);
}

static void
targets_are_filled_until_the_cleanup(void **state)
{
	assert_false(activity.fills_targets);
	change_map(12, 0);
	assert_true(activity.fills_targets);
	change_map(12, 1); /* a drive fails meanwhile */
	(void)answer_after(60);
	assert_true(activity.fills_targets);
	change_map(12, 1);
	assert_false(activity.fills_targets);
	change_map(12, 0);
	assert_true(activity.fills_targets);
}

static void
the_ranks_of_one_command_share_a_rebuild(void **state)
{
	for (unsigned rank = 1; rank <= 7; rank++) {
		change_map(8, rank);
		assert_false(health_rebuild_has_begun(&activity, now_ms + 1000));
	}
	assert_true(health_rebuild_has_begun(&activity, now_ms + 5000));
	(void)answer_after(4);
	change_map(8, 6);
	assert_true(health_rebuild_has_begun(&activity, now_ms));
}

#define CASE(name) cmocka_unit_test_setup(name, setup)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(the_map_and_each_counter_are_movement),
	    CASE(a_restart_is_remembered_until_the_end),
	    CASE(the_error_of_an_earlier_rebuild_is_no_restart),
	    CASE(targets_are_filled_until_the_cleanup),
	    CASE(the_ranks_of_one_command_share_a_rebuild),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
