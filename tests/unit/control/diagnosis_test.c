/* Which states of the replicas end a request, and what the administrator is told. */
#include "control/diagnosis.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static char *const names[] = {(char[]){"a:1"}, (char[]){"b:1"}, (char[]){"c:1"}};

static struct ctl_host_state  hosts[ARRAY_SIZE(names)];
static struct ctl_host_state *list[] = {&hosts[0], &hosts[1], &hosts[2]};

/*
 * Databases: L leader, f follower, r runs without a leader, s starting, e empty, X failed,
 * ? has no HealthSvc, - does not answer. Engines: + runs or starts, x down.
 */
static const struct {
	const char      *databases, *engines;
	enum ctl_need    need;
	enum ctl_outlook outlook;
	const char      *text;
} cases[] = {
    {"X", "x", CTL_NEED_LEADER, CTL_OUTLOOK_PERMANENT, "a:1: bad log"},
    {"rXX", "+xx", CTL_NEED_LEADER, CTL_OUTLOOK_PERMANENT, "2 of 3 replicas; b:1: bad log"},
    {"Xee", "x++", CTL_NEED_LEADER, CTL_OUTLOOK_PERMANENT, "a:1: bad log"},
    {"XLf", "x++", CTL_NEED_ENGINE, CTL_OUTLOOK_HEALTHY, ""},
    {"Xrr", "x++", CTL_NEED_LEADER, CTL_OUTLOOK_TRANSIENT, "election"},
    {"X??", "x++", CTL_NEED_LEADER, CTL_OUTLOOK_TRANSIENT, "election"},
    {"sXX", "+xx", CTL_NEED_LEADER, CTL_OUTLOOK_TRANSIENT, "starting"},
    {"eee", "+++", CTL_NEED_LEADER, CTL_OUTLOOK_TRANSIENT, "database yet"},
    {"Xr-", "x++", CTL_NEED_LEADER, CTL_OUTLOOK_NO_QUORUM, "start daos_server on c:1"},
    {"r--", "+++", CTL_NEED_LEADER, CTL_OUTLOOK_NO_QUORUM, "1 of 3 replicas answers"},
    {"?--", "+++", CTL_NEED_LEADER, CTL_OUTLOOK_NO_QUORUM, "ms recover"},
    {"r--", "+++", CTL_NEED_LEADER, CTL_OUTLOOK_NO_QUORUM, "systemctl start daos_server. Only if"},
    {"ree", "+++", CTL_NEED_LEADER, CTL_OUTLOOK_NO_QUORUM, "dmg system health. Only if"},
    {"re-", "+++", CTL_NEED_LEADER, CTL_OUTLOOK_NO_QUORUM, "1 of them without"},
    {"L", "x", CTL_NEED_LEADER, CTL_OUTLOOK_HEALTHY, ""},
    {"L", "x", CTL_NEED_MEMBER, CTL_OUTLOOK_PERMANENT, "a:1: crashed"},
    {"Lee", "x+x", CTL_NEED_MEMBER, CTL_OUTLOOK_TRANSIENT, "yet"},
    {"Lff", "xx+", CTL_NEED_ENGINE, CTL_OUTLOOK_HEALTHY, ""},
    {"fLf", "xxx", CTL_NEED_ENGINE, CTL_OUTLOOK_PERMANENT, "b:1: crashed"},
};

static struct ctl_host_state
make_host(const char *name, char database, char engine, size_t n_replicas)
{
	static const enum ctl_db_state states[] = {
	    ['L'] = CTL_DB_RUNNING,  ['f'] = CTL_DB_RUNNING,     ['r'] = CTL_DB_RUNNING,
	    ['s'] = CTL_DB_STARTING, ['e'] = CTL_DB_EMPTY,       ['X'] = CTL_DB_FAILED,
	    ['?'] = CTL_DB_UNKNOWN,  ['-'] = CTL_DB_UNREACHABLE,
	};

	return (struct ctl_host_state){
	    .host          = name,
	    .db            = states[(unsigned char)database],
	    .db_cause      = database == 'X' ? "bad log" : NULL,
	    .is_leader     = database == 'L',
	    .leader_age_ms = database == 'L' || database == 'f' ? 0 : UINT64_MAX,
	    .replicas      = names,
	    .n_replicas    = database != '-' ? n_replicas : 0,
	    .engine_cause  = engine == 'x' ? "crashed" : NULL,
	};
}

