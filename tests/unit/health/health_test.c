/* The evaluator and ok-to-stop on a made-up system, changed in one way for each case. */
#include "health/health.h"

#include <stdio.h>

#include "alloc_fault.h"
#include "common/der.h"
#include "common/engine_faults.h"
#include "common/release.h"
#include "common/str.h"
#include "health/closed_containers.h"
#include "health/conditions.h"
#include "maintenance/planned.h"

#define HOSTS   40
#define ENGINES 2
#define NOW_S   1800000000
#define DAY_S   86400
#define HOST(i) (1ULL << (i))

/* Hosts 0 to 2 are the replicas. Host i has ranks 2i and 2i+1. The pool is on hosts 3 to 7. */
#include "health_system.h"

static int
setup(void **state)
{
	make_system(3, "[6-15]", 40, (uint32_t[]){6, 8, 10});
	s.facts.time_ms = NOW_S * 1000ULL;
	s.tier.nvme     = true;
	return 0;
}

/* The ids of the report, separated by blanks. */
static const char *
ids(void)
{
	static char text[2048];
	size_t      len = 0;

	text[0] = '\0';
	vec_foreach (&report.problems, p)
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s", len > 0 ? " " : "",
					p->id);
	assert_int_equal(report.status == HEALTH_OK, len == 0);
	return text;
}

static const char *
problems(void)
{
	evaluate();
	return ids();
}

static const char *
reasons(uint64_t hosts)
{
	bool stop[HOSTS];

	for (unsigned i = 0; i < HOSTS; i++)
		stop[i] = (hosts & HOST(i)) != 0;
	health_report_fini(&report);
	assert_int_equal(health_ok_to_stop(&s.facts, stop, &report), 0);
	return ids();
}

/* Host 7's ranks leave the pool. */
static void
exclude_last_host(void)
{
	s.status.enabled_ranks    = TEXT("[6-13]");
	s.status.disabled_ranks   = TEXT("[14-15]");
	s.status.disabled_targets = 8;
}

static void
equal_problems_are_folded(void **state)
{
	assert_string_equal(problems(), "");
	for (unsigned rank = 20; rank < 26; rank++) {
		s.ranks[rank].state   = TEXT("stopped");
		s.engines[rank].state = HEALTH__ENGINE__STATE__STOPPED;
	}
	assert_string_equal(problems(), "RANK_NOT_JOINED");
	assert_int_equal(report.status, HEALTH_WARN);
	assert_string_equal(report.problems.v[0].hosts, "node[10-12]:10001");
	assert_string_equal(report.problems.v[0].fix, "dmg system start --ranks 20-25");
}

static void
many_different_problems_are_limited_and_no_host_is_dropped(void **state)
{
	for (unsigned i = 3; i < HOSTS; i++) {
		kill_host(i);
		s.hosts[i].failure = HEALTH__HOST__FAILURE__OTHER;
		s.hosts[i].error   = s.addresses[i];
	}
	s.facts.n_pools = 0;
	(void)problems();
	assert_int_equal(report.counts[HEALTH_SERVER_UNREACHABLE], HEALTH_LINES_PER_CHECK + 1);
	assert_string_equal(report.problems.v[HEALTH_LINES_PER_CHECK].hosts, "node[35-39]:10001");
}

static void
missing_facts_are_problems(void **state)
{
	s.status.n_tiers = 0;
	assert_string_equal(problems(), "POOL_UNCHECKED");
	s.pool.status       = NULL;
	s.hosts[20].contact = HEALTH__HOST__CONTACT__UNCHECKED;
	assert_string_equal(problems(), "SERVER_UNCHECKED POOL_UNCHECKED");
	assert_string_equal(reasons(HOST(30)), "STOP_UNKNOWN STOP_UNKNOWN");
	/* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange) */
	s.hosts[20].contact = (Health__Host__Contact)99; /* of a later release */
	assert_string_equal(problems(), "SERVER_UNCHECKED POOL_UNCHECKED");
}

static const char *
summary_of(const char *id)
{
	(void)problems();
	vec_foreach (&report.problems, p)
		if (str_eq(p->id, id))
			return p->summary;
	return "";
}

static void
ranks_that_cannot_be_asked_are_not_called_stopped(void **state)
{
	for (unsigned rank = 0; rank < RANKS; rank++)
		s.engines[rank].state = HEALTH__ENGINE__STATE__STOPPED;
	assert_string_equal(summary_of("SYSTEM_STOPPED"), "no rank is running");
	kill_host(HOSTS - 1);
	assert_string_equal(summary_of("SYSTEM_STOPPED"),
			    "no rank is running on the hosts that answer");
}

/* The ids of the problems that have no cause. */
static const char *
root_causes(void)
{
	static char text[256];
	size_t      len = 0;

	(void)problems();
	vec_foreach (&report.problems, p)
		if (p->cause == HEALTH_NO_PROBLEM)
			len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s",
						len > 0 ? " " : "", p->id);
	return text;
}

static void
a_stopped_system_is_one_problem_unless_a_rank_needs_more(void **state)
{
	for (unsigned rank = 0; rank < RANKS; rank++) {
		s.ranks[rank].state   = TEXT("stopped");
		s.engines[rank].state = HEALTH__ENGINE__STATE__STOPPED;
	}
	s.pool.status = NULL;
	assert_string_equal(root_causes(), "SYSTEM_STOPPED");
	s.engines[70].state = HEALTH__ENGINE__STATE__FAILED;
	assert_string_equal(root_causes(), "SYSTEM_STOPPED RANK_NOT_JOINED");
}

static void
a_retired_host_may_be_away(void **state)
{
	kill_host(20);
	s.ranks[40].state = s.ranks[41].state = TEXT("adminexcluded");
	assert_string_equal(problems(), "RANK_ADMIN_EXCLUDED");
}

static Admin__Reservation *
reserve(unsigned host, const char *ranks)
{
	static Admin__Reservation reservation, *list = &reservation;

	admin__reservation__init(&reservation);
	reservation.name       = s.addresses[host];
	reservation.ranks      = TEXT(ranks);
	reservation.end_ms     = s.facts.time_ms + 1;
	s.facts.reservations   = &list;
	s.facts.n_reservations = 1;
	return &reservation;
}

static const char *
drain_reasons(uint64_t hosts, bool removal)
{
	bool stop[HOSTS];

	for (unsigned i = 0; i < HOSTS; i++)
		stop[i] = (hosts & HOST(i)) != 0;
	health_report_fini(&report);
	assert_int_equal(health_may_stop(&s.facts, stop,
					 removal ? HEALTH_FOR_REMOVAL : HEALTH_FOR_DRAIN, &report),
			 0);
	return ids();
}

/* The pool has not answered, and can only be on hosts 3 to 7. */
static void
set_unfinished(const char *state, bool in_progress)
{
	s.pool.state          = TEXT(state);
	s.pool.status         = NULL;
	s.pool.in_progress    = in_progress;
	s.pool.possible_ranks = TEXT("6-15");
}

static void
only_an_abandoned_operation_is_a_problem(void **state)
{
	static const char *const cases[][2] = {{"Creating", "POOL_NOT_READY"},
					       {"Ready", "POOL_UNCHECKED"},
					       {"Destroying", "POOL_NOT_READY"}};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		set_unfinished(cases[i][0], true);
		assert_string_equal(problems(), "");
		set_unfinished(cases[i][0], false);
		assert_string_equal(problems(), cases[i][1]);
	}
}

static const char *
first_advice_on_pool(void)
{
	(void)problems();
	vec_foreach (&report.problems, p)
		if (str_eq(p->id, "POOL_NOT_READY"))
			return p->advice;
	return "";
}

static void
nobody_is_told_to_wait_for_a_creation_whose_ranks_all_run(void **state)
{
	set_unfinished("Creating", false);
	assert_true(str_starts(first_advice_on_pool(), "destroy-pool"));
	s.ranks[15].state = TEXT("stopped");
	assert_true(str_starts(first_advice_on_pool(), "wait"));
	s.pool.possible_ranks = TEXT("");
	assert_true(str_starts(first_advice_on_pool(), "wait"));
}

static void
a_new_pool_counts_only_for_its_ranks_and_only_in_the_last_check(void **state)
{
	static const char *const states[]    = {"Creating", "Ready"};
	const bool               stop[HOSTS] = {[7] = true};

	for (size_t i = 0; i < ARRAY_SIZE(states); i++) {
		set_unfinished(states[i], true);
		assert_string_equal(reasons(HOST(20)), "");
		assert_string_equal(reasons(HOST(7)), "STOP_UNKNOWN");
		assert_string_equal(drain_reasons(HOST(7), false), "");
		health_report_fini(&report);
		assert_int_equal(health_may_stop_now(&s.facts, stop, HEALTH_FOR_DRAIN, &report), 0);
		assert_string_equal(ids(), "STOP_UNKNOWN");
	}
	set_unfinished("Creating", false);
	assert_string_equal(drain_reasons(HOST(20), false), "");
	assert_string_equal(drain_reasons(HOST(7), false), "STOP_UNKNOWN");
}

static void
a_reserved_host_counts_as_down_while_it_runs(void **state)
{
	reserve(1, "2-3");
	assert_string_equal(problems(), "HOST_MAINTENANCE");
	assert_string_equal(reasons(HOST(2)), "STOP_MS_QUORUM");
	assert_string_equal(drain_reasons(HOST(2), true), "STOP_MS_QUORUM");
	reserve(6, "12-13");
	assert_string_equal(reasons(HOST(7)), "STOP_POOL_REDUNDANCY");
	assert_string_equal(reasons(HOST(6)), "");
	reserve(6, "12-13")->phase = ADMIN__RESERVATION__PHASE__DRAINED;
	s.facts.time_ms++;
	assert_string_equal(problems(), "HOST_MAINTENANCE MAINTENANCE_OVERDUE");
}

static void
a_hold_is_no_error_unless_data_is_at_risk(void **state)
{
	Admin__Reservation *r = reserve(5, "10-11");

	s.status.rd_fac = 0;
	kill_host(5);
	assert_non_null(strstr(problems(), "POOL_HELD"));
	assert_int_equal(report.status, HEALTH_WARN);
	s.pool.n_service_ranks = 1;
	s.service_ranks[0]     = 10;
	s.pool.status          = NULL;
	assert_non_null(strstr(problems(), "POOL_HELD"));
	assert_int_equal(report.status, HEALTH_WARN);
	s.service_ranks[0] = 6;
	s.pool.status      = &s.status;

	r->error = TEXT("rank 10 did not start");
	assert_true(str_starts(problems(), "POOL_UNAVAILABLE"));
	r->error          = TEXT("");
	s.status.degraded = true;
	assert_true(str_starts(problems(), "POOL_UNAVAILABLE"));
	s.status.degraded = false;
	kill_host(7);
	assert_true(str_starts(problems(), "POOL_UNAVAILABLE"));
	add_host(7);
	add_host(5); /* a reboot has erased its ramdisk */
	s.engines[10].rank = s.engines[11].rank = DAOS_RANK_NIL;
	assert_true(str_starts(problems(), "POOL_UNAVAILABLE"));
}

static void
a_system_whose_ranks_are_all_held_is_not_called_stopped(void **state)
{
	reserve(0, "0-79");
	for (unsigned rank = 0; rank < RANKS; rank++)
		s.engines[rank].state = HEALTH__ENGINE__STATE__STOPPED;
	(void)problems();
	assert_int_equal(report.status, HEALTH_WARN);
	reserve(0, "0-78");
	assert_true(str_starts(problems(), "SYSTEM_STOPPED"));
}

static void
a_drain_needs_domains_space_and_its_data(void **state)
{
	assert_string_equal(drain_reasons(HOST(5) | HOST(6) | HOST(7), false), "");
	assert_string_equal(drain_reasons(HOST(4) | HOST(5) | HOST(6) | HOST(7), false),
			    "STOP_POOL_DRAIN");
	s.tier.free_bytes = 250;
	assert_string_equal(drain_reasons(HOST(7), false), "STOP_POOL_DRAIN");
	s.tier.free_bytes = 300;
	assert_string_equal(drain_reasons(HOST(7), false), "");
	kill_host(7);
	assert_string_equal(drain_reasons(HOST(7), true), "STOP_POOL_DRAIN");
	exclude_last_host();
	s.status.degraded = true;
	assert_string_equal(drain_reasons(HOST(7), true), "STOP_POOL_DRAIN");
	s.status.degraded = false;
	assert_string_equal(drain_reasons(HOST(7), true), "");
}

/* Host 7 has a fifth of the 40 targets, so the data on the others grows by a quarter. */
static void
a_drain_counts_the_fullest_target_and_the_reserves(void **state)
{
	s.tier.total_bytes           = 40 * 1000ULL * MIB;
	s.tier.free_bytes            = 40 * 350ULL * MIB;
	s.tier.min_target_free_bytes = s.tier.mean_target_free_bytes = 350ULL * MIB;
	assert_string_equal(drain_reasons(HOST(7), false), "");
	s.status.space_rb = 20;
	assert_string_equal(drain_reasons(HOST(7), false), "STOP_POOL_DRAIN");
	s.status.space_rb            = 0;
	s.tier.min_target_free_bytes = 250ULL * MIB;
	assert_string_equal(drain_reasons(HOST(7), false), "STOP_POOL_DRAIN");

	/* An empty target of this size reports 600 MiB as used, and those do not move. */
	s.tier.nvme                  = false;
	s.tier.total_bytes           = 40 * 1400ULL * MIB;
	s.tier.free_bytes            = 40 * 700ULL * MIB;
	s.tier.min_target_free_bytes = s.tier.mean_target_free_bytes = 700ULL * MIB;
	assert_string_equal(drain_reasons(HOST(5) | HOST(6) | HOST(7), false), "");
}

/* The ids, each with what passes it: "(u)" --allow-unavailable, "(f)" --force, "(-)" nothing. */
static const char *
verdict(uint64_t hosts, enum health_purpose purpose)
{
	static char text[2048];
	size_t      len = 0;
	bool        stop[HOSTS];

	for (unsigned i = 0; i < HOSTS; i++)
		stop[i] = (hosts & HOST(i)) != 0;
	health_report_fini(&report);
	assert_int_equal(health_may_stop(&s.facts, stop, purpose, &report), 0);
	text[0] = '\0';
	vec_foreach (&report.problems, p) {
		assert_int_equal(p->severity, HEALTH_ERROR);
		assert_null(strstr(p->fix, "--force"));
		len +=
		    (size_t)snprintf(text + len, sizeof(text) - len, "%s%s(%c)", len > 0 ? " " : "",
				     p->id, "uf-"[health_reason_override(purpose, p)]);
	}
	return text;
}

static void
stop_host(size_t i)
{
	kill_host((unsigned)i);
	s.ranks[2 * i].state = s.ranks[2 * i + 1].state = TEXT("stopped");
}

