/*
 * The commands for reservations. Host a has ranks 0 and 1, host b has rank 2, and host v is a voter
 * without ranks. Each case stores the edits of one command for the next.
 */
#include "server/absence/reservations.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "server/absence/machine.h"

#define RANKS    3
#define HOUR_MS  (3600 * 1000ULL)
#define KIND(k)  ADMIN__RESERVATION__KIND__##k
#define PHASE(p) ADMIN__RESERVATION__PHASE__##p
#define PLAN     SYS_RESERVATION_ROLLING_RESTART

static struct {
	struct sys_member        members[RANKS];
	const struct sys_member *list[RANKS];
	struct sys_reservations  table;
	struct avail_edit_input  in;
	Admin__ReserveReq        req;
	struct fault             fault;
	size_t                   n_put;
	bool                     pause;
} x;

static int
setup(void **state)
{
	static const char *const voters[] = {"a:1", "v:1"};

	memset(&x, 0, sizeof(x));
	for (uint32_t rank = 0; rank < RANKS; rank++) {
		x.members[rank] = (struct sys_member){
		    .rank = rank, .state = SYS_MEMBER_JOINED, .incarnation = 100 + rank};
		(void)snprintf(x.members[rank].addr, SYS_ADDR_SIZE, "%s", rank < 2 ? "a:1" : "b:1");
		x.list[rank] = &x.members[rank];
	}
	x.in = (struct avail_edit_input){
	    {.v = x.list, .n = RANKS}, &x.table, HOUR_MS, "ann", voters, 2};
	admin__reserve_req__init(&x.req);
	x.req.seen = (ProtobufCBinaryData){SYS_DIGEST_SIZE - 1, (uint8_t *)TEXT("00000000")};
	return 0;
}

static int
teardown(void **state)
{
	sys_reservations_fini(&x.table);
	return 0;
}

static Admin__Reservation *
stored(const char *name)
{
	const struct sys_reservation *r = sys_reservations_find(&x.table, name);

	if (r == NULL)
		abort();
	return r->msg;
}

static void
drop(const char *name)
{
	for (size_t i = 0; i < x.table.list.n; i++) {
		struct sys_reservation r = x.table.list.v[i];

		if (strcmp(r.msg->name, name) != 0)
			continue;
		vec_remove(&x.table.list, i);
		admin__reservation__free_unpacked(r.msg, NULL);
		rank_set_fini(&r.ranks);
		return;
	}
}

static int
compare_names(const void *a, const void *b)
{
	return strcmp(((const struct sys_reservation *)a)->msg->name,
		      ((const struct sys_reservation *)b)->msg->name);
}

static int
commit(int r, struct avail_edits *edits)
{
	assert_true(r == 0 || (edits->put.n == 0 && edits->drop.n == 0 && !edits->pause));
	x.n_put = edits->put.n;
	x.pause = edits->pause;
	vec_foreach (&edits->drop, name)
		drop(*name);
	vec_foreach (&edits->put, msg) {
		struct sys_reservation row = {*msg};

		drop(row.msg->name);
		assert_int_equal(rank_set_parse(&row.ranks, row.msg->ranks, NULL), 0);
		assert_int_equal(vec_push(&x.table.list, row), 0);
	}
	if (x.table.list.n > 0)
		qsort(x.table.list.v, x.table.list.n, sizeof(*x.table.list.v), compare_names);
	edits->put.n = 0; /* the table has taken them */
	avail_edits_fini(edits);
	return r;
}

static int
reserve_many(char **addresses, size_t n)
{
	Admin__ReserveReq  req = x.req;
	struct avail_edits edits;

	req.addresses   = addresses;
	req.n_addresses = n;
	x.fault         = (struct fault)FAULT_INIT;
	return commit(avail_reserve(&x.in, &req, &edits, &x.fault), &edits);
}

/* Sends x.req for one host. NULL: for the whole system. */
static int
reserve(const char *address)
{
	return reserve_many((char *[]){TEXT(address)}, address != NULL);
}

static int
release(const char *name, bool force)
{
	Admin__ReleaseReq  req = ADMIN__RELEASE_REQ__INIT;
	struct avail_edits edits;

	req.names   = (char *[]){TEXT(name), TEXT(name)};
	req.n_names = 2;
	req.force   = force;
	return commit(avail_release(&x.in, &req, &edits, &x.fault), &edits);
}