static void
test_outlook_and_text(void **state)
{
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		size_t               n      = MIN(strlen(cases[i].databases), ARRAY_SIZE(names));
		struct ctl_survey    survey = {.hosts = {list, n}};
		struct ctl_diagnosis d;

		for (size_t k = 0; k < n; k++)
			hosts[k] =
			    make_host(names[k], cases[i].databases[k], cases[i].engines[k], n);
		ctl_diagnose(&survey, cases[i].need, &d);
		if (d.outlook != cases[i].outlook || strstr(d.text, cases[i].text) == NULL)
			fail_msg("%s %s: outlook %d: %s", cases[i].databases, cases[i].engines,
				 d.outlook, d.text);
	}
}

static void
test_replica_that_answers_under_another_name(void **state)
{
	struct ctl_survey    survey = {.hosts = {list, 2}};
	struct ctl_diagnosis d;

	hosts[0]         = make_host(names[0], '-', '+', 1);
	hosts[1]         = make_host("alias:1", 'L', '+', 1);
	hosts[1].address = names[0];
	ctl_diagnose(&survey, CTL_NEED_LEADER, &d);
	assert_int_equal(d.outlook, CTL_OUTLOOK_HEALTHY);
}

static void
test_leader_without_a_route(void **state)
{
	struct ctl_survey    survey = {.hosts = {list, 3}};
	struct ctl_diagnosis d      = {0};

	for (size_t k = 0; k < ARRAY_SIZE(names); k++)
		hosts[k] = make_host(names[k], "-fL"[k], '+', 3);
	ctl_diagnose_route(&survey, "a:1", &d); /* it has a successor */
	hosts[2].is_leader = false;
	ctl_diagnose_route(&survey, "", &d);
	ctl_diagnose_route(&survey, "b:1", &d);
	assert_int_equal(d.outlook, CTL_OUTLOOK_HEALTHY);
	ctl_diagnose_route(&survey, "a:1", &d);
	assert_int_equal(d.outlook, CTL_OUTLOOK_TRANSIENT);
	assert_non_null(strstr(d.text, "the leader a:1 does not answer"));
}

static void
test_the_replica_list_of_the_leader_counts_most(void **state)
{
	struct ctl_survey survey = {.hosts = {list, 0}};

	assert_int_equal(ctl_best_informed_host(&survey)->n_replicas, 0);
	for (size_t k = 0; k < ARRAY_SIZE(names); k++) {
		hosts[survey.hosts.n++] = make_host(names[k], "efL"[k], '+', 3);
		assert_ptr_equal(ctl_best_informed_host(&survey), &hosts[k]);
	}
}

static void
test_a_replica_is_hung_only_if_the_leader_misses_it_too(void **state)
{
	struct ctl_survey survey = {.hosts = {list, 3}};

	for (size_t k = 0; k < ARRAY_SIZE(names); k++)
		hosts[k] = make_host(names[k], "--L"[k], '+', 3);
	hosts[2].silent_replicas   = names;
	hosts[2].n_silent_replicas = 1;
	assert_true(ctl_replica_is_hung(&survey, &hosts[0]));
	assert_false(ctl_replica_is_hung(&survey, &hosts[1]));
	hosts[0].contact = CTL_CONTACT_ALIVE;
	assert_false(ctl_replica_is_hung(&survey, &hosts[0]));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_outlook_and_text),
	    cmocka_unit_test(test_leader_without_a_route),
	    cmocka_unit_test(test_the_replica_list_of_the_leader_counts_most),
	    cmocka_unit_test(test_a_replica_is_hung_only_if_the_leader_misses_it_too),
	    cmocka_unit_test(test_replica_that_answers_under_another_name),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
