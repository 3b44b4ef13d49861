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

static void
a_subject_is_muted_once_all_its_findings_are(void **state)
{
	_cleanup_(strbuf_fini) struct strbuf out   = STRBUF_INIT;
	Health__SystemFacts                  facts = HEALTH__SYSTEM_FACTS__INIT;
	Health__Host         a = {.address = TEXT("a:1")}, b = {.address = TEXT("b:1")};
	struct health_item   items[4];
	struct health_report report = {.items = {items, ARRAY_SIZE(items)}, .muted_counts = {1}};

	for (size_t i = 0; i < ARRAY_SIZE(items); i++)
		items[i] = (struct health_item){
		    .id = "X", .host = i % 2 == 0 ? &a : &b, .pool_uuid = "", .muted_until_ms = i};
	srv_health_metrics_print(&facts, &report, &(struct tm_page){.out = &out});
	assert_string_equal(
	    strstr(strbuf_str(&out), "daos_health_muted_subjects{"),
	    "daos_health_muted_subjects{check=\"X\",address=\"b:1\",rank=\"\",pool=\"\"} 1\n");
}

static void
a_half_empty_pool_with_a_full_target_is_full(void **state)
{
	_cleanup_(strbuf_fini) struct strbuf out  = STRBUF_INIT;
	Health__PoolTier                     tier = {
				.total_bytes = 100, .free_bytes = 50, .mean_target_free_bytes = 25};
	Health__PoolStatus  status = {.tiers = (Health__PoolTier *[]){&tier}, .n_tiers = 1};
	Health__Pool        pool   = {.uuid = TEXT("u"), .state = TEXT("Ready"), .status = &status};
	Health__SystemFacts facts  = {.pools = (Health__Pool *[]){&pool}, .n_pools = 1};

	srv_health_metrics_print(&facts, &(struct health_report){0},
				 &(struct tm_page){.out = &out});
	assert_non_null(strstr(strbuf_str(&out),
			       "daos_pool_used_ratio{pool=\"u\",label=\"u\",tier=\"scm\"} 1\n"));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(problems_have_their_subject_and_cause),
	    cmocka_unit_test(a_subject_is_muted_once_all_its_findings_are),
	    cmocka_unit_test(a_half_empty_pool_with_a_full_target_is_full),
	};

	return cmocka_run_group_tests_name("health_metrics", tests, NULL, NULL);
}
