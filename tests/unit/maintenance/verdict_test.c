/* The leader's verdicts on requests and reservations. health_test.c has the reasons themselves. */
#include "maintenance/admission.h"

#include "common/engine_faults.h"
#include "maintenance/exclusion.h"
#include "maintenance/planned.h"

#define HOSTS 6

static const char *const numbers[HOSTS] = {"0", "1", "2", "3", "4", "5"};

/* Host i has rank i. Host 0 is the replica. The pool has rd_fac 1, and its service is on 1 to 3. */
#include "../health/health_system.h"

static Admin__Reservation reservations[2],
    *reservation_list[] = {&reservations[0], &reservations[1]};
static struct strbuf           why;
static struct health_admission admission;

static int
setup(void **state)
{
	make_system(1, "[1-5]", 5, (uint32_t[]){1, 2, 3});
	name_hosts_by_letters();
	s.facts.reservations = reservation_list;
	return 0;
}

static int
teardown(void **state)
{
	strbuf_fini(&why);
	health_admission_fini(&admission);
	return 0;
}

static Admin__Reservation *
reserve(unsigned host)
{
	Admin__Reservation *r = &reservations[s.facts.n_reservations++];

	admin__reservation__init(r);
	r->name  = s.addresses[host];
	r->ranks = TEXT(numbers[host]);
	r->state = ADMIN__RESERVATION__STATE__CHECKING;
	return r;
}

static Admin__Reservation *
plan_restart(void)
{
	Admin__Reservation *r = reserve(0);

	r->name  = TEXT("rolling_restart");
	r->kind  = ADMIN__RESERVATION__KIND__ROLLING_RESTART;
	r->ranks = TEXT("0-5");
	r->state = ADMIN__RESERVATION__STATE__RESERVED;
	return r;
}

static int
judge(const char *name, const char *next)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	strbuf_fini(&why);
	assert_int_equal(rank_set_parse(&ranks, next, NULL), 0);
	return health_judge_stop(&s.facts, name, &ranks, &why);
}

static void
assert_reason(const char *part)
{
	if (strstr(strbuf_str(&why), part) == NULL)
		fail_msg("\"%s\" lacks \"%s\"", strbuf_str(&why), part);
}

/* Returns the error number. `hosts` is a mask. */
static uint32_t
admit(Admin__ReserveReq req, unsigned hosts)
{
	char *list[HOSTS];

	req.addresses = list;
	for (unsigned i = 0; i < HOSTS; i++)
		if ((hosts & 1U << i) != 0)
			list[req.n_addresses++] = s.addresses[i];
	health_admission_fini(&admission);
	assert_int_equal(health_admit(&s.facts, &req, &admission), 0);
	assert_int_equal(admission.decision.granted == NULL, admission.decision.error_number != 0);
	return admission.decision.error_number;
}

static void
a_request_is_refused_with_its_reasons_or_granted_with_notes(void **state)
{
	Admin__ReserveReq      req = ADMIN__RESERVE_REQ__INIT;
	const Admin__Decision *d   = &admission.decision;

	assert_int_equal(admit(req, 3U << 4), EBUSY);
	assert_int_equal(d->n_reasons, 1);
	assert_string_equal(d->reasons[0]->id, "STOP_POOL_REDUNDANCY");
	assert_int_equal(d->n_notes, 0);
	assert_true(str_ends(d->error, " --allow-unavailable"));
	req.allow_unavailable = true;
	assert_int_equal(admit(req, 1U | 3U << 4), EBUSY);
	assert_int_equal(d->n_reasons, 1);
	assert_string_equal(d->reasons[0]->id, "STOP_MS_QUORUM");
	assert_null(strstr(d->error, "--allow-unavailable"));
	assert_int_equal(admit(req, 3U << 4), 0);
	assert_int_equal(d->n_notes, 3);
	assert_non_null(strstr(d->notes[1], "Overridden by --allow-unavailable"));
	assert_int_equal(d->granted->n_addresses, 2);
	assert_true(d->granted->drive);
	assert_null(admission.next_leader);
	assert_int_equal(admit(req, 0), ENOENT);
}

static bool
has_note(const char *part)
{
	vec_foreach (&admission.notes, note)
		if (strstr(*note, part) != NULL)
			return true;
	return false;
}

