/* A verdict looks at all pools and hosts, so the hosts of one command must share it. */
#include "server/absence/machine.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "rpc/message.h"

#define HOSTS 3

static void
reserve(struct sys_reservations *table, uint32_t rank)
{
	char                   name[] = {(char)('a' + rank), '\0'};
	Admin__Reservation     msg    = ADMIN__RESERVATION__INIT;
	struct sys_reservation stored = {0};

	msg.name   = name;
	msg.state  = AVAIL_STATE(CHECKING);
	stored.msg = rpc_message_copy(&msg.base);
	assert_non_null(stored.msg);
	assert_int_equal(rank_set_add(&stored.ranks, rank), 0);
	assert_int_equal(vec_push(&table->list, stored), 0);
}

static void
a_repeated_question_is_shared_too(void **state)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	struct sys_member                                        members[HOSTS];
	const struct sys_member                                 *list[HOSTS];
	struct avail_input                                       in = {
						  .members = {list, HOSTS}, .table = &table, .times = avail_times_of(NULL)};
	struct avail *machine;
	unsigned      total = 0;

	for (uint32_t rank = 0; rank < HOSTS; rank++) {
		members[rank] = (struct sys_member){.rank = rank, .state = SYS_MEMBER_JOINED};
		list[rank]    = &members[rank];
		reserve(&table, rank);
	}
	assert_int_equal(avail_new(&machine), 0);
	for (in.now_ms = 1000; in.now_ms <= 10000; in.now_ms += 1000) {
		_cleanup_(avail_actions_fini) struct avail_actions actions   = {0};
		unsigned                                           questions = 0;

		assert_int_equal(avail_step(machine, &in, &actions), 0);
		in.exclusion = actions.exclusion;
		vec_foreach (&actions.requests, request) {
			if (request->kind == AVAIL_JUDGE)
				avail_judged(machine, request->id, AVAIL_WAIT, "", in.now_ms);
			else
				avail_hosts_polled(machine, &in.members, NULL, 0, in.now_ms);
			questions += request->kind == AVAIL_JUDGE;
		}
		assert_in_range(questions, 0, 1);
		total += questions;
	}
	assert_true(total > 1);
	avail_free(machine);
}

/* Drained hosts of a removal, and a leader whose store succeeds at once. */
static struct removal {
	struct sys_reservations  table;
	struct sys_member        members[HOSTS];
	const struct sys_member *list[HOSTS];
	struct avail_input       in;
	struct avail            *machine;
} w;

static int
begin_removal(void **state)
{
	w = (struct removal){
	    .in = {.members = {w.list, HOSTS}, .table = &w.table, .times = avail_times_of(NULL)}};
	for (uint32_t rank = 0; rank < HOSTS; rank++) {
		w.members[rank] = (struct sys_member){.rank = rank, .state = SYS_MEMBER_JOINED};
		w.list[rank]    = &w.members[rank];
		reserve(&w.table, rank);
		w.table.list.v[rank].msg->kind  = ADMIN__RESERVATION__KIND__REMOVAL;
		w.table.list.v[rank].msg->phase = ADMIN__RESERVATION__PHASE__DRAINED;
		w.table.list.v[rank].msg->drive = true;
	}
	return avail_new(&w.machine);
}

static int
end_removal(void **state)
{
	avail_free(w.machine);
	sys_reservations_fini(&w.table);
	return 0;
}

/* Each question gets this verdict for these ranks. Returns the hosts that have passed the check. */
static unsigned
run_for(unsigned seconds, enum avail_verdict verdict, const char *step)
{
	_cleanup_(rank_set_fini) struct rank_set chosen = RANK_SET_INIT;
	unsigned                                 passed = 0;

	assert_int_equal(rank_set_parse(&chosen, step, NULL), 0);
	for (unsigned i = 0; i < seconds; i++) {
		_cleanup_(avail_actions_fini) struct avail_actions actions = {0};

		w.in.now_ms += 1000;
		assert_int_equal(avail_step(w.machine, &w.in, &actions), 0);
		w.in.exclusion = actions.exclusion;
		vec_foreach (&actions.requests, request) {
			if (request->kind <= AVAIL_POLL_MAP)
				avail_hosts_polled(w.machine, &w.in.members, NULL, 0, w.in.now_ms);
			if (request->kind != AVAIL_JUDGE)
				continue;
			assert_int_equal(avail_step_chosen(w.machine, request->id, &chosen), 0);
			avail_judged(w.machine, request->id, verdict, "", w.in.now_ms);
		}
	}
	vec_foreach (&w.table.list, stored)
		if (stored->msg->state != AVAIL_STATE(CHECKING))
			passed |= 1U << stored->ranks.v[0].lo;
	return passed;
}

static void
a_removal_runs_one_step_at_a_time(void **state)
{
	assert_int_equal(run_for(5, AVAIL_GO, "1-2"), 06);
	assert_int_equal(run_for(600, AVAIL_GO, "0"), 06);
	for (size_t i = 1; i < HOSTS; i++) {
		w.table.list.v[i].msg->state = AVAIL_STATE(RESERVED);
		w.table.list.v[i].msg->drive = false;
	}
	/* The services may take longer to replace their replicas than a first check waits. */
	assert_int_equal(run_for(60, AVAIL_UNSURE, ""), 06);
	assert_int_equal(run_for(5, AVAIL_GO, "0"), 07);
	assert_int_equal(w.table.list.v[0].msg->state, AVAIL_STATE(RESIGNING));
}

static void
a_service_that_never_grows_only_delays_a_removal(void **state)
{
	assert_int_equal(run_for(20, AVAIL_EARLY, "0-2"), 0);
	assert_int_equal(run_for(20, AVAIL_EARLY, "0-2"), 07);
	assert_int_equal(w.table.list.v[0].msg->state, AVAIL_STATE(RESIGNING));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_repeated_question_is_shared_too),
	    cmocka_unit_test_setup_teardown(a_removal_runs_one_step_at_a_time, begin_removal,
					    end_removal),
	    cmocka_unit_test_setup_teardown(a_service_that_never_grows_only_delays_a_removal,
					    begin_removal, end_removal),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
