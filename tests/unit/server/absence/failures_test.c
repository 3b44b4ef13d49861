/* An engine without the group map cannot refute a suspicion, so the votes against it prove nothing. */
#include "server/absence/failures.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define HOSTS 3
#define LATE  2

static enum sys_rank_state
in_service(uint32_t rank, const void *arg)
{
	return SYS_RANK_IN_SERVICE;
}

/* All hosts answer, and the other engines consider the late rank dead. */
static bool
is_excluded(struct avail_failures *f, enum sys_member_state state, const struct rank_set *unproven)
{
	struct sys_member             members[HOSTS];
	const struct sys_member      *list[HOSTS];
	struct sys_host_view          hosts[HOSTS] = {0};
	struct avail_failure_verdicts verdicts     = {0};
	struct avail_poll             poll = {.complete = true, .hosts = hosts, .n_hosts = HOSTS};
	struct avail_failures_input   in   = {
		.members = {list, HOSTS}, .state_of = in_service, .unproven = unproven};
	bool dead;

	for (uint32_t rank = 0; rank < HOSTS; rank++) {
		struct sys_engine_view view = {.rank = rank, .answered = true};

		members[rank] = (struct sys_member){
		    .rank = rank, .state = rank == LATE ? state : SYS_MEMBER_JOINED};
		list[rank] = &members[rank];
		(void)snprintf(hosts[rank].addr, sizeof(hosts[rank].addr), "host%u", rank);
		(void)snprintf(members[rank].addr, sizeof(members[rank].addr), "host%u", rank);
		hosts[rank].state = SYS_REPLY_ANSWERED;
		if (rank != LATE)
			assert_int_equal(rank_set_add(&view.dead, LATE), 0);
		assert_int_equal(vec_push(&hosts[rank].engines, view), 0);
	}
	if (f->list.n == 0)
		assert_int_equal(avail_failures_report(f, &in, LATE, 0, NULL), 0);
	assert_int_equal(avail_failures_judge(f, &in, &poll, &verdicts), 0);
	dead = verdicts.list.n == 1 && verdicts.list.v[0].tally.finding == SYS_FINDING_DEAD;
	vec_fini(&verdicts.list);
	for (uint32_t rank = 0; rank < HOSTS; rank++)
		sys_host_view_fini(&hosts[rank]);
	return dead;
}

static void
a_report_waits_for_the_map(void **state)
{
	_cleanup_(rank_set_fini) struct rank_set unproven = RANK_SET_INIT;
	struct avail_failures                    f        = {0};

	assert_int_equal(rank_set_add(&unproven, LATE), 0);
	assert_false(is_excluded(&f, SYS_MEMBER_JOINED, &unproven));
	assert_int_equal(f.list.n, 1);
	assert_true(is_excluded(&f, SYS_MEMBER_JOINED, NULL));
	avail_failures_fini(&f);

	assert_true(is_excluded(&f, SYS_MEMBER_ERRORED, &unproven));
	avail_failures_fini(&f);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(a_report_waits_for_the_map)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