/* Gives host a nothing but a reservation by x.req, which the machine has moved to that state. */
static void
given(Admin__Reservation__State state)
{
	drop("a:1");
	assert_int_equal(reserve("a:1"), 0);
	stored("a:1")->state = state;
	if (state >= AVAIL_STATE(CONVERGING) && state <= AVAIL_STATE(RESTORING))
		stored("a:1")->phase = PHASE(ENDING);
}

static void
assert_refused(int r, int expected, const char *part)
{
	assert_int_equal(r, expected);
	if (strstr(x.fault.description, part) == NULL)
		fail_msg("\"%s\" lacks \"%s\"", x.fault.description, part);
}

/* ---- Reserve ---- */

static void
each_host_gets_one_reservation_with_its_ranks(void **state)
{
	char *hosts[] = {TEXT("b:1"), TEXT("a:1"), TEXT("v:1"), TEXT("b:1")};

	assert_int_equal(reserve_many(hosts, ARRAY_SIZE(hosts)), 0);
	assert_int_equal(x.n_put, 3);
	assert_string_equal(stored("a:1")->ranks, "0-1");
	assert_string_equal(stored("b:1")->ranks, "2");
	assert_string_equal(stored("v:1")->ranks, "");
	assert_string_equal(stored("a:1")->owner, "ann");
	assert_int_equal(stored("a:1")->begin_ms, HOUR_MS);
	assert_int_equal(stored("a:1")->end_ms, 5 * HOUR_MS);
	assert_int_equal(stored("a:1")->incarnation, RESERVATION_NO_INCARNATION);
}

static void
one_host_without_ranks_refuses_the_whole_request(void **state)
{
	char *hosts[] = {TEXT("a:1"), TEXT("c:1")};

	assert_refused(reserve_many(hosts, ARRAY_SIZE(hosts)), -ENOENT, "c:1 has no such rank");
	x.req.ranks = TEXT("1");
	assert_refused(reserve("b:1"), -ENOENT, "b:1 has no such rank");
	assert_int_equal(x.table.list.n, 0);
}

static void
malformed_and_outdated_requests_are_refused(void **state)
{
	assert_refused(reserve(NULL), -EINVAL, "no valid maintenance");
	x.req.kind = KIND(POWER_ON);
	assert_refused(reserve("a:1"), -EINVAL, "no valid maintenance");
	x.req.kind    = KIND(MAINTENANCE);
	x.req.phase   = PHASE(DRAINING);
	x.req.degrade = true;
	assert_refused(reserve("a:1"), -EINVAL, "no valid maintenance");
	x.req.degrade    = false;
	x.req.duration_s = 366 * 86400ULL + 1;
	assert_refused(reserve("a:1"), -EINVAL, "at most 366 days");
	x.req.duration_s--;
	x.table.digest = 1;
	assert_int_equal(reserve("a:1"), -ESTALE);
	x.table.digest = 0;
	assert_int_equal(reserve("a:1"), 0);
}

static void
a_request_must_fit_in_a_log_entry(void **state)
{
	static char             ranks[100 * KIB];
	static Admin__PoolRanks row = ADMIN__POOL_RANKS__INIT, *list = &row;
	char                   *hosts[] = {TEXT("a:1"), TEXT("b:1")};

	memset(ranks, '1', sizeof(ranks) - 1);
	row.ranks        = ranks;
	x.req.disabled   = &list;
	x.req.n_disabled = 1;
	assert_refused(reserve_many(hosts, 2), -E2BIG, "more than 192 KiB");
	assert_int_equal(reserve_many(hosts, 1), 0);
}

static void
a_renewal_keeps_the_end_unless_it_has_a_reason_to_move_it(void **state)
{
	x.req.reason = TEXT("fan");
	given(AVAIL_STATE(RESERVED));
	x.req.reason = TEXT("");
	x.in.wall_ms = 2 * HOUR_MS;
	assert_int_equal(reserve("a:1"), 0);
	assert_int_equal(stored("a:1")->end_ms, 5 * HOUR_MS);
	assert_string_equal(stored("a:1")->reason, "fan");

	stored("a:1")->state = AVAIL_STATE(OVERDUE);
	assert_int_equal(reserve("a:1"), 0);
	assert_int_equal(stored("a:1")->state, AVAIL_STATE(NEW));
	assert_int_equal(stored("a:1")->end_ms, 6 * HOUR_MS);

	x.req.phase = PHASE(DRAINING);
	assert_int_equal(reserve("a:1"), 0);
	assert_int_equal(stored("a:1")->left_ms, HOUR_MS * 24 * 7);

	x.req.duration_s = 60;
	assert_int_equal(reserve("a:1"), 0);
	assert_int_equal(stored("a:1")->end_ms, 2 * HOUR_MS + 60000);
	assert_int_equal(stored("a:1")->begin_ms, HOUR_MS);
}

