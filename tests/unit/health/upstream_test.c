/* Health and ok-to-stop on the facts that dmg collects from upstream's servers. */
#include "health/upstream.h"

#include <stdio.h>

#include "assert_text.h"
#include "health/health.h"
#include "maintenance/planned.h"

#define HOSTS 5

/* Host i has rank i. Hosts 0 to 2 are the replicas. The pool has rd_fac 1, and ranks 1 to 4. */
#include "health_system.h"

static Health__Certificate certificate         = HEALTH__CERTIFICATE__INIT,
			   *certificate_list[] = {&certificate};

static int
setup(void **state)
{
	make_system(3, "[1-4]", 4, (uint32_t[]){1, 2, 3});
	name_hosts_by_letters();
	for (unsigned i = 0; i < HOSTS; i++) {
		s.hosts[i].contact        = HEALTH__HOST__CONTACT__UNSUPPORTED;
		s.hosts[i].facts          = i < 3 ? &s.host_facts[i] : NULL;
		s.host_facts[i].copy      = NULL;
		s.host_facts[i].n_engines = 0;
	}
	s.facts.source = s.hosts[0].address;
	return 0;
}

/* `hosts` is a mask. */
static void
ask_to_stop(unsigned hosts)
{
	bool stop[HOSTS];

	for (unsigned i = 0; i < HOSTS; i++)
		stop[i] = (hosts & 1U << i) != 0;
	health_report_fini(&report);
	assert_int_equal(health_ok_to_stop(&s.facts, stop, &report), 0);
}

static const struct health_problem *
problem(const char *id)
{
	vec_foreach (&report.problems, p)
		if (str_eq(p->id, id))
			return p;
	fail_msg("the report lacks %s", id);
	abort();
}

/* ---- what can happen to the system ---- */

static void
use_our_server(unsigned i)
{
	s.host_facts[i].n_engines = 1;
	s.hosts[i].contact        = HEALTH__HOST__CONTACT__ANSWERED;
	s.hosts[i].facts          = &s.host_facts[i];
}

static void
exclude_pool_leader(void)
{
	s.status.enabled_ranks    = TEXT("[1-2,4]");
	s.status.disabled_ranks   = TEXT("3");
	s.status.disabled_targets = 1;
	s.status.has_leader       = true;
	s.status.leader           = 3;
}

static void
lose_database(void)
{
	s.facts.has_database = false;
	s.facts.n_ranks = s.facts.n_pools = 0;
}

enum event {
	STOPPED_RANK,
	EXCLUDED_RANK,
	ADMIN_EXCLUDED_RANK,
	DEAD_REPLICA,
	DEAD_LEADER,
	HUNG_HOST,
	BAD_CERTIFICATE,
	LAGGING_REPLICA,
	BLANK_REPLICA,
	EXCLUDED_POOL_LEADER,
	CONTAINERS,
	SINGLE_COPY,
	SILENT_POOL,
	OTHER_LABEL,
	OWN_CERTIFICATE,
	NO_DATABASE,
	STOPPED_SYSTEM,
	FAILED_REBUILD,
	FAILED_UPGRADE,
	NO_SELF_HEAL,
	PARTLY_EXCLUDED_POOL,
	UNFORMATTED,
	N_EVENTS
};