static void
a_hold_says_what_this_engine_does_and_how_to_end_it(void **state)
{
	Admin__ReserveReq req = ADMIN__RESERVE_REQ__INIT;

	req.hosts             = TEXT("node5");
	req.allow_unavailable = true;
	assert_int_equal(admit(req, 1U << 5), 0);
	assert_true(has_note("no new client until dmg system maintenance exit node5, and"));
	assert_true(has_note("--drain"));
	s.status.single_copy = true;
	assert_int_equal(admit(req, 1U << 5), 0);
	assert_true(has_note("fails until dmg system maintenance exit node5"));
	assert_false(has_note("--drain"));
}

static void
a_longer_hold_stops_nothing_and_doubts_the_storage_only_among_ramdisks(void **state)
{
	Admin__ReserveReq   req  = ADMIN__RESERVE_REQ__INIT;
	Admin__Reservation *r    = reserve(5);
	uint32_t            rank = 1;

	r->state   = ADMIN__RESERVATION__STATE__RESERVED;
	r->stopped = true;
	assert_int_equal(admit(req, 1U << 5), 0);
	assert_true(has_note("Stopping ranks 5")); /* it has joined again */

	s.ranks[5].state   = TEXT("stopped");
	s.hosts[5].contact = HEALTH__HOST__CONTACT__UNREACHABLE;
	s.hosts[5].facts   = NULL;
	assert_int_equal(admit(req, 1U << 5), 0);
	assert_false(has_note("Stopping"));
	assert_int_equal(admission.decision.n_reasons, 0);

	s.host_facts[1].volatile_ranks   = &rank;
	s.host_facts[1].n_volatile_ranks = 1;
	assert_int_equal(admit(req, 1U << 5), 0);
	assert_int_equal(admission.decision.n_reasons, 1);
	assert_non_null(strstr(admission.decision.reasons[0]->summary, "ramdisk"));
}

static void
a_refusal_names_the_ranks_to_drain(void **state)
{
	assert_int_equal(admit((Admin__ReserveReq)ADMIN__RESERVE_REQ__INIT, 3U << 4), EBUSY);
	assert_non_null(
	    strstr(admission.decision.reasons[0]->fix, "dmg pool drain tank --ranks 4-5"));
}

/* Of a granted request for host 5, while only the engine of host 2 has faults. */
static const char *
warning_for(Admin__ReserveReq req, uint32_t faults)
{
	for (unsigned i = 0; i < HOSTS; i++)
		s.engines[i].absent_faults = ENGINE_FAULTS_ALL & ~(i == 2 ? faults : 0);
	assert_int_equal(admit(req, 1U << 5), 0);
	for (size_t i = 0; i < admission.notes.n; i++)
		if (strstr(admission.notes.v[i], "corrections are missing on rank 2.") != NULL)
			return admission.notes.v[i];
	return "";
}

static void
a_treatment_warns_of_the_faults_that_it_provokes(void **state)
{
	Admin__ReserveReq hold = ADMIN__RESERVE_REQ__INIT, degrade = hold, drain = hold;

	degrade.degrade = true;
	drain.phase     = ADMIN__RESERVATION__PHASE__DRAINING;
	assert_string_equal(warning_for(hold, ENGINE_FAULTS_ALL), "");
	assert_string_equal(warning_for(degrade, 0), "");
	assert_string_equal(warning_for(drain, ENGINE_FAULT_ZEROED_BYTES), "");
	assert_non_null(strstr(warning_for(degrade, ENGINE_FAULT_ZEROED_BYTES), "last byte"));
	assert_non_null(strstr(warning_for(drain, ENGINE_FAULT_FAILING_REBUILDS), "snapshot"));
	assert_non_null(strstr(warning_for(drain, ENGINE_FAULT_UNDONE_TRUNCATIONS), "snapshot"));
	assert_non_null(strstr(warning_for(drain, ENGINE_FAULT_STALE_SHARDS), "bring back"));
	assert_null(strstr(warning_for(degrade, ENGINE_FAULT_STALE_SHARDS), "snapshot"));
	assert_non_null(strstr(warning_for(drain, ENGINE_FAULT_STUCK_DRAINS), "clients can block"));
	assert_string_equal(warning_for(degrade, ENGINE_FAULT_STUCK_DRAINS), "");
}

static bool
warns_of_reads(Admin__ReserveReq req, uint32_t faults)
{
	assert_string_equal(warning_for(req, faults), "");
	for (size_t i = 0; i < admission.notes.n; i++)
		if (strstr(admission.notes.v[i], "wrong bytes, also with corrections") != NULL)
			return true;
	return false;
}