static void
another_owner_needs_force_until_the_reservation_ends(void **state)
{
	given(AVAIL_STATE(RESERVED));
	x.in.owner = "bob";
	assert_refused(reserve("a:1"), -EEXIST, "a:1 is already in maintenance by ann (no reason)");
	assert_refused(reserve("a:1"), -EEXIST, "with --force, which also skips the safety checks");
	x.req.force = true;
	assert_int_equal(reserve("a:1"), 0);
	assert_string_equal(stored("a:1")->owner, "bob");
	x.req.kind = KIND(RESTART);
	assert_refused(reserve("a:1"), -EEXIST, "already in maintenance by bob");

	assert_int_equal(release("a:1", false), 0);
	assert_int_equal(reserve("a:1"), 0);
	assert_int_equal(stored("a:1")->state, AVAIL_STATE(NEW));
	assert_int_equal(stored("a:1")->kind, KIND(RESTART));
}

static void
a_host_that_is_being_reintegrated_is_refused_even_by_force(void **state)
{
	given(AVAIL_STATE(REINTEGRATING));
	x.req.force = true;
	assert_refused(reserve("a:1"), -EEXIST, "it is being reintegrated");
}

static void
a_stop_that_has_begun_keeps_its_treatment(void **state)
{
	x.req.drive = true;
	given(AVAIL_STATE(FLUSHING));
	x.req.drive = false;
	assert_int_equal(reserve("a:1"), 0);
	assert_true(stored("a:1")->drive);
	assert_int_equal(stored("a:1")->state, AVAIL_STATE(FLUSHING));

	x.req.degrade = true;
	assert_refused(reserve("a:1"), -EEXIST, "in another way");
	x.req.degrade = false;
	x.req.phase   = PHASE(DRAINING);
	assert_refused(reserve("a:1"), -EEXIST, "in another way");
	x.req.phase = PHASE(DOWN);
	x.req.kind  = KIND(REMOVAL);
	assert_refused(reserve("a:1"), -EEXIST, "in another way");
}

static void
a_degraded_host_stays_so_and_keeps_its_list_of_excluded_ranks(void **state)
{
	static Admin__PoolRanks row = ADMIN__POOL_RANKS__INIT, *list = &row;

	given(AVAIL_STATE(RESERVED));
	stored("a:1")->stopped = true;
	x.req.degrade          = true;
	assert_int_equal(reserve("a:1"), 0);
	assert_true(stored("a:1")->was_held);
	assert_false(stored("a:1")->stopped);

	x.req.degrade    = false;
	x.req.disabled   = &list;
	x.req.n_disabled = 1;
	assert_int_equal(reserve("a:1"), 0);
	assert_true(stored("a:1")->degrade);
	assert_int_equal(stored("a:1")->n_disabled_before, 0);
	assert_int_equal(reserve("b:1"), 0);
	assert_int_equal(stored("b:1")->n_disabled_before, 1);
}

static void
a_hold_between_two_drains_keeps_the_list_of_excluded_ranks(void **state)
{
	static Admin__PoolRanks row = ADMIN__POOL_RANKS__INIT, *list = &row;

	x.req.phase = PHASE(DRAINING);
	given(AVAIL_STATE(RESERVED));
	x.req.disabled   = &list;
	x.req.n_disabled = 1;
	x.req.phase      = PHASE(DOWN);
	assert_int_equal(reserve("a:1"), 0);
	assert_int_equal(reserve("a:1"), 0);
	x.req.phase = PHASE(DRAINING);
	assert_int_equal(reserve("a:1"), 0);
	assert_int_equal(stored("a:1")->n_disabled_before, 0);
}

