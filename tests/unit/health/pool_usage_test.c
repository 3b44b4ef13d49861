/* Which ranks a pool uses, from the engine's lists and from a survey of the targets. */
#include "health/pool_usage.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "common/str.h"
#include "health/target_survey.h"

#define TARGETS 4

/* Ranks 2 and 3 of four have targets out. */
static Health__PoolStatus
status_with(uint32_t disabled_targets)
{
	Health__PoolStatus status = HEALTH__POOL_STATUS__INIT;

	status.total_targets    = 4 * TARGETS;
	status.disabled_targets = disabled_targets;
	status.enabled_ranks    = TEXT("[0-1]");
	status.disabled_ranks   = TEXT("[2-3]");
	return status;
}

static void
assert_ranks(const struct rank_set *set, const char *expected)
{
	_cleanup_(freep) char *text = rank_set_text(set);

	assert_string_equal(text, expected);
}

static void
assert_used(Health__PoolStatus status, const char *expected)
{
	_cleanup_(rank_set_fini) struct rank_set used = RANK_SET_INIT;

	assert_int_equal(health_used_ranks(&status, &used), 0);
	assert_ranks(&used, expected);
}

static void
a_rank_is_used_until_all_its_targets_are_known_to_be_out(void **state)
{
	Health__PoolStatus surveyed = status_with(TARGETS + 1);

	assert_used(status_with(2 * TARGETS), "0-1");
	assert_used(surveyed, "0-3");
	surveyed.has_partial_ranks = true;
	surveyed.partial_ranks     = TEXT("3");
	assert_used(surveyed, "0-1,3");
}

static void
the_targets_of_a_partial_rank_are_not_guessed(void **state)
{
	_cleanup_(rank_set_fini) struct rank_set out    = RANK_SET_INIT;
	Health__PoolStatus                       status = status_with(TARGETS + 1);
	Admin__RankTargets                       row = ADMIN__RANK_TARGETS__INIT, *list = &row;

	status.has_partial_ranks = true;
	status.partial_ranks     = TEXT("3");
	assert_int_equal(health_out_targets(&status, 2, &out), 0);
	assert_ranks(&out, "0-3");
	assert_int_equal(health_out_targets(&status, 3, &out), -ENODATA);
	row.rank                 = 3;
	row.targets              = TEXT("0,2-3");
	status.partial_targets   = &list;
	status.n_partial_targets = 1;
	assert_int_equal(health_out_targets(&status, 3, &out), 0);
	assert_ranks(&out, "1");
}

static bool
is_rank_3(uint32_t rank, const void *arg)
{
	return rank == 3;
}

static void
answer(struct health_survey *survey, uint32_t rank, unsigned n_out)
{
	_cleanup_(rank_set_fini) struct rank_set in_use = RANK_SET_INIT;
	Mgmt__PoolQueryTargetResp                resp   = MGMT__POOL_QUERY_TARGET_RESP__INIT;
	Mgmt__PoolQueryTargetInfo                infos[TARGETS], *list[TARGETS];

	for (unsigned i = 0; i < TARGETS; i++) {
		mgmt__pool_query_target_info__init(&infos[i]);
		infos[i].state = i < n_out ? MGMT__POOL_QUERY_TARGET_INFO__TARGET_STATE__DOWN_OUT
					   : MGMT__POOL_QUERY_TARGET_INFO__TARGET_STATE__UP_IN;
		list[i]        = &infos[i];
	}
	resp.infos   = list;
	resp.n_infos = TARGETS;
	assert_int_equal(health_survey_answer(survey, rank, &resp, &in_use), 0);
	assert_int_equal(rank_set_count(&in_use), TARGETS - n_out);
}