static void
a_degraded_stop_warns_of_reads_on_corrected_engines(void **state)
{
	Admin__ReserveReq hold = ADMIN__RESERVE_REQ__INIT, degrade = hold, drain = hold;

	degrade.degrade = true;
	drain.phase     = ADMIN__RESERVATION__PHASE__DRAINING;
	assert_true(warns_of_reads(degrade, ENGINE_FAULT_FAULTY_TARGETS));
	assert_false(warns_of_reads(drain, ENGINE_FAULT_FAULTY_TARGETS));
	assert_false(warns_of_reads(hold, ENGINE_FAULT_FAULTY_TARGETS));
	assert_false(warns_of_reads(degrade, 0));
}

static void
a_degraded_stop_warns_of_space_where_reads_are_right(void **state)
{
	Admin__ReserveReq     degrade = ADMIN__RESERVE_REQ__INIT;
	Health__EngineVersion version = HEALTH__ENGINE_VERSION__INIT;
	bool                  warns   = false;

	degrade.degrade = true;
	version.text    = (char *)"2.8.1";
	for (unsigned i = 0; i < HOSTS; i++)
		s.engines[i].version = s.engines[i].next_version = &version;
	assert_false(warns_of_reads(degrade, ENGINE_FAULT_FAULTY_TARGETS));
	for (size_t i = 0; i < admission.notes.n; i++)
		warns |= strstr(admission.notes.v[i], "frees no space") != NULL;
	assert_true(warns);
}

static void
a_rebuild_that_keeps_failing_is_no_progress(void **state)
{
	struct rank_set ranks = {&(struct rank_range){5, 5}, 1, 1};

	s.status.rebuild = HEALTH__POOL_STATUS__REBUILD__BUSY;
	assert_int_equal(health_progress(&s.facts, &ranks, HEALTH_GOAL_DRAINED, &why),
			 HEALTH_IN_PROGRESS);
	s.status.rebuild               = HEALTH__POOL_STATUS__REBUILD__FAILED;
	s.status.rebuild_keeps_failing = true;
	assert_int_equal(health_progress(&s.facts, &ranks, HEALTH_GOAL_DRAINED, &why),
			 HEALTH_STALLED);
	assert_reason("rebuild that failed");
}

static void
only_maintenance_and_removals_are_admitted(void **state)
{
	Admin__ReserveReq req = ADMIN__RESERVE_REQ__INIT;

	req.kind  = ADMIN__RESERVATION__KIND__ROLLING_RESTART;
	req.force = true;
	assert_int_equal(admit(req, 1U << 5), EINVAL);
	assert_non_null(strstr(admission.decision.error, "neither for maintenance nor"));
}

static void
a_replica_without_ranks_is_removed_without_a_reservation(void **state)
{
	Admin__ReserveReq req = ADMIN__RESERVE_REQ__INIT;

	for (unsigned i = 4; i < HOSTS; i++) {
		s.hosts[i].role      = HEALTH__HOST__ROLE__VOTER;
		s.databases[i].state = HEALTH__DATABASE__STATE__RUNNING;
	}
	s.facts.n_ranks           = 5;
	s.facts.n_pools           = 0;
	s.host_facts[5].n_engines = 0;
	assert_int_equal(admit(req, 1U << 5), 0);
	assert_int_equal(admission.granted.n_addresses, 1);
	req.kind = ADMIN__RESERVATION__KIND__REMOVAL;
	assert_int_equal(admit(req, 1U << 5), 0);
	assert_int_equal(admission.granted.n_addresses, 0);
	assert_int_equal(admit(req, 0), ENOENT);
}

static void
a_note_names_five_pools_and_counts_the_rest(void **state)
{
	static Health__Pool    pools[53], *list[53];
	static char            labels[53][16];
	Admin__ReserveReq      req = ADMIN__RESERVE_REQ__INIT;
	const Admin__Decision *d   = &admission.decision;

	for (unsigned i = 0; i < ARRAY_SIZE(pools); i++) {
		(void)snprintf(labels[i], sizeof(labels[i]), "p%02u", i + 1);
		pools[i]       = s.pool;
		pools[i].label = labels[i];
		list[i]        = &pools[i];
	}
	s.facts.pools         = list;
	s.facts.n_pools       = ARRAY_SIZE(pools);
	req.allow_unavailable = true;
	assert_int_equal(admit(req, 3U << 4), 0);
	assert_int_equal(d->n_notes, 4);
	assert_non_null(strstr(d->notes[0], "p05 and 48 more will"));
	assert_non_null(strstr(d->notes[1], "dmg pool list"));
	assert_non_null(strstr(d->notes[2], "; likewise p02, "));
	assert_true(str_ends(d->notes[2], "p06 and 47 more"));
}

