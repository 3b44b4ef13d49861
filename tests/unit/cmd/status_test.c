/* The status of the worst system fits a screen. This file takes the place of dmg's cli_main(). */
#include "status.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define MANY 2048
#define TEN  "éééééééééé"
#define LONG "line\nbreak " TEN TEN TEN TEN TEN TEN TEN TEN

int      __wrap_cli_main(const struct cli_app *program, int argc, char *const *argv);
size_t   __wrap_daosctl_health_cause(const struct daosctl_health_report *report, size_t index);
uint64_t __wrap_daosctl_health_muted_until(const struct daosctl_health_report *report,
					   size_t                              index);

size_t
__wrap_daosctl_health_cause(const struct daosctl_health_report *report, size_t index)
{
	return DAOSCTL_HEALTH_NONE;
}

uint64_t
__wrap_daosctl_health_muted_until(const struct daosctl_health_report *report, size_t index)
{
	return index == 0;
}

static void
add_one_of_each(struct ctl_overview *o)
{
	assert_int_equal(vec_push(&o->versions, ((struct ctl_version_count){"2.8.0", LONG, 1})), 0);
	assert_int_equal(vec_push(&o->rank_groups, ((struct ctl_rank_group){LONG, 1})), 0);
	assert_int_equal(vec_push(&o->rebuilds, ((struct ctl_rebuild){LONG, "busy", 77})), 0);
	assert_int_equal(vec_push(&o->maintenance, ((struct ctl_maintenance){
						       "h", "removal", "draining", "1", LONG})),
			 0);
}

static void
everything_at_once_fits_24_lines_of_80_columns(void **state)
{
	static const struct daosctl_health_problem problems[] = {
	    {.id = "MUTED", .summary = ""},
	    {.id = "A", .summary = "run " CMD("dmg system start --ranks 1")},
	    {.id = "B", .summary = LONG, .ranks = LONG},
	    {.id = "C", .summary = LONG},
	    {.id = "D", .summary = LONG},
	};
	_cleanup_(ctl_overview_fini) struct ctl_overview o   = {.name = LONG, .n_unreachable = 1};
	_cleanup_(strbuf_fini) struct strbuf             out = STRBUF_INIT;
	size_t                                           n   = 0;

	o.health.status     = DAOSCTL_HEALTH_ERROR;
	o.health.problems   = problems;
	o.health.n_problems = ARRAY_SIZE(problems);
	o.tiers[0] = o.tiers[1] = (struct ctl_tier_space){2, 1, LONG, 50};
	for (size_t i = 0; i < MANY; i++)
		add_one_of_each(&o);
	dmg_add_status(&out, &o, 80);
	for (const char *s = strbuf_str(&out); *s != '\0'; s += strcspn(s, "\n") + 1, n++)
		assert_true(strcspn(s, "\n") <= 80);
	assert_true(n <= 24);
	assert_non_null(strstr(strbuf_str(&out), "ERROR, 4 problems, 1 muted\n"));
	assert_non_null(strstr(strbuf_str(&out), "  run ...\n"));
	assert_non_null(strstr(strbuf_str(&out), "busy, 77 objects so far"));
	assert_non_null(strstr(strbuf_str(&out), "and 2047 more\n"));
	assert_null(strstr(strbuf_str(&out), "\xc3."));
}

int
__wrap_cli_main(const struct cli_app *program, int argc, char *const *argv)
{
	static const struct CMUnitTest tests[] = {
	    cmocka_unit_test(everything_at_once_fits_24_lines_of_80_columns),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
