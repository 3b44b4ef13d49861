/*
 * Commands that make no reservation. Rank 1 is reserved, and an administrator has excluded rank 3.
 */
#include "server/absence/commands.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define RANKS    4
#define KIND(k)  ADMIN__RESERVATION__KIND__##k
#define PHASE(p) ADMIN__RESERVATION__PHASE__##p

static struct {
	struct sys_member        members[RANKS];
	const struct sys_member *list[RANKS];
	Admin__Reservation       msg;
	struct rank_range        range;
	struct sys_reservation   reservation;
	struct sys_reservations  table;
	enum sys_member_state    stores;
	char                     text[1200];
} x;

static int
setup(void **state)
{
	memset(&x, 0, sizeof(x));
	for (uint32_t rank = 0; rank < RANKS; rank++) {
		x.members[rank] = (struct sys_member){.rank = rank, .state = SYS_MEMBER_JOINED};
		(void)snprintf(x.members[rank].addr, SYS_ADDR_SIZE, "host%u:1", rank);
		x.list[rank] = &x.members[rank];
	}
	x.members[3].state = SYS_MEMBER_ADMIN_EXCLUDED;
	return 0;
}

static void
reserve(Admin__Reservation__Kind kind, Admin__Reservation__Phase phase, bool degrade)
{
	admin__reservation__init(&x.msg);
	x.msg.name     = (char *)"host1:1";
	x.msg.kind     = kind;
	x.msg.phase    = phase;
	x.msg.degrade  = degrade;
	x.msg.stopped  = true;
	x.range        = (struct rank_range){1, 1};
	x.reservation  = (struct sys_reservation){&x.msg, {&x.range, 1, 1}};
	x.table.list.v = &x.reservation;
	x.table.list.n = 1;
}

/* x.text gets the ranks that it acts on, or the refusal. */
static int
run(enum avail_command command, const char *ranks, bool lenient)
{
	_cleanup_(rank_set_fini) struct rank_set set  = RANK_SET_INIT;
	_cleanup_(freep) char                   *text = NULL;
	struct sys_members                       ms   = {.v = x.list, .n = RANKS};
	struct fault                             f    = FAULT_INIT;
	struct avail_command_actions             actions;
	char                                     line[sizeof(x.text) / 2];
	int                                      r;

	assert_int_equal(rank_set_parse(&set, ranks, NULL), 0);
	r = avail_command_step(&ms, &x.table, &(struct avail_command_event){command, &set, lenient},
			       &actions, &f);
	text     = rank_set_text(&actions.ranks);
	x.stores = actions.stores;
	rank_set_fini(&actions.ranks);
	if (r < 0)
		(void)snprintf(x.text, sizeof(x.text), "%s; %s",
			       fault_format(&f, line, sizeof(line)), f.resolution);
	else
		(void)snprintf(x.text, sizeof(x.text), "%s", text);
	return r;
}

static const char *
acts_on(enum avail_command command, const char *ranks, bool lenient)
{
	assert_int_equal(run(command, ranks, lenient), 0);
	return x.text;
}

static void
assert_says(const char *part)
{
	if (strstr(x.text, part) == NULL)
		fail_msg("\"%s\" lacks \"%s\"", x.text, part);
}

static void
excluded_ranks_are_dropped_or_refused_by_name(void **state)
{
	static const enum avail_command commands[] = {AVAIL_CMD_STOP, AVAIL_CMD_START,
						      AVAIL_CMD_DRAIN, AVAIL_CMD_REINTEGRATE};

	for (size_t i = 0; i < ARRAY_SIZE(commands); i++) {
		assert_string_equal(acts_on(commands[i], "0-3", true), "0-2");
		assert_string_equal(acts_on(commands[i], "1,3", true), "1");
		assert_int_equal(run(commands[i], "3", true), -ENOENT);
		assert_says("all requested ranks are administratively excluded");
		assert_int_equal(run(commands[i], "1,3", false), -EINVAL);
		assert_says("code = 622 description = \"rank [3] is administratively excluded");
		assert_says("dmg system clear-exclude --ranks 3");
		assert_string_equal(acts_on(commands[i], "1,2", false), "1-2");
		assert_string_equal(acts_on(commands[i], "9", false), "");
	}
}

static void
an_exclusion_passes_a_hold_and_only_it_is_cleared(void **state)
{
	reserve(KIND(MAINTENANCE), PHASE(DOWN), false);
	assert_string_equal(acts_on(AVAIL_CMD_POOL_LEAVE, "0-3", false), "0-3");
	assert_string_equal(acts_on(AVAIL_CMD_EXCLUDE, "0-3", false), "0-3");
	assert_int_equal(x.stores, SYS_MEMBER_ADMIN_EXCLUDED);
	assert_string_equal(acts_on(AVAIL_CMD_CLEAR_EXCLUDE, "0-3", false), "3");
	assert_int_equal(x.stores, SYS_MEMBER_EXCLUDED);
}