static void
each_purpose_has_its_own_reasons(void **state)
{
	s.status.containers = 1;
	for (enum health_purpose p = HEALTH_FOR_HOLD; p <= HEALTH_FOR_RESTART; p++)
		assert_string_equal(verdict(HOST(7), p), "");
	assert_string_equal(verdict(HOST(3) | HOST(4), HEALTH_FOR_HOLD),
			    "STOP_POOL_SERVICE(u) STOP_POOL_REDUNDANCY(u)");
	assert_null(
	    strstr(report.problems.v[1].fix, "--allow-unavailable")); /* the refusal names it */
	assert_null(strstr(report.problems.v[0].fix, "svc_rf"));
	assert_string_equal(verdict(HOST(3) | HOST(4), HEALTH_FOR_DEGRADE),
			    "STOP_POOL_SERVICE(-) STOP_POOL_REDUNDANCY(-)");
	assert_string_equal(verdict(HOST(3) | HOST(4), HEALTH_FOR_DRAIN), "STOP_POOL_SERVICE(f)");
	assert_string_equal(verdict(HOST(3) | HOST(4), HEALTH_FOR_REMOVAL), "STOP_POOL_SERVICE(-)");
	assert_string_equal(verdict(HOST(3) | HOST(4), HEALTH_FOR_RESTART), "");
	for (enum health_purpose p = HEALTH_FOR_HOLD; p <= HEALTH_FOR_DRAIN; p++)
		assert_string_equal(verdict(HOST(1) | HOST(2), p), "STOP_MS_QUORUM(f)");
	assert_string_equal(verdict(HOST(1) | HOST(2), HEALTH_FOR_REMOVAL), "");
	assert_string_equal(verdict(HOST(0) | HOST(1) | HOST(2), HEALTH_FOR_REMOVAL),
			    "STOP_MS_QUORUM(-)");
	s.hosts[20].contact = HEALTH__HOST__CONTACT__UNCHECKED;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DRAIN), "STOP_UNKNOWN(f)");
	s.hosts[20].contact = HEALTH__HOST__CONTACT__ANSWERED;
	s.pool.status       = NULL;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_HOLD), "STOP_UNKNOWN(f)");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DEGRADE), "STOP_UNKNOWN(-)");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DRAIN), "STOP_UNKNOWN(-)");
	reserve(20, "40-41");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_RESTART), "STOP_MAINTENANCE(-)");
}

/* Both ranks of the host. */
static void
edit_domain(unsigned host, const char *former, const char *present)
{
	static Health__FormerDomain rows[HOSTS], *list[HOSTS];
	static uint32_t             pool_index;

	health__former_domain__init(&rows[host]);
	rows[host].fault_domain = TEXT(former);
	rows[host].pools        = &pool_index;
	rows[host].n_pools      = 1;
	list[host]              = &rows[host];
	for (unsigned rank = 2 * host; rank < 2 * host + 2; rank++) {
		s.ranks[rank].fault_domain     = TEXT(present);
		s.ranks[rank].former_domains   = &list[host];
		s.ranks[rank].n_former_domains = 1;
	}
}

static const char *
stop_reasons(unsigned a, unsigned b)
{
	bool stop[HOSTS] = {0};

	stop[a] = stop[b] = true;
	health_report_fini(&report);
	assert_int_equal(health_ok_to_stop(&s.facts, stop, &report), 0);
	return ids();
}

static void
a_stop_must_be_safe_by_the_former_and_the_present_domains(void **state)
{
	edit_domain(6, "/node6", "/rack");
	edit_domain(7, "/node7", "/rack");
	assert_non_null(strstr(stop_reasons(6, 7), "STOP_POOL_REDUNDANCY"));
	assert_null(strstr(stop_reasons(6, 6), "STOP_POOL_REDUNDANCY"));
	edit_domain(6, "/rack", "/node6");
	edit_domain(7, "/rack", "/node7");
	assert_non_null(strstr(stop_reasons(6, 7), "STOP_POOL_REDUNDANCY"));
	edit_domain(6, "/old", "/rack");
	edit_domain(7, "/old", "/rack");
	assert_null(strstr(stop_reasons(6, 7), "STOP_POOL_REDUNDANCY"));

	evaluate();
	assert_string_equal(ids(), "FAULT_DOMAIN_CHANGED");
}

/* The hosts 6 and 7 are in one domain, and their names give these. */
static const char *
problems_with_names(const char *first, const char *second)
{
	for (unsigned rank = 12; rank < 16; rank++)
		s.ranks[rank].fault_domain = TEXT("/image");
	s.host_facts[6].named_domain = TEXT(first);
	s.host_facts[7].named_domain = TEXT(second);
	evaluate();
	return ids();
}

static void
hosts_that_share_a_domain_by_a_former_name_are_reported(void **state)
{
	s.host_facts[8].named_domain = TEXT("/renamed"); /* alone in its domain */
	assert_string_equal(problems_with_names("", ""), "");
	assert_string_equal(problems_with_names("/image", "/image"), "");
	assert_string_equal(problems_with_names("/same", "/same"), "");
	assert_string_equal(problems_with_names("/image", "/b"), "FAULT_DOMAIN_SHARED");
	assert_string_equal(problems_with_names("/a", ""), "FAULT_DOMAIN_SHARED");
	assert_string_equal(problems_with_names("/a", "/b"), "FAULT_DOMAIN_SHARED");
}

static void
a_degraded_stop_needs_a_whole_pool_that_excludes(void **state)
{
	s.status.rd_fac = 2;
	reserve(6, "12-13");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_HOLD), "");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DEGRADE), "STOP_POOL_DEGRADE(-)");
	reserve(20, "40-41");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DEGRADE), "");
	s.facts.self_heal = TEXT("exclude;pool_rebuild");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DEGRADE), "STOP_POOL_DEGRADE(-)");
	s.facts.self_heal      = TEXT("");
	s.status.self_heal_off = true;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DEGRADE), "STOP_POOL_DEGRADE(-)");
	s.status.self_heal_off = false;
	s.status.rebuild       = HEALTH__POOL_STATUS__REBUILD__BUSY;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DEGRADE), "STOP_POOL_DEGRADE(-)");
}

static void
a_repeated_stop_passes(void **state)
{
	reserve(7, "14-15")->degrade = true;
	s.pool.policy_overridden = s.status.self_heal_off = true;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DEGRADE), "");
	s.status.enabled_ranks    = TEXT("[6-14]");
	s.status.disabled_ranks   = TEXT("15");
	s.status.disabled_targets = 4;
	s.status.degraded         = true;
	s.status.rebuild          = HEALTH__POOL_STATUS__REBUILD__BUSY;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DEGRADE), "");
	exclude_last_host();
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DEGRADE), "");
	stop_host(7);
	s.pool.status = NULL;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DEGRADE), "");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_HOLD), "");
}

static void
a_held_host_is_degraded_only_if_the_pool_tolerates_it(void **state)
{
	reserve(7, "14-15");
	stop_host(7);
	s.pool.policy_overridden = s.status.self_heal_off = true;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DEGRADE), "");
	s.status.rd_fac = 0;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DEGRADE), "STOP_POOL_REDUNDANCY(-)");
}

static void
use_ramdisk(size_t host)
{
	static uint32_t ranks[HOSTS][2];

	ranks[host][0]                       = s.ranks[2 * host].rank;
	ranks[host][1]                       = s.ranks[2 * host + 1].rank;
	s.host_facts[host].volatile_ranks    = ranks[host];
	s.host_facts[host].n_volatile_ranks  = 2;
	s.host_facts[host].volatile_database = true;
}

static void
a_ramdisk_is_a_reason_where_no_other_copy_suffices(void **state)
{
	for (size_t i = 0; i < HOSTS; i++)
		use_ramdisk(i);
	assert_string_equal(reasons(HOST(1) | HOST(5) | HOST(20)), "");
	assert_string_equal(verdict(HOST(1) | HOST(2), HEALTH_FOR_DRAIN),
			    "STOP_MS_QUORUM(f) STOP_VOLATILE_STORAGE(f)");
	assert_string_equal(verdict(HOST(1) | HOST(2), HEALTH_FOR_REMOVAL), "");
	s.status.rd_fac = 2;
	assert_string_equal(verdict(HOST(3) | HOST(4), HEALTH_FOR_HOLD),
			    "STOP_POOL_SERVICE(u) STOP_VOLATILE_STORAGE(f)");
	s.status.rd_fac = 0;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_HOLD),
			    "STOP_POOL_REDUNDANCY(u) STOP_VOLATILE_STORAGE(f)");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DRAIN), "");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_RESTART), "");
	s.ranks[14].state = s.ranks[15].state = TEXT("stopped");
	assert_string_equal(reasons(HOST(7)), "STOP_VOLATILE_STORAGE");
}

static void
a_silent_host_may_have_a_ramdisk(void **state)
{
	bool held[HOSTS] = {[7] = true};

	kill_host(6);
	health_report_fini(&report);
	assert_int_equal(health_may_reboot(&s.facts, held, &report), 0);
	assert_int_equal(report.problems.n, 0);
	kill_host(7);
	health_report_fini(&report);
	assert_int_equal(health_may_reboot(&s.facts, held, &report), 0);
	assert_int_equal(report.problems.n, 1);
	assert_non_null(strstr(report.problems.v[0].summary, "not known"));
	s.facts.n_pools = 0;
	health_report_fini(&report);
	assert_int_equal(health_may_reboot(&s.facts, held, &report), 0);
	assert_int_equal(report.problems.n, 0);
}

static void
state_in_memory_is_a_warning_and_never_a_reason(void **state)
{
	Health__StateInMemory memory      = HEALTH__STATE_IN_MEMORY__INIT;
	uint32_t              ranks[]     = {14, 15};
	bool                  held[HOSTS] = {[7] = true};

	memory.paths           = TEXT("scm_mount (/scm)");
	memory.ranks           = ranks;
	memory.n_ranks         = 2;
	s.host_facts[7].memory = &memory;
	assert_string_equal(problems(), "");
	memory.host_persists = true;
	assert_string_equal(problems(), "STORAGE_VOLATILE");
	assert_string_equal(report.problems.v[0].ranks, "14-15");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_HOLD), "");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_RESTART), "");
	s.status.rd_fac = 0;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_HOLD), "STOP_POOL_REDUNDANCY(u)");
	health_report_fini(&report);
	assert_int_equal(health_may_reboot(&s.facts, held, &report), 0);
	assert_int_equal(report.problems.n, 1);
	assert_non_null(strstr(report.problems.v[0].summary, memory.paths));
}

static void
a_replica_without_lasting_backups_is_a_warning(void **state)
{
	s.host_facts[3].backup_gap = HEALTH__HOST_FACTS__BACKUP_GAP__NO_DIRECTORY;
	assert_string_equal(problems(), "");
	s.host_facts[0].backup_gap = HEALTH__HOST_FACTS__BACKUP_GAP__NO_DIRECTORY;
	assert_string_equal(problems(), "BACKUP_MISSING");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_HOLD), "");
	s.host_facts[0].backup_gap = HEALTH__HOST_FACTS__BACKUP_GAP__IN_MEMORY;
	assert_string_equal(problems(), "BACKUP_MISSING");
	use_ramdisk(0);
	assert_string_equal(problems(), "");
}

static void
a_held_ramdisk_is_a_condition_of_a_stop(void **state)
{
	reserve(7, "14-15");
	s.ranks[14].state = s.ranks[15].state = TEXT("stopped");
	assert_string_equal(reasons(HOST(7)), "");
	use_ramdisk(7);
	assert_non_null(strstr(reasons(HOST(7)), "STOP_CONTAINER_REDUNDANCY"));
	assert_non_null(strstr(report.problems.v[0].fix, "--drain"));
	kill_host(7);
	assert_non_null(strstr(reasons(HOST(7)), "STOP_CONTAINER_REDUNDANCY"));
}

static void
a_stopped_ramdisk_is_a_condition_of_a_stop(void **state)
{
	s.ranks[14].state = s.ranks[15].state = TEXT("stopped");
	assert_string_equal(reasons(HOST(7)), "");
	use_ramdisk(7);
	assert_string_equal(reasons(HOST(7)), "STOP_CONTAINER_REDUNDANCY");
	s.facts.pools[0]->status = NULL; /* as in a stopped system */
	assert_string_equal(reasons(HOST(7)), "STOP_CONTAINER_REDUNDANCY");
}

static void
a_drain_needs_its_server(void **state)
{
	size_t n = 0;

	reserve(7, "14-15")->phase = ADMIN__RESERVATION__PHASE__DRAINING;
	kill_host(7);
	assert_non_null(strstr(problems(), "HOST_"));
	vec_foreach (&report.problems, p)
		n += strstr(p->fix, "the drain needs") != NULL;
	assert_int_equal(n, 1);
}

/* NULL if health does not say that the clients of the pool block. */
static const struct health_problem *
failed_drain(void)
{
	(void)problems();
	vec_foreach (&report.problems, p)
		if (strstr(p->summary, "during their drain; clients block") != NULL)
			return p;
	return NULL;
}

static void
a_rank_that_fails_during_its_drain_is_an_error(void **state)
{
	Health__PoolHistory history = HEALTH__POOL_HISTORY__INIT;
	Admin__Reservation *r       = reserve(7, "14-15");

	r->phase         = ADMIN__RESERVATION__PHASE__DRAINING;
	r->state         = ADMIN__RESERVATION__STATE__DRAINING_POOLS;
	s.status.rebuild = HEALTH__POOL_STATUS__REBUILD__BUSY;
	assert_null(failed_drain());
	kill_host(7);
	s.hosts[7].failure = HEALTH__HOST__FAILURE__TIMED_OUT;
	assert_non_null(strstr(failed_drain()->fix, "no exclusion frees it"));
	assert_string_equal(failed_drain()->ranks, "14-15");
	assert_int_equal(report.status, HEALTH_ERROR);
	vec_foreach (&report.items, item)
		if (item->check == HEALTH_SERVER_UNREACHABLE ||
		    item->check == HEALTH_POOL_UNAVAILABLE)
			assert_null(item->cause);
	for (size_t i = 0; i < ARRAY_SIZE(s.engines); i++)
		s.engines[i].absent_faults = ENGINE_FAULT_STUCK_DRAINS;
	assert_true(str_starts(failed_drain()->fix, "wait"));

	/* After dmg pool drain, only the history knows. A new client keeps the pool from answering. */
	s.facts.n_reservations = 0;
	assert_null(failed_drain());
	history.drained_ranks = TEXT("14");
	s.pool.history        = &history;
	assert_string_equal(failed_drain()->ranks, "14");
	s.pool.status = NULL;
	assert_non_null(failed_drain());
	history.excluded_ranks = TEXT("14");
	assert_null(failed_drain());

	s.pool.status    = &s.status;
	s.status.rebuild = HEALTH__POOL_STATUS__REBUILD__FAILED; /* the drain was undone */
	assert_null(failed_drain());
	s.status.rebuild = HEALTH__POOL_STATUS__REBUILD__BUSY;
	exclude_last_host();
	assert_null(failed_drain());
}

static void
a_drain_needs_pools_that_evict(void **state)
{
	Admin__Reservation *power_on;

	s.facts.self_heal = TEXT("none");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DRAIN), "STOP_POOL_DRAIN(-)");
	assert_string_equal(verdict(HOST(20), HEALTH_FOR_REMOVAL), "");
	s.facts.self_heal      = TEXT("");
	s.status.self_heal_off = true;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_REMOVAL), "STOP_POOL_DRAIN(-)");
	s.status.excludes = true;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_REMOVAL), "");

	power_on       = reserve(20, "40-41");
	power_on->kind = ADMIN__RESERVATION__KIND__POWER_ON;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DRAIN), "STOP_POOL_DRAIN(-)");
	power_on->state = ADMIN__RESERVATION__STATE__OVERDUE;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DRAIN), "");

	/* The data has left already, but the running ranks are still in the pool's group. */
	exclude_last_host();
	reserve(6, "12-13");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DRAIN), "STOP_POOL_DRAIN(-)");
	stop_host(7);
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_REMOVAL), "");
}