static void
a_host_keeps_its_treatment(void **state)
{
	Admin__ReserveReq   req = ADMIN__RESERVE_REQ__INIT;
	Admin__Reservation *r   = reserve(5);

	s.ranks[5].state        = TEXT("stopped");
	s.status.enabled_ranks  = TEXT("[1-4]");
	s.status.disabled_ranks = TEXT("5");
	r->degrade              = true;
	assert_int_equal(admit(req, 1U << 5), 0);
	assert_true(admission.granted.degrade);
	assert_int_equal(admission.granted.n_disabled, 1);
	r->degrade = false;
	r->phase   = ADMIN__RESERVATION__PHASE__DRAINED;
	assert_int_equal(admit(req, 3U << 4), EINVAL);
	s.engines[5].state = HEALTH__ENGINE__STATE__STOPPED;
	assert_int_equal(admit(req, 1U << 5), 0);
	assert_int_equal(admission.granted.phase, ADMIN__RESERVATION__PHASE__DRAINING);
}

static void
the_leadership_goes_to_a_voter_that_is_not_reserved(void **state)
{
	Admin__ReserveReq req = ADMIN__RESERVE_REQ__INIT;

	for (unsigned i = 1; i < 3; i++) {
		s.hosts[i].role      = HEALTH__HOST__ROLE__VOTER;
		s.databases[i].state = HEALTH__DATABASE__STATE__RUNNING;
	}
	reserve(2);
	req.force = true;
	assert_int_equal(admit(req, 1), 0);
	assert_string_equal(admission.next_leader, "b:1");
}

static void
a_reservation_that_has_ended_gets_no_verdict(void **state)
{
	assert_int_equal(judge("f:1", "5"), -ENOENT);
}

static void
the_hosts_of_one_command_count_together(void **state)
{
	reserve(5);
	assert_int_equal(judge("f:1", "5"), HEALTH_REACHED);
	reserve(4);
	assert_int_equal(judge("f:1", "5"), HEALTH_BLOCKED);
	assert_reason("STOP_POOL_REDUNDANCY of pool tank");
}

static void
the_stored_options_pass_a_hold_but_no_degrade(void **state)
{
	Admin__Reservation *r = reserve(5);

	s.status.rd_fac = 0;
	assert_int_equal(judge(r->name, "5"), HEALTH_BLOCKED);
	r->allow_unavailable = true;
	assert_int_equal(judge(r->name, "5"), HEALTH_REACHED);
	r->degrade = r->force = true;
	assert_int_equal(judge(r->name, "5"), HEALTH_BLOCKED);
}

static void
only_force_passes_the_loss_of_the_quorum(void **state)
{
	Admin__Reservation *r = reserve(0);

	r->allow_unavailable = true;
	assert_int_equal(judge(r->name, "0"), HEALTH_STALLED);
	assert_reason("STOP_MS_QUORUM");
	r->force = true;
	assert_int_equal(judge(r->name, "0"), HEALTH_REACHED);
}

static void
a_silent_pool_is_no_final_refusal(void **state)
{
	s.pool.status = NULL;
	assert_int_equal(judge(reserve(5)->name, "5"), HEALTH_STALLED);
	assert_reason("STOP_UNKNOWN");
}

static void
a_step_waits_for_the_ranks_of_earlier_steps(void **state)
{
	Admin__Reservation *plan = plan_restart();

	plan->restarted = TEXT("4");
	assert_int_equal(judge(plan->name, "5"), HEALTH_REACHED);
	s.ranks[4].state   = TEXT("stopped");
	s.engines[4].state = HEALTH__ENGINE__STATE__STOPPED;
	assert_in_range(judge(plan->name, "5"), HEALTH_STALLED, HEALTH_BLOCKED);
	assert_reason("see dmg system health");
}