static void
apply(unsigned event)
{
	switch (event) {
	case STOPPED_RANK:
		s.ranks[4].state = TEXT("stopped");
		break;
	case EXCLUDED_RANK:
		s.ranks[3].state = TEXT("excluded");
		break;
	case ADMIN_EXCLUDED_RANK:
		s.ranks[2].state = TEXT("adminexcluded");
		break;
	case DEAD_REPLICA:
		kill_host(2);
		break;
	case DEAD_LEADER:
		kill_host(0);
		break;
	case HUNG_HOST:
		kill_host(4);
		s.hosts[4].failure = HEALTH__HOST__FAILURE__TIMED_OUT;
		break;
	case BAD_CERTIFICATE:
		kill_host(3);
		s.hosts[3].failure = HEALTH__HOST__FAILURE__TLS;
		break;
	case LAGGING_REPLICA:
		s.databases[1].leader_age_ms = UINT64_MAX;
		break;
	case BLANK_REPLICA:
		s.databases[1].state = HEALTH__DATABASE__STATE__EMPTY;
		break;
	case EXCLUDED_POOL_LEADER:
		exclude_pool_leader();
		break;
	case CONTAINERS:
		s.status.containers = 1;
		break;
	case SINGLE_COPY:
		s.status.single_copy = true;
		s.status.used_ranks  = TEXT("1-4");
		break;
	case SILENT_POOL:
		s.pool.status = NULL;
		break;
	case OTHER_LABEL:
		s.status.label = TEXT("other");
		break;
	case OWN_CERTIFICATE:
		s.facts.client_certificates   = certificate_list;
		s.facts.n_client_certificates = 1;
		break;
	case STOPPED_SYSTEM:
		for (unsigned i = 0; i < HOSTS; i++)
			s.ranks[i].state = TEXT("stopped");
		break;
	case FAILED_REBUILD:
		s.status.rebuild       = HEALTH__POOL_STATUS__REBUILD__FAILED;
		s.status.rebuild_error = -1;
		break;
	case FAILED_UPGRADE:
		s.status.layout        = 2;
		s.status.newest_layout = 3;
		s.status.upgrade       = HEALTH__POOL_STATUS__UPGRADE__UPGRADE_FAILED;
		break;
	case NO_SELF_HEAL:
		s.status.self_heal_off = true;
		break;
	case PARTLY_EXCLUDED_POOL:
		s.status.enabled_ranks    = TEXT("[1-3]");
		s.status.disabled_ranks   = TEXT("4");
		s.status.disabled_targets = 1;
		break;
	case NO_DATABASE:
		lose_database();
		break;
	default:
		lose_database();
		for (unsigned i = 0; i < 3; i++)
			s.databases[i].state = HEALTH__DATABASE__STATE__EMPTY;
	}
}

/* ---- the cases ---- */

/* The words are those of commands and actions that this project has added. */
static void
assert_possible(const char *text)
{
	static const char *const ours[] = {
	    "reexec",      "reload",           "maintenance", "rolling-restart", "system replica",
	    "add-replica", "remove-replica",   "acknowledge", "import",          "backup",
	    "events",      "daos_server cert", "ms rebuild",  "set-uuid",        "set-address"};

	for (size_t i = 0; text != NULL && i < ARRAY_SIZE(ours); i++)
		if (strstr(text, ours[i]) != NULL)
			fail_msg("upstream's server cannot do this: %s", text);
}

static void
assert_all_possible(void)
{
	vec_foreach (&report.problems, p) {
		assert_true(!str_empty(p->fix) && !str_empty(p->advice));
		assert_possible(p->fix);
		assert_possible(p->advice);
	}
	for (size_t i = 0; i < _HEALTH_DESTINATION_MAX; i++) {
		assert_possible(report.next_steps[i].text);
		assert_possible(report.next_steps[i].advice);
	}
}

static void
no_pair_of_events_gets_a_missing_command_or_a_plain_yes(void **state)
{
	for (unsigned pair = 0; pair < N_EVENTS * N_EVENTS; pair++) {
		(void)setup(state);
		apply(pair / N_EVENTS);
		apply(pair % N_EVENTS);
		evaluate();
		assert_all_possible();
		for (unsigned hosts = 1; hosts < 1U << HOSTS; hosts++) {
			ask_to_stop(hosts);
			assert_all_possible();
			assert_int_not_equal(report.status, HEALTH_OK);
		}
	}
}

static void
use_version(const char *version)
{
	for (unsigned i = 0; i < 3; i++)
		s.hosts[i].daos26_version = TEXT(version);
}

/* `lacking` ends with NULL. */
static void
assert_no_fix_has(const char *const *lacking)
{
	vec_foreach (&report.problems, p)
		for (const char *const *text = lacking; *text != NULL; text++)
			if (strstr(p->fix, *text) != NULL)
				fail_msg("DAOS 2.6 has no \"%s\": %s", *text, p->fix);
	assert_all_possible();
}

static void
no_pair_of_events_gets_a_command_that_the_dmg_of_2_6_lacks(void **state)
{
#define IN_NONE                                                                                    \
	"--wait", "pool rebuild", "self-heal", "system set-prop", "dmg system health",             \
	    "dmg system ok-to-stop", "Stop ranks without an exclusion"
	static const char *const lacking[][16] = {{IN_NONE},
						  {IN_NONE, "exclude;rebuild"},
						  {IN_NONE, "exclude;rebuild", "drain tank --ranks",
						   "reintegrate tank --ranks", "system reintegrate",
						   "system drain", "--replace"}};
	static const char *const versions[]    = {"2.6.5", "2.6.4", "2.6.0"};

	for (unsigned i = 0; i < ARRAY_SIZE(versions) * N_EVENTS * N_EVENTS; i++) {
		(void)setup(state);
		use_version(versions[i / N_EVENTS / N_EVENTS]);
		apply(i / N_EVENTS % N_EVENTS);
		apply(i % N_EVENTS);
		evaluate();
		assert_no_fix_has(lacking[i / N_EVENTS / N_EVENTS]);
		for (unsigned host = 0; host < HOSTS; host++) {
			ask_to_stop(3U << host);
			assert_no_fix_has(lacking[i / N_EVENTS / N_EVENTS]);
		}
	}
}