static void
a_host_with_an_unlisted_pool_is_not_given_up(void **state)
{
	Health__UnlistedPool unlisted = HEALTH__UNLISTED_POOL__INIT, *list = &unlisted;

	unlisted.uuid            = TEXT("11111111-1111-1111-1111-111111111111");
	unlisted.ranks           = TEXT("41");
	s.facts.unlisted_pools   = &list;
	s.facts.n_unlisted_pools = 1;
	assert_string_equal(verdict(HOST(20), HEALTH_FOR_REMOVAL), "STOP_POOL_DRAIN(-)");
	assert_string_equal(verdict(HOST(21), HEALTH_FOR_REMOVAL), "");
	assert_non_null(strstr(verdict(HOST(20), HEALTH_FOR_HOLD), "STOP_UNKNOWN"));
	assert_string_equal(verdict(HOST(20), HEALTH_FOR_DEGRADE), "STOP_UNKNOWN(-)");
	assert_string_equal(verdict(HOST(20), HEALTH_FOR_RESTART), "STOP_UNKNOWN(-)");
	assert_string_equal(verdict(HOST(21), HEALTH_FOR_HOLD), "");
}

static int
progress_of(const char *ranks_text, enum health_goal goal, const char *expected)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	_cleanup_(strbuf_fini) struct strbuf     why   = STRBUF_INIT;
	int                                      r;

	assert_int_equal(rank_set_parse(&ranks, ranks_text, NULL), 0);
	r = health_progress(&s.facts, &ranks, goal, &why);
	assert_string_equal(strbuf_str(&why), expected);
	return r;
}

static void
a_held_pool_does_not_concern_other_hosts(void **state)
{
	reserve(7, "14-15");
	stop_host(7);
	s.pool.policy_overridden = s.status.self_heal_off = true;
	s.status.n_tiers                                  = 0;
	assert_string_equal(verdict(HOST(20), HEALTH_FOR_DRAIN), "");
	s.pool.status = NULL;
	assert_string_equal(verdict(HOST(20), HEALTH_FOR_DRAIN), "STOP_UNKNOWN(-)");
	s.pool.ranks_without_directory = TEXT("0-5,16-79");
	for (enum health_purpose p = HEALTH_FOR_HOLD; p <= HEALTH_FOR_REMOVAL; p++)
		assert_string_equal(verdict(HOST(20), p), "");
	assert_string_equal(verdict(HOST(6), HEALTH_FOR_DRAIN), "STOP_UNKNOWN(-)");
	assert_int_equal(progress_of("40-41", HEALTH_GOAL_DRAINED, ""), HEALTH_REACHED);
	assert_int_equal(progress_of("40-41", HEALTH_GOAL_WHOLE, ""), HEALTH_REACHED);
}

/* Whether any fix of the health report has the text. */
static bool
advises(const char *text)
{
	(void)problems();
	vec_foreach (&report.problems, p)
		if (strstr(p->fix, text) != NULL)
			return true;
	return false;
}

static void
no_space_query_is_advised_while_a_rank_is_down(void **state)
{
	s.ranks[14].state   = TEXT("stopped");
	s.engines[14].state = HEALTH__ENGINE__STATE__STOPPED;
	s.status.n_tiers    = 0;
	assert_string_equal(problems(), "RANK_NOT_JOINED POOL_DEGRADED");
	assert_false(advises("pool query"));
}

static void
a_rank_without_its_shard_counts_as_down(void **state)
{
	s.status.n_tiers = 0;
	assert_int_equal(
	    progress_of("14", HEALTH_GOAL_WHOLE, "pool tank has not reported its space"),
	    HEALTH_STALLED);
	s.pool.ranks_without_directory = TEXT("0-5,14,16-79");
	assert_string_equal(problems(), "POOL_SHARD_MISSING");
	assert_string_equal(report.problems.v[0].ranks, "14");
	assert_true(advises("dmg system stop --force --ranks 14"));
	assert_string_equal(reasons(HOST(6)), "STOP_POOL_REDUNDANCY");
	assert_int_equal(
	    progress_of("14", HEALTH_GOAL_WHOLE, "pool tank has no usable storage on rank 14"),
	    HEALTH_BLOCKED);
	s.pool.ranks_not_started = TEXT("12");
	assert_string_equal(problems(), "POOL_UNAVAILABLE POOL_SHARD_MISSING");
	assert_false(advises("reintegrate"));
}

static void
a_service_replica_that_does_not_exist_counts_as_down(void **state)
{
	s.pool.ranks_without_replica = TEXT("8");
	assert_string_equal(problems(), "POOL_REPLICA_MISSING POOL_DEGRADED");
	assert_string_equal(report.problems.v[0].hosts, "node4:10001");
	assert_string_equal(reasons(HOST(3)), "STOP_POOL_SERVICE");
	assert_string_equal(verdict(HOST(4), HEALTH_FOR_DRAIN), "");
	assert_string_equal(verdict(HOST(4), HEALTH_FOR_DEGRADE), "");
	assert_int_equal(
	    progress_of("8", HEALTH_GOAL_WHOLE, "pool tank lacks its service replica on rank 8"),
	    HEALTH_STALLED);
}

static void
the_last_copies_are_not_reintegrated(void **state)
{
	Health__PoolHistory history  = HEALTH__POOL_HISTORY__INIT;
	Health__PoolFailure exceeded = HEALTH__POOL_FAILURE__INIT;

	s.status.containers = 1;
	exclude_last_host();
	s.status.degraded = true;
	assert_true(advises("dmg pool reintegrate tank --ranks"));
	s.status.rd_fac = 0;
	assert_false(advises("dmg pool reintegrate tank --ranks"));
	s.status.degraded = false;
	exceeded.ranks    = TEXT("14-15");
	history.exceeded  = &exceeded;
	s.pool.history    = &history;
	assert_false(advises("dmg pool reintegrate tank --ranks"));
	assert_true(advises("dmg pool reintegrate tank --keep-data"));
	history.exceeded = NULL;
	assert_true(advises("dmg pool reintegrate tank --ranks"));
}

static void
a_second_failure_during_a_rebuild_closes_nothing(void **state)
{
	s.status.containers = 1;
	exclude_last_host();
	s.status.degraded = true;
	stop_host(6);
	assert_true(advises("first bring back the pool's ranks that are down"));
	assert_false(advises("Reopen closed containers") || advises("dmg pool reintegrate"));
}

static bool
first_action_is(size_t line, const char *action)
{
	return str_starts(report.problems.v[line].advice, action);
}

static void
closed_containers_are_reopened_before_any_reintegration(void **state)
{
	Health__PoolHistory history = HEALTH__POOL_HISTORY__INIT;
	Health__PoolFailure failure = HEALTH__POOL_FAILURE__INIT;

	exclude_last_host();
	assert_string_equal(problems(), "POOL_DEGRADED");
	assert_string_equal(report.problems.v[0].advice,
			    "reopen-containers\t\t14-15\ttank\nreintegrate\t\t14-15\ttank\n");
	failure.ranks     = TEXT("14-15");
	history.tolerated = &failure;
	s.pool.history    = &history;
	assert_string_equal(problems(), "POOL_DEGRADED CONTAINERS_UNCHECKED");
	assert_true(first_action_is(1, "reopen-containers"));

	history.exceeded = &failure;
	assert_string_equal(problems(), "POOL_RD_FAC_EXCEEDED POOL_DEGRADED");
	assert_true(first_action_is(0, "reopen-containers") &&
		    first_action_is(1, "reopen-containers"));
	assert_non_null(strstr(report.problems.v[0].summary, "closed"));
	assert_null(strstr(report.problems.v[0].summary, "lost"));
	assert_true(advises("status:healthy alone returns wrong bytes"));

	s.status.disabled_ranks   = TEXT("");
	s.status.disabled_targets = 0;
	assert_string_equal(problems(), "POOL_RD_FAC_EXCEEDED");
	assert_false(first_action_is(0, "reopen-containers"));
}

static bool
would_erase(const char *pool, const char *ranks_text)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	_cleanup_(strbuf_fini) struct strbuf     why   = STRBUF_INIT;

	assert_int_equal(rank_set_parse(&ranks, ranks_text, NULL), 0);
	assert_int_equal(health_reintegration_losses(&s.facts, pool, &ranks, &why), 0);
	return why.len > 0;
}

static void
only_a_reintegration_beyond_the_redundancy_is_questioned(void **state)
{
	Health__PoolHistory history  = HEALTH__POOL_HISTORY__INIT;
	Health__PoolFailure exceeded = HEALTH__POOL_FAILURE__INIT;

	s.status.containers = 1;
	exclude_last_host();
	s.status.degraded = true;
	assert_false(would_erase(NULL, "14"));
	s.status.rd_fac = 0;
	assert_true(would_erase(NULL, "14"));
	s.status.degraded = false;
	exceeded.ranks = history.excluded_ranks = TEXT("14-15");
	history.exceeded                        = &exceeded;
	s.pool.history                          = &history;
	assert_true(would_erase("tank", "14"));
	assert_false(would_erase("pond", "14"));
	assert_false(would_erase("tank", "13"));
	exceeded.ranks = TEXT("15"); /* the return of another rank changes the layouts */
	assert_true(would_erase("tank", "14"));
	s.status.containers = 0;
	assert_false(would_erase("tank", "14"));
	s.status.containers  = 1;
	s.facts.refuses_harm = true;
	assert_false(would_erase("tank", "14"));
	s.facts.refuses_harm   = false;
	s.status.reintegration = HEALTH__POOL_STATUS__REINTEGRATION__NO_DATA_SYNC;
	assert_false(would_erase("tank", "14"));
	s.pool.status = NULL;
	assert_true(would_erase("tank", "14"));
}

static bool
is_in_doubt(const char *pool, const char *ranks_text)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	_cleanup_(strbuf_fini) struct strbuf     why   = STRBUF_INIT;

	assert_int_equal(rank_set_parse(&ranks, ranks_text, NULL), 0);
	assert_int_equal(
	    health_erasure_doubts(&s.facts, HEALTH_BY_REINTEGRATION, pool, &ranks, "; ", &why), 0);
	return strstr(strbuf_str(&why), "dmg pool reintegrate tank --keep-data") != NULL;
}

static void
a_reintegration_is_in_doubt_until_the_exclusion_is_acknowledged(void **state)
{
	Health__PoolHistory history = HEALTH__POOL_HISTORY__INIT;
	Health__PoolFailure failure = HEALTH__POOL_FAILURE__INIT;

	s.status.containers = 1;
	exclude_last_host();
	s.pool.history = &history;
	assert_false(is_in_doubt(NULL, "14"));
	failure.ranks     = TEXT("14-15");
	history.tolerated = &failure;
	assert_true(is_in_doubt(NULL, "14"));
	assert_false(would_erase(NULL, "14"));
	assert_false(is_in_doubt("pond", "14"));
	assert_false(is_in_doubt(NULL, "13"));
	history.unseen = TAKE_PTR(history.tolerated);
	assert_true(is_in_doubt("tank", "14"));
	history.exceeded = &failure;
	assert_false(is_in_doubt("tank", "14"));
	assert_true(would_erase("tank", "14"));
}

static void
a_pool_without_redundancy_may_wait_for_failed_ranks(void **state)
{
	s.status.self_heal_off = true;
	assert_string_equal(problems(), "SELF_HEAL_DISABLED");
	s.status.rd_fac = 0;
	assert_string_equal(problems(), "");
	s.status.excludes = true; /* and never rebuilds */
	assert_string_equal(problems(), "SELF_HEAL_DISABLED");
}

static void
a_pool_that_stays_silent_while_its_ranks_run_is_an_error(void **state)
{
	s.status.n_tiers = 0;
	s.pool.error     = TEXT("no answer in time");
	assert_string_equal(problems(), "POOL_UNCHECKED");
	s.pool.silent = true;
	assert_string_equal(problems(), "POOL_UNAVAILABLE");
	assert_true(advises("restart all engines"));
	s.ranks[14].state = TEXT("stopped");
	assert_false(advises("restart all engines"));
	s.ranks[14].state = TEXT("joined");

	s.pool.status = NULL;
	assert_string_equal(problems(), "POOL_UNAVAILABLE");
	s.hosts[s.ranks[14].host].contact = HEALTH__HOST__CONTACT__UNREACHABLE;
	assert_false(advises("restart all engines"));
}

static void
a_pool_without_exclude_takes_no_client_while_another_rank_is_dead(void **state)
{
	s.status.self_heal_off = true;
	s.status.rd_fac        = 0;
	s.status.n_tiers       = 0;
	s.pool.error           = TEXT("no answer in time");
	assert_string_equal(problems(), "POOL_UNCHECKED");
	assert_true(advises("If that hangs"));

	s.ranks[40].state = TEXT("adminexcluded");
	assert_string_equal(problems(), "POOL_UNAVAILABLE RANK_ADMIN_EXCLUDED");
	assert_true(advises("set-prop tank 'self_heal:exclude;rebuild'"));
	assert_true(advises("set-prop tank self_heal:rebuild"));

	/* With exclude, the pool would exclude its own rank. */
	s.status.dead_ranks = TEXT("14");
	assert_false(advises("self_heal"));
	s.status.dead_ranks = TEXT("");
	s.ranks[14].state   = TEXT("stopped");
	assert_false(advises("self_heal"));
	s.ranks[14].state = TEXT("joined");

	s.pool.policy_overridden = true;
	assert_false(advises("self_heal"));
	s.pool.policy_overridden = false;
	s.status.n_tiers         = 1;
	assert_string_equal(problems(), "RANK_ADMIN_EXCLUDED");
}

static void
a_pool_that_moves_no_data_can_only_be_held(void **state)
{
	s.status.reintegration = HEALTH__POOL_STATUS__REINTEGRATION__NO_DATA_SYNC;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DRAIN), "STOP_POOL_DRAIN(-)");
	assert_string_equal(report.problems.v[0].fix,
			    "first: dmg pool set-prop tank reintegration:data_sync");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_REMOVAL), "STOP_POOL_DRAIN(-)");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DEGRADE), "STOP_POOL_DEGRADE(-)");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_HOLD), "");
	assert_string_equal(verdict(HOST(20), HEALTH_FOR_DRAIN), "");
	assert_string_equal(problems(), "SELF_HEAL_DISABLED");
	assert_int_equal(progress_of("14", HEALTH_GOAL_WHOLE, ""), HEALTH_REACHED);
	reserve(7, "14-15")->phase     = ADMIN__RESERVATION__PHASE__ENDING;
	s.facts.reservations[0]->state = ADMIN__RESERVATION__STATE__REINTEGRATING;
	assert_int_equal(
	    progress_of("14", HEALTH_GOAL_WHOLE,
			"pool tank moves no data, because of reintegration:no_data_sync"),
	    HEALTH_BLOCKED);
}

static void
ranks_do_not_return_to_an_incremental_pool(void **state)
{
	s.status.reintegration = HEALTH__POOL_STATUS__REINTEGRATION__INCREMENTAL;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DRAIN), "STOP_POOL_DRAIN(-)");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DEGRADE), "STOP_POOL_DEGRADE(-)");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_REMOVAL), "");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_HOLD), "");
	assert_string_equal(problems(), "POOL_INCREMENTAL");
}

static void
a_hung_server_beside_a_pools_leader_is_an_error(void **state)
{
	kill_host(4);
	s.status.has_leader = true;
	s.status.leader     = 8;
	assert_null(strstr(problems(), "POOL_UNAVAILABLE"));
	s.hosts[4].failure = HEALTH__HOST__FAILURE__TIMED_OUT;
	assert_true(str_starts(problems(), "POOL_UNAVAILABLE"));
	assert_string_equal(report.problems.v[0].ranks, "8");
	s.status.leader = 6;
	assert_null(strstr(problems(), "POOL_UNAVAILABLE"));
	s.pool.status = NULL;
	assert_true(str_starts(problems(), "POOL_UNAVAILABLE"));
	reserve(4, "8-9");
	assert_null(strstr(problems(), "POOL_UNAVAILABLE"));
}

