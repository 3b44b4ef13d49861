/* Causes, similar problems and mutes, on a made-up system. */
#include "health/mutes.h"

#include <stdio.h>

#include "common/str.h"
#include "maintenance/planned.h"

#define HOSTS  6
#define POOLS  2000
#define NOW_MS 1800000000000ULL

/* Hosts 0 to 2 are the replicas. Host i has rank i. The pools are on all ranks. */
#include "health_system.h"

static Health__Pool pools[POOLS], *pool_list[POOLS];
static Health__Mute mutes[8], *mute_list[8];
static char         labels[POOLS][8], summaries[8][256], rank_texts[8][32];

static int
setup(void **state)
{
	make_system(3, "0-5", 0, (uint32_t[3]){0});
	for (unsigned i = 0; i < HOSTS; i++)
		(void)snprintf(s.addresses[i], sizeof(s.addresses[i]), "n%u:1", i);
	for (unsigned i = 0; i < POOLS; i++) {
		(void)snprintf(labels[i], sizeof(labels[i]), "p%u", i);
		pools[i]      = s.pool;
		pools[i].uuid = pools[i].label = labels[i];
		pools[i].n_service_ranks       = 1;
		pool_list[i]                   = &pools[i];
	}
	s.facts.time_ms         = NOW_MS;
	s.facts.pools           = pool_list;
	s.facts.mutes           = mute_list;
	s.status.has_containers = false;
	s.tier.total_bytes = s.tier.free_bytes = 100;
	return 0;
}

/* "WARN ID<CAUSE (MUTED_ID) ..." */
static const char *
describe(void)
{
	static char text[1024];
	int         len;

	evaluate();
	len = snprintf(text, sizeof(text), "%s", health_status_name(report.status));
	vec_foreach (&report.problems, p) {
		bool muted = p->muted_until_ms != 0, caused = p->cause != HEALTH_NO_PROBLEM;

		len += snprintf(text + len, sizeof(text) - (size_t)len, " %s%s%s%s%s",
				muted ? "(" : "", p->id, caused ? "<" : "",
				caused ? report.problems.v[p->cause].id : "", muted ? ")" : "");
	}
	return text;
}

/* Mutes the present findings of a check for a second. */
static void
mute(enum health_check check)
{
	evaluate();
	vec_foreach (&report.items, item) {
		_cleanup_(freep) char *ranks = rank_set_text(&item->ranks);
		size_t                 i     = s.facts.n_mutes;

		if (item->check != check)
			continue;
		(void)snprintf(summaries[i], sizeof(summaries[i]), "%s", item->summary);
		(void)snprintf(rank_texts[i], sizeof(rank_texts[i]), "%s", ranks);
		health__mute__init(mute_list[s.facts.n_mutes++] = &mutes[i]);
		mutes[i].check    = TEXT(item->id);
		mutes[i].host     = item->host != NULL ? item->host->address : TEXT("");
		mutes[i].ranks    = rank_texts[i];
		mutes[i].pool_id  = TEXT(item->pool_uuid);
		mutes[i].summary  = summaries[i];
		mutes[i].level    = item->level;
		mutes[i].variant  = item->variant;
		mutes[i].until_ms = NOW_MS + 1000;
	}
}

static void
stop_rank(unsigned i)
{
	s.ranks[i].state   = TEXT("stopped");
	s.engines[i].state = HEALTH__ENGINE__STATE__STOPPED;
}

static void
a_dead_host_is_the_cause_of_all_that_follows(void **state)
{
	kill_host(2);
	assert_string_equal(describe(), "WARN SERVER_UNREACHABLE REPLICA_DOWN<SERVER_UNREACHABLE "
					"RANK_UNRESPONSIVE<SERVER_UNREACHABLE "
					"POOL_DEGRADED<SERVER_UNREACHABLE");
}

static void
a_problem_elsewhere_is_no_effect(void **state)
{
	s.facts.n_pools = 0;
	kill_host(3);
	stop_rank(4);
	s.databases[1].state = HEALTH__DATABASE__STATE__FAILED;
	assert_string_equal(describe(), "WARN SERVER_UNREACHABLE REPLICA_DOWN RANK_NOT_JOINED "
					"RANK_UNRESPONSIVE<SERVER_UNREACHABLE");
}

