/* The stored result of daos_qualify and report of the library, and what their verdicts mean. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "common/corrections_report.h"
#include "common/fs.h"
#include "common/str.h"
#include "config/qualification.h"

static char *
read_stored(const char *name)
{
	_cleanup_(freep) char *path = str_format("%s/../stored/%s", getenv("TEST_DATA_DIR"), name);
	char                  *text = NULL;

	assert_int_equal(fs_read_file(path, MIB, &text, NULL), 0);
	return text;
}

/* Parses the stored result with the first `from` replaced. */
static int
parse_edited(const char *from, const char *to, struct cfg_qualification *q, struct fault *f)
{
	_cleanup_(freep) char *stored = read_stored("qualification-1.json");
	_cleanup_(freep) char *text   = NULL;
	const char            *at     = strstr(stored, from);

	assert_non_null(at);
	text = str_format("%.*s%s%s", (int)(at - stored), stored, to, at + strlen(from));
	return cfg_qualification_parse(text, strlen(text), q, f);
}

static uint32_t
faults_left(const struct engine_verdicts *verdicts, uint64_t active)
{
	return engine_defects_faults(engine_verdicts_left(verdicts, active));
}

static void
stored_result_is_read(void **state)
{
	const uint32_t left = ENGINE_FAULT_STALE_READS | ENGINE_FAULT_FAULTY_TARGETS |
			      ENGINE_FAULT_RACING_OPENS | ENGINE_FAULT_STUCK_DRAINS |
			      ENGINE_FAULT_OVERLAPS | ENGINE_FAULT_UPGRADES |
			      ENGINE_FAULT_WRONG_BLOCKS; /* it is older than lagging-drain */
	struct cfg_qualification q;

	assert_int_equal(parse_edited("{\n", "\xef\xbb\xbf{\r\n\t", &q, NULL), 0);
	assert_int_equal(parse_edited("", "", &q, NULL), 0);
	assert_int_equal(q.identity.n_modules, 2);
	assert_true(str_starts(engine_identity_find(&q.identity, "libobj.so")->id, "abab"));
	assert_true(str_starts(q.identity.library, "cdcd"));
	assert_int_equal(faults_left(&q.verdicts, q.verdicts.install), left);
	assert_int_equal(
	    faults_left(&q.verdicts, q.verdicts.install & ~DEFECT_BIT(DEFECT_ZEROED_BYTE)),
	    left | ENGINE_FAULT_ZEROED_BYTES);
}

static void
another_encoding_is_named(void **state)
{
	struct fault             f = FAULT_INIT;
	struct cfg_qualification q;

	assert_int_equal(cfg_qualification_parse("\xff\xfe{\0}\0", 6, &q, &f), -EINVAL);
	assert_non_null(strstr(f.description, "is UTF-16LE"));
}

static void
result_of_the_real_engine_equals_its_column(void **state)
{
	const struct engine_verdicts column = engine_verdicts_of_release("2.8.0");
	_cleanup_(freep) char       *text   = read_stored("qualification-1-daos-2.8.0.json");
	uint64_t                     later = 0; /* the corrections that are newer than the result */
	struct cfg_qualification     q;

	for (unsigned n = 0; n < ENGINE_WRAPPED_COUNT; n++)
		later |= strstr(text, engine_defects[n].id) == NULL ? DEFECT_BIT(n) : 0;
	assert_int_equal(cfg_qualification_parse(text, strlen(text), &q, NULL), 0);
	assert_int_equal(__builtin_popcountll(q.verdicts.install), 18);
	assert_int_equal(q.verdicts.install, column.install & ~later);
	assert_int_equal(engine_verdicts_left(&q.verdicts, q.verdicts.install),
			 engine_verdicts_left(&column, column.install) | (later & column.install));
}

static void
damage_is_named(void **state)
{
	static const char *const cases[][3] = {
	    {"remains", "corrected", "checksum is wrong"},
	    {"Made up", "made up", "checksum is wrong"},
	    {"sha256", "sha1", "\"sha256\""},
	    {"\"format\": 1", "\"format\": 2", "later release"},
	    {"format", "other", "not a result"},
	    {"\"format\": 1", "\"format\": 1, \"format\": 1", "line 2"},
	    {"cdcd", "unknown", "\"library\""},
	    {"daos_engine", "other", "\"modules\""},
	    {"libobj.so", "a\\nverdicts", "\"modules\""},
	    {"abab", "abababababababababababababababab", "\"modules\""},
	    {"defects", "other", "\"defects\""},
	    {"\"id\"", "\"other\"", "\"id\""},
	    {"zeroed-byte", "hole-epochs", "hole-epochs twice"},
	    {"remains", "fine", "\"verdict\""},
	    {"true", "1", "\"install\""},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct cfg_qualification q;
		struct fault             f = FAULT_INIT;

		assert_true(parse_edited(cases[i][0], cases[i][1], &q, &f) < 0);
		if (strstr(f.description, cases[i][2]) == NULL)
			fail_msg("%s: %s", cases[i][2], f.description);
	}
}

static void
stored_report_is_read(void **state)
{
	_cleanup_(freep) char    *text = read_stored("corrections-report");
	struct corrections_report report;

	corrections_report_parse(text, &report);
	assert_int_equal(report.failed,
			 engine_defects_parse("parity-after-snapshot, garbage-after-snapshot, "
					      "removed-parity, early-aggregation"));
	assert_int_equal(__builtin_popcountll(report.active), 14);
	assert_int_equal(report.active & report.failed, 0);
	assert_true(
	    str_ends(engine_identity_find(&report.identity, "libobj.so")->path, "/libobj.so"));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(stored_result_is_read),
	    cmocka_unit_test(another_encoding_is_named),
	    cmocka_unit_test(result_of_the_real_engine_equals_its_column),
	    cmocka_unit_test(damage_is_named),
	    cmocka_unit_test(stored_report_is_read),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
