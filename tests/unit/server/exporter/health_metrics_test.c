/* The series by which alerts name their subject, and leave out what follows from another problem. */
#include "server/exporter/health_metrics.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static struct health_problem
problem(const char *id, const char *hosts, const char *pool, size_t cause)
{
	return (struct health_problem){
	    .id = id, .hosts = TEXT(hosts), .ranks = TEXT(""), .pool = TEXT(pool), .cause = cause};
}

static void
problems_have_their_subject_and_cause(void **state)
{
	_cleanup_(strbuf_fini) struct strbuf out   = STRBUF_INIT;
	Health__SystemFacts                  facts = HEALTH__SYSTEM_FACTS__INIT;
	Health__Host                         host  = {.address = TEXT("a:1")};
	struct health_item    items[]    = {{.check = HEALTH_HOST_MAINTENANCE, .host = &host},
					    {.check = HEALTH_CLOCK_SKEW, .host = &host}};
	struct health_problem problems[] = {
	    problem("DEVICE_FAULTY", "b:1", "", HEALTH_NO_PROBLEM),
	    problem("HOST_MAINTENANCE", "a:1", "", HEALTH_NO_PROBLEM),
	    problem("POOL_HELD", "", "tank", 1),
	    problem("DEVICE_FAULTY", "b:1", "", HEALTH_NO_PROBLEM),
	    problem("CLOCK_SKEW", "a:1", "", HEALTH_NO_PROBLEM),
	};
	struct health_report report = {.problems = {problems, ARRAY_SIZE(problems)},
				       .items    = {items, ARRAY_SIZE(items)}};

	problems[4].muted_until_ms = 1;
	srv_health_metrics_print(&facts, &report, &(struct tm_page){.out = &out});
	assert_string_equal(
	    strstr(strbuf_str(&out), "# TYPE daos_health_problem_subjects"),
	    "# TYPE daos_health_problem_subjects gauge\n"
	    "daos_health_problem_subjects{check=\"DEVICE_FAULTY\",hosts=\"b:1\",ranks=\"\","
	    "label=\"\",cause=\"\"} 2\n"
	    "daos_health_problem_subjects{check=\"HOST_MAINTENANCE\",hosts=\"a:1\",ranks=\"\","
	    "label=\"\",cause=\"\"} 1\n"
	    "daos_health_problem_subjects{check=\"POOL_HELD\",hosts=\"\",ranks=\"\","
	    "label=\"tank\",cause=\"HOST_MAINTENANCE\"} 1\n"
	    "# HELP daos_system_host_in_maintenance 1 for each host that is in maintenance.\n"
	    "# TYPE daos_system_host_in_maintenance gauge\n"
	    "daos_system_host_in_maintenance{address=\"a:1\"} 1\n");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(problems_have_their_subject_and_cause),
	};

	return cmocka_run_group_tests_name("health_metrics", tests, NULL, NULL);
}