static void
a_plan_does_not_stop_a_rank_that_could_not_start_again(void **state)
{
	_cleanup_(health_report_fini) struct health_report found = {0};
	Admin__Reservation                                *plan  = plan_restart();
	Health__EngineError error = HEALTH__ENGINE_ERROR__INIT, *list = &error;
	Admin__ReserveReq   req = ADMIN__RESERVE_REQ__INIT;
	uint32_t            key;

	error.rank                       = 5;
	error.cause                      = TEXT("Read-only file system");
	s.host_facts[5].storage_errors   = &list;
	s.host_facts[5].n_storage_errors = 1;
	s.status.excludes                = true;
	assert_int_equal(health_evaluate(&s.facts, &found), 0);
	key                  = health_problem_key(&found.problems.v[0]);
	plan->known_errors   = &key;
	plan->n_known_errors = 1;
	for (unsigned options = 0; options < 4; options++) {
		plan->degrade = (options & 1) != 0;
		plan->force   = (options & 2) != 0;
		assert_int_equal(judge(plan->name, "4"), HEALTH_REACHED);
		assert_int_equal(judge(plan->name, "5"), HEALTH_BLOCKED);
		assert_reason("STOP_STORAGE_FAILED: rank 5 could not start again");
	}

	/* Another engine of the host has failed, which the plan leaves out. */
	plan->degrade = false;
	plan->ranks   = TEXT("5");
	error.rank    = 6;
	health_report_fini(&found);
	assert_int_equal(health_evaluate(&s.facts, &found), 0);
	key = health_problem_key(&found.problems.v[0]);
	assert_int_equal(judge(plan->name, "5"), HEALTH_REACHED);

	/* Maintenance is the way to the repair: a drain, or a forced stop. */
	error.rank             = 5;
	s.facts.n_reservations = 0;
	for (unsigned options = 0; options < 4; options++) {
		req.degrade = (options & 1) != 0;
		req.force   = (options & 2) != 0;
		assert_int_equal(admit(req, 1U << 5), req.force ? 0 : EBUSY);
	}
	req.degrade = req.force = false;
	req.phase               = ADMIN__RESERVATION__PHASE__DRAINING;
	assert_int_equal(admit(req, 1U << 5), 0);
}

static void
only_force_stops_a_host_whose_server_could_not_start_again(void **state)
{
	Health__ConfigEdit    edit    = HEALTH__CONFIG_EDIT__INIT;
	Health__ServerFailure failure = HEALTH__SERVER_FAILURE__INIT, *list = &failure;
	Admin__ReserveReq     req = ADMIN__RESERVE_REQ__INIT;

	s.status.excludes           = true;
	s.host_facts[5].config_edit = &edit;
	edit.error                  = TEXT("it was not read in time");
	assert_int_equal(admit(req, 1U << 5), 0);
	edit.prevents_start = true;
	for (unsigned options = 0; options < 6; options++) {
		req.force   = options >= 3;
		req.degrade = options % 3 == 1;
		req.phase   = options % 3 == 2 ? ADMIN__RESERVATION__PHASE__DRAINING
					       : ADMIN__RESERVATION__PHASE__DOWN;
		assert_int_equal(admit(req, 1U << 5), req.force ? 0 : EBUSY);
		if (!req.force)
			assert_string_equal(admission.decision.reasons[0]->id, "STOP_CANNOT_START");
	}
	req = (Admin__ReserveReq)ADMIN__RESERVE_REQ__INIT;
	assert_int_equal(admit(req, 1U << 4), 0);
	req.kind = ADMIN__RESERVATION__KIND__REMOVAL;
	assert_int_equal(admit(req, 1U << 5), 0);

	req.kind                   = ADMIN__RESERVATION__KIND__MAINTENANCE;
	failure.kind               = HEALTH__SERVER_FAILURE__KIND__CERTIFICATES;
	s.host_facts[4].failures   = &list;
	s.host_facts[4].n_failures = 1;
	assert_int_equal(admit(req, 1U << 4), EBUSY);

	/* A rolling restart leaves the servers running. */
	plan_restart()->drain = true;
	assert_int_equal(judge("rolling_restart", "5"), HEALTH_REACHED);
}

static void
a_plan_goes_on_without_ranks_that_are_drained_or_rebuilt(void **state)
{
	Admin__Reservation *plan = plan_restart();

	plan->restarted    = TEXT("4");
	s.ranks[4].state   = TEXT("excluded");
	s.engines[4].state = HEALTH__ENGINE__STATE__STOPPED;
	s.hosts[4].contact = HEALTH__HOST__CONTACT__UNREACHABLE;
	assert_int_equal(judge(plan->name, "0"), HEALTH_STALLED); /* the pool still uses it */
	s.status.enabled_ranks    = TEXT("[1-3,5]");
	s.status.disabled_ranks   = TEXT("4");
	s.status.disabled_targets = 1;
	s.status.rebuild          = HEALTH__POOL_STATUS__REBUILD__BUSY;
	assert_int_equal(judge(plan->name, "0"), HEALTH_IN_PROGRESS);
	s.status.rebuild = HEALTH__POOL_STATUS__REBUILD__IDLE;
	assert_int_equal(judge(plan->name, "0"), HEALTH_REACHED);

	/* The restart may be why an engine has failed on a host that runs. */
	s.hosts[4].contact = HEALTH__HOST__CONTACT__ANSWERED;
	assert_int_equal(judge(plan->name, "0"), HEALTH_STALLED);
	assert_reason("rank 4 does not run");
	reserve(4)->phase = ADMIN__RESERVATION__PHASE__DRAINED;
	assert_int_equal(judge(plan->name, "0"), HEALTH_REACHED);
}