static void
the_same_problem_of_many_pools_is_linked_and_kept(void **state)
{
	s.facts.n_pools = POOLS;
	for (unsigned i = 0; i < POOLS; i++)
		pools[i].status = NULL;
	pools[POOLS - 1].error = TEXT("another error");
	evaluate();
	assert_int_equal(report.counts[HEALTH_POOL_UNCHECKED], POOLS);
	for (unsigned i = 0; i < POOLS; i++)
		assert_int_equal(report.problems.v[i].similar_to,
				 i == 0 || i == POOLS - 1 ? HEALTH_NO_PROBLEM : 0);
}

static void
a_mute_hides_one_subject_until_its_end(void **state)
{
	s.facts.n_pools = 0;
	stop_rank(3);
	mute(HEALTH_RANK_NOT_JOINED);
	assert_string_equal(describe(), "OK (RANK_NOT_JOINED)");
	stop_rank(4);
	assert_string_equal(describe(), "WARN (RANK_NOT_JOINED) RANK_NOT_JOINED");
	assert_string_equal(report.problems.v[1].ranks, "4");
	assert_int_equal(report.counts[HEALTH_RANK_NOT_JOINED], 1);
	assert_int_equal(report.muted_counts[HEALTH_RANK_NOT_JOINED], 1);
	s.facts.time_ms += 1000;
	assert_string_equal(describe(), "WARN RANK_NOT_JOINED");
}

static void
a_problem_that_gets_worse_shows_again(void **state)
{
	s.tier.free_bytes = 13;
	mute(HEALTH_POOL_NEARLY_FULL);
	s.tier.free_bytes = 15;
	assert_string_equal(describe(), "OK (POOL_NEARLY_FULL)");
	s.tier.nvme = true;
	assert_string_equal(describe(), "WARN POOL_NEARLY_FULL");
	s.tier.nvme       = false;
	s.tier.free_bytes = 9;
	assert_string_equal(describe(), "WARN POOL_NEARLY_FULL");

	s.tier.free_bytes = 100;
	s.status.rd_fac   = 2;
	stop_rank(3);
	mute(HEALTH_POOL_DEGRADED);
	assert_string_equal(describe(), "WARN RANK_NOT_JOINED (POOL_DEGRADED)");
	stop_rank(4);
	assert_string_equal(describe(), "WARN RANK_NOT_JOINED POOL_DEGRADED<RANK_NOT_JOINED");
}

static void
a_muted_cause_hides_its_warnings_and_no_error(void **state)
{
	kill_host(3);
	mute(HEALTH_SERVER_UNREACHABLE);
	assert_string_equal(describe(), "OK (SERVER_UNREACHABLE) "
					"(RANK_UNRESPONSIVE<SERVER_UNREACHABLE) "
					"(POOL_DEGRADED<SERVER_UNREACHABLE)");
	stop_rank(4);
	assert_string_equal(describe(),
			    "ERROR POOL_UNAVAILABLE (SERVER_UNREACHABLE) RANK_NOT_JOINED "
			    "(RANK_UNRESPONSIVE<SERVER_UNREACHABLE) POOL_DEGRADED");
	mute(HEALTH_RANK_NOT_JOINED);
	evaluate();
	assert_int_equal(report.status, HEALTH_ERROR);
}

static void
no_mute_changes_ok_to_stop(void **state)
{
	const bool           stop[HOSTS] = {[1] = true};
	struct health_report reasons;

	kill_host(2);
	mute(HEALTH_SERVER_UNREACHABLE);
	assert_int_equal(health_ok_to_stop(&s.facts, stop, &reasons), 0);
	assert_int_equal(reasons.status, HEALTH_ERROR);
	vec_foreach (&reasons.problems, p)
		assert_int_equal(p->muted_until_ms, 0);
	health_report_fini(&reasons);
}

