/* The table of engine releases, and how a result of daos_qualify amends a column. */
#include "common/engine_verdicts.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/util.h"

#define UNKNOWN              "2.8.99"
#define HAS(defects, defect) (((defects) & DEFECT_BIT(defect)) != 0)

static uint64_t
left_by(const char *version, struct engine_findings found)
{
	struct engine_verdicts verdicts = engine_verdicts_of_result(version, &found);

	return engine_verdicts_left(&verdicts, verdicts.install);
}

static void
each_column_leaves_no_correctable_defect(void **state)
{
	for (size_t i = 0; i < ENGINE_RELEASE_COUNT; i++) {
		struct engine_verdicts v = engine_verdicts_of_release(engine_releases[i].version);

		assert_int_equal(engine_verdicts_left(&v, v.install) & ENGINE_DEFECTS_WRAPPED, 0);
		assert_int_equal(v.install & (v.absent | ~ENGINE_DEFECTS_WRAPPED), 0);
		assert_int_equal(engine_verdicts_left(&v, 0) & ENGINE_DEFECTS_WRAPPED, v.install);
	}
}

static void
unknown_version_has_every_defect_and_the_latest_traits(void **state)
{
	const char            *last     = engine_releases[ENGINE_RELEASE_COUNT - 1].version;
	struct engine_verdicts verdicts = engine_verdicts_of_release(UNKNOWN);

	assert_int_equal(verdicts.install | verdicts.corrected | verdicts.absent, 0);
	for (unsigned n = 0; n < ENGINE_DEFECT_COUNT; n++) {
		bool has =
		    engine_defects[n].side != ENGINE_SIDE_TRAIT || engine_release_has(last, n);

		assert_int_equal(engine_release_has(UNKNOWN, n), has);
		assert_int_equal(engine_release_has("", n), has);
		assert_false(engine_release_has(ENGINE_VERSION_EMBEDDED, n));
	}
}

static void
only_an_older_release_is_outdated(void **state)
{
	assert_true(engine_release_is_outdated("2.8.0"));
	assert_true(engine_release_newest()->is_released);
	for (const struct engine_release *r = engine_release_newest();
	     r < engine_releases + ENGINE_RELEASE_COUNT; r++)
		assert_false(engine_release_is_outdated(r->version));
	assert_false(engine_release_is_outdated(UNKNOWN));
	assert_false(engine_release_is_outdated(ENGINE_VERSION_EMBEDDED));
}

static void
defect_without_a_case_needs_its_wrappers(void **state)
{
	uint64_t left =
	    left_by(UNKNOWN, (struct engine_findings){.install = DEFECT_BIT(DEFECT_REMOVED_PARITY),
						      .not_found = UINT64_MAX});

	for (unsigned n = 0; n < ENGINE_JUDGED_COUNT; n++)
		assert_int_equal(HAS(left, n),
				 !engine_defects[n].has_case && n != DEFECT_REMOVED_PARITY);
}

static void
column_decides_what_the_test_has_not(void **state)
{
	struct engine_verdicts column = engine_verdicts_of_release("2.8.1");

	assert_int_equal(left_by("2.8.1", (struct engine_findings){.install = column.install}),
			 engine_verdicts_left(&column, column.install));
}

/* A candidate or a vendor's build can carry a release's number without its fixes. */
static void
defect_that_showed_overrules_the_column(void **state)
{
	const uint64_t fixed     = DEFECT_BIT(DEFECT_SKIPPED_OBJECTS);
	const uint64_t corrected = DEFECT_BIT(DEFECT_ZEROED_BYTE);
	const uint64_t both      = fixed | corrected;

	assert_int_equal(
	    left_by("2.8.1", (struct engine_findings){.install = both, .remains = both}) & both,
	    both);
	assert_int_equal(left_by("2.8.1", (struct engine_findings){.corrected = both}) & both,
			 both);
	assert_int_equal(
	    left_by("2.8.1", (struct engine_findings){.install = both, .corrected = both}) & both,
	    0);
}

static void
set_survives_its_text(void **state)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	engine_defects_format(ENGINE_DEFECTS_ALL, &text);
	assert_int_equal(engine_defects_parse(strbuf_str(&text)), ENGINE_DEFECTS_ALL);
	assert_int_equal(engine_defects_parse("old, old-headers-2, , zeroed-byte, "),
			 DEFECT_BIT(DEFECT_ZEROED_BYTE));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(each_column_leaves_no_correctable_defect),
	    cmocka_unit_test(unknown_version_has_every_defect_and_the_latest_traits),
	    cmocka_unit_test(only_an_older_release_is_outdated),
	    cmocka_unit_test(defect_without_a_case_needs_its_wrappers),
	    cmocka_unit_test(column_decides_what_the_test_has_not),
	    cmocka_unit_test(defect_that_showed_overrules_the_column),
	    cmocka_unit_test(set_survives_its_text),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
