/* The status of the worst system fits a screen. This file takes the place of dmg's cli_main(). */
#include "status.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define MANY 2048
#define TEN  "éééééééééé"
#define GRAVE                                                                                      \
	"only 1 of 3 replicas of the management service runs, and a quorum needs 2; nothing can "  \
	"be "                                                                                      \
	"changed"
#define LONG "line\nbreak " TEN TEN TEN TEN TEN TEN TEN TEN

int      __wrap_cli_main(const struct cli_app *program, int argc, char *const *argv);
size_t   __wrap_daosctl_health_cause(const struct daosctl_health_report *report, size_t index);
size_t   __wrap_daosctl_health_similar_to(const struct daosctl_health_report *report, size_t index);
uint64_t __wrap_daosctl_health_muted_until(const struct daosctl_health_report *report,
					   size_t                              index);

size_t
__wrap_daosctl_health_cause(const struct daosctl_health_report *report, size_t index)
{
	return str_eq(report->problems[index].id, "RESULT") ? 1 : DAOSCTL_HEALTH_NONE;
}

size_t
__wrap_daosctl_health_similar_to(const struct daosctl_health_report *report, size_t index)
{
	return str_eq(report->problems[index].id, "SIMILAR") ? 1 : DAOSCTL_HEALTH_NONE;
}

uint64_t
__wrap_daosctl_health_muted_until(const struct daosctl_health_report *report, size_t index)
{
	return index == 0;
}

static void
add_one_of_each(struct ctl_overview *o)
{
	assert_int_equal(vec_push(&o->servers.list, ((struct ctl_version_count){"2.8.0", LONG})),
			 0);
	assert_int_equal(vec_push(&o->rank_conditions.list, ((struct ctl_word_count){LONG, 1})), 0);
	assert_int_equal(vec_push(&o->pool_conditions.list, ((struct ctl_word_count){"Held", 1})),
			 0);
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
	    {.id = "A", .summary = GRAVE},
	    {.id = "B", .summary = "run " CMD("dmg system start --ranks 1"), .ranks = LONG},
	    {.id = "C", .summary = LONG},
	    {.id = "D", .summary = LONG},
	};
	_cleanup_(ctl_overview_fini) struct ctl_overview o   = {.name = LONG};
	_cleanup_(strbuf_fini) struct strbuf             out = STRBUF_INIT;
	size_t                                           n   = 0;

	o.health.status     = DAOSCTL_HEALTH_ERROR;
	o.health.problems   = problems;
	o.health.n_problems = ARRAY_SIZE(problems);
	o.tiers[0] = o.tiers[1] = (struct ctl_tier_space){2, 1, LONG, 50};
	o.n_pools               = MANY;
	o.n_with_space          = MANY - 1;
	o.n_without_space       = 1;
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
	assert_non_null(
	    strstr(strbuf_str(&out), "Capacity:    unknown for 1 of 2048 pools; for the rest:\n"));
	assert_null(strstr(strbuf_str(&out), "\xc3."));
}

static void
the_state_reserved_is_shown_in_the_manuals_words(void **state)
{
	static const struct ctl_maintenance rows[] = {
	    {.host = "host3", .kind = "maintenance", .state = "reserved"},
	    {.host = "", .kind = "rolling_restart", .state = "reserved"},
	};
	_cleanup_(ctl_overview_fini) struct ctl_overview o   = {.name = "daos_server"};
	_cleanup_(strbuf_fini) struct strbuf             out = STRBUF_INIT;

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		assert_int_equal(vec_push(&o.maintenance, rows[i]), 0);
	dmg_add_status(&out, &o, 80);
	assert_non_null(strstr(strbuf_str(&out), "host3 held\n"));
	assert_non_null(strstr(strbuf_str(&out), "rolling_restart unfinished\n"));
}

static void
show(struct strbuf *out, const struct daosctl_health_problem *problems, size_t n)
{
	struct ctl_overview o = {.name = "daos_server"};

	o.health.status     = DAOSCTL_HEALTH_WARN;
	o.health.problems   = problems;
	o.health.n_problems = n;
	dmg_add_status(out, &o, 80);
}

static void
the_gravest_problem_is_shown_in_full(void **state)
{
	static const struct daosctl_health_problem problems[] = {
	    {.id = "MUTED", .summary = ""},
	    {.id      = "A",
	     .summary = GRAVE "; run " CMD("dmg system start --ranks 1"),
	     .pool    = TEN TEN TEN,
	     .hosts   = "host[1-3]"},
	};
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	show(&out, problems, ARRAY_SIZE(problems));
	assert_null(strstr(strbuf_str(&out), "..."));
	assert_non_null(strstr(strbuf_str(&out), "host[1-3])"));
	assert_non_null(strstr(strbuf_str(&out), "nothing can be changed"));
	assert_non_null(strstr(strbuf_str(&out), "dmg system start --ranks 1\n"));
}

static void
results_and_repeats_are_not_counted(void **state)
{
	static const struct daosctl_health_problem problems[] = {
	    {.id = "MUTED", .summary = ""},
	    {.id = "A", .summary = ""},
	    {.id = "RESULT", .summary = ""},
	    {.id = "SIMILAR", .summary = ""},
	};
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	show(&out, problems, ARRAY_SIZE(problems));
	assert_non_null(strstr(strbuf_str(&out), "WARN, 1 problem, 1 muted\n"));
}

static void
causes_are_counted_as_such_if_their_effects_are_listed(void **state)
{
	static const struct daosctl_health_problem problems[] = {
	    {.id = "MUTED", .summary = ""},
	    {.id = "A", .summary = ""},
	    {.id = "RESULT", .summary = "", .severity = DAOSCTL_HEALTH_ERROR},
	};
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	show(&out, problems, ARRAY_SIZE(problems));
	assert_non_null(strstr(strbuf_str(&out), ", 1 cause, 1 muted\n"));
}

static void
what_is_left_out_is_counted(void **state)
{
	static const struct daosctl_health_problem problems[] = {
	    {.id = "A", .summary = "", .pool = "muted"},
	    {.id = "A", .summary = "", .pool = "alpha"},
	    {.id = "A", .summary = "", .pool = "beta"},
	    {.id = "A", .summary = "", .pool = "gamma"},
	    {.id = "B", .summary = "", .hosts = "host1"},
	    {.id = "B", .summary = "", .hosts = "host2"},
	    {.id = "C", .summary = ""},
	    {.id = "D", .summary = ""},
	    {.id = "D", .summary = ""},
	    {.id = "E", .summary = ""},
	};
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	show(&out, problems, ARRAY_SIZE(problems));
	assert_non_null(strstr(strbuf_str(&out), " A (pool alpha) and 2 more\n"));
	assert_non_null(strstr(strbuf_str(&out), " B (hosts host1) and 1 more\n"));
	assert_non_null(strstr(strbuf_str(&out), " C\n"));
	assert_non_null(strstr(strbuf_str(&out), "For the fixes and 2 more failed checks, run"));
}

int
__wrap_cli_main(const struct cli_app *program, int argc, char *const *argv)
{
	static const struct CMUnitTest tests[] = {
	    cmocka_unit_test(everything_at_once_fits_24_lines_of_80_columns),
	    cmocka_unit_test(the_state_reserved_is_shown_in_the_manuals_words),
	    cmocka_unit_test(the_gravest_problem_is_shown_in_full),
	    cmocka_unit_test(results_and_repeats_are_not_counted),
	    cmocka_unit_test(causes_are_counted_as_such_if_their_effects_are_listed),
	    cmocka_unit_test(what_is_left_out_is_counted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