static size_t
count_after(const Health__ChangeMutesReq *req, uint64_t now_ms)
{
	Health__MuteList old = HEALTH__MUTE_LIST__INIT, list;

	old.mutes   = mute_list;
	old.n_mutes = s.facts.n_mutes;
	assert_int_equal(health_mutes_change(&old, req, now_ms, &list, NULL), 0);
	free((void *)list.mutes);
	return list.n_mutes;
}

static void
a_change_replaces_its_mutes_and_drops_expired_ones(void **state)
{
	Health__ChangeMutesReq req = HEALTH__CHANGE_MUTES_REQ__INIT;

	stop_rank(3);
	stop_rank(4);
	mute(HEALTH_RANK_NOT_JOINED);
	req.mutes      = mute_list;
	req.n_mutes    = 1;
	req.duration_s = 60;
	assert_int_equal(count_after(&req, NOW_MS), 2);
	assert_int_equal(count_after(&req, NOW_MS + 1000), 1);
	req.lift = true;
	assert_int_equal(count_after(&req, NOW_MS), 1);
}

static void
a_mute_outlasts_a_change_of_the_cause(void **state)
{
	Health__ChangeMutesReq req = HEALTH__CHANGE_MUTES_REQ__INIT;

	kill_host(3);
	pools[0].status = NULL;
	pools[0].error  = TEXT("timed out");
	mute(HEALTH_SERVER_UNREACHABLE);
	mute(HEALTH_POOL_UNCHECKED);
	s.hosts[3].failure = HEALTH__HOST__FAILURE__TIMED_OUT;
	pools[0].error     = TEXT("no leader");
	assert_string_equal(describe(), "OK (SERVER_UNREACHABLE) "
					"(RANK_UNRESPONSIVE<SERVER_UNREACHABLE) (POOL_UNCHECKED)");

	mute(HEALTH_SERVER_UNREACHABLE);
	req.lift    = true;
	req.mutes   = &mute_list[2];
	req.n_mutes = 1;
	assert_int_equal(count_after(&req, NOW_MS), 1);
}

static void
a_mute_of_a_rank_holds_for_one_state(void **state)
{
	s.facts.n_pools = 0;
	stop_rank(3);
	mute(HEALTH_RANK_NOT_JOINED);
	s.engines[3].cause = TEXT("killed");
	assert_string_equal(describe(), "OK (RANK_NOT_JOINED)");
	s.ranks[3].state = TEXT("excluded");
	assert_string_equal(describe(), "WARN RANK_NOT_JOINED");
}

static void
the_duration_and_the_size_are_limited(void **state)
{
	static char            large[HEALTH_MUTES_MAX_BYTES + 1];
	Health__ChangeMutesReq req  = HEALTH__CHANGE_MUTES_REQ__INIT;
	Health__MuteList       none = HEALTH__MUTE_LIST__INIT, list;

	assert_int_equal(health_mutes_check(&req, NULL), -EINVAL);
	req.duration_s = HEALTH_MUTE_MAX_DAYS * 86400;
	assert_int_equal(health_mutes_check(&req, NULL), 0);
	req.duration_s++;
	assert_int_equal(health_mutes_check(&req, NULL), -EINVAL);

	stop_rank(3);
	mute(HEALTH_RANK_NOT_JOINED);
	mutes[0].summary = memset(large, 'x', sizeof(large) - 1);
	req.mutes        = mute_list;
	req.n_mutes      = 1;
	assert_int_equal(health_mutes_change(&none, &req, NOW_MS, &list, NULL), -E2BIG);
}

static void
a_replica_on_a_failed_file_system_does_not_count(void **state)
{
	Health__EngineError error = HEALTH__ENGINE_ERROR__INIT, *list = &error;

	s.facts.n_pools                  = 0;
	s.host_facts[0].storage_errors   = &list;
	s.host_facts[0].n_storage_errors = 1;
	assert_string_equal(describe(), "ERROR STORAGE_FAILED"); /* with control_metadata */
	s.databases[0].state = HEALTH__DATABASE__STATE__FAILED;  /* and it still leads */
	assert_string_equal(describe(), "ERROR STORAGE_FAILED REPLICA_DOWN<STORAGE_FAILED");
	for (unsigned i = 0; i < 3; i++) {
		bool stop[HOSTS] = {0};

		stop[i] = true;
		health_report_fini(&report);
		assert_int_equal(health_ok_to_stop(&s.facts, stop, &report), 0);
		/* The quorum can spare only that replica, which could not start again. */
		assert_int_equal(report.problems.n, 1);
		assert_string_equal(report.problems.v[0].id,
				    i == 0 ? "STOP_CANNOT_START" : "STOP_MS_QUORUM");
	}
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, free_report)