static void
repeated_crashes_of_an_engine_are_a_warning(void **state)
{
	s.engines[7].crashes = 2;
	assert_string_equal(problems(), "");
	s.engines[7].crashes = 3;
	assert_string_equal(problems(), "ENGINE_CRASHED");
	assert_string_equal(report.problems.v[0].ranks, "7");
}

static void
health_does_not_advise_undoing_a_maintenance(void **state)
{
	Admin__Reservation *reservation = reserve(7, "14-15");

	s.ranks[14].state = s.ranks[15].state = TEXT("stopped");
	s.engines[14].state = s.engines[15].state = HEALTH__ENGINE__STATE__STOPPED;
	s.pool.policy_overridden = s.status.self_heal_off = true;
	s.status.n_tiers                                  = 0;
	assert_string_equal(problems(), "HOST_MAINTENANCE RANK_NOT_JOINED POOL_HELD");
	assert_false(advises("system start"));

	reservation->degrade = s.status.degraded = true;
	s.ranks[14].state = s.ranks[15].state = TEXT("adminexcluded");
	s.status.rebuild                      = HEALTH__POOL_STATUS__REBUILD__BUSY;
	exclude_last_host();
	assert_string_equal(problems(), "HOST_MAINTENANCE RANK_ADMIN_EXCLUDED POOL_DEGRADED");
	vec_foreach (&report.problems, p)
		assert_non_null(strstr(p->fix, "maintenance exit"));
	assert_int_equal(report.problems.v[2].cause, 0);
	assert_int_equal(progress_of("12", HEALTH_GOAL_WHOLE,
				     "pool tank is degraded for the maintenance of rank 14"),
			 HEALTH_BLOCKED);
	s.status.has_unrebuilt_ranks = true;
	s.status.unrebuilt_ranks     = TEXT("14-15,20");
	assert_int_equal(progress_of("12", HEALTH_GOAL_WHOLE, "pool tank is rebuilding"),
			 HEALTH_IN_PROGRESS);
}

static void
a_follower_gets_time_to_catch_up(void **state)
{
	s.copies[1].data_version--;
	s.copies[1].applied_index--;
	s.copies[1].checksum++;
	assert_string_equal(problems(), "");
	s.copies[0].unchanged_ms = 5000;
	assert_string_equal(problems(), "REPLICA_LAGGING");
	assert_string_equal(reasons(HOST(2)), "STOP_MS_QUORUM");
	assert_string_equal(reasons(HOST(1)), "");
}

static void
full_replicas_are_reported_instead_of_the_network(void **state)
{
	s.copies[2].has_space_figures = true;
	s.copies[2].free_bytes        = 4 * MIB;
	assert_string_equal(problems(), "");
	s.copies[2].free_bytes = 0;
	assert_string_equal(problems(), "REPLICA_DISK_FULL");
	s.databases[0].is_leader = false;
	s.databases[0].state     = HEALTH__DATABASE__STATE__FAILED;
	assert_string_equal(problems(), "MS_NO_SPACE REPLICA_DOWN REPLICA_DISK_FULL");
	s.copies[2].reserve_bytes = MIB;
	assert_string_equal(problems(), "MS_NO_LEADER REPLICA_DOWN REPLICA_DISK_FULL");
}

static void
failed_backups_of_replicas_are_folded(void **state)
{
	s.host_facts[3].backup_error = TEXT("no space");
	assert_string_equal(problems(), "");
	s.host_facts[0].backup_error = s.host_facts[1].backup_error = TEXT("no space");
	assert_string_equal(problems(), "BACKUP_FAILED");
	assert_string_equal(report.problems.v[0].hosts, "node[0-1]:10001");
}

static void
a_recent_crash_is_a_warning(void **state)
{
	s.host_facts[3].crash = TEXT("daos_server crashed with SIGSEGV");
	assert_string_equal(problems(), "SERVER_CRASHED");
	assert_string_equal(report.problems.v[0].hosts, "node3:10001");
}

static void
the_remaining_replicas_must_reach_each_other(void **state)
{
	s.copies[1].silent_replicas   = &s.hosts[2].address;
	s.copies[1].n_silent_replicas = 1;
	assert_string_equal(reasons(HOST(0)), ""); /* host 2 has just returned */
	s.copies[2].silent_replicas   = &s.hosts[1].address;
	s.copies[2].n_silent_replicas = 1;
	assert_string_equal(reasons(HOST(0)), "STOP_MS_QUORUM");
	assert_string_equal(report.problems.v[0].hosts, "node[1-2]:10001");
	assert_string_equal(reasons(HOST(1)), "");
	for (unsigned i = 8; i < 10; i++) {
		s.hosts[i].role      = HEALTH__HOST__ROLE__VOTER;
		s.databases[i].state = HEALTH__DATABASE__STATE__RUNNING;
	}
	assert_string_equal(reasons(HOST(0) | HOST(9)), ""); /* host 8 reaches both */
}

static void
each_missing_self_heal_flag_warns(void **state)
{
	s.facts.self_heal = TEXT("exclude;pool_exclude;pool_rebuild");
	assert_string_equal(problems(), "");
	s.facts.self_heal = TEXT("exclude;pool_exclude");
	assert_string_equal(problems(), "SELF_HEAL_DISABLED");
	assert_non_null(strstr(report.problems.v[0].summary, "lacks pool_rebuild,"));
	s.facts.self_heal = TEXT("none");
	assert_string_equal(problems(), "SELF_HEAL_DISABLED");
	assert_string_equal(reasons(HOST(1)), "");
}

static void
a_failed_file_system_names_its_rank(void **state)
{
	Health__EngineError error = HEALTH__ENGINE_ERROR__INIT, *list = &error;

	error.rank                       = 7;
	s.host_facts[3].storage_errors   = &list;
	s.host_facts[3].n_storage_errors = 1;
	assert_string_equal(problems(), "STORAGE_FAILED");
	assert_int_equal(report.status, HEALTH_ERROR);
	assert_string_equal(report.problems.v[0].ranks, "7");
}

static void
the_minority_has_diverged_even_if_it_leads(void **state)
{
	s.copies[0].checksum++;
	assert_string_equal(problems(), "REPLICA_DIVERGED");
	assert_string_equal(report.problems.v[0].hosts, "node0:10001");
	s.copies[0].checksum_kind++;
	assert_string_equal(problems(), "");
}

static void
a_lost_database_is_restored_and_not_formatted(void **state)
{
	s.facts.has_database = false;
	s.facts.n_ranks = s.facts.n_pools = 0;
	s.facts.n_hosts                   = 3;
	for (unsigned i = 0; i < 3; i++)
		s.databases[i].state = HEALTH__DATABASE__STATE__EMPTY;
	assert_string_equal(problems(), "SYSTEM_UNFORMATTED");
	assert_non_null(strstr(report.problems.v[0].fix, "ms restore"));
	s.databases[0].state = HEALTH__DATABASE__STATE__FAILED;
	assert_true(str_starts(problems(), "MS_NO_QUORUM "));
	assert_non_null(strstr(report.problems.v[0].fix, "ms restore"));
	vec_foreach (&report.problems, p)
		assert_null(strstr(p->fix, "format"));
	s.databases[0].state = HEALTH__DATABASE__STATE__EMPTY;
	for (unsigned i = 0; i < 6; i++)
		s.engines[i].rank = UINT32_MAX;
	(void)problems();
	assert_true(str_ends(report.problems.v[0].fix, "is new: dmg storage format --wait"));
	s.host_facts[2].system_id = 1;
	(void)problems();
	assert_non_null(strstr(report.problems.v[0].fix, "ms restore"));
}

static void
a_leader_without_followers_has_no_quorum(void **state)
{
	kill_host(1);
	kill_host(2);
	assert_true(str_starts(problems(), "MS_NO_QUORUM "));
	assert_int_equal(report.status, HEALTH_ERROR);
	assert_string_equal(reasons(HOST(30)), "STOP_MS_QUORUM");
}

static void
a_collector_with_a_wrong_clock_is_blamed(void **state)
{
	for (unsigned i = 1; i < HOSTS; i++)
		s.hosts[i].clock_offset_ms = 7000 + i;
	assert_string_equal(problems(), "CLOCK_SKEW");
	assert_string_equal(report.problems.v[0].hosts, "node0:10001");
	assert_non_null(strstr(report.problems.v[0].summary, "7 s behind"));
}

static void
releases_differ_also_without_commits(void **state)
{
	for (unsigned i = 0; i < HOSTS; i++)
		s.host_facts[i].release = TEXT(RELEASE_PREVIOUS);
	assert_string_equal(problems(), "");
	s.host_facts[9].release = TEXT("10.0.0");
	assert_non_null(strstr(problems(), "VERSION_MIXED"));
	assert_null(strstr(problems(), "SERVER_UNSUPPORTED"));
}

static void
certificates_warn_for_thirty_days(void **state)
{
	Health__Certificate cert = HEALTH__CERTIFICATE__INIT, *list[] = {&cert};

	s.host_facts[9].certificates   = list;
	s.host_facts[9].n_certificates = 1;
	cert.not_after                 = NOW_S + 30 * DAY_S;
	assert_string_equal(problems(), "");
	cert.not_after--;
	assert_string_equal(problems(), "CERT_EXPIRING");
	cert.not_after = NOW_S;
	assert_string_equal(problems(), "CERT_EXPIRED");
}

static void
the_fullest_target_decides(void **state)
{
	s.tier.free_bytes = 151;
	assert_string_equal(problems(), "");
	s.tier.free_bytes = 150;
	assert_string_equal(problems(), "POOL_NEARLY_FULL");
	s.tier.free_bytes             = 800;
	s.tier.mean_target_free_bytes = 20;
	assert_string_equal(problems(), "POOL_FULL");
}

static void
a_pool_is_unavailable_beyond_its_redundancy(void **state)
{
	s.status.dead_ranks = TEXT("[14-15]");
	assert_string_equal(problems(), "POOL_DEGRADED");
	s.status.dead_ranks = TEXT("[13-15]");
	assert_string_equal(problems(), "POOL_UNAVAILABLE POOL_DEGRADED");
}

static const char *
last_fix(void)
{
	assert_string_not_equal(problems(), "");
	return report.problems.v[report.problems.n - 1].fix;
}

static void
a_pool_names_only_fixes_that_work(void **state)
{
	s.engines[14].state = HEALTH__ENGINE__STATE__STOPPED;
	s.ranks[14].state   = TEXT("stopped");
	assert_non_null(strstr(last_fix(), "dmg system start --ranks 14"));
	s.ranks[14].state = TEXT("adminexcluded");
	assert_null(strstr(last_fix(), "dmg system start"));
	s.ranks[14].state = TEXT("joined");
	assert_null(strstr(last_fix(), "dmg system start"));

	s.tier.free_bytes    = 0;
	s.engines[14].state  = HEALTH__ENGINE__STATE__READY;
	s.status.single_copy = true;
	assert_non_null(strstr(last_fix(), "only new containers"));
}

static void
stops_are_counted_in_fault_domains(void **state)
{
	assert_string_equal(reasons(HOST(6) | HOST(20) | HOST(21)), "");
	assert_string_equal(reasons(HOST(6) | HOST(7)), "STOP_POOL_REDUNDANCY");
	assert_string_equal(report.problems.v[0].ranks, "12-15");
	s.ranks[14].fault_domain = s.ranks[15].fault_domain = s.domains[6];
	assert_string_equal(reasons(HOST(6) | HOST(7)), "");
}

static void
what_is_already_down_counts(void **state)
{
	kill_host(3);
	assert_string_equal(reasons(HOST(4)), "STOP_POOL_SERVICE STOP_POOL_REDUNDANCY");
	assert_string_equal(reasons(HOST(3)), HEALTH_STOP_CONTAINERS); /* it may have a ramdisk */
	assert_int_equal(report.status, HEALTH_WARN);
	assert_string_equal(reasons(HOST(20)), "");
	s.status.rd_fac = 2;
	assert_string_equal(reasons(HOST(4)), "STOP_POOL_SERVICE");
}

static void
no_drain_is_advised_while_other_ranks_are_down(void **state)
{
	assert_string_equal(reasons(HOST(6) | HOST(7)), "STOP_POOL_REDUNDANCY");
	assert_non_null(strstr(report.problems.v[0].fix, "dmg pool drain tank"));
	kill_host(7);
	assert_string_equal(reasons(HOST(6)), "STOP_POOL_REDUNDANCY");
	assert_null(strstr(report.problems.v[0].fix, "drain"));
	assert_non_null(strstr(report.problems.v[0].fix, "first bring back"));
}

static void
excluded_ranks_count_until_they_are_rebuilt(void **state)
{
	exclude_last_host();
	assert_string_equal(reasons(HOST(6)), "");
	s.status.degraded = true;
	assert_string_equal(reasons(HOST(6)), "STOP_POOL_REDUNDANCY");
	assert_string_equal(reasons(HOST(7)), "");
}

static void
a_rebuild_without_excluded_ranks_counts(void **state)
{
	s.status.rebuild = HEALTH__POOL_STATUS__REBUILD__BUSY;
	assert_string_equal(problems(), "POOL_REBUILDING");
	assert_string_equal(reasons(HOST(6)), "STOP_POOL_REDUNDANCY");
}

static void
a_partly_excluded_rank_still_holds_data(void **state)
{
	exclude_last_host();
	assert_string_equal(reasons(HOST(6) | HOST(7)), "");
	s.status.disabled_targets = 2;
	assert_string_equal(reasons(HOST(6) | HOST(7)), "STOP_POOL_REDUNDANCY");
}

static void
only_unrebuilt_ranks_count_as_failed(void **state)
{
	exclude_last_host();
	s.status.rd_fac  = 0;
	s.status.rebuild = HEALTH__POOL_STATUS__REBUILD__BUSY;
	assert_string_equal(problems(), "POOL_DEGRADED POOL_REBUILDING");

	s.status.rd_fac           = 1;
	s.status.enabled_ranks    = TEXT("[6-11]");
	s.status.disabled_ranks   = TEXT("[12-15]");
	s.status.disabled_targets = 16;
	s.status.degraded         = true;
	assert_string_equal(problems(), "POOL_UNAVAILABLE POOL_DEGRADED POOL_REBUILDING");
	s.status.has_unrebuilt_ranks = true;
	s.status.unrebuilt_ranks     = TEXT("12-13");
	assert_string_equal(problems(), "POOL_DEGRADED POOL_REBUILDING");
}

static void
drained_and_retired_ranks_are_no_degradation(void **state)
{
	Health__PoolHistory history = HEALTH__POOL_HISTORY__INIT;

	exclude_last_host();
	s.pool.history        = &history;
	history.drained_ranks = TEXT("14");
	assert_string_equal(problems(), "POOL_DEGRADED");
	assert_string_equal(report.problems.v[0].ranks, "15");
	s.ranks[15].state = TEXT("adminexcluded");
	assert_string_equal(problems(), "RANK_ADMIN_EXCLUDED");
	s.status.degraded = true;
	assert_string_equal(problems(), "RANK_ADMIN_EXCLUDED POOL_DEGRADED POOL_DEGRADED");
	assert_string_equal(report.problems.v[1].ranks, "14"); /* which runs */
	assert_string_equal(report.problems.v[2].ranks, "15");
}

static void
past_failures_are_reported_without_an_answer_of_the_pool(void **state)
{
	Health__PoolHistory history = HEALTH__POOL_HISTORY__INIT;
	Health__PoolFailure failure = HEALTH__POOL_FAILURE__INIT;

	s.pool.history    = &history;
	history.tolerated = &failure;
	assert_string_equal(problems(), "CONTAINERS_UNCHECKED");
	history.exceeded = &failure;
	s.pool.status    = NULL;
	assert_string_equal(problems(), "POOL_RD_FAC_EXCEEDED POOL_UNCHECKED");
	assert_non_null(strstr(report.problems.v[0].fix, "dmg pool acknowledge tank"));
}

