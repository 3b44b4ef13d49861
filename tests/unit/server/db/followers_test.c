/* When the hosts of a system stop a copy of its database from serving. */
#include "server/db/followers.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

enum { SYSTEM = 1 };
enum { OWN = 10, EARLIER, LATER, SIBLING };

/* A capital letter is a replica. */
static struct srv_follower
host(char kind)
{
	static const char                kinds[] = "oelsrxn?";
	static const struct srv_follower hosts[] = {
	    {.system_id = SYSTEM, .follows = {OWN, 2}},
	    {.system_id = SYSTEM, .follows = {EARLIER, 1}},
	    {.system_id = SYSTEM, .follows = {LATER, 3}},
	    {.system_id = SYSTEM, .follows = {SIBLING, 2}},
	    {.system_id = SYSTEM, .follows = {EARLIER, 1}, .is_led_elsewhere = true},
	    {.system_id = SYSTEM + 1, .follows = {LATER, 3}},
	    {.system_id = SYSTEM, .follows = {LATER, 3}, .is_led_elsewhere = true},
	    {0},
	};
	bool                is_replica = kind >= 'A' && kind <= 'Z';
	struct srv_follower h = hosts[strchr(kinds, is_replica ? kind - 'A' + 'a' : kind) - kinds];

	h.is_replica = is_replica;
	return h;
}

static struct srv_following
count(const char *kinds, uint64_t running_rival)
{
	const struct sys_generation own = {.id = OWN, .system_id = SYSTEM, .number = 2};
	struct srv_follower         hosts[8];

	for (size_t i = 0; kinds[i] != '\0'; i++)
		hosts[i] = host(kinds[i]);
	return srv_following_count(hosts, strlen(kinds), &own, running_rival);
}

static void
members_that_follow_a_rival_stop_a_copy(void **state)
{
	static const struct {
		const char *name, *hosts;
		bool        has_rival, is_superseded;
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
		struct srv_following got = count(rows[i].hosts, 0);

		if (got.has_rival != rows[i].has_rival ||
		    got.is_superseded != rows[i].is_superseded)
			fail_msg("%s: rival %d, superseded %d", rows[i].name, got.has_rival,
				 got.is_superseded);
	}
}

static void
a_restart_of_the_rival_hands_nothing_over(void **state)
{
	uint64_t rival = count("Er", 0).running_rival;

	assert_int_equal(rival, EARLIER);
	assert_true(count("Ee", rival).is_superseded);
	assert_int_equal(count("Oo", rival).running_rival, 0);
}

static void
a_copy_stops_when_its_own_host_has_left(void **state)
{
	const struct sys_generation own     = {.id = OWN, .system_id = SYSTEM, .number = 2};
	struct srv_follower         hosts[] = {host('L'), host('L'), host('o')};

	hosts[0].is_self = true;
	assert_true(srv_following_count(hosts, ARRAY_SIZE(hosts), &own, 0).is_superseded);
	hosts[0].follows = host('E').follows;
	assert_false(srv_following_count(hosts, ARRAY_SIZE(hosts), &own, EARLIER).is_superseded);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(members_that_follow_a_rival_stop_a_copy),
	    cmocka_unit_test(a_restart_of_the_rival_hands_nothing_over),
	    cmocka_unit_test(a_copy_stops_when_its_own_host_has_left),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
