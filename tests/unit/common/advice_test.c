/* The table of actions, lists of steps, and the steps of a fault. */
#include "common/advice.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static void
every_action_survives_a_list(void **state)
{
	for (enum advice_action action = ADVICE_NONE + 1; action < _ADVICE_ACTION_MAX; action++) {
		char               list[FAULT_ADVICE_SIZE] = "", *cursor = list;
		struct advice_step step = {action, "n[1-2]:10001", NULL, "tank"};

		assert_true(advice_list_add_bounded(list, step));
		assert_true(advice_list_next(&cursor, &step));
		assert_int_equal(step.action, action);
		assert_string_equal(step.hosts, "n[1-2]:10001");
		assert_string_equal(step.ranks, "");
		assert_string_equal(step.pool, "tank");
		assert_false(advice_list_next(&cursor, &step));
	}
}

static void
a_long_target_is_never_cut(void **state)
{
	char target[FAULT_ADVICE_SIZE] = "";

	for (size_t len = 1; len < sizeof(target); len++) {
		char               list[FAULT_ADVICE_SIZE] = "", *cursor = list;
		struct advice_step step = ADVICE(UPDATE_REPLICA_LIST, target, target, target);

		target[len - 1] = '1';
		for (int i = 0; i < FAULT_MAX_STEPS; i++)
			assert_true(advice_list_add_bounded(list, step));
		assert_false(advice_list_add_bounded(list, step));
		for (int i = 0; i < FAULT_MAX_STEPS; i++) {
			assert_true(advice_list_next(&cursor, &step));
			assert_true(str_eq(step.ranks, target) || str_eq(step.ranks, "?"));
		}
	}
}

static void
unknown_and_broken_lines_are_skipped(void **state)
{
	char               list[] = "later\t\t\t\nwait\t\n\nstart-ranks\t\t1\t\nstop-ranks\t\t1\t";
	char              *cursor = list;
	struct advice_step step;

	assert_true(advice_list_next(&cursor, &step));
	assert_int_equal(step.action, ADVICE_START_RANKS);
	assert_false(advice_list_next(&cursor, &step));
}

static void
a_step_is_withheld_without_its_facts(void **state)
{
	struct fault f = FAULT_INIT;

	(void)fault_set(&f, FAULT_SERVER_WRONG_SYSTEM, "no");
	fault_advise(&f, ADVICE(START_SERVER, .hosts = "a"), "start %s", "a");
	fault_advise(&f, ADVICE(EXCLUDE_RANKS, .ranks = "1"), "If it is lost, exclude it");
	fault_advise(&f, ADVICE(WAIT), "or wait");
	assert_false(fault_withhold_advice(&f, ADVICE_CURRENT_DATABASE));
	assert_string_equal(f.resolution, "start a. If it is lost, exclude it; or wait");
	assert_true(fault_withhold_advice(&f, ADVICE_QUORUM));
	assert_true(str_starts(f.resolution, "start a; further steps must wait"));
	assert_string_equal(f.advice, "start-server\ta\t\t\ninspect\t\t\t\n");
	fault_resolve(&f, "another text");
	assert_string_equal(f.advice, "");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(every_action_survives_a_list),
	    cmocka_unit_test(a_long_target_is_never_cut),
	    cmocka_unit_test(unknown_and_broken_lines_are_skipped),
	    cmocka_unit_test(a_step_is_withheld_without_its_facts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