static void
a_reservation_follows_its_host_to_another_address(void **state)
{
	assert_int_equal(reserve("b:1"), 0);
	(void)snprintf(x.members[2].addr, SYS_ADDR_SIZE, "c:1");
	x.in.wall_ms = 2 * HOUR_MS;
	assert_int_equal(reserve("c:1"), 0);
	assert_int_equal(x.table.list.n, 1);
	assert_int_equal(stored("c:1")->begin_ms, HOUR_MS);
}

static void
a_continued_plan_keeps_its_ranks_and_repeats_its_step(void **state)
{
	x.req.kind    = KIND(ROLLING_RESTART);
	x.req.ranks   = TEXT("0-1");
	x.req.degrade = true;
	assert_int_equal(reserve(NULL), 0);
	x.req.kind = KIND(RESTART);
	given(AVAIL_STATE(EXPIRED));

	x.members[0].incarnation = 200;
	x.in.owner               = "bob";
	x.in.wall_ms             = 9 * HOUR_MS;
	x.req.kind               = KIND(ROLLING_RESTART);
	x.req.ranks              = TEXT("");
	x.req.degrade            = false;
	x.req.drive = x.req.force = true;
	assert_int_equal(reserve(NULL), 0);
	assert_string_equal(stored(PLAN)->ranks, "0-1");
	assert_int_equal(stored(PLAN)->incarnation, 102);
	assert_false(stored(PLAN)->degrade);
	assert_int_equal(stored("a:1")->state, AVAIL_STATE(NEW));
	assert_int_equal(stored("a:1")->end_ms, 13 * HOUR_MS);
	assert_true(stored("a:1")->drive && stored("a:1")->force);

	/* Whoever continues it accepts the failure of a rank that it had restarted. */
	stored(PLAN)->restarted = strdup("0-1");
	x.members[1].state      = SYS_MEMBER_EXCLUDED;
	assert_int_equal(reserve(NULL), 0);
	assert_string_equal(stored(PLAN)->restarted, "0");

	assert_int_equal(release(PLAN, false), 0);
	assert_null(sys_reservations_find(&x.table, PLAN));
	assert_int_equal(x.table.list.n, 1);
}

/* ---- Release ---- */

static void
a_continued_plan_keeps_its_drain_and_its_number_of_hosts(void **state)
{
	x.req.drain     = true;
	x.req.max_hosts = 20;
	assert_int_equal(reserve("a:1"), -EINVAL); /* only a plan has them */
	x.req.kind = KIND(ROLLING_RESTART);
	assert_int_equal(reserve(NULL), 0);
	x.req.drain     = false;
	x.req.max_hosts = 0;
	assert_int_equal(reserve(NULL), 0);
	assert_true(stored(PLAN)->drain);
	assert_int_equal(stored(PLAN)->max_hosts, 20);
	x.req.degrade   = true;
	x.req.max_hosts = 2;
	assert_int_equal(reserve(NULL), 0);
	assert_false(stored(PLAN)->drain);
	assert_int_equal(stored(PLAN)->max_hosts, 2);
}

static void
a_release_reintegrates_only_running_ranks_that_have_left_their_pools(void **state)
{
	static const struct {
		Admin__Reservation__Phase phase;
		bool                      degrade;
		enum sys_member_state     rank;
		Admin__Reservation__State next;
	} cases[] = {
	    {PHASE(DOWN), false, SYS_MEMBER_JOINED, AVAIL_STATE(CONVERGING)},
	    {PHASE(DOWN), false, SYS_MEMBER_STOPPED, AVAIL_STATE(CONVERGING)},
	    {PHASE(DOWN), true, SYS_MEMBER_JOINED, AVAIL_STATE(REINTEGRATING)},
	    {PHASE(DOWN), true, SYS_MEMBER_ADMIN_EXCLUDED, AVAIL_STATE(REINTEGRATING)},
	    {PHASE(DOWN), true, SYS_MEMBER_STOPPED, AVAIL_STATE(RESTORING)},
	    {PHASE(DRAINED), false, SYS_MEMBER_JOINED, AVAIL_STATE(REINTEGRATING)},
	    {PHASE(DRAINING), false, SYS_MEMBER_EXCLUDED, AVAIL_STATE(RESTORING)},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		x.req.phase        = cases[i].phase;
		x.req.degrade      = cases[i].degrade;
		x.members[1].state = cases[i].rank;
		given(AVAIL_STATE(RESERVED));
		assert_int_equal(release("a:1", false), 0);
		assert_int_equal(x.n_put, 1);
		assert_int_equal(stored("a:1")->state, cases[i].next);
		assert_int_equal(stored("a:1")->phase, PHASE(ENDING));
	}
}