static void
a_fix_has_the_spelling_of_the_oldest_server(void **state)
{
	apply(PARTLY_EXCLUDED_POOL);
	use_version("2.6.5");
	evaluate();
	assert_contains(problem("POOL_DEGRADED")->fix, "dmg pool reintegrate tank --ranks 4");
	s.hosts[1].daos26_version = TEXT("2.6.3");
	evaluate();
	assert_contains(problem("POOL_DEGRADED")->fix,
			"dmg pool reintegrate tank --rank RANK (once for each of the ranks 4)");
}

static void
health_says_what_it_could_not_check_and_names_the_migration(void **state)
{
	evaluate();
	assert_int_equal(report.problems.n, 1);
	assert_contains(problem("SERVER_UNSUPPORTED")->summary, "Not checked: drives");
	assert_contains(problem("SERVER_UNSUPPORTED")->fix, "docs/migration.md");
	use_version("2.6.3");
	evaluate();
	assert_contains(problem("SERVER_UNSUPPORTED")->fix, "follow docs/from-2.6.md");
}

static void
a_fix_keeps_its_warning_and_the_commands_that_work(void **state)
{
	apply(STOPPED_RANK);
	evaluate();
	assert_string_equal(problem("RANK_NOT_JOINED")->fix, "dmg system start --ranks 4");
	(void)setup(state);
	apply(EXCLUDED_POOL_LEADER);
	evaluate();
	assert_contains(problem("POOL_DEGRADED")->fix, "its reintegration can lose data");
	assert_contains(problem("POOL_DEGRADED")->fix, "docs/trial.md");
	ask_to_stop(3U);
	assert_string_equal(problem("STOP_MS_QUORUM")->fix,
			    "keep a majority of the replicas running");
}

static void
a_member_that_answers_alone_shows_the_kind_of_server(void **state)
{
	lose_database();
	for (unsigned i = 0; i < 3; i++)
		kill_host(i);
	s.facts.source = s.hosts[3].address;
	evaluate();
	assert_all_possible();
	assert_string_equal(problem("SYSTEM_UNCHECKED")->fix, "dmg system leader-query");
}

static void
one_such_member_changes_only_what_concerns_it(void **state)
{
	for (unsigned i = 0; i < HOSTS - 1; i++)
		use_our_server(i);
	evaluate();
	assert_all_possible();
	assert_contains(problem("VERSION_MIXED")->fix, "docs/migration.md");
	ask_to_stop(1U << 4);
	assert_contains(problem(HEALTH_STOP_UNCHECKED)->summary, "only in memory");
	ask_to_stop(1U << 3);
	assert_string_equal(problem(HEALTH_STOP_UNCHECKED)->hosts, "e:1");
	ask_to_stop(3U);
	assert_contains(problem("STOP_MS_QUORUM")->fix, "dmg system replica add");
}

static void
a_host_that_does_not_answer_gets_no_plain_yes_while_a_pool_uses_it(void **state)
{
	for (unsigned i = 0; i < HOSTS; i++)
		use_our_server(i);
	ask_to_stop(1U << 4);
	assert_int_equal(report.status, HEALTH_OK);
	apply(STOPPED_RANK);
	kill_host(4);
	ask_to_stop(1U << 4);
	assert_int_equal(report.status, HEALTH_WARN);
	assert_contains(problem(HEALTH_STOP_CONTAINERS)->summary, "it is not known");
	s.status.enabled_ranks = TEXT("[1-3]");
	ask_to_stop(1U << 4);
	assert_int_equal(report.status, HEALTH_OK);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, free_report)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(no_pair_of_events_gets_a_missing_command_or_a_plain_yes),
	    CASE(no_pair_of_events_gets_a_command_that_the_dmg_of_2_6_lacks),
	    CASE(a_fix_has_the_spelling_of_the_oldest_server),
	    CASE(health_says_what_it_could_not_check_and_names_the_migration),
	    CASE(a_fix_keeps_its_warning_and_the_commands_that_work),
	    CASE(a_member_that_answers_alone_shows_the_kind_of_server),
	    CASE(one_such_member_changes_only_what_concerns_it),
	    CASE(a_host_that_does_not_answer_gets_no_plain_yes_while_a_pool_uses_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
