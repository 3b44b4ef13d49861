/* Sequences of answers as upstream's engine gives them, and the verdict after each. */
#include "control/pool/rebuild_progress.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "common/der.h"

#define BEFORE  4 /* the version of the map before the change */
#define IDLE    false
#define BUSY    true
#define STOP    (-DER_OP_CANCELED)
#define NOSPACE (-DER_NOSPACE)

struct step {
	struct ctl_rebuild_sample sample;
	enum ctl_rebuild_verdict  verdict;
};

// clang-format off
#define MOVING(version, busy, status, verdict)  {{version, busy, status, 2, 0}, CTL_REBUILD_##verdict}
#define AT_GOAL(version, busy, status, verdict) {{version, busy, status, 0, 0}, CTL_REBUILD_##verdict}
#define ASTRAY(version, busy, status, verdict)  {{version, busy, status, 0, 2}, CTL_REBUILD_##verdict}
#define SEVEN(...)  __VA_ARGS__, __VA_ARGS__, __VA_ARGS__, __VA_ARGS__, __VA_ARGS__, __VA_ARGS__, __VA_ARGS__
#define EXPECT(...) \
	expect((const struct step[]){__VA_ARGS__}, ARRAY_SIZE(((const struct step[]){__VA_ARGS__})))
// clang-format on

static void
expect(const struct step *steps, size_t n)
{
	struct ctl_rebuild_progress progress = {.version_before = BEFORE};

	for (size_t i = 0; i < n; i++) {
		enum ctl_rebuild_verdict verdict = ctl_rebuild_judge(&progress, &steps[i].sample);

		if (verdict != steps[i].verdict)
			fail_msg("step %zu: verdict %d, not %d", i, verdict, steps[i].verdict);
	}
}

static void
it_ends_after_the_space_is_reclaimed(void **state)
{
	EXPECT(MOVING(6, BUSY, 0, RUNS), AT_GOAL(8, BUSY, 0, RUNS), AT_GOAL(8, IDLE, 0, DONE));
}

static void
an_earlier_success_does_not_end_it(void **state)
{
	EXPECT(MOVING(6, IDLE, 0, NOT_BEGUN), MOVING(6, BUSY, 0, RUNS), AT_GOAL(8, IDLE, 0, DONE));
}

static void
an_earlier_stop_or_failure_does_not_end_it(void **state)
{
	EXPECT(MOVING(6, BUSY, STOP, RUNS), MOVING(6, IDLE, STOP, NOT_BEGUN),
	       MOVING(6, BUSY, 0, RUNS), AT_GOAL(8, IDLE, 0, DONE));
	EXPECT(SEVEN(MOVING(6, IDLE, NOSPACE, NOT_BEGUN)), MOVING(6, IDLE, NOSPACE, NOT_BEGUN),
	       AT_GOAL(8, IDLE, 0, DONE));
	EXPECT(MOVING(6, BUSY, 0, RUNS), SEVEN(MOVING(6, IDLE, STOP, RUNS)),
	       MOVING(6, BUSY, 0, RUNS), MOVING(6, IDLE, STOP, RUNS));
}

static void
its_own_stop_or_failure_ends_it(void **state)
{
	EXPECT(MOVING(6, BUSY, 0, RUNS), MOVING(6, BUSY, STOP, RUNS),
	       SEVEN(MOVING(6, IDLE, STOP, RUNS)), MOVING(6, IDLE, STOP, STOPPED));
	EXPECT(MOVING(6, IDLE, STOP, NOT_BEGUN), MOVING(6, BUSY, STOP, RUNS),
	       SEVEN(MOVING(6, IDLE, STOP, RUNS)), MOVING(6, IDLE, STOP, STOPPED));
	EXPECT(MOVING(6, BUSY, 0, RUNS), MOVING(6, BUSY, NOSPACE, RETRIES),
	       SEVEN(MOVING(6, IDLE, NOSPACE, RUNS)), MOVING(6, IDLE, NOSPACE, FAILED));
}

static void
a_reverted_change_is_no_success(void **state)
{
	EXPECT(MOVING(6, BUSY, 0, RUNS), ASTRAY(8, BUSY, NOSPACE, FAILED));
	EXPECT(MOVING(6, BUSY, 0, RUNS), ASTRAY(8, IDLE, 0, UNDONE));
}

static void
a_restart_is_no_failure(void **state)
{
	EXPECT(MOVING(6, BUSY, 0, RUNS), SEVEN(MOVING(7, BUSY, -DER_STALE, RUNS)),
	       MOVING(7, BUSY, 0, RUNS), SEVEN(MOVING(8, BUSY, -DER_STALE, RUNS)),
	       AT_GOAL(9, IDLE, 0, DONE));
	EXPECT(MOVING(6, BUSY, 0, RUNS), ASTRAY(7, BUSY, -DER_STALE, UNDONE));
}

static void
a_later_rebuild_is_not_awaited(void **state)
{
	EXPECT(AT_GOAL(8, BUSY, 0, RUNS), AT_GOAL(9, BUSY, 0, DONE));
	EXPECT(AT_GOAL(8, BUSY, 0, RUNS), AT_GOAL(8, BUSY, NOSPACE, DONE));
}

static void
a_repeated_command_follows_the_first(void **state)
{
	EXPECT(AT_GOAL(BEFORE, BUSY, 0, DONE));
	EXPECT(MOVING(BEFORE, BUSY, 0, RUNS), AT_GOAL(6, IDLE, 0, DONE));
	EXPECT(MOVING(BEFORE, IDLE, STOP, STOPPED));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(it_ends_after_the_space_is_reclaimed),
	    cmocka_unit_test(an_earlier_success_does_not_end_it),
	    cmocka_unit_test(an_earlier_stop_or_failure_does_not_end_it),
	    cmocka_unit_test(its_own_stop_or_failure_ends_it),
	    cmocka_unit_test(a_reverted_change_is_no_success),
	    cmocka_unit_test(a_restart_is_no_failure),
	    cmocka_unit_test(a_later_rebuild_is_not_awaited),
	    cmocka_unit_test(a_repeated_command_follows_the_first),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