static void
a_start_of_the_system_spares_held_ranks_unless_it_has_no_others(void **state)
{
	reserve(KIND(MAINTENANCE), PHASE(DOWN), false);
	assert_string_equal(acts_on(AVAIL_CMD_START_SYSTEM, "0-3", true), "0,2");
	assert_string_equal(acts_on(AVAIL_CMD_START_SYSTEM, "1,3", true), "1");
	assert_string_equal(acts_on(AVAIL_CMD_START, "0-1", false), "0-1");
	reserve(KIND(MAINTENANCE), PHASE(DOWN), true);
	assert_string_equal(acts_on(AVAIL_CMD_START_SYSTEM, "0-3", true), "0,2");
}

static void
reserved_hosts_take_no_data(void **state)
{
	static const struct {
		Admin__Reservation__Kind  kind;
		Admin__Reservation__Phase phase;
		bool                      degrade;
		bool                      placed, reintegrated;
	} cases[] = {
	    {KIND(MAINTENANCE), PHASE(DOWN), false, false, true},
	    {KIND(MAINTENANCE), PHASE(DOWN), true, false, true},
	    {KIND(MAINTENANCE), PHASE(DRAINING), false, false, false},
	    {KIND(MAINTENANCE), PHASE(DRAINED), false, false, false},
	    {KIND(MAINTENANCE), PHASE(ENDING), false, true, true},
	    {KIND(MAINTENANCE), PHASE(ENDING), true, false, true},
	    {KIND(REMOVAL), PHASE(DRAINED), false, false, false},
	    {KIND(RESTART), PHASE(DOWN), false, false, true},
	    {KIND(POWER_ON), PHASE(DOWN), false, true, true},
	    {KIND(ROLLING_RESTART), PHASE(DOWN), true, true, true},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		reserve(cases[i].kind, cases[i].phase, cases[i].degrade);
		assert_int_equal(run(AVAIL_CMD_POOL_PLACE, "0", false), 0);
		assert_int_equal(run(AVAIL_CMD_POOL_PLACE, "0-1", false),
				 cases[i].placed ? 0 : -EINVAL);
		assert_int_equal(run(AVAIL_CMD_POOL_REINTEGRATE, "0-1", false),
				 cases[i].reintegrated ? 0 : -EINVAL);
		assert_int_equal(run(AVAIL_CMD_REINTEGRATE, "0-1", false),
				 cases[i].reintegrated ? 0 : -EINVAL);
		assert_string_equal(acts_on(AVAIL_CMD_POOL_PLACE, "0-1", true),
				    cases[i].placed ? "0-1" : "0");
	}
}

static void
a_reservation_follows_its_ranks_and_its_address(void **state)
{
	(void)snprintf(x.members[1].addr, SYS_ADDR_SIZE, "moved:1");
	(void)snprintf(x.members[2].addr, SYS_ADDR_SIZE, "host1:1");
	reserve(KIND(MAINTENANCE), PHASE(DRAINED), false);
	assert_string_equal(acts_on(AVAIL_CMD_POOL_PLACE, "0-2", true), "0");
	reserve(KIND(MAINTENANCE), PHASE(DOWN), true);
	assert_string_equal(acts_on(AVAIL_CMD_POOL_PLACE, "0-2", true), "0");
	reserve(KIND(RESTART), PHASE(DOWN), false); /* of one engine */
	assert_string_equal(acts_on(AVAIL_CMD_POOL_PLACE, "0-2", true), "0,2");
}

static void
new_storage_supersedes_no_rank_that_is_to_return(void **state)
{
	reserve(KIND(MAINTENANCE), PHASE(DOWN), false);
	assert_int_equal(run(AVAIL_CMD_SUPERSEDE, "1", false), -EPERM);
	assert_says("exit --force host1:1; then: dmg storage format --replace -l host1:1");
	reserve(KIND(MAINTENANCE), PHASE(DOWN), true);
	assert_int_equal(run(AVAIL_CMD_SUPERSEDE, "1", false), -EPERM);
	assert_says("lost for good: dmg storage format --replace -l host1:1");
	reserve(KIND(MAINTENANCE), PHASE(DRAINED), false);
	assert_int_equal(run(AVAIL_CMD_SUPERSEDE, "1", false), 0);
}

#define CASE(name) cmocka_unit_test_setup(name, setup)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(excluded_ranks_are_dropped_or_refused_by_name),
	    CASE(an_exclusion_passes_a_hold_and_only_it_is_cleared),
	    CASE(a_start_of_the_system_spares_held_ranks_unless_it_has_no_others),
	    CASE(reserved_hosts_take_no_data),
	    CASE(a_reservation_follows_its_ranks_and_its_address),
	    CASE(new_storage_supersedes_no_rank_that_is_to_return),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
