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

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_repeated_question_is_shared_too),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