static void
containers_make_a_yes_conditional(void **state)
{
	s.status.containers = 1;
	assert_string_equal(reasons(HOST(20)), "");
	assert_string_equal(reasons(HOST(6)), HEALTH_STOP_CONTAINERS);
	assert_int_equal(report.status, HEALTH_WARN);
	assert_non_null(strstr(report.problems.v[0].summary, "at least 1 (2 with rd_lvl rank)"));
	assert_string_equal(reasons(HOST(6) | HOST(7)), "STOP_POOL_REDUNDANCY");
	s.status.containers     = 0;
	s.status.has_containers = false;
	assert_string_equal(reasons(HOST(6)), HEALTH_STOP_CONTAINERS);
}

static void
a_pool_is_full_where_the_engine_refuses_writes(void **state)
{
	static const struct {
		bool        nvme;
		uint32_t    space_rb;
		uint64_t    total, free;
		const char *expected;
	} cases[] = {
	    /* As upstream's engine reported them after DER_NOSPACE. */
	    {false, 5, 400003072, 57989024, "POOL_FULL"},
	    {false, 5, 150003712, 2864960, "POOL_FULL"},
	    {false, 5, 1000001536, 186128340, "POOL_FULL"},
	    {false, 30, 1000001536, 250002644, "POOL_FULL"},
	    /* From its rules. */
	    {true, 5, 1000 * GIB, 50 * GIB, "POOL_FULL"},
	    {true, 0, 1000 * GIB, 50 * GIB, "POOL_NEARLY_FULL"},
	    {false, 5, 100 * GIB, 30 * GIB, "POOL_NEARLY_FULL"},
	    {false, 5, 400003072, 300000000, ""},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		s.tier.nvme        = cases[i].nvme;
		s.tier.total_bytes = cases[i].total * s.status.total_targets;
		s.tier.free_bytes  = cases[i].free * s.status.total_targets;
		s.status.space_rb  = cases[i].space_rb;
		assert_string_equal(problems(), cases[i].expected);
	}
}

static void
lasting_failures_of_a_server_are_reported(void **state)
{
	Health__ServerFailure failure = HEALTH__SERVER_FAILURE__INIT, *list = &failure;

	s.host_facts[9].failures   = &list;
	s.host_facts[9].n_failures = 1;
	failure.kind               = HEALTH__SERVER_FAILURE__KIND__CERTIFICATES;
	assert_string_equal(problems(), "RELOAD_FAILED");
	failure.kind = HEALTH__SERVER_FAILURE__KIND__REPLICA_LIST;
	assert_string_equal(problems(), "REPLICA_LIST_UNSAVED");
	failure.kind = HEALTH__SERVER_FAILURE__KIND__EVENT_HISTORY;
	assert_string_equal(problems(), ""); /* it is no replica any more */
	s.host_facts[0].failures   = &list;
	s.host_facts[0].n_failures = 1;
	assert_string_equal(problems(), "EVENT_HISTORY_FAILED");
	failure.kind = HEALTH__SERVER_FAILURE__KIND__GROUP_UPDATE;
	assert_string_equal(problems(), "GROUP_UPDATE_FAILED");
	failure.kind = HEALTH__SERVER_FAILURE__KIND__FABRIC_SPLIT;
	assert_string_equal(problems(), "FABRIC_SPLIT");
	failure.kind = HEALTH__SERVER_FAILURE__KIND__KEEPALIVE;
	assert_string_equal(problems(), "KEEPALIVE_FAILED");
	failure.kind = HEALTH__SERVER_FAILURE__KIND__DISK;
	assert_string_equal(problems(), "STORAGE_FAILED");
	failure.kind = HEALTH__SERVER_FAILURE__KIND__POOL_CLEANUP;
	assert_string_equal(problems(), "POOL_CLEANUP_FULL");
}

static bool
is_unavailable(void)
{
	return strstr(problems(), "POOL_UNAVAILABLE") != NULL;
}

static void
one_slow_ping_is_no_error_but_forbids_a_stop(void **state)
{
	Health__EngineError error = HEALTH__ENGINE_ERROR__INIT, *list = &error;

	error.rank                      = 6;
	error.timed_out                 = true;
	error.is_recent                 = true;
	s.host_facts[3].engine_errors   = &list;
	s.host_facts[3].n_engine_errors = 1;
	assert_non_null(strstr(reasons(HOST(7)), "STOP_POOL_REDUNDANCY"));
	s.status.rd_fac        = 0;
	s.pool.n_service_ranks = 1;
	assert_non_null(strstr(problems(), "RANK_UNRESPONSIVE"));
	assert_int_equal(report.status, HEALTH_WARN);
	error.is_recent = false;
	assert_true(is_unavailable());
}

static void
a_silent_server_is_no_failed_domain_while_the_pool_says_that_its_ranks_live(void **state)
{
	kill_host(6);
	kill_host(7);
	assert_true(is_unavailable());
	s.hosts[6].failure = HEALTH__HOST__FAILURE__TIMED_OUT;
	assert_false(is_unavailable());
	s.status.dead_ranks = TEXT("12");
	assert_true(is_unavailable());
}

static void
the_last_domain_and_the_only_copy_must_stay(void **state)
{
	s.status.single_copy = true;
	assert_string_equal(reasons(HOST(6)), "STOP_POOL_REDUNDANCY");
	s.status.single_copy   = false;
	s.status.enabled_ranks = TEXT("[12-13]");
	assert_string_equal(reasons(HOST(6)), "STOP_POOL_REDUNDANCY");
	s.status.has_rd_fac = false;
	assert_string_equal(reasons(HOST(6)), "STOP_UNKNOWN");
}

static void
malformed_facts_are_refused(void **state)
{
	s.ranks[5].host = HOSTS;
	assert_int_equal(health_evaluate(&s.facts, &report), -EBADMSG);
	s.ranks[5].host        = 2;
	s.status.enabled_ranks = TEXT("[6-");
	assert_int_equal(health_evaluate(&s.facts, &report), -EBADMSG);
	s.facts.n_hosts = s.facts.n_ranks = s.facts.n_pools = 0;
	assert_int_equal(health_evaluate(&s.facts, &report), -EBADMSG);
}

static void
lack_of_memory_is_an_error_and_leaks_nothing(void **state)
{
	long n = 0;

	if (!alloc_fault_works())
		skip();
	kill_host(1);
	kill_host(4);
	exclude_last_host();
	do {
		int r;

		alloc_fault_begin(++n);
		r = health_evaluate(&s.facts, &report);
		assert_true(r == -ENOMEM || (r == 0 && report.problems.n == 6));
		health_report_fini(&report);
		assert_int_equal(alloc_fault_end(), 0);
	} while (alloc_fault_happened());
}

static void
a_host_of_another_system_does_not_have_our_ranks(void **state)
{
	s.host_facts[20].system_id = 2;
	assert_string_equal(problems(), "");
	s.facts.system_id          = 1;
	s.host_facts[21].system_id = 1;
	assert_string_equal(problems(), "HOST_OTHER_SYSTEM RANK_NOT_JOINED");
	assert_string_equal(report.problems.v[0].hosts, "node20:10001");
	assert_string_equal(report.problems.v[1].ranks, "40-41");
	assert_null(strstr(report.problems.v[1].fix, "format"));
	assert_null(strstr(report.problems.v[0].fix, "replica remove"));
	s.host_facts[20].system_id = 1;
	s.host_facts[2].system_id  = 2;
	assert_non_null(strstr(problems(), "HOST_OTHER_SYSTEM"));
	assert_non_null(strstr(report.problems.v[0].fix, "replica remove node2:10001"));
}

static void
a_listed_replica_of_another_system_has_not_diverged(void **state)
{
	char *listed[] = {s.addresses[0], s.addresses[1], s.addresses[2]};

	s.facts.n_hosts   = 3;
	s.facts.n_ranks   = 2;
	s.facts.n_pools   = 0;
	s.facts.system_id = 1;

	s.host_facts[0].configured_replicas   = listed;
	s.host_facts[0].n_configured_replicas = 3;
	for (unsigned i = 1; i < 3; i++) {
		s.hosts[i].role           = HEALTH__HOST__ROLE__NON_VOTER;
		s.host_facts[i].system_id = 2;
		s.copies[i].generation    = TEXT("theirs");
		s.copies[i].data_version++;
	}
	s.copies[0].generation   = TEXT("ours");
	s.databases[1].is_leader = true;
	assert_string_equal(problems(), "HOST_OTHER_SYSTEM REPLICA_LIST_OUTDATED");
	assert_non_null(strstr(report.problems.v[0].fix, "mgmt_svc_replicas on node0:10001"));
	assert_non_null(strstr(report.problems.v[1].fix, "[node0:10001]"));
}

static void
a_long_cause_is_not_cut_within_a_mark(void **state)
{
	char cause[1100];

	s.engines[79].state = HEALTH__ENGINE__STATE__FAILED;
	s.engines[79].cause = cause;
	s.ranks[79].state   = TEXT("errored");
	for (int len = 700; len < 800; len++) {
		(void)snprintf(cause, sizeof(cause), "%0*d" MARK_FIX "repair it", len, 0);
		assert_string_equal(problems(), "RANK_NOT_JOINED");
		assert_ptr_equal(strchr(report.problems.v[0].summary, MARK_PREFIX[0]),
				 marks_find(report.problems.v[0].summary));
	}
	s.engines[79].cause = TEXT("");
}

static void
a_refused_engine_is_an_error_unless_it_was_excluded(void **state)
{
	s.engines[79].state   = HEALTH__ENGINE__STATE__FAILED;
	s.engines[79].refused = true;
	s.ranks[79].state     = TEXT("adminexcluded");
	assert_string_equal(problems(), "RANK_ADMIN_EXCLUDED");
	s.engines[79].cause = TEXT("member x (rank 79) has been administratively excluded");
	s.ranks[79].state   = TEXT("excluded");
	assert_string_equal(problems(), "RANK_NOT_JOINED");
	assert_null(strstr(report.problems.v[0].summary, "administratively"));
	s.facts.n_ranks -= 2; /* its host has no member */
	assert_string_equal(problems(), "ENGINE_REFUSED");
	assert_int_equal(report.status, HEALTH_ERROR);
}

static void
configure_replicas(unsigned host, unsigned first, size_t n)
{
	static char *list[HOSTS];

	for (unsigned i = 0; i < HOSTS; i++)
		list[i] = s.addresses[i];
	s.host_facts[host].configured_replicas   = list + first;
	s.host_facts[host].n_configured_replicas = n;
}

static void
outdated_replica_lists_are_folded(void **state)
{
	for (unsigned i = 0; i < HOSTS; i++)
		configure_replicas(i, 0, 3);
	assert_string_equal(problems(), "");
	configure_replicas(0, 0, 1);
	configure_replicas(10, 1, 3);
	configure_replicas(11, 0, 5);
	assert_string_equal(problems(), "REPLICA_LIST_OUTDATED");
	assert_string_equal(report.problems.v[0].hosts, "node[0,10-11]:10001");
	assert_non_null(
	    strstr(report.problems.v[0].fix,
		   "[node0:10001, node1:10001, node2:10001]; then: daos_server reexec"));

	configure_replicas(3, 1, 3); /* it names itself */
	assert_string_equal(problems(), "REPLICA_LIST_OUTDATED REPLICA_LIST_OUTDATED");
	assert_non_null(strstr(report.problems.v[1].fix, "Restart a server safely"));
}

static void
two_replicas_are_reported_although_the_lists_are_current(void **state)
{
	for (unsigned i = 0; i < HOSTS; i++)
		configure_replicas(i, 0, 2);
	s.hosts[2].role = HEALTH__HOST__ROLE__MEMBER;
	assert_string_equal(problems(), "REPLICAS_ONLY_TWO");
	assert_string_equal(report.problems.v[0].hosts, "node[0-1]:10001");
}

/* ---- advice ---- */

static void
lose_storage(size_t host)
{
	for (size_t rank = 2 * host; rank < 2 * host + 2; rank++) {
		s.engines[rank].rank  = UINT32_MAX;
		s.engines[rank].state = HEALTH__ENGINE__STATE__UNFORMATTED;
	}
	if (host < 3)
		s.databases[host] = (Health__Database){.state = HEALTH__DATABASE__STATE__EMPTY};
}

static void
read_no_database(size_t replicas)
{
	s.facts.has_database = false;
	s.facts.n_ranks = s.facts.n_pools = 0;
	s.facts.n_hosts                   = replicas;
}

static void
list_unknown_host(size_t host)
{
	s.facts.unknown_hosts   = &s.host_list[host];
	s.facts.n_unknown_hosts = 1;
}

static void
no_format_is_advised_while_a_silent_replica_may_have_the_database(void **state)
{
	lose_storage(1);
	assert_true(advises(
	    "lost for good (add --replace if they had ranks): dmg storage format -l node1:10001"));
	lose_storage(0);
	kill_host(2);
	read_no_database(3);
	assert_true(advises("is mounted"));
	assert_false(advises("format") || advises("ms re") || advises("replica remove"));
}

static void
a_member_shows_that_the_database_is_lost(void **state)
{
	lose_storage(0);
	read_no_database(1);
	assert_true(advises("dmg storage format"));
	list_unknown_host(5);
	assert_true(advises("ms restore"));
	assert_false(advises("format"));
	kill_host(5);
	assert_false(advises("format") || advises("ms restore"));
}

static void
a_database_under_another_engine_is_not_restored(void **state)
{
	read_no_database(1);
	s.host_facts[0].misplaced_database = TEXT("/mnt/daos1/control_raft");
	s.databases[0].state               = HEALTH__DATABASE__STATE__EMPTY;
	assert_non_null(strstr(summary_of("REPLICA_DOWN"), "/mnt/daos1/control_raft"));
	assert_false(advises("restore") || advises("format"));
	s.databases[0].state = HEALTH__DATABASE__STATE__FAILED;
	assert_false(advises("restore") || advises("format"));
}

static void
absent_storage_is_not_formatted_as_new(void **state)
{
	lose_storage(20);
	assert_true(advises("is mounted"));
	assert_true(advises("Only if that storage is lost for good, follow \"Replace a rank\""));
	assert_true(advises("last step is: dmg storage format --replace -l node20:10001"));
	assert_true(advises("one host at a time"));
	assert_false(advises("dmg storage format -l"));
}

static const char *
fix_of(const char *id)
{
	(void)problems();
	vec_foreach (&report.problems, p)
		if (str_eq(p->id, id))
			return p->fix;
	fail_msg("%s is not reported", id);
	return "";
}

static void
a_release_before_the_previous_one_is_upgraded_with_all_servers_stopped(void **state)
{
	for (unsigned i = 0; i < HOSTS; i++)
		s.host_facts[i].release = TEXT("0.9.0");
	assert_string_equal(fix_of("SERVER_UNSUPPORTED"), RELEASE_UPGRADE_STOPPED);
	for (unsigned i = 1; i < HOSTS; i++)
		s.host_facts[i].release = TEXT(RELEASE_PREVIOUS);
	s.host_facts[0].release = TEXT("");
	s.host_facts[0].build   = TEXT("3cab1b4");
	assert_string_equal(fix_of("SERVER_UNSUPPORTED"), RELEASE_UPGRADE_STOPPED);
	assert_string_equal(fix_of("VERSION_MIXED"), RELEASE_UPGRADE_STOPPED);
}

