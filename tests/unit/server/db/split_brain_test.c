/* When the hosts of a system stop a copy of its database from serving. */
#include "server/db/split_brain.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

enum { SYSTEM = 1 };
enum { OWN = 10, EARLIER, LATER, SIBLING };

/* A capital letter is a replica. */
static struct srv_member_report
host(char kind)
{
	static const char                     kinds[] = "oelsrxn?";
	static const struct srv_member_report hosts[] = {
	    {.system_id = SYSTEM, .follows = {OWN, 2}},
	    {.system_id = SYSTEM, .follows = {EARLIER, 1}},
	    {.system_id = SYSTEM, .follows = {LATER, 3}},
	    {.system_id = SYSTEM, .follows = {SIBLING, 2}},
	    {.system_id = SYSTEM, .follows = {EARLIER, 1}, .follows_running = true},
	    {.system_id = SYSTEM + 1, .follows = {LATER, 3}},
	    {.system_id = SYSTEM, .follows = {LATER, 3}, .follows_running = true},
	    {0},
	};
	bool                     is_replica = kind >= 'A' && kind <= 'Z';
	struct srv_member_report h =
	    hosts[strchr(kinds, is_replica ? kind - 'A' + 'a' : kind) - kinds];

	h.is_replica = is_replica;
	return h;
}

static struct srv_split_brain
count(const char *kinds, uint64_t other_running_id)
{
	const struct sys_generation own = {.id = OWN, .system_id = SYSTEM, .number = 2};
	struct srv_member_report    hosts[8];

	for (size_t i = 0; kinds[i] != '\0'; i++)
		hosts[i] = host(kinds[i]);
	return srv_split_brain_assess(hosts, strlen(kinds), &own, other_running_id);
}

static void
members_that_have_left_supersede_a_copy(void **state)
{
	static const struct {
		const char *name, *hosts;
		bool        exists, is_superseded;
	} rows[] = {
	    {"all follow it", "Ooo", false, false},
	    {"they have yet to come over", "Eee", false, false},
	    {"it was replaced", "Ol", true, true},
	    {"its replicas do not outvote its members", "OOOl", true, true},
	    {"two recoveries", "Oss", true, true},
	    {"it is a copy beside a system that runs", "Err", true, true},
	    {"one host has gone astray", "Oool", true, false},
	    {"as many have left as stay", "Ool", true, true},
	    {"a replica follows its own recovery", "OOL", true, false},
	    {"hosts of another system, and silent ones", "Ox?", false, false},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct srv_split_brain got = count(rows[i].hosts, 0);

		if (got.exists != rows[i].exists || got.is_superseded != rows[i].is_superseded)
			fail_msg("%s: split brain %d, superseded %d", rows[i].name, got.exists,
				 got.is_superseded);
	}
}

static void
a_restart_of_the_other_database_hands_nothing_over(void **state)
{
	uint64_t other_id = count("Er", 0).other_running_id;

	assert_int_equal(other_id, EARLIER);
	assert_true(count("Ee", other_id).is_superseded);
	assert_int_equal(count("Oo", other_id).other_running_id, 0);
}

static void
a_copy_stops_when_its_own_host_has_left(void **state)
{
	const struct sys_generation own     = {.id = OWN, .system_id = SYSTEM, .number = 2};
	struct srv_member_report    hosts[] = {host('L'), host('L'), host('o')};

	hosts[0].is_self = true;
	assert_true(srv_split_brain_assess(hosts, ARRAY_SIZE(hosts), &own, 0).is_superseded);
	hosts[0].follows = host('E').follows;
	assert_false(srv_split_brain_assess(hosts, ARRAY_SIZE(hosts), &own, EARLIER).is_superseded);
}

static void
a_superseded_copy_says_why(void **state)
{
	const struct sys_generation own  = {.id = OWN, .system_id = SYSTEM, .number = 2};
	struct srv_member_report    self = host('L');

	self.is_self = true;
	assert_non_null(strstr(srv_split_brain_assess(&self, 1, &own, 0).reason, "its own host"));
	assert_non_null(strstr(count("Ool", 0).reason, "half of the members"));
	assert_null(count("Oool", 0).reason);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(members_that_have_left_supersede_a_copy),
	    cmocka_unit_test(a_restart_of_the_other_database_hands_nothing_over),
	    cmocka_unit_test(a_copy_stops_when_its_own_host_has_left),
	    cmocka_unit_test(a_superseded_copy_says_why),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