static void
only_a_new_error_stops_a_plan(void **state)
{
	_cleanup_(health_report_fini) struct health_report found = {0};
	Admin__Reservation                                *plan  = plan_restart();
	uint32_t                                           keys[8];

	s.tier.free_bytes = 0;
	assert_int_equal(judge(plan->name, "5"), HEALTH_BLOCKED);
	assert_reason("health has a new error");
	assert_int_equal(health_evaluate(&s.facts, &found), 0);
	assert_in_range(found.problems.n, 1, ARRAY_SIZE(keys));
	vec_foreach (&found.problems, p)
		keys[plan->n_known_errors++] = health_problem_key(p);
	plan->known_errors = keys;
	assert_int_equal(judge(plan->name, "5"), HEALTH_REACHED);
	plan->known_errors = NULL;
}

static const struct health_problem *
find_problem(const struct health_report *found, const char *id)
{
	vec_foreach (&found->problems, p)
		if (str_eq(p->id, id))
			return p;
	return NULL;
}

static void
a_late_host_beside_a_degraded_one_is_an_error(void **state)
{
	_cleanup_(health_report_fini) struct health_report found = {0};
	Admin__Reservation *degraded = reserve(5), *late = reserve(4);

	degraded->degrade = degraded->stopped = true;
	degraded->state = late->state = ADMIN__RESERVATION__STATE__RESERVED;
	late->kind                    = ADMIN__RESERVATION__KIND__POWER_ON;
	late->end_ms                  = 1;
	s.ranks[5].state              = TEXT("excluded");
	s.hosts[4].contact = s.hosts[5].contact = HEALTH__HOST__CONTACT__UNREACHABLE;
	s.pool.status                           = NULL;
	s.pool.policy_overridden                = true;
	assert_int_equal(health_evaluate(&s.facts, &found), 0);
	assert_non_null(find_problem(&found, "POWER_ON_WAIT"));
	assert_non_null(find_problem(&found, "POOL_UNAVAILABLE"));
	assert_int_equal(find_problem(&found, "POOL_UNAVAILABLE")->severity, HEALTH_ERROR);
	assert_string_equal(find_problem(&found, "POOL_UNAVAILABLE")->ranks, "4");
	vec_foreach (&found.problems, p) {
		assert_null(strstr(p->fix, "system exclude"));
		assert_null(strstr(p->fix, "reintegrate"));
	}

	/* The service gives its map, but no properties. */
	health_report_fini(&found);
	s.pool.status             = &s.status;
	s.status.enabled_ranks    = TEXT("1-4");
	s.status.disabled_ranks   = TEXT("5");
	s.status.disabled_targets = 1;
	s.status.degraded         = true;
	s.status.has_rd_fac       = false;
	assert_int_equal(health_evaluate(&s.facts, &found), 0);
	assert_non_null(find_problem(&found, "POOL_UNAVAILABLE"));
	assert_string_equal(find_problem(&found, "POOL_UNAVAILABLE")->ranks, "4");

	health_report_fini(&found);
	s.hosts[4].contact = HEALTH__HOST__CONTACT__ANSWERED;
	assert_int_equal(health_evaluate(&s.facts, &found), 0);
	assert_null(find_problem(&found, "POOL_UNAVAILABLE"));
	health_report_fini(&found);
	s.pool.status = NULL;
	assert_int_equal(health_evaluate(&s.facts, &found), 0);
	assert_null(find_problem(&found, "POOL_UNAVAILABLE"));
}

static void
a_stalled_reintegration_is_reported(void **state)
{
	_cleanup_(health_report_fini) struct health_report found = {0};
	Admin__Reservation                                *r     = reserve(5);

	r->phase = ADMIN__RESERVATION__PHASE__ENDING;
	r->state = ADMIN__RESERVATION__STATE__REINTEGRATING;
	assert_int_equal(health_evaluate(&s.facts, &found), 0);
	assert_null(find_problem(&found, "MAINTENANCE_OVERDUE"));
	health_report_fini(&found);
	r->note = TEXT("no progress");
	assert_int_equal(health_evaluate(&s.facts, &found), 0);
	assert_non_null(find_problem(&found, "MAINTENANCE_OVERDUE"));
	assert_string_equal(find_problem(&found, "MAINTENANCE_OVERDUE")->summary, r->note);
}