static void
a_host_that_was_left_on_an_old_release_is_restarted_alone(void **state)
{
	for (unsigned i = 0; i < HOSTS; i++)
		s.host_facts[i].release = TEXT(i == 7 ? "0.8.0" : RELEASE_PREVIOUS);
	assert_string_equal(fix_of("SERVER_UNSUPPORTED"), RELEASE_UPGRADE_RESTARTED);
	assert_string_equal(fix_of("VERSION_MIXED"), RELEASE_UPGRADE_RESTARTED);
}

static void
a_host_that_lost_its_ramdisk_in_maintenance_is_replaced_before_the_exit(void **state)
{
	Admin__Reservation *r = reserve(7, "14-15");

	lose_storage(7);
	s.ranks[14].state = s.ranks[15].state = TEXT("stopped");
	assert_non_null(strstr(fix_of("ENGINE_WITHOUT_RANK"), "maintenance exit --force"));
	assert_false(advises("format --replace"));
	r->degrade = true;
	exclude_last_host();
	assert_non_null(strstr(fix_of("ENGINE_WITHOUT_RANK"),
			       "dmg storage format --replace -l node7:10001 --wait; dmg system "
			       "maintenance exit node7:10001"));
	assert_false(advises("system exclude"));
	r->degrade = false;
	r->phase   = ADMIN__RESERVATION__PHASE__DRAINED;
	assert_non_null(strstr(fix_of("ENGINE_WITHOUT_RANK"), "format --replace"));
}

static void
a_rank_that_is_being_replaced_is_not_formatted_as_new(void **state)
{
	lose_storage(2);
	s.ranks[4].state = s.ranks[5].state = TEXT("adminexcluded");
	assert_non_null(strstr(fix_of("RANK_ADMIN_EXCLUDED"), "Replace a rank"));
	assert_non_null(strstr(fix_of("ENGINE_WITHOUT_RANK"), "Replace a rank"));
}

static void
the_old_rank_of_a_formatted_engine_is_retired_for_good(void **state)
{
	s.ranks[14].state  = TEXT("excluded");
	s.engines[14].rank = 15;
	assert_non_null(strstr(fix_of("RANK_NOT_JOINED"), "dmg system exclude --ranks 14"));
	assert_false(advises("--replace"));
	assert_false(advises("system start"));
	assert_int_equal(progress_of("14", HEALTH_GOAL_WHOLE,
				     "rank 14 does not run, and its host no longer has it"),
			 HEALTH_BLOCKED);
	s.ranks[14].state      = TEXT("adminexcluded");
	s.status.enabled_ranks = TEXT("6-13,15");
	assert_string_equal(problems(), "");
}

static void
an_overdue_host_is_booted_and_needs_no_exit(void **state)
{
	reserve(7, "14-15")->state = ADMIN__RESERVATION__STATE__OVERDUE;
	stop_host(7);
	s.status.rd_fac = 0;
	assert_non_null(strstr(fix_of("POOL_UNAVAILABLE"), "dmg system start"));
	assert_false(advises("maintenance exit"));
}

static void
nobody_waits_for_a_rebuild_that_only_a_command_starts(void **state)
{
	exclude_last_host();
	s.status.rebuild  = HEALTH__POOL_STATUS__REBUILD__BUSY;
	s.status.degraded = s.status.has_unrebuilt_ranks = s.status.delays_rebuild = true;
	s.status.unrebuilt_ranks                                                   = TEXT("14-15");
	assert_string_equal(
	    fix_of("POOL_REBUILDING"),
	    "dmg pool set-prop tank 'self_heal:exclude;rebuild'; dmg pool rebuild start tank");
	assert_int_equal(progress_of("14", HEALTH_GOAL_WHOLE,
				     "pool tank has a rebuild that its self_heal delays"),
			 HEALTH_BLOCKED);
	assert_string_equal(drain_reasons(HOST(7), true), "STOP_POOL_DRAIN");
	s.status.delays_rebuild = false;
	assert_non_null(strstr(fix_of("POOL_REBUILDING"), "0 objects"));
	assert_non_null(strstr(fix_of("POOL_REBUILDING"), "dmg pool rebuild start tank"));
}

static void
a_hold_waits_for_a_reintegration(void **state)
{
	s.status.rebuild = HEALTH__POOL_STATUS__REBUILD__BUSY;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_HOLD), "STOP_POOL_REBUILDING(f)");
	assert_null(strstr(report.problems.v[0].fix, "--allow-unavailable"));
	assert_non_null(strstr(report.problems.v[0].summary, "may be only a cleanup"));
	assert_string_equal(verdict(HOST(20), HEALTH_FOR_HOLD), "");
	s.status.rd_fac = 0;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_HOLD),
			    "STOP_POOL_REBUILDING(f) STOP_POOL_REDUNDANCY(u)");
	assert_non_null(strstr(report.problems.v[1].summary, "1 fault domain would"));

	s.status.rebuild = HEALTH__POOL_STATUS__REBUILD__STOPPED;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_HOLD), "STOP_POOL_REDUNDANCY(u)");
	assert_null(strstr(report.problems.v[0].fix, "wait for the rebuild"));
}

static void
a_missing_pool_is_not_given_up_while_a_rank_is_away(void **state)
{
	s.pool.missing = true;
	assert_true(advises("outdated-*"));
	assert_true(advises("dmg pool destroy"));
	kill_host(20);
	assert_false(advises("dmg pool destroy"));
	s.ranks[40].state = s.ranks[41].state = TEXT("adminexcluded");
	assert_true(advises("dmg pool destroy"));
}

static void
running_engines_that_are_no_members_are_reported(void **state)
{
	s.facts.system_id = s.host_facts[39].system_id = 1;
	s.host_facts[39].control_address               = s.addresses[39];
	list_unknown_host(39);
	assert_string_equal(problems(), ""); /* a second name of a member's host */
	s.facts.n_hosts--;
	s.facts.n_ranks -= 2;
	assert_string_equal(problems(), "RANK_UNLISTED");
	assert_string_equal(report.problems.v[0].ranks, "78-79");
	s.engines[78].rank  = 76; /* a new host has got its rank */
	s.engines[79].state = HEALTH__ENGINE__STATE__STOPPED;
	assert_string_equal(problems(), "RANK_UNLISTED");
	s.engines[78].state = HEALTH__ENGINE__STATE__STOPPED;
	assert_string_equal(problems(), "");
}

static void
a_label_that_is_not_the_pools_own_is_an_error(void **state)
{
	s.status.label = TEXT("tank");
	assert_string_equal(problems(), "");
	s.status.label = TEXT("retired");
	assert_string_equal(problems(), "POOL_LABEL_MISMATCH");
	assert_int_equal(report.status, HEALTH_ERROR);
	s.pool.is_locked = true; /* a rename runs */
	assert_string_equal(problems(), "");
}

static void
a_waiting_pool_names_each_step_that_gives_its_ranks_up(void **state)
{
	stop_host(6);
	stop_host(7);
	s.pool.policy_overridden = s.status.self_heal_off = true;
	assert_non_null(strstr(fix_of("RANK_AWAITED"), "dmg system exclude --ranks 12-15"));
	for (size_t rank = 12; rank <= 15; rank++)
		s.ranks[rank].state = TEXT("adminexcluded");
	s.pool.policy_overridden = s.status.self_heal_off = false;
	assert_non_null(strstr(fix_of("POOL_UNAVAILABLE"),
			       "data of tank: dmg pool exclude UUID --force --ranks 12-15"));
}

static void
fixes_name_their_hosts(void **state)
{
	reserve(7, "14-15");
	stop_host(7);
	kill_host(2);
	assert_true(advises("dmg system replica remove node2:10001"));
	assert_string_equal(last_fix(), "afterwards: dmg system maintenance exit node7:10001");
	assert_false(advises("HOST"));
}

static void
cast_doubt(unsigned kind)
{
	if (kind == 0) {
		s.databases[0].conflict = TEXT("two sides");
	} else if (kind == 1) {
		s.databases[0].is_leader = false;
	} else if (kind == 2) {
		kill_host(1);
		kill_host(2);
	} else {
		s.facts.system_id          = 1;
		s.host_facts[39].system_id = kind == 3 ? 1 : 2;
		s.facts.n_hosts--;
		s.facts.n_ranks -= 2;
		list_unknown_host(39);
	}
}

/* Returns the command that health advises for the damage. */
static const char *
damage(unsigned kind)
{
	switch (kind) {
	case 0:
		lose_storage(20);
		return "storage format";
	case 1:
		s.pool.missing = true;
		return "pool destroy";
	case 2:
		s.pool.state = TEXT("Creating");
		return "pool destroy";
	case 3:
		exclude_last_host();
		return "pool reintegrate";
	case 4:
		configure_replicas(10, 0, 1);
		return "set mgmt_svc_replicas";
	case 5:
		s.status.n_tiers               = 0;
		s.pool.ranks_without_directory = TEXT("14");
		return "delete the directory";
	case 6:
		s.databases[2].state = HEALTH__DATABASE__STATE__NO_REPLICA;
		return "replica remove";
	default:
		s.facts.system_id          = 1;
		s.host_facts[20].system_id = 2;
		return "system exclude";
	}
}

static void
any_doubt_about_the_database_withholds_all_risky_advice(void **state)
{
	for (unsigned i = 0; i < 8 * 5; i++) {
		const char *command;

		(void)setup(state);
		command = damage(i / 5);
		assert_true(advises(command));
		cast_doubt(i % 5);
		assert_false(advises(command));
		assert_false(advises("systemctl restart"));
	}
}

static bool
next_step_has(enum health_destination goal, const char *step)
{
	(void)problems();
	return report.next_steps[goal].advice != NULL &&
	       strstr(report.next_steps[goal].advice, step) != NULL;
}

static void
no_start_is_advised_without_a_quorum(void **state)
{
	s.ranks[40].state   = TEXT("stopped");
	s.engines[40].state = HEALTH__ENGINE__STATE__STOPPED;
	assert_true(advises("dmg system start"));
	assert_string_equal(report.problems.v[0].advice, "start-ranks\tnode20:10001\t40\t\n");
	assert_null(report.next_steps[HEALTH_TO_BLANK].text);
	kill_host(1);
	kill_host(2);
	assert_false(advises("dmg system start"));
}

static void
the_way_to_a_blank_system_begins_with_the_silent_replicas(void **state)
{
	configure_replicas(0, 0, 3);
	kill_host(1);
	kill_host(2);
	assert_true(next_step_has(HEALTH_TO_RUNNING, "start-server"));
	assert_true(next_step_has(HEALTH_TO_RUNNING, "recover-database"));
	assert_true(next_step_has(HEALTH_TO_BLANK, "unlist-replica\tnode1:10001,node2:10001\t"));
	assert_false(next_step_has(HEALTH_TO_BLANK, "force-format"));
	configure_replicas(0, 0, 1);
	assert_true(next_step_has(HEALTH_TO_BLANK, "force-format"));
	/* The survivor still answers queries, so the format takes it for a running system. */
	assert_true(next_step_has(HEALTH_TO_BLANK, "restart-server\tnode0:10001\t"));
}

static void
a_copy_that_is_not_open_can_be_recovered(void **state)
{
	read_no_database(3);
	for (size_t i = 0; i < 3; i++)
		s.databases[i] = (Health__Database){.state = HEALTH__DATABASE__STATE__FAILED,
						    .cause = TEXT("moved")};
	assert_true(next_step_has(HEALTH_TO_RUNNING, "recover-database"));
	assert_true(next_step_has(HEALTH_TO_RUNNING, "rebuild-database"));
	kill_host(2); /* it may have a later copy */
	assert_false(advises("daos_server ms"));
}

/* A format has started system 1 on the only replica. Host 39 is still part of system 2. */
static void
format_the_only_replica(void)
{
	s.facts.n_hosts   = 1;
	s.facts.n_ranks   = 2;
	s.facts.n_pools   = 0;
	s.facts.system_id = s.host_facts[0].system_id = 1;
	s.host_facts[39].system_id                    = 2;
	configure_replicas(39, 0, 1);
	list_unknown_host(39);
}

static void
assert_both_ways_for_host_39(void)
{
	assert_true(next_step_has(HEALTH_TO_RUNNING, "restore-database"));
	assert_true(next_step_has(HEALTH_TO_RUNNING, "rebuild-database"));
	assert_false(next_step_has(HEALTH_TO_RUNNING, "format"));
	assert_true(next_step_has(HEALTH_TO_BLANK, "force-format\tnode39:10001\t"));
	assert_true(advises("ms rebuild -l node39:10001"));
	assert_false(advises("correct hostlist"));
}

static void
hosts_whose_replicas_were_formatted_have_both_ways(void **state)
{
	format_the_only_replica();
	assert_both_ways_for_host_39();

	/* After a restart, the leader lists the host for its refused join. */
	s.facts.n_unknown_hosts = 0;
	s.host_list[1]          = &s.hosts[39];
	s.facts.n_hosts         = 2;
	s.engines[78].state     = HEALTH__ENGINE__STATE__FAILED;
	s.engines[78].refused   = true;
	assert_both_ways_for_host_39();
	assert_false(advises("Restart a server"));
}

static void
no_restore_is_advised_over_pools_or_beside_another_copy(void **state)
{
	format_the_only_replica();
	configure_replicas(39, 0, 3);
	assert_true(advises("start the other hosts"));
	assert_false(advises("daos_server ms") || advises("correct hostlist") ||
		     advises("--force"));

	configure_replicas(39, 0, 1);
	s.facts.n_pools = 1;
	assert_true(advises("format --force -l node39:10001"));
	assert_false(advises("daos_server ms") || advises("correct hostlist"));

	configure_replicas(39, 30, 1);
	assert_true(advises("correct hostlist"));
}

static void
no_boot_is_advised_for_a_rank_that_no_engine_has(void **state)
{
	Admin__Reservation wait = ADMIN__RESERVATION__INIT, *list[] = {&wait};

	wait.kind              = ADMIN__RESERVATION__KIND__POWER_ON;
	wait.state             = ADMIN__RESERVATION__STATE__RESERVED;
	wait.ranks             = TEXT("40");
	wait.end_ms            = 1;
	s.facts.reservations   = list;
	s.facts.n_reservations = 1;
	s.ranks[40].state      = TEXT("excluded");
	s.engines[40].state    = HEALTH__ENGINE__STATE__STOPPED;
	assert_string_equal(problems(), "POWER_ON_WAIT RANK_NOT_JOINED");

	s.engines[40].rank = 400;
	assert_string_equal(problems(), "RANK_NOT_JOINED");
	assert_true(advises("dmg system exclude --ranks 40"));

	wait.state = ADMIN__RESERVATION__STATE__OVERDUE;
	assert_true(advises("which loses that data"));
	assert_false(advises("boot the hosts") || advises("dmg system start"));
}

static void
a_pool_can_give_up_a_rank_that_is_no_member(void **state)
{
	s.status.enabled_ranks = TEXT("[6-15,100]");
	assert_true(advises("of tank that only they had: dmg pool exclude UUID --ranks 100"));
	assert_string_equal(report.problems.v[0].advice,
			    "start-server\t?\t100\ttank\nexclude-ranks\t\t100\ttank\n");

	kill_host(7); /* it may hold the other copies */
	assert_false(advises("dmg pool exclude"));

	(void)setup(state);
	s.status.single_copy    = true;
	s.status.disabled_ranks = s.status.unavailable_ranks = TEXT("100");
	s.status.disabled_targets                            = 4;
	assert_true(advises("move the remaining values"));
	assert_false(advises("dmg pool exclude") || advises("reintegrate"));
}