static void
a_mute_outlasts_a_new_wording(void **state)
{
	s.facts.n_pools = 0;
	stop_rank(3);
	mute(HEALTH_RANK_NOT_JOINED);
	mutes[0].summary = TEXT("as another release has put it");
	assert_string_equal(describe(), "OK (RANK_NOT_JOINED)");
	s.ranks[3].state = TEXT("errored");
	assert_string_equal(describe(), "WARN RANK_NOT_JOINED");
}

static void
a_mute_of_an_earlier_release_keeps_its_meaning(void **state)
{
	s.tier.free_bytes = 13;
	mute(HEALTH_POOL_NEARLY_FULL);
	mutes[0].variant = 0;
	mutes[0].summary = TEXT("the fullest target uses 87% of its SCM or metadata space");
	assert_string_equal(describe(), "OK (POOL_NEARLY_FULL)");
	s.tier.nvme = true;
	assert_string_equal(describe(), "WARN POOL_NEARLY_FULL");

	s.facts.n_pools = 0;
	stop_rank(3);
	mute(HEALTH_RANK_NOT_JOINED);
	mutes[1].variant = 0;
	mutes[1].summary = TEXT("the rank is stopped");
	assert_string_equal(describe(), "OK (RANK_NOT_JOINED)");
	s.ranks[3].state = TEXT("errored");
	assert_string_equal(describe(), "WARN RANK_NOT_JOINED");
}

/* A mute of stopped rank 3 as release 0.5.0 stores it, and the field that release 0.6.0 adds. */
#define STORED_MUTE                                                                                \
	"\012\017RANK_NOT_JOINED\022\004n3:1\032\0013\062\020in state "                            \
	"stopped\100\350\247\361\302\261\064"
#define STORED_VARIANT "\125\271\027\253\005"

static void
stored_mutes_apply(void **state)
{
	static const uint8_t bytes[] = STORED_MUTE STORED_VARIANT;
	const size_t sizes[]         = {sizeof(STORED_MUTE) - 1, sizeof(bytes) - 1};

	s.facts.n_pools = 0;
	s.facts.n_mutes = 1;
	for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
		mute_list[0] = health__mute__unpack(NULL, sizes[i], bytes);
		assert_non_null(mute_list[0]);
		assert_int_equal(mute_list[0]->variant != 0, i == 1);
		stop_rank(3);
		assert_string_equal(describe(), "OK (RANK_NOT_JOINED)");
		s.ranks[3].state = TEXT("errored");
		assert_string_equal(describe(), "WARN RANK_NOT_JOINED");
		health__mute__free_unpacked(mute_list[0], NULL);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(a_replica_on_a_failed_file_system_does_not_count),
	    CASE(a_dead_host_is_the_cause_of_all_that_follows),
	    CASE(a_problem_elsewhere_is_no_effect),
	    CASE(the_same_problem_of_many_pools_is_linked_and_kept),
	    CASE(a_mute_hides_one_subject_until_its_end),
	    CASE(a_problem_that_gets_worse_shows_again),
	    CASE(a_muted_cause_hides_its_warnings_and_no_error),
	    CASE(no_mute_changes_ok_to_stop),
	    CASE(a_change_replaces_its_mutes_and_drops_expired_ones),
	    CASE(a_mute_outlasts_a_change_of_the_cause),
	    CASE(a_mute_outlasts_a_new_wording),
	    CASE(stored_mutes_apply),
	    CASE(a_mute_of_an_earlier_release_keeps_its_meaning),
	    CASE(a_mute_of_a_rank_holds_for_one_state),
	    CASE(the_duration_and_the_size_are_limited),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
