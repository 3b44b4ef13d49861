/* The same problem of many pools as text. This file takes the place of dmg's cli_main(). */
#include "health.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "common/diagnostic.h"

#define MANY      300
#define FIX_OF(p) "  Fix:\n    dmg pool query " p "\n"
#define FIRST     "[WARN] A (pool p0)\n  bad\n"
#define LIKEWISE  "  Likewise 299 more pools: p1, p2, p3, p4, p5, ... (--verbose lists all)\n"

struct cli_app;
int      __wrap_cli_main(const struct cli_app *program, int argc, char *const *argv);
size_t   __wrap_daosctl_health_cause(const struct daosctl_health_report *report, size_t index);
size_t   __wrap_daosctl_health_similar_to(const struct daosctl_health_report *report, size_t index);
uint64_t __wrap_daosctl_health_muted_until(const struct daosctl_health_report *report,
					   size_t                              index);
const char *__wrap_daosctl_health_advice(const struct daosctl_health_report *report, size_t index);

size_t
__wrap_daosctl_health_cause(const struct daosctl_health_report *report, size_t index)
{
	return DAOSCTL_HEALTH_NONE;
}

size_t
__wrap_daosctl_health_similar_to(const struct daosctl_health_report *report, size_t index)
{
	return index > 0 ? 0 : DAOSCTL_HEALTH_NONE;
}

uint64_t
__wrap_daosctl_health_muted_until(const struct daosctl_health_report *report, size_t index)
{
	return 0;
}

const char *
__wrap_daosctl_health_advice(const struct daosctl_health_report *report, size_t index)
{
	return "";
}

/* n pools have the problem, and the commands of their fixes name n_named of them. */
static void
expect(size_t n, size_t n_named, bool is_verdict, const char *want)
{
	static struct daosctl_health_problem problems[MANY];
	static char                          pools[MANY][24], fixes[MANY][64];
	const struct daosctl_health_report   report = {.problems = problems, .n_problems = n};
	_cleanup_(strbuf_fini) struct strbuf out    = STRBUF_INIT;

	for (size_t i = 0; i < n; i++) {
		(void)snprintf(pools[i], sizeof(pools[i]), "p%zu", i);
		(void)snprintf(fixes[i], sizeof(fixes[i]), CMD("dmg pool query p%zu"), i % n_named);
		problems[i] = (struct daosctl_health_problem){.id       = "A",
							      .severity = DAOSCTL_HEALTH_WARN,
							      .pool     = pools[i],
							      .ranks    = "",
							      .hosts    = "",
							      .summary  = "bad",
							      .fix      = fixes[i]};
	}
	dmg_add_problems(&(struct diag_layout){.out = &out}, &report, is_verdict, false);
	assert_string_equal(strbuf_str(&out), want);
}

static void
folded_pools_are_said_to_need_their_own_fix(void **state)
{
	expect(MANY, MANY, false,
	       FIRST LIKEWISE FIX_OF("p0") "  This fix is for pool p0; 299 more pools need their "
					   "own (--verbose lists all)\n");
	expect(
	    2, 2, true,
	    "A (pool p0)\n  bad\n  Likewise 1 more pool: p1\n" FIX_OF(
		"p0") "  This fix is for pool p0; 1 more pool needs its own (--json lists all)\n");
}

static void
a_fix_for_all_pools_gets_no_remark(void **state)
{
	expect(MANY, 1, false, FIRST LIKEWISE FIX_OF("p0"));
}

static void
few_pools_have_their_fixes_printed(void **state)
{
	expect(2, 2, false, FIRST FIX_OF("p0") "[WARN] A (pool p1)\n  bad\n" FIX_OF("p1"));
}

int
__wrap_cli_main(const struct cli_app *program, int argc, char *const *argv)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(folded_pools_are_said_to_need_their_own_fix),
	    cmocka_unit_test(a_fix_for_all_pools_gets_no_remark),
	    cmocka_unit_test(few_pools_have_their_fixes_printed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
