/* Reports of servers that cannot be polled, exclusions that fail, and an isolated leader. */
#include "harness/harness.h"
#include "server/availability/availability_private.h"
#include "server/eventlog/eventlog.h"
#include "server/group/group.h"
#include "server/host/failures.h"

#include "../mocks.h"

#define DEAD 3

/* Rank 0 is the leader's. */
static struct fixture {
	struct srv_availability s;
	struct srv_host         host;
	struct cfg_server       cfg;
	loop_fn                 group_updated;
	srv_rank_poll_cb        polled;
	sys_event_cb            committed;
	void                   *commit_arg;
	int                     commit_error, poll_error; /* of their starts */
	int                     examined;                 /* the result */
} f;

MOCK(struct sys_db *, srv_availability_db, const struct srv_availability *s)
{
	return srv_db_get(NULL);
}

MOCK(struct avail *, srv_availability_wake, struct srv_availability *s, uint64_t term)
{
	return NULL;
}

MOCK(const char *, srv_self_heal_policy, const struct srv_db *s)
{
	return "exclude";
}

MOCK(enum sys_rank_state, sys_db_rank_state, const struct sys_db *db, uint32_t rank)
{
	return SYS_RANK_IN_SERVICE;
}

MOCK(int, srv_db_subscribe, struct srv_db *s, enum srv_db_topic topic, loop_fn fn, void *arg)
{
	return 0;
}

MOCK(int, srv_group_subscribe, struct srv_group *s, loop_fn fn, void *arg)
{
	f.group_updated = fn;
	return 0;
}

MOCK(void, srv_group_update, struct srv_group *s, bool forced)
{
	note_step("update");
}

MOCK(void, srv_eventlog_note, struct srv_eventlog *s, const char *id,
     enum srv_event_severity severity, const char *fmt, ...)
{
	note_step(id);
}

MOCK(size_t, har_harness_count, const struct har_harness *h)
{
	return 0;
}

MOCK(struct har_instance *, har_harness_find_rank, const struct har_harness *h, uint32_t rank)
{
	return rank == 0 ? (struct har_instance *)&f : NULL;
}

MOCK(int, srv_rank_poll, struct srv_availability *s, enum avail_request_kind kind,
     srv_rank_poll_cb cb, void *arg)
{
	f.polled = cb;
	return f.poll_error;
}

MOCK(int, sys_db_rank_dead, struct sys_db *db, uint32_t rank, uint64_t incarnation, sys_event_cb cb,
     void *arg)
{
	assert_int_equal(rank, DEAD);
	note_step("exclude");
	f.committed  = cb;
	f.commit_arg = arg;
	return f.commit_error;
}

static int
setup(void **state)
{
	mock_reset();
	f = (struct fixture){.s.deps.host = &f.host, .host.cfg = &f.cfg};
	return srv_exclusion_init(&f.s);
}

static int
teardown(void **state)
{
	mock.is_closed = true;
	srv_exclusion_reset(&f.s);
	vec_fini(&f.s.exclusion.waiters);
	return 0;
}

/* Only reports count as votes, so two of the three other hosts must send one. */
static void
poll_legacy_hosts(void)
{
	struct sys_host_view hosts[MOCK_HOSTS] = {0};

	for (size_t i = 0; i < MOCK_HOSTS; i++) {
		memcpy(hosts[i].addr, mock.members[i].addr, sizeof(hosts[i].addr));
		hosts[i].state = SYS_REPLY_LEGACY;
	}
	srv_exclusion_polled(&f.s,
			     &(struct avail_poll){f.s.poller.next++, true, hosts, MOCK_HOSTS});
}

static void
report(const char *ip, uint64_t pid)
{
	struct srv_event e = {.rank = DEAD, .incarnation = 1, .hostname = "host", .proc_id = pid};

	assert_int_equal(srv_rank_reported_dead(&e, ip, &f.s), 0);
}

/* Returns whether the rank is excluded then. */
static bool
report_excludes(const char *ip, uint64_t pid)
{
	report(ip, pid);
	poll_legacy_hosts();
	if (f.committed == NULL)
		return false;
	f.committed(0, NULL, SYS_EVENT_APPLY, f.commit_arg);
	assert_steps("exclude update");
	return true;
}

static void
set_host(uint32_t rank, const char *ip)
{
	(void)snprintf(mock.members[rank].addr, SYS_ADDR_SIZE, "%s:1000%u", ip, rank);
}

static void
a_legacy_host_has_one_vote(void **state)
{
	assert_false(report_excludes("10.0.0.1", 1));
	assert_false(report_excludes("10.0.0.1", 2));
	assert_false(report_excludes(NULL, 1));
	assert_true(report_excludes("10.0.0.2", 1));
}

