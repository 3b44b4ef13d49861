/* The rule for engines of different releases. tests/e2e/mixed_engines.bats has the paths that ask it. */
#include "health/releases.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "common/engine_faults.h"

#define RELEASES _cleanup_(health_releases_fini) struct health_releases

#define READY   HEALTH__ENGINE__STATE__READY
#define STOPPED HEALTH__ENGINE__STATE__STOPPED

static void
add(struct health_releases *releases, uint32_t rank, Health__Engine__State state,
    const char *latest, const char *next)
{
	Health__Engine               engine      = HEALTH__ENGINE__INIT;
	Health__EngineVersion        versions[2] = {HEALTH__ENGINE_VERSION__INIT,
						    HEALTH__ENGINE_VERSION__INIT};
	struct health_engine_release release;

	versions[0].text    = TEXT(latest);
	versions[1].text    = TEXT(next);
	engine.state        = state;
	engine.version      = &versions[0];
	engine.next_version = &versions[1];
	release             = health_engine_release_of(&engine);
	assert_int_equal(health_releases_add(releases, rank, &release), 0);
}

static void
a_second_engine_mixes_by_what_it_runs_or_would_start(void **state)
{
	static const struct {
		Health__Engine__State state;
		const char           *latest, *next, *mix;
	} rows[] = {
	    {READY, "2.8.1", "2.8.1", NULL},
	    {READY, "2.8.1", "", NULL},
	    {STOPPED, "2.8.0", "2.8.1", NULL},
	    {STOPPED, "", "", NULL},
	    {READY, ENGINE_VERSION_EMBEDDED, ENGINE_VERSION_EMBEDDED, NULL},
	    {READY, "2.8.0", "2.8.1",
	     "2.8.0 runs on rank 1, 2.8.1 runs on rank 0, 2.8.1 is installed for rank 1"},
	    {READY, "2.8.2", "2.8.2", "2.8.1 runs on rank 0, 2.8.2 runs on rank 1"},
	    {READY, "2.8.10", "2.8.10", "2.8.1 runs on rank 0, 2.8.10 runs on rank 1"},
	    {READY, "2.8.1", "2.8.2", "2.8.1 runs on ranks 0-1, 2.8.2 is installed for rank 1"},
	    {STOPPED, "2.8.1", "2.8.0", "2.8.1 runs on rank 0, 2.8.0 is installed for rank 1"},
	    {READY, "", "", "an unknown release runs on rank 1, 2.8.1 runs on rank 0"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		RELEASES     releases = {0};
		struct fault f        = FAULT_INIT;

		add(&releases, 0, READY, "2.8.1", "2.8.1");
		add(&releases, 1, rows[i].state, rows[i].latest, rows[i].next);
		assert_int_equal(health_may_move(&releases, "tank", &f),
				 rows[i].mix != NULL ? -EXDEV : 0);
		assert_true(rows[i].mix == NULL || str_ends(f.description, rows[i].mix));
	}
}

static void
engines_of_unknown_version_count_as_one_release(void **state)
{
	RELEASES releases = {0};

	add(&releases, 0, READY, "", "");
	add(&releases, 1, READY, "", "");
	assert_false(health_releases_are_mixed(&releases));
}

static void
a_single_engine_is_no_mix(void **state)
{
	RELEASES releases = {0};

	add(&releases, 0, READY, "2.8.0", "2.8.1");
	assert_false(health_releases_are_mixed(&releases));
	add(&releases, 1, READY, "2.8.0", "2.8.1");
	assert_true(health_releases_are_mixed(&releases));
}

static int
may_move(const struct health_releases *all, const char *enabled, uint32_t service_rank)
{
	_cleanup_(rank_set_fini) struct rank_set ranks  = RANK_SET_INIT;
	RELEASES                                 own    = {0};
	Health__PoolStatus                       status = HEALTH__POOL_STATUS__INIT;
	struct fault                             f      = FAULT_INIT;

	status.enabled_ranks = TEXT(enabled);
	assert_int_equal(health_moving_ranks(&status, &service_rank, 1, &ranks), 0);
	assert_int_equal(health_releases_among(all, &ranks, &own), 0);
	return health_may_move(&own, "tank", &f);
}

static void
only_the_ranks_in_use_and_those_of_the_service_count(void **state)
{
	RELEASES all = {0};

	add(&all, 0, READY, "2.8.1", "2.8.1");
	add(&all, 1, READY, "2.8.1", "2.8.1");
	add(&all, 2, READY, "2.8.0", "2.8.0");
	assert_int_equal(rank_set_add(&all.silent, 3), 0);
	assert_int_equal(may_move(&all, "0-1", 0), 0);
	assert_int_equal(may_move(&all, "0-2", 0), -EXDEV);
	assert_int_equal(may_move(&all, "0-1", 2), -EXDEV);
	assert_int_equal(may_move(&all, "0-1,3", 0), -EHOSTUNREACH);
}

static void
a_large_system_is_described_briefly(void **state)
{
	RELEASES     all = {0};
	struct fault f   = FAULT_INIT;

	for (uint32_t rank = 0; rank < 2000; rank++)
		add(&all, rank, READY, rank % 2 == 0 ? "2.8.0" : "2.8.1", "2.8.2");
	assert_int_equal(health_may_move(&all, "tank", &f), -EXDEV);
	assert_non_null(strstr(f.description, " and others, 2.8.1 runs on ranks 1,3,"));
	assert_true(str_ends(f.description, "2.8.2 is installed for ranks 0-1999"));
	assert_true(str_ends(f.resolution, "docs/upgrade.md"));
}

static void
the_rebuild_after_a_failure_is_no_move(void **state)
{
	Health__PoolStatus status = HEALTH__POOL_STATUS__INIT;

	assert_false(health_pool_has_move(&status, false));
	status.rebuild = HEALTH__POOL_STATUS__REBUILD__FAILED;
	assert_false(health_pool_has_move(&status, false));
	status.rebuild_keeps_failing = true;
	assert_true(health_pool_has_move(&status, false));
	status.rebuild = HEALTH__POOL_STATUS__REBUILD__STOPPED;
	assert_true(health_pool_has_move(&status, false));
	status.rebuild  = HEALTH__POOL_STATUS__REBUILD__BUSY;
	status.degraded = true;
	assert_false(health_pool_has_move(&status, false));
	assert_true(health_pool_has_move(&status, true));
	status.fills_targets = true;
	assert_true(health_pool_has_move(&status, false));
}

static void
a_rank_joins_a_move_only_with_a_release_that_runs_there(void **state)
{
	RELEASES     others = {0};
	struct fault f      = FAULT_INIT;

	add(&others, 0, STOPPED, "2.8.0", "2.8.0");
	assert_int_equal(health_may_join_move(&others, 9, "2.8.1", "tank", &f), 0);
	add(&others, 1, READY, "2.8.0", "2.8.1");
	assert_int_equal(health_may_join_move(&others, 9, "2.8.0", "tank", &f), 0);
	assert_int_equal(health_may_join_move(&others, 9, "2.8.1", "tank", &f), -EXDEV);
	add(&others, 3, HEALTH__ENGINE__STATE__JOINING, "2.8.1", "2.8.1");
	assert_int_equal(health_may_join_move(&others, 9, "2.8.1", "tank", &f), -EXDEV);
	add(&others, 2, READY, "2.8.1", "2.8.1");
	assert_int_equal(health_may_join_move(&others, 9, "2.8.1", "tank", &f), 0);
}

static void
no_data_moves_while_a_restart_would_add_wrappers(void **state)
{
	static const struct {
		Health__Engine__State state;
		uint32_t              restart_ends;
		int                   verdict;
	} rows[] = {
	    {READY, 0, 0},
	    {READY, ENGINE_FAULT_STALE_READS, 0},
	    {READY, ENGINE_FAULTS_ALL, -EXDEV},
	    {STOPPED, ENGINE_FAULTS_ALL, 0},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		RELEASES                     releases = {0};
		Health__Engine               engine   = HEALTH__ENGINE__INIT;
		Health__EngineVersion        version  = HEALTH__ENGINE_VERSION__INIT;
		struct fault                 f        = FAULT_INIT;
		struct health_engine_release release;

		version.text   = TEXT("2.8.1");
		engine.version = engine.next_version = &version;
		engine.state                         = rows[i].state;
		engine.restart_ends                  = rows[i].restart_ends;
		release                              = health_engine_release_of(&engine);
		add(&releases, 0, READY, "2.8.1", "2.8.1");
		assert_int_equal(health_releases_add(&releases, 1, &release), 0);
		assert_int_equal(health_may_move(&releases, "tank", &f), rows[i].verdict);
		assert_true(rows[i].verdict == 0 || str_ends(f.description, "engines of rank 1"));
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_second_engine_mixes_by_what_it_runs_or_would_start),
	    cmocka_unit_test(engines_of_unknown_version_count_as_one_release),
	    cmocka_unit_test(a_single_engine_is_no_mix),
	    cmocka_unit_test(no_data_moves_while_a_restart_would_add_wrappers),
	    cmocka_unit_test(only_the_ranks_in_use_and_those_of_the_service_count),
	    cmocka_unit_test(a_large_system_is_described_briefly),
	    cmocka_unit_test(the_rebuild_after_a_failure_is_no_move),
	    cmocka_unit_test(a_rank_joins_a_move_only_with_a_release_that_runs_there),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