static void
a_pool_that_no_engine_has_started_is_an_error(void **state)
{
	int32_t errors[] = {-DER_CSUM, -9999};

	s.pool.status            = NULL;
	s.pool.ranks_not_started = TEXT("6-15");
	s.pool.start_errors      = errors;
	s.pool.n_start_errors    = 2;
	assert_string_equal(problems(), "POOL_UNAVAILABLE");
	assert_string_equal(report.problems.v[0].ranks, "6-15");
	assert_non_null(strstr(report.problems.v[0].summary, "DER_CSUM"));
	assert_non_null(strstr(report.problems.v[0].summary, "-9999"));
	assert_true(advises("docs/engine-faults.md"));
	assert_true(advises("daos_server reexec"));
	s.pool.not_asked = true;
	assert_string_equal(problems(), "POOL_UNAVAILABLE");
	/* One replica, or a rank that the pool may have excluded, does not account for a silence. */
	s.pool.ranks_not_started = TEXT("6");
	assert_string_equal(problems(), "POOL_UNCHECKED");
	s.pool.not_asked         = false;
	s.pool.ranks_not_started = TEXT("7");
	assert_string_equal(problems(), "POOL_UNCHECKED");
	s.pool.status    = &s.status;
	s.status.n_tiers = 0;
	assert_non_null(strstr(summary_of("POOL_SHARD_MISSING"), "DER_CSUM"));
}

static void
the_answer_of_an_engine_shows_a_failed_start_too(void **state)
{
	Health__EngineVersion embedded = HEALTH__ENGINE_VERSION__INIT;

	s.pool.status = NULL;
	s.pool.error  = TEXT("DER_NO_SERVICE");
	assert_string_equal(problems(), "POOL_UNAVAILABLE");
	assert_string_equal(report.problems.v[0].ranks, "6,8,10");
	embedded.text        = TEXT("embedded");
	s.engines[6].version = &embedded;
	assert_string_equal(problems(), "POOL_UNCHECKED");
}

static void
an_upgrade_in_progress_closes_the_pool_and_forbids_a_stop(void **state)
{
	s.status.upgrade  = HEALTH__POOL_STATUS__UPGRADE__IN_PROGRESS;
	s.status.rebuild  = HEALTH__POOL_STATUS__REBUILD__BUSY;
	s.tier.free_bytes = 0;
	assert_string_equal(problems(), "POOL_UNAVAILABLE");
	assert_non_null(strstr(report.problems.v[0].summary, "upgrade is in progress"));
	assert_string_equal(reasons(HOST(7)), "STOP_POOL_REBUILDING");
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_HOLD), "STOP_POOL_REBUILDING(f)");
	assert_string_equal(reasons(HOST(30)), "");
	s.tier.free_bytes = 1000;
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_DRAIN), "STOP_POOL_REBUILDING(-)");
}

static void
a_failed_upgrade_gets_no_advice_that_needs_a_client(void **state)
{
	s.status.upgrade       = HEALTH__POOL_STATUS__UPGRADE__UPGRADE_FAILED;
	s.status.rebuild       = HEALTH__POOL_STATUS__REBUILD__FAILED;
	s.status.rebuild_error = -DER_NOSPACE;
	assert_string_equal(problems(), "POOL_UNAVAILABLE");
	assert_non_null(strstr(report.problems.v[0].summary, "DER_NOSPACE"));
	assert_false(advises("rebuild start"));
	/* That error has reduced no redundancy, and stays until a restart. */
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_HOLD), "");
	assert_int_equal(progress_of("14", HEALTH_GOAL_WHOLE, ""), HEALTH_REACHED);
	s.status.rebuild_keeps_failing = true;
	s.tier.free_bytes              = 0;
	assert_string_equal(problems(), "POOL_UNAVAILABLE POOL_FULL");
	assert_false(advises("delete data, or"));
	exclude_last_host();
	s.status.degraded = true;
	assert_string_not_equal(summary_of("POOL_REBUILD_FAILED"), "");
	assert_false(advises("destroying a container"));
}

static void
a_failed_upgrade_is_reported_after_a_restart(void **state)
{
	s.status.layout        = 3;
	s.status.newest_layout = 4;
	s.status.upgrade       = HEALTH__POOL_STATUS__UPGRADE__UPGRADE_FAILED;
	assert_string_equal(problems(), "POOL_UNAVAILABLE");
	assert_int_equal(report.notes[HEALTH_NOTE_OLD_LAYOUT].pools.n, 0);
	assert_string_equal(verdict(HOST(7), HEALTH_FOR_HOLD), "");
}

static void
an_old_layout_is_a_note_and_no_problem(void **state)
{
	/* On DAOS 2.6, layout 3 is the newest. */
	s.status.layout = s.status.newest_layout = 3;
	assert_string_equal(problems(), "");
	assert_int_equal(report.notes[HEALTH_NOTE_OLD_LAYOUT].pools.n, 0);
	s.status.newest_layout = 4;
	s.status.upgrade       = HEALTH__POOL_STATUS__UPGRADE__COMPLETED; /* that to layout 3 */
	assert_string_equal(problems(), "");
	assert_string_equal(report.notes[HEALTH_NOTE_OLD_LAYOUT].pools.v[0], "tank");
	s.status.layout = 2;
	assert_string_equal(problems(), "");
	assert_int_equal(report.notes[HEALTH_NOTE_OLD_LAYOUT].pools.n, 0);
	assert_int_equal(report.notes[HEALTH_NOTE_TOO_OLD_LAYOUT].pools.n, 1);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, free_report)

static void
a_live_rank_behind_a_silent_server_degrades_no_pool(void **state)
{
	kill_host(4);
	s.hosts[4].failure = HEALTH__HOST__FAILURE__TIMED_OUT;
	assert_string_equal(problems(), "SERVER_UNREACHABLE RANK_UNRESPONSIVE");
	s.status.dead_ranks = TEXT("9");
	assert_string_equal(problems(), "SERVER_UNREACHABLE RANK_UNRESPONSIVE POOL_DEGRADED");
	assert_string_equal(report.problems.v[2].ranks, "9");
}

static void
awaited_ranks_get_the_step_that_fits_their_hosts(void **state)
{
	s.pool.policy_overridden = s.status.self_heal_off = true;
	for (size_t rank = 12; rank <= 15; rank++)
		s.ranks[rank].state = TEXT("excluded");
	assert_non_null(strstr(fix_of("RANK_AWAITED"), "check the fabric"));
	assert_non_null(strstr(fix_of("POOL_UNAVAILABLE"), "check the fabric"));
	assert_false(advises("boot the hosts") || advises("once their servers run"));

	for (size_t rank = 12; rank <= 15; rank++)
		s.engines[rank].state = HEALTH__ENGINE__STATE__STOPPED;
	assert_non_null(strstr(fix_of("RANK_AWAITED"), "dmg system start --ranks 12-15"));
	assert_false(advises("boot the hosts") || advises("once their servers run"));

	kill_host(6);
	kill_host(7);
	assert_true(str_starts(fix_of("RANK_AWAITED"), "boot the hosts"));

	s.hosts[6].contact = s.hosts[7].contact = HEALTH__HOST__CONTACT__UNCHECKED;
	assert_true(str_starts(fix_of("RANK_AWAITED"), "boot the hosts if they are off"));
}

static void
the_wait_for_late_hosts_names_its_end_and_how_to_end_it(void **state)
{
	Admin__Reservation *wait = reserve(7, "14-15");

	wait->kind  = ADMIN__RESERVATION__KIND__POWER_ON;
	wait->state = ADMIN__RESERVATION__STATE__RESERVED;
	stop_host(7);
	assert_non_null(strstr(summary_of("POWER_ON_WAIT"), "until 2027-01-15T08:00:00Z"));
	assert_non_null(strstr(fix_of("POWER_ON_WAIT"), "dmg system exclude --ranks 14-15"));
	s.pool.status = NULL;
	assert_non_null(strstr(fix_of("POWER_ON_WAIT"), "dmg system exclude --ranks 14-15"));

	s.pool.status   = &s.status;
	s.status.rd_fac = 0;
	assert_non_null(strstr(fix_of("POWER_ON_WAIT"), "let the wait run out"));
	assert_false(advises("system exclude"));
}

static void
a_hold_does_not_hide_an_earlier_exclusion(void **state)
{
	exclude_last_host();
	s.status.single_copy = s.status.degraded = true;
	s.status.unavailable_ranks               = TEXT("14-15");
	reserve(7, "14-15");
	assert_non_null(
	    strstr(fix_of("POOL_UNAVAILABLE"), "dmg pool reintegrate tank --ranks 14-15"));
	assert_int_equal(report.status, HEALTH_ERROR);

	s.facts.n_reservations = 0;
	assert_int_equal(
	    progress_of("14-15", HEALTH_GOAL_WHOLE,
			"pool tank has excluded rank 14; once the rank is joined, take "
			"it back: dmg pool reintegrate tank --ranks 14"),
	    HEALTH_BLOCKED);
}

static void
an_erased_system_names_the_undo_before_the_format(void **state)
{
	read_no_database(3);
	for (size_t i = 0; i < 6; i++) {
		s.databases[i / 2].state = HEALTH__DATABASE__STATE__EMPTY;
		s.engines[i].rank        = DAOS_RANK_NIL;
		s.engines[i].erased      = true;
	}
	assert_true(str_starts(fix_of("SYSTEM_UNFORMATTED"), "to undo the erase"));
	assert_true(advises("destroys all pools: dmg storage format"));
	assert_non_null(strstr(report.problems.v[0].advice, "format-system"));
}

static void
self_heal_is_turned_on_only_when_no_host_is_late(void **state)
{
	s.facts.self_heal = TEXT("none");
	assert_true(str_starts(fix_of("SELF_HEAL_DISABLED"), "unless hosts are about to go down"));
	s.status.enabled_ranks = TEXT("[6-15,100]"); /* a rebuilt database does not know it yet */
	assert_true(str_starts(fix_of("SELF_HEAL_DISABLED"), "first bring back every host"));
}

static void
a_label_is_one_operand_of_its_commands(void **state)
{
	s.status.rebuild = HEALTH__POOL_STATUS__REBUILD__STOPPED;
	s.pool.label     = TEXT("tank.");
	assert_string_equal(fix_of("POOL_REBUILDING"), "dmg pool rebuild start 'tank.'");
	s.pool.label = TEXT("-a");
	assert_string_equal(fix_of("POOL_REBUILDING"), "dmg pool rebuild start -- -a");
}

static void
only_excluded_ranks_are_to_be_reintegrated(void **state)
{
	s.status.single_copy       = true;
	s.status.unavailable_ranks = TEXT("14-15");
	stop_host(7);
	assert_false(advises("reintegrate"));
	exclude_last_host();
	assert_non_null(
	    strstr(fix_of("POOL_UNAVAILABLE"), "dmg pool reintegrate tank --ranks 14-15"));
}

static void
excluded_ranks_that_run_need_no_start(void **state)
{
	exclude_last_host();
	assert_true(advises("Otherwise: dmg pool reintegrate tank --ranks 14-15"));

	s.status.single_copy       = true;
	s.status.unavailable_ranks = TEXT("14-15");
	assert_string_equal(fix_of("POOL_UNAVAILABLE"),
			    "the ranks run, but the pool has excluded them: "
			    "dmg pool reintegrate tank --ranks 14-15");

	s.status.unavailable_ranks = TEXT("13-15"); /* rank 13 is still in the pool */
	assert_true(advises("missing device"));

	s.status.unavailable_ranks = TEXT("14-15");
	stop_host(7);
	assert_true(advises("start the ranks") && advises("once the ranks are joined"));
}

static void
a_failed_extension_is_to_be_repeated_while_its_ranks_are_members(void **state)
{
	Health__FaultyDevice drive = HEALTH__FAULTY_DEVICE__INIT, *drives = &drive;

	s.status.new_ranks = TEXT("[78-79]");
	assert_string_equal(problems(), "POOL_EXTENSION_FAILED");
	assert_string_equal(fix_of("POOL_EXTENSION_FAILED"),
			    "repeat the extension: dmg pool extend tank --ranks 78-79");
	s.status.rebuild_error = -DER_NOSPACE;
	assert_non_null(strstr(summary_of("POOL_EXTENSION_FAILED"), "DER_NOSPACE"));

	drive.rank                        = 79;
	drive.kind                        = HEALTH__FAULTY_DEVICE__KIND__NVME;
	s.host_facts[39].faulty_devices   = &drives;
	s.host_facts[39].n_faulty_devices = 1;
	assert_true(advises("replace the faulty drive"));
	assert_false(advises("pool extend tank --ranks 78-79"));

	stop_host(39);
	assert_string_equal(problems(), "SERVER_UNREACHABLE RANK_NOT_JOINED POOL_EXTENSION_FAILED");
	assert_false(advises("pool extend") || advises("reintegrate"));
	assert_string_equal(drain_reasons(HOST(7), false), "");

	s.facts.n_hosts--;
	s.facts.n_ranks -= 2;
	assert_string_equal(problems(), "");
}

/* ---- the views ---- */

/* The conditions of the first pool and of a rank: "Held maintenance". */
static const char *
conditions_of(uint32_t rank)
{
	_cleanup_(health_conditions_fini) struct health_conditions found = {0};
	static char                                                text[64];

	(void)problems();
	assert_int_equal(health_find_conditions(&s.facts, &report, &found), 0);
	(void)snprintf(text, sizeof(text), "%s %s", health_condition_name(found.pools[0]),
		       found.ranks[rank]);
	return text;
}

static size_t
count_causes(void)
{
	size_t n = 0;

	(void)problems();
	vec_foreach (&report.problems, p)
		n += p->cause == HEALTH_NO_PROBLEM;
	return n;
}

static void
a_pool_is_held_also_if_it_would_tolerate_the_loss(void **state)
{
	for (unsigned host = 5; host <= 6; host++) { /* with and without a service rank */
		(void)setup(state);
		reserve(host, host == 5 ? "10-11" : "12-13");
		assert_string_equal(conditions_of(2 * host), "Ready maintenance");
		stop_host(host);
		s.pool.policy_overridden = true;
		for (int answers = 1; answers >= 0; answers--) { /* a new client locks the pool */
			s.pool.status = answers ? &s.status : NULL;
			assert_string_equal(
			    problems(),
			    "HOST_MAINTENANCE SERVER_UNREACHABLE RANK_NOT_JOINED POOL_HELD");
			assert_int_equal(count_causes(), 1);
			assert_string_equal(conditions_of(2 * host), "Held maintenance");
		}
	}
	s.pool.policy_overridden = false; /* nothing says that it has the ranks */
	assert_string_equal(conditions_of(12), "Unchecked maintenance");
}

static void
a_hold_hides_no_failure(void **state)
{
	reserve(6, "12-13");
	stop_host(6);
	stop_host(7);
	assert_string_equal(conditions_of(14), "Unavailable stopped");
	assert_null(strstr(problems(), "POOL_HELD"));
	s.status.rd_fac = 2;
	assert_non_null(strstr(problems(), "POOL_HELD POOL_DEGRADED"));
	assert_string_equal(conditions_of(14), "Held stopped");

	add_host(6);
	s.ranks[12].state   = TEXT("errored");
	s.engines[12].state = HEALTH__ENGINE__STATE__FAILED;
	assert_string_equal(conditions_of(12), "Held errored");
}