static void
a_survey_asks_running_ranks_first(void **state)
{
	_cleanup_(health_survey_fini) struct health_survey survey = {0};
	Health__PoolStatus                                 status = status_with(TARGETS + 1);
	struct rank_set                                    none   = RANK_SET_INIT;
	uint32_t                                           rank;

	assert_int_equal(health_survey_init(&survey, &status, TARGETS, is_rank_3, NULL), 0);
	assert_true(health_survey_next(&survey, HEALTH_SURVEY_PARTIAL, &none, &rank));
	assert_int_equal(rank, 3);
	answer(&survey, 3, 1);
	assert_true(health_survey_next(&survey, HEALTH_SURVEY_PARTIAL, &none, &rank));
	answer(&survey, rank, TARGETS);
	assert_ranks(&survey.partial, "3");
}

/* The pool would wait for it. */
static void
a_stopped_rank_with_a_target_in_use_is_not_asked(void **state)
{
	_cleanup_(health_survey_fini) struct health_survey survey = {0};
	Health__PoolStatus                                 status = status_with(TARGETS + 1);
	struct rank_set                                    none   = RANK_SET_INIT;
	uint32_t                                           rank;

	assert_int_equal(health_survey_init(&survey, &status, TARGETS, is_rank_3, NULL), 0);
	answer(&survey, 3, TARGETS);
	assert_false(health_survey_next(&survey, HEALTH_SURVEY_INDEXES, &none, &rank));
	assert_ranks(&survey.partial, "2");
}

static void
a_stopped_rank_that_may_be_new_is_asked_unless_the_pool_calls_it_dead(void **state)
{
	for (int is_dead = 0; is_dead < 2; is_dead++) {
		_cleanup_(health_survey_fini) struct health_survey survey = {0};
		Health__PoolStatus                                 status = status_with(2);
		struct rank_set                                    none   = RANK_SET_INIT;
		uint32_t                                           rank;

		status.dead_ranks = TEXT(is_dead ? "2" : "");
		assert_int_equal(health_survey_init(&survey, &status, TARGETS, is_rank_3, NULL), 0);
		assert_true(health_survey_next(&survey, 0, &none, &rank));
		assert_int_equal(rank, 3);
		answer(&survey, 3, 2);
		assert_int_equal(health_survey_next(&survey, 0, &none, &rank), !is_dead);
	}
}

static void
only_a_rank_that_is_certainly_asked_blocks_a_query(void **state)
{
	_cleanup_(rank_set_fini) struct rank_set down   = RANK_SET_INIT;
	Health__PoolStatus                       status = status_with(TARGETS - 1);

	status.enabled_ranks  = TEXT("[0-1,3]");
	status.disabled_ranks = TEXT("2");
	assert_int_equal(health_blocking_ranks(&status, is_rank_3, NULL, &down), 0);
	assert_ranks(&down, "0-2");
	status.disabled_targets = 0; /* rank 2 is new */
	assert_int_equal(health_blocking_ranks(&status, is_rank_3, NULL, &down), 0);
	assert_ranks(&down, "0-1");
	status = status_with(TARGETS); /* one rank may be new, and the other wholly out */
	assert_int_equal(health_blocking_ranks(&status, is_rank_3, NULL, &down), 0);
	assert_ranks(&down, "0-1");
	assert_int_equal(health_max_targets_out(&status, 2), TARGETS);
	status = status_with(TARGETS + 1); /* rank 2 may be wholly out */
	assert_int_equal(health_blocking_ranks(&status, is_rank_3, NULL, &down), 0);
	assert_ranks(&down, "0-1");
	status.dead_ranks = TEXT("2");
	assert_int_equal(health_blocking_ranks(&status, NULL, NULL, &down), 0);
	assert_ranks(&down, "2");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_rank_is_used_until_all_its_targets_are_known_to_be_out),
	    cmocka_unit_test(the_targets_of_a_partial_rank_are_not_guessed),
	    cmocka_unit_test(only_a_rank_that_is_certainly_asked_blocks_a_query),
	    cmocka_unit_test(a_stopped_rank_that_may_be_new_is_asked_unless_the_pool_calls_it_dead),
	    cmocka_unit_test(a_survey_asks_running_ranks_first),
	    cmocka_unit_test(a_stopped_rank_with_a_target_in_use_is_not_asked),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