static void
assert_next_step(const char *pending, const char *expected)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	_cleanup_(freep) char                   *text  = NULL;

	assert_int_equal(rank_set_parse(&ranks, pending, NULL), 0);
	assert_int_equal(health_choose_step(&s.facts, "rolling_restart", &ranks), 0);
	text = rank_set_text(&ranks);
	assert_string_equal(text, expected);
}

static void
a_step_shrinks_with_what_the_pool_can_spare(void **state)
{
	Admin__Reservation *plan = plan_restart();

	assert_next_step("1-5", "1-5"); /* the machine has chosen a fault domain */
	plan->max_hosts = 4;
	assert_next_step("0-5", "0"); /* the only replica of the management service */
	assert_next_step("1-5", "1");
	plan->drain = true;
	assert_next_step("1-5", "1,4-5");
	s.tier.free_bytes = 650; /* and the allocator of SCM leaves a quarter unused */
	assert_next_step("1-5", "1,4");
	s.status.reintegration = HEALTH__POOL_STATUS__REINTEGRATION__NO_DATA_SYNC;
	assert_next_step("1-5", "1");
	assert_int_equal(judge(plan->name, "1"), HEALTH_BLOCKED);
}

static void
a_drained_step_needs_the_quorum_of_a_pool_but_not_of_the_servers(void **state)
{
	Admin__Reservation *plan = plan_restart(), *step = reserve(1);

	plan->drain          = true;
	step->kind           = ADMIN__RESERVATION__KIND__RESTART;
	step->phase          = ADMIN__RESERVATION__PHASE__DRAINED;
	s.hosts[1].role      = HEALTH__HOST__ROLE__VOTER;
	s.databases[1].state = HEALTH__DATABASE__STATE__RUNNING;
	assert_int_equal(judge(step->name, "1"), HEALTH_REACHED);
	s.pool.n_service_ranks = 1;
	assert_int_equal(judge(step->name, "1"), HEALTH_BLOCKED);
	assert_reason("STOP_POOL_SERVICE");
	s.facts.n_reservations = 1;
	assert_int_equal(judge(plan->name, "1"), HEALTH_BLOCKED);
	assert_reason("STOP_POOL_SERVICE");
	assert_int_equal(judge(plan->name, "0"), HEALTH_REACHED);
}

static const char *
harms_of_excluding(const char *text)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	strbuf_reset(&why);
	assert_int_equal(rank_set_parse(&ranks, text, NULL), 0);
	assert_int_equal(health_exclusion_harms(&s.facts, &ranks, &why), 0);
	return strbuf_str(&why);
}

static void
an_exclusion_names_the_pools_that_it_harms(void **state)
{
	assert_string_equal(harms_of_excluding("0-1"), "");
	assert_non_null(strstr(harms_of_excluding("4-5"), "data becomes unavailable: tank\n"));
	assert_null(strstr(harms_of_excluding("4-5"), "service"));
	assert_non_null(strstr(harms_of_excluding("1-2"), "cannot be used: tank\n"));

	s.ranks[4].state = s.ranks[5].state = TEXT("stopped");
	assert_non_null(strstr(harms_of_excluding("4"), "exceeds the redundancy"));
	assert_string_equal(harms_of_excluding("0"), "");

	s.pool.status = NULL;
	assert_non_null(strstr(harms_of_excluding("0"), "could not be checked: tank\n"));
	s.pool.ranks_without_directory = TEXT("0");
	assert_string_equal(harms_of_excluding("0"), "");
}

/* Of an exclusion from the pool, or of a failure if that is NULL. */
static const char *
harms_of_losing(const char *pool, const char *text)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	strbuf_reset(&why);
	assert_int_equal(rank_set_parse(&ranks, text, NULL), 0);
	assert_int_equal(pool != NULL ? health_pool_exclusion_harms(&s.facts, pool, &ranks, &why)
				      : health_failure_harms(&s.facts, &ranks, &why),
			 0);
	return strbuf_str(&why);
}