static void
conditions_follow_a_dead_host(void **state)
{
	assert_string_equal(conditions_of(14), "Ready joined");
	kill_host(7);
	s.hosts[7].failure = HEALTH__HOST__FAILURE__TIMED_OUT;
	s.status.n_tiers   = 0;
	assert_string_equal(conditions_of(14), "Unchecked unresponsive");
	s.status.dead_ranks = TEXT("14-15");
	assert_string_equal(conditions_of(14), "Degraded unresponsive");
	exclude_last_host();
	s.ranks[14].state = s.ranks[15].state = TEXT("excluded");
	assert_string_equal(conditions_of(14), "TargetsExcluded excluded");
	stop_host(6);
	assert_string_equal(conditions_of(12), "Degraded stopped");
	s.pool.state = TEXT("Destroying");
	assert_string_equal(conditions_of(0), "Destroying joined");
}

static void
the_rebuild_of_a_drain_is_a_result_of_the_maintenance(void **state)
{
	Admin__Reservation *r = reserve(7, "14-15");

	s.status.rebuild = HEALTH__POOL_STATUS__REBUILD__BUSY;
	assert_int_equal(count_causes(), 2);
	r->phase = ADMIN__RESERVATION__PHASE__DRAINING;
	r->state = ADMIN__RESERVATION__STATE__DRAINING_POOLS;
	assert_string_equal(problems(), "HOST_MAINTENANCE POOL_REBUILDING");
	assert_int_equal(count_causes(), 1);
	s.status.rebuild_error = -1;
	assert_int_equal(count_causes(), 2);
}

#define POOLS 3

static Health__Pool       pools[POOLS], *pool_list[POOLS];
static Health__PoolStatus statuses[POOLS];

/* Each has excluded ranks 14 and 15, which run. */
static void
return_host_to_three_pools(void)
{
	static const char *const labels[POOLS] = {"a", "b", "c"};

	s.status.containers = 1;
	exclude_last_host();
	for (size_t i = 0; i < POOLS; i++) {
		pools[i]        = s.pool;
		statuses[i]     = s.status;
		pools[i].status = &statuses[i];
		pools[i].label = pools[i].uuid = TEXT(labels[i]);
		pool_list[i]                   = &pools[i];
	}
	s.facts.pools   = pool_list;
	s.facts.n_pools = POOLS;
}

static void
a_returned_host_gets_one_command(void **state)
{
	return_host_to_three_pools();
	assert_true(advises("in each pool that lacks the ranks, check each container"));
	assert_true(advises("on a client: daos_inspect containers. If one is closed"));
	assert_true(advises("Otherwise: dmg system reintegrate --ranks 14-15"));
	assert_false(advises("pool reintegrate a") || advises("pool reintegrate b"));
	assert_true(advises("dmg pool reintegrate POOL --keep-data"));

	statuses[0].disabled_ranks = TEXT("[14]");
	(void)problems();
	assert_string_equal(report.problems.v[0].fix, report.problems.v[2].fix);

	statuses[1].disabled_ranks = TEXT("[12-15]"); /* another host is still away */
	statuses[1].enabled_ranks  = TEXT("[6-11]");
	statuses[0].enabled_ranks = statuses[2].enabled_ranks = TEXT("[6-11]");
	stop_host(6);
	assert_true(advises("dmg system reintegrate --ranks 14-15"));
	assert_true(advises("once the ranks are joined: dmg pool reintegrate b --ranks 12-13"));

	for (size_t i = 0; i < POOLS; i++)
		statuses[i].single_copy = true;
	assert_true(advises("have excluded them: dmg system reintegrate --ranks 14-15"));
}

static void
a_removed_rank_is_not_to_be_reintegrated(void **state)
{
	exclude_last_host();
	s.status.single_copy         = true;
	s.status.degraded            = true;
	s.status.has_unrebuilt_ranks = false;
	s.status.disabled_ranks      = TEXT("[14-15,999]");
	assert_true(advises("these ranks are not members"));
	assert_true(advises("--ranks 14-15"));
	assert_false(advises("reintegrate tank --ranks 999") || advises("--ranks 14-15,999"));
}

static void
assert_single_commands(void)
{
	assert_false(advises("system reintegrate"));
	assert_true(advises("dmg pool reintegrate a --ranks 14-15"));
	return_host_to_three_pools();
	assert_true(advises("system reintegrate"));
}

static void
one_command_is_not_advised_if_any_pool_must_do_without_the_ranks(void **state)
{
	Health__PoolHistory history = HEALTH__POOL_HISTORY__INIT;
	Health__PoolFailure failure = HEALTH__POOL_FAILURE__INIT;

	return_host_to_three_pools();
	pools[2].status = NULL;
	assert_single_commands();

	history.drained_ranks = TEXT("15");
	pools[2].history      = &history;
	assert_single_commands();

	history.drained_ranks = TEXT("");
	history.exceeded      = &failure; /* they have its last copies */
	failure.ranks         = TEXT("14-15");
	pools[2].history      = &history;
	assert_single_commands();

	statuses[2].has_leader = true; /* the engine is uncorrected */
	statuses[2].leader     = 14;
	assert_single_commands();
}

static void
one_command_is_not_advised_for_a_muted_pool(void **state)
{
	Health__Mute mute = HEALTH__MUTE__INIT, *list = &mute;

	return_host_to_three_pools();
	assert_true(advises("system reintegrate"));
	mute.check      = TEXT("POOL_DEGRADED");
	mute.ranks      = TEXT("14-15");
	mute.pool_id    = TEXT("c");
	mute.variant    = report.items.v[2].variant;
	mute.until_ms   = s.facts.time_ms + 1;
	s.facts.mutes   = &list;
	s.facts.n_mutes = 1;
	assert_false(advises("system reintegrate"));
}

static void
one_command_and_the_conditions_survive_a_lack_of_memory(void **state)
{
	long n = 0;

	if (!alloc_fault_works())
		skip();
	return_host_to_three_pools();
	do {
		struct health_conditions found = {0};
		int                      r;

		alloc_fault_begin(++n);
		r = health_evaluate(&s.facts, &report)
			?: health_find_conditions(&s.facts, &report, &found);
		assert_true(r == -ENOMEM || (r == 0 && strstr(report.problems.v[0].fix,
							      "system reintegrate") != NULL));
		health_conditions_fini(&found);
		health_report_fini(&report);
		assert_int_equal(alloc_fault_end(), 0);
	} while (alloc_fault_happened());
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(equal_problems_are_folded),
	    CASE(many_different_problems_are_limited_and_no_host_is_dropped),
	    CASE(missing_facts_are_problems),
	    CASE(ranks_that_cannot_be_asked_are_not_called_stopped),
	    CASE(a_stopped_system_is_one_problem_unless_a_rank_needs_more),
	    CASE(a_retired_host_may_be_away),
	    CASE(a_follower_gets_time_to_catch_up),
	    CASE(only_an_abandoned_operation_is_a_problem),
	    CASE(nobody_is_told_to_wait_for_a_creation_whose_ranks_all_run),
	    CASE(a_new_pool_counts_only_for_its_ranks_and_only_in_the_last_check),
	    CASE(a_reserved_host_counts_as_down_while_it_runs),
	    CASE(a_hold_is_no_error_unless_data_is_at_risk),
	    CASE(a_system_whose_ranks_are_all_held_is_not_called_stopped),
	    CASE(a_drain_needs_domains_space_and_its_data),
	    CASE(a_drain_counts_the_fullest_target_and_the_reserves),
	    CASE(each_purpose_has_its_own_reasons),
	    CASE(a_degraded_stop_needs_a_whole_pool_that_excludes),
	    CASE(a_repeated_stop_passes),
	    CASE(a_held_host_is_degraded_only_if_the_pool_tolerates_it),
	    CASE(a_silent_host_may_have_a_ramdisk),
	    CASE(state_in_memory_is_a_warning_and_never_a_reason),
	    CASE(a_replica_without_lasting_backups_is_a_warning),
	    CASE(a_held_ramdisk_is_a_condition_of_a_stop),
	    CASE(a_stopped_ramdisk_is_a_condition_of_a_stop),
	    CASE(a_drain_needs_its_server),
	    CASE(a_ramdisk_is_a_reason_where_no_other_copy_suffices),
	    CASE(a_rank_that_fails_during_its_drain_is_an_error),
	    CASE(a_drain_needs_pools_that_evict),
	    CASE(a_host_with_an_unlisted_pool_is_not_given_up),
	    CASE(a_held_pool_does_not_concern_other_hosts),
	    CASE(no_space_query_is_advised_while_a_rank_is_down),
	    CASE(a_rank_without_its_shard_counts_as_down),
	    CASE(a_service_replica_that_does_not_exist_counts_as_down),
	    CASE(the_last_copies_are_not_reintegrated),
	    CASE(a_second_failure_during_a_rebuild_closes_nothing),
	    CASE(closed_containers_are_reopened_before_any_reintegration),
	    CASE(only_a_reintegration_beyond_the_redundancy_is_questioned),
	    CASE(a_reintegration_is_in_doubt_until_the_exclusion_is_acknowledged),
	    CASE(a_pool_without_redundancy_may_wait_for_failed_ranks),
	    CASE(a_pool_that_stays_silent_while_its_ranks_run_is_an_error),
	    CASE(a_pool_without_exclude_takes_no_client_while_another_rank_is_dead),
	    CASE(a_pool_that_moves_no_data_can_only_be_held),
	    CASE(ranks_do_not_return_to_an_incremental_pool),
	    CASE(a_hung_server_beside_a_pools_leader_is_an_error),
	    CASE(repeated_crashes_of_an_engine_are_a_warning),
	    CASE(health_does_not_advise_undoing_a_maintenance),
	    CASE(full_replicas_are_reported_instead_of_the_network),
	    CASE(failed_backups_of_replicas_are_folded),
	    CASE(a_recent_crash_is_a_warning),
	    CASE(the_remaining_replicas_must_reach_each_other),
	    CASE(each_missing_self_heal_flag_warns),
	    CASE(a_failed_file_system_names_its_rank),
	    CASE(the_minority_has_diverged_even_if_it_leads),
	    CASE(a_lost_database_is_restored_and_not_formatted),
	    CASE(a_leader_without_followers_has_no_quorum),
	    CASE(a_collector_with_a_wrong_clock_is_blamed),
	    CASE(releases_differ_also_without_commits),
	    CASE(a_release_before_the_previous_one_is_upgraded_with_all_servers_stopped),
	    CASE(a_host_that_was_left_on_an_old_release_is_restarted_alone),
	    CASE(certificates_warn_for_thirty_days),
	    CASE(the_fullest_target_decides),
	    CASE(a_pool_is_unavailable_beyond_its_redundancy),
	    CASE(a_pool_names_only_fixes_that_work),
	    CASE(stops_are_counted_in_fault_domains),
	    CASE(what_is_already_down_counts),
	    CASE(no_drain_is_advised_while_other_ranks_are_down),
	    CASE(excluded_ranks_count_until_they_are_rebuilt),
	    CASE(a_rebuild_without_excluded_ranks_counts),
	    CASE(a_partly_excluded_rank_still_holds_data),
	    CASE(only_unrebuilt_ranks_count_as_failed),
	    CASE(drained_and_retired_ranks_are_no_degradation),
	    CASE(past_failures_are_reported_without_an_answer_of_the_pool),
	    CASE(containers_make_a_yes_conditional),
	    CASE(a_pool_is_full_where_the_engine_refuses_writes),
	    CASE(lasting_failures_of_a_server_are_reported),
	    CASE(one_slow_ping_is_no_error_but_forbids_a_stop),
	    CASE(a_silent_server_is_no_failed_domain_while_the_pool_says_that_its_ranks_live),
	    CASE(the_last_domain_and_the_only_copy_must_stay),
	    CASE(a_host_of_another_system_does_not_have_our_ranks),
	    CASE(a_listed_replica_of_another_system_has_not_diverged),
	    CASE(hosts_whose_replicas_were_formatted_have_both_ways),
	    CASE(no_restore_is_advised_over_pools_or_beside_another_copy),
	    CASE(no_boot_is_advised_for_a_rank_that_no_engine_has),
	    CASE(a_pool_can_give_up_a_rank_that_is_no_member),
	    CASE(a_long_cause_is_not_cut_within_a_mark),
	    CASE(a_refused_engine_is_an_error_unless_it_was_excluded),
	    CASE(outdated_replica_lists_are_folded),
	    CASE(two_replicas_are_reported_although_the_lists_are_current),
	    CASE(no_format_is_advised_while_a_silent_replica_may_have_the_database),
	    CASE(a_member_shows_that_the_database_is_lost),
	    CASE(a_database_under_another_engine_is_not_restored),
	    CASE(absent_storage_is_not_formatted_as_new),
	    CASE(a_host_that_lost_its_ramdisk_in_maintenance_is_replaced_before_the_exit),
	    CASE(a_rank_that_is_being_replaced_is_not_formatted_as_new),
	    CASE(the_old_rank_of_a_formatted_engine_is_retired_for_good),
	    CASE(an_overdue_host_is_booted_and_needs_no_exit),
	    CASE(nobody_waits_for_a_rebuild_that_only_a_command_starts),
	    CASE(a_hold_waits_for_a_reintegration),
	    CASE(a_missing_pool_is_not_given_up_while_a_rank_is_away),
	    CASE(running_engines_that_are_no_members_are_reported),
	    CASE(a_label_that_is_not_the_pools_own_is_an_error),
	    CASE(a_waiting_pool_names_each_step_that_gives_its_ranks_up),
	    CASE(fixes_name_their_hosts),
	    CASE(no_start_is_advised_without_a_quorum),
	    CASE(the_way_to_a_blank_system_begins_with_the_silent_replicas),
	    CASE(a_copy_that_is_not_open_can_be_recovered),
	    CASE(any_doubt_about_the_database_withholds_all_risky_advice),
	    CASE(malformed_facts_are_refused),
	    CASE(lack_of_memory_is_an_error_and_leaks_nothing),
	    CASE(a_live_rank_behind_a_silent_server_degrades_no_pool),
	    CASE(awaited_ranks_get_the_step_that_fits_their_hosts),
	    CASE(the_wait_for_late_hosts_names_its_end_and_how_to_end_it),
	    CASE(a_hold_does_not_hide_an_earlier_exclusion),
	    CASE(an_erased_system_names_the_undo_before_the_format),
	    CASE(self_heal_is_turned_on_only_when_no_host_is_late),
	    CASE(a_label_is_one_operand_of_its_commands),
	    CASE(only_excluded_ranks_are_to_be_reintegrated),
	    CASE(excluded_ranks_that_run_need_no_start),
	    CASE(a_failed_extension_is_to_be_repeated_while_its_ranks_are_members),
	    CASE(a_pool_is_held_also_if_it_would_tolerate_the_loss),
	    CASE(a_hold_hides_no_failure),
	    CASE(a_stop_must_be_safe_by_the_former_and_the_present_domains),
	    CASE(hosts_that_share_a_domain_by_a_former_name_are_reported),
	    CASE(conditions_follow_a_dead_host),
	    CASE(the_rebuild_of_a_drain_is_a_result_of_the_maintenance),
	    CASE(a_returned_host_gets_one_command),
	    CASE(a_removed_rank_is_not_to_be_reintegrated),
	    CASE(one_command_is_not_advised_if_any_pool_must_do_without_the_ranks),
	    CASE(one_command_is_not_advised_for_a_muted_pool),
	    CASE(one_command_and_the_conditions_survive_a_lack_of_memory),
	    CASE(a_pool_that_no_engine_has_started_is_an_error),
	    CASE(the_answer_of_an_engine_shows_a_failed_start_too),
	    CASE(an_upgrade_in_progress_closes_the_pool_and_forbids_a_stop),
	    CASE(a_failed_upgrade_gets_no_advice_that_needs_a_client),
	    CASE(a_failed_upgrade_is_reported_after_a_restart),
	    CASE(an_old_layout_is_a_note_and_no_problem),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
