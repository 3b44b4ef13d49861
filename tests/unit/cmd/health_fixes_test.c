/* A report gives each fix once. This file is linked with dmg, and takes the place of cli_main(). */
#include "health_fixes.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define EXIT      CMD("dmg system maintenance exit h1")
#define QUERY     CMD("dmg system query")
#define EXCLUDE   CMD_HARM(EXCLUDE_RANKS, "dmg system exclude --ranks 1")
#define LONG_STEP "check that the storage of these hosts is mounted; if not, mount it"

struct cli_app;
int    __wrap_cli_main(const struct cli_app *program, int argc, char *const *argv);
size_t __wrap_daosctl_health_cause(const struct daosctl_health_report *report, size_t index);

size_t
__wrap_daosctl_health_cause(const struct daosctl_health_report *report, size_t index)
{
	return DAOSCTL_HEALTH_NONE;
}

/* Compares the layout of the second fix of a report whose first problem is A. */
static void
expect(const char *first, const char *second_id, const char *second, const char *want)
{
	struct daosctl_health_problem      problems[]    = {{.id = "A", .ranks = "1", .fix = first},
							    {.id = second_id, .ranks = "2", .fix = second}};
	const struct daosctl_health_report report        = {.problems = problems, .n_problems = 2};
	_cleanup_(dmg_fixes_fini) struct dmg_fixes fixes = {.report = &report};
	_cleanup_(strbuf_fini) struct strbuf       out   = STRBUF_INIT;

	for (size_t i = 0; i < report.n_problems; i++) {
		strbuf_reset(&out);
		dmg_fixes_add(&fixes, &(struct diag_layout){.out = &out}, i);
	}
	assert_string_equal(strbuf_str(&out), want);
}

static void
a_reference_names_one_problem(void **state)
{
	expect(EXIT, "B", EXIT, "  Fix: the same as above for A\n");
	expect(EXIT, "A", EXIT, "  Fix: the same as above for A (ranks 1)\n");
}

static void
a_shared_step_does_not_refer_to_the_other_steps(void **state)
{
	expect(LONG_STEP "; " MARK_OR EXIT, "B", LONG_STEP "; " MARK_OR QUERY,
	       "  Fix: check that the storage of these hosts is mounted; continue as above for A\n"
	       "    dmg system query\n");
	expect(QUERY "; " MARK_OR "if it is gone: " EXCLUDE, "B", "if it is gone: " EXCLUDE,
	       "  Fix: if it is gone: as above for A\n");
}

static void
a_command_has_one_line_whatever_the_words(void **state)
{
	expect("afterwards: " EXIT, "B", "remove the cause: " EXIT "; then: " QUERY,
	       "  Fix: remove the cause: dmg system maintenance exit h1 (as above); then:\n"
	       "    dmg system query\n");
}

static void
a_command_that_must_follow_a_new_one_keeps_its_line(void **state)
{
	expect(EXIT, "B", QUERY "; " EXIT,
	       "  Fix:\n    dmg system query\n    dmg system maintenance exit h1\n");
	expect(EXIT, "B", EXCLUDE "; " EXIT,
	       "  Fix:\n    dmg system exclude --ranks 1\n    dmg system maintenance exit h1\n");
}

static void
a_command_that_had_no_line_gets_one(void **state)
{
	expect(QUERY "; " MARK_OR "or: " EXCLUDE "; " EXIT, "B", EXIT,
	       "  Fix:\n    dmg system maintenance exit h1\n");
}

static void
no_harmful_command_stands_out_in_place_of_a_given_one(void **state)
{
	expect(EXIT, "B", EXIT "; then: " EXCLUDE,
	       "  Fix: dmg system maintenance exit h1 (as above); then: "
	       "dmg system exclude --ranks 1\n");
	expect(EXIT, "B", "if it is gone: " EXCLUDE "; " MARK_OR EXIT,
	       "  Fix: if it is gone: dmg system exclude --ranks 1\n"
	       "  dmg system maintenance exit h1 (as above for A)\n");
}

int
__wrap_cli_main(const struct cli_app *program, int argc, char *const *argv)
{
	static const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_reference_names_one_problem),
	    cmocka_unit_test(a_shared_step_does_not_refer_to_the_other_steps),
	    cmocka_unit_test(a_command_has_one_line_whatever_the_words),
	    cmocka_unit_test(a_command_that_must_follow_a_new_one_keeps_its_line),
	    cmocka_unit_test(a_command_that_had_no_line_gets_one),
	    cmocka_unit_test(no_harmful_command_stands_out_in_place_of_a_given_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