static void
an_exclusion_from_one_pool_names_only_that_pool(void **state)
{
	s.status.containers = 1;
	assert_non_null(strstr(harms_of_losing("tank", "4-5"), "data becomes unavailable: tank\n"));
	assert_non_null(strstr(harms_of_losing("tank", "4"), "too low an rd_fac"));
	assert_null(strstr(harms_of_losing("tank", "1-2"), "service"));
	assert_string_equal(harms_of_losing("pond", "4-5"), "");
	s.status.containers = 0;
	assert_string_equal(harms_of_losing("tank", "4"), "");
}

static void
a_failure_closes_only_the_pools_that_do_not_wait(void **state)
{
	s.status.containers = 1;
	assert_non_null(strstr(harms_of_losing(NULL, "4"), "too low an rd_fac"));
	assert_non_null(strstr(harms_of_losing(NULL, "4-5"), "until the ranks return: tank\n"));
	assert_null(strstr(harms_of_losing(NULL, "4-5"), "closed"));
	s.status.rd_fac = 0;
	assert_non_null(strstr(harms_of_losing(NULL, "4"), "data becomes unavailable: tank\n"));
	s.status.self_heal_off = true;
	s.status.excludes      = false;
	assert_non_null(strstr(harms_of_losing(NULL, "4"), "until the ranks return: tank\n"));
	s.pool.policy_overridden = true; /* by a hold, which is about to end */
	assert_non_null(strstr(harms_of_losing(NULL, "4"), "data becomes unavailable: tank\n"));
}

static void
an_exclusion_names_the_pools_that_skip_it(void **state)
{
	reserve(5)->state = ADMIN__RESERVATION__STATE__DRAINING_POOLS;
	s.status.rebuild  = HEALTH__POOL_STATUS__REBUILD__BUSY;
	for (unsigned i = 0; i < HOSTS; i++)
		s.engines[i].absent_faults = ENGINE_FAULT_OVERLAPS;
	assert_non_null(strstr(harms_of_excluding("5"), "their clients block: tank\n"));
	assert_string_equal(harms_of_excluding("4"), "");
	for (unsigned i = 0; i < HOSTS; i++)
		s.engines[i].absent_faults |= ENGINE_FAULT_STUCK_DRAINS;
	assert_string_equal(harms_of_excluding("5"), "");
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(a_request_is_refused_with_its_reasons_or_granted_with_notes),
	    CASE(a_hold_says_what_this_engine_does_and_how_to_end_it),
	    CASE(a_longer_hold_stops_nothing_and_doubts_the_storage_only_among_ramdisks),
	    CASE(a_refusal_names_the_ranks_to_drain),
	    CASE(a_treatment_warns_of_the_faults_that_it_provokes),
	    CASE(a_degraded_stop_warns_of_reads_on_corrected_engines),
	    CASE(a_degraded_stop_warns_of_space_where_reads_are_right),
	    CASE(a_rebuild_that_keeps_failing_is_no_progress),
	    CASE(only_maintenance_and_removals_are_admitted),
	    CASE(a_replica_without_ranks_is_removed_without_a_reservation),
	    CASE(a_note_names_five_pools_and_counts_the_rest),
	    CASE(a_host_keeps_its_treatment),
	    CASE(the_leadership_goes_to_a_voter_that_is_not_reserved),
	    CASE(a_reservation_that_has_ended_gets_no_verdict),
	    CASE(the_hosts_of_one_command_count_together),
	    CASE(the_stored_options_pass_a_hold_but_no_degrade),
	    CASE(only_force_passes_the_loss_of_the_quorum),
	    CASE(a_silent_pool_is_no_final_refusal),
	    CASE(a_step_waits_for_the_ranks_of_earlier_steps),
	    CASE(a_step_shrinks_with_what_the_pool_can_spare),
	    CASE(a_drained_step_needs_the_quorum_of_a_pool_but_not_of_the_servers),
	    CASE(only_a_new_error_stops_a_plan),
	    CASE(a_plan_does_not_stop_a_rank_that_could_not_start_again),
	    CASE(only_force_stops_a_host_whose_server_could_not_start_again),
	    CASE(a_plan_goes_on_without_ranks_that_are_drained_or_rebuilt),
	    CASE(a_late_host_beside_a_degraded_one_is_an_error),
	    CASE(a_stalled_reintegration_is_reported),
	    CASE(an_exclusion_names_the_pools_that_it_harms),
	    CASE(an_exclusion_from_one_pool_names_only_that_pool),
	    CASE(a_failure_closes_only_the_pools_that_do_not_wait),
	    CASE(an_exclusion_names_the_pools_that_skip_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