static void
only_force_releases_during_a_stop_or_ends_a_reintegration(void **state)
{
	given(AVAIL_STATE(STOPPING));
	assert_int_equal(release("a:1", false), -ESTALE);
	assert_int_equal(release("a:1", true), 0);
	assert_int_equal(stored("a:1")->state, AVAIL_STATE(CONVERGING));

	given(AVAIL_STATE(REINTEGRATING));
	assert_int_equal(release("a:1", false), 0);
	assert_int_equal(stored("a:1")->state, AVAIL_STATE(REINTEGRATING));
	assert_int_equal(release("a:1", true), 0);
	assert_int_equal(stored("a:1")->state, AVAIL_STATE(RESTORING));

	assert_int_equal(release("b:1", false), 0);
	assert_int_equal(x.n_put, 0);
}

static void
a_cancellation_ends_the_work_in_every_state_and_keeps_the_maintenance(void **state)
{
	static const struct {
		Admin__Reservation__State from;
		bool                      must_end;
	} rows[] = {
	    {AVAIL_STATE(RESERVED)},       {AVAIL_STATE(DRAINING_POOLS)},
	    {AVAIL_STATE(CHECKING)},       {AVAIL_STATE(FLUSHING)},
	    {AVAIL_STATE(EXCLUDING)},      {AVAIL_STATE(RESIGNING)},
	    {AVAIL_STATE(STOPPING), true}, {AVAIL_STATE(EVICTING)},
	    {AVAIL_STATE(REMOVING), true},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		Admin__ReleaseReq  req = ADMIN__RELEASE_REQ__INIT;
		struct avail_edits edits;

		given(rows[i].from);
		stored("a:1")->drive = true;
		req.cancelled        = (char *[]){TEXT("a:1")};
		req.n_cancelled      = 1;
		assert_int_equal(avail_cancel(&x.in, &req, &edits, &x.fault), 0);
		assert_int_equal(edits.has_requests, rows[i].must_end);
		assert_int_equal(commit(0, &edits), 0);
		assert_int_equal(stored("a:1")->state,
				 rows[i].must_end ? rows[i].from : AVAIL_STATE(RESERVED));
		assert_false(stored("a:1")->drive);
		assert_non_null(strstr(stored("a:1")->error, "cancelled"));
	}
}

static void
a_command_stores_the_pause_of_a_new_reservation(void **state)
{
	given(AVAIL_STATE(NEW));
	assert_false(x.pause);
	assert_int_equal(release("a:1", false), 0);
	assert_true(x.pause);
	assert_int_equal(release("a:1", false), 0);
	assert_false(x.pause);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(each_host_gets_one_reservation_with_its_ranks),
	    CASE(one_host_without_ranks_refuses_the_whole_request),
	    CASE(malformed_and_outdated_requests_are_refused),
	    CASE(a_request_must_fit_in_a_log_entry),
	    CASE(a_renewal_keeps_the_end_unless_it_has_a_reason_to_move_it),
	    CASE(another_owner_needs_force_until_the_reservation_ends),
	    CASE(a_host_that_is_being_reintegrated_is_refused_even_by_force),
	    CASE(a_stop_that_has_begun_keeps_its_treatment),
	    CASE(a_degraded_host_stays_so_and_keeps_its_list_of_excluded_ranks),
	    CASE(a_hold_between_two_drains_keeps_the_list_of_excluded_ranks),
	    CASE(a_reservation_follows_its_host_to_another_address),
	    CASE(a_continued_plan_keeps_its_ranks_and_repeats_its_step),
	    CASE(a_continued_plan_keeps_its_drain_and_its_number_of_hosts),
	    CASE(a_release_reintegrates_only_running_ranks_that_have_left_their_pools),
	    CASE(only_force_releases_during_a_stop_or_ends_a_reintegration),
	    CASE(a_cancellation_ends_the_work_in_every_state_and_keeps_the_maintenance),
	    CASE(a_command_stores_the_pause_of_a_new_reservation),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