static void
servers_on_one_machine_have_a_vote_each(void **state)
{
	assert_false(report_excludes("127.0.0.1", 1));
	assert_false(report_excludes("127.0.0.1", 1));
	assert_true(report_excludes("127.0.0.1", 2));
}

static void
an_excluded_host_has_no_vote_but_an_unknown_address_has(void **state)
{
	set_host(0, "10.0.0.11");
	mock.members[0].state = SYS_MEMBER_EXCLUDED;
	assert_false(report_excludes("10.0.0.2", 1));
	assert_false(report_excludes("10.0.0.11", 1));
	assert_true(report_excludes("10.0.0.1", 1));
}

static void
a_host_votes_while_one_of_its_ranks_is_joined(void **state)
{
	set_host(0, "10.0.0.2");
	mock.members[0].state = SYS_MEMBER_EXCLUDED;
	assert_false(report_excludes("10.0.0.3", 1));
	assert_true(report_excludes("10.0.0.2", 1));
}

static void
on_examined(int err, const struct fault *why, void *arg)
{
	note_step("answer");
	f.examined = err;
}

static void
examine(void)
{
	assert_int_equal(srv_examine_ranks(&(uint32_t){DEAD}, 1, on_examined, NULL, &f.s), 0);
	advance_clock(0);
}

static void
a_failed_exclusion_is_reported_and_repeated(void **state)
{
	report("10.0.0.1", 1);
	report("10.0.0.2", 1);
	f.commit_error = -EBUSY;
	examine();
	poll_legacy_hosts();
	assert_steps("exclude answer");
	assert_int_equal(f.examined, -EBUSY);

	f.commit_error = 0;
	examine();
	poll_legacy_hosts();
	assert_steps("exclude");
	f.committed(-ENOSPC, NULL, SYS_EVENT_APPLY, f.commit_arg);
	assert_steps("answer");
	assert_int_equal(f.examined, -ENOSPC);

	examine();
	poll_legacy_hosts();
	f.committed(0, NULL, SYS_EVENT_APPLY, f.commit_arg);
	assert_steps("exclude update answer");
	assert_int_equal(f.examined, 0);
}

static void
a_poll_that_cannot_start_excludes_nobody(void **state)
{
	f.poll_error = -EDESTADDRREQ;
	examine();
	assert_steps("answer");
	assert_int_equal(f.examined, -EDESTADDRREQ);
}

/* Says which of ranks 0 and 1 have the group map. Returns whether a split is reported then. */
static bool
answer_map_poll(bool leader, bool other)
{
	struct sys_engine_view engines[] = {{.rank = 0, .answered = leader},
					    {.rank = 1, .answered = other}};
	struct sys_host_view   hosts[]   = {{.engines = {.v = &engines[0], .n = 1}},
					    {.engines = {.v = &engines[1], .n = 1}}};

	f.polled = NULL;
	advance_clock(600000);
	assert_non_null(f.polled);
	f.polled(&(struct avail_poll){.complete = true, .hosts = hosts, .n_hosts = 2}, &f.s);
	return !str_empty(srv_failure_text(SRV_FAILURE_FABRIC_SPLIT));
}

static void
isolate_for_four_polls(void)
{
	f.group_updated(&f.s);
	for (int i = 0; i < 4; i++)
		assert_false(answer_map_poll(true, false));
}

static void
isolation_is_reported_once_and_ends_when_another_host_has_the_map(void **state)
{
	isolate_for_four_polls();
	assert_true(answer_map_poll(true, false));
	assert_true(answer_map_poll(true, false));
	assert_non_null(strstr(srv_failure_text(SRV_FAILURE_FABRIC_SPLIT), "the leader's engine"));
	assert_steps("fabric_split");
	assert_false(answer_map_poll(true, true));
	f.group_updated(&f.s);
	assert_false(loop_timer_active(f.s.exclusion.map_timer));
}

static void
a_poll_without_evidence_of_isolation_restarts_the_count(void **state)
{
	isolate_for_four_polls();
	assert_false(answer_map_poll(false, false));
	isolate_for_four_polls();
	f.poll_error = -EDESTADDRREQ;
	advance_clock(600000);
	f.poll_error = 0;
	isolate_for_four_polls();
	mock.members[1].state = SYS_MEMBER_EXCLUDED;
	assert_false(answer_map_poll(true, false));
	assert_steps("");
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(a_legacy_host_has_one_vote),
	    CASE(servers_on_one_machine_have_a_vote_each),
	    CASE(an_excluded_host_has_no_vote_but_an_unknown_address_has),
	    CASE(a_host_votes_while_one_of_its_ranks_is_joined),
	    CASE(a_failed_exclusion_is_reported_and_repeated),
	    CASE(a_poll_that_cannot_start_excludes_nobody),
	    CASE(isolation_is_reported_once_and_ends_when_another_host_has_the_map),
	    CASE(a_poll_without_evidence_of_isolation_restarts_the_count),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
