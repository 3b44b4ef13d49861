/* The steps from a failed drive to a whole pool, and the verdicts on a rank that is partly out. */
#include "health/health.h"

#include <stdio.h>

#include "common/der.h"
#include "common/engine_faults.h"
#include "common/str.h"
#include "maintenance/admission.h"
#include "maintenance/emptying.h"
#include "maintenance/exclusion.h"
#include "maintenance/planned.h"

#define HOSTS      4
#define LAST       (HOSTS - 1)
#define KIND(name) HEALTH__FAULTY_DEVICE__KIND__##name

/* Host i has rank i with four targets. The drive of targets 2 and 3 of the last rank has failed. */
#include "health_system.h"

static struct damage {
	uint32_t             last_rank;
	Admin__RankTargets   in_use, *in_use_list, unopened, *unopened_list;
	Health__FaultyDevice drive, *drive_list;
	Admin__Reservation   reservation, *reservation_list;
} d;

static void
degrade_pool(void)
{
	s.pool.uuid                = TEXT("11111111-0000-4000-8000-000000000001");
	s.status.disabled_targets  = 2;
	s.status.disabled_ranks    = TEXT("3");
	s.status.has_partial_ranks = true;
	s.status.partial_ranks     = TEXT("3");
	s.status.partial_targets   = &d.in_use_list;
	s.status.n_partial_targets = 1;
	d.in_use.rank              = LAST;
	d.in_use.targets           = TEXT("0-1");
	s.status.containers        = 1;
	s.tier.nvme                = true;
}

static void
add_drive(void)
{
	s.host_facts[LAST].faulty_devices   = &d.drive_list;
	s.host_facts[LAST].n_faulty_devices = 1;
	d.drive.rank                        = LAST;
	d.drive.uuid                        = TEXT("old");
	d.drive.kind                        = KIND(NVME);
	d.drive.slot                        = TEXT("0000:81:00.0");
	d.drive.has_targets                 = true;
	d.drive.targets                     = TEXT("2-3");
	d.drive.roles                       = 1;
	d.drive.superblock                  = TEXT("/meta/superblock");
}

static int
setup(void **state)
{
	make_system(3, "0-2", 4 * HOSTS, (uint32_t[]){0, 1, 2});
	d               = (struct damage){.in_use           = ADMIN__RANK_TARGETS__INIT,
					  .unopened         = ADMIN__RANK_TARGETS__INIT,
					  .drive            = HEALTH__FAULTY_DEVICE__INIT,
					  .reservation      = ADMIN__RESERVATION__INIT,
					  .in_use_list      = &d.in_use,
					  .unopened_list    = &d.unopened,
					  .drive_list       = &d.drive,
					  .reservation_list = &d.reservation,
					  .last_rank        = LAST};
	s.facts.time_ms = 1800000000000ULL;
	degrade_pool();
	add_drive();
	return 0;
}

static const struct health_problem *
problem(const char *id)
{
	evaluate();
	vec_foreach (&report.problems, p)
		if (str_eq(p->id, id))
			return p;
	fail_msg("%s is not reported", id);
	abort();
}

static void
assert_fix(const char *id, const char *text)
{
	const char *fix = problem(id)->fix;

	if (strstr(fix, text) == NULL)
		fail_msg("the fix of %s lacks \"%s\": %s", id, text, fix);
}

static const char *
cause_of(const char *id)
{
	size_t cause = problem(id)->cause;

	return cause != HEALTH_NO_PROBLEM ? report.problems.v[cause].id : "";
}

static void
assert_no_reintegration(void)
{
	(void)problem("POOL_DEGRADED");
	vec_foreach (&report.problems, p)
		assert_null(strstr(p->fix, "reintegrate"));
}

static void
take_rank_out(void)
{
	s.status.disabled_targets  = 4;
	s.status.partial_ranks     = TEXT("");
	s.status.n_partial_targets = 0;
}

static void
fail_engine(void)
{
	s.engines[LAST].state = HEALTH__ENGINE__STATE__FAILED;
	s.ranks[LAST].state   = TEXT("errored");
}

static void
reserve(void)
{
	d.reservation.name     = s.addresses[LAST];
	d.reservation.ranks    = TEXT("3");
	d.reservation.end_ms   = s.facts.time_ms + 1;
	s.facts.reservations   = &d.reservation_list;
	s.facts.n_reservations = 1;
}

static void
the_exclusion_is_a_result_of_the_drive(void **state)
{
	assert_string_equal(problem("DEVICE_FAULTY")->summary,
			    "device old is faulty: slot 0000:81:00.0, roles data, targets 2-3");
	assert_string_equal(cause_of("POOL_DEGRADED"), "DEVICE_FAULTY");
	assert_no_reintegration();
}

static void
a_target_on_a_working_drive_is_reintegrated(void **state)
{
	s.status.disabled_targets = 3;
	d.in_use.targets          = TEXT("0");
	assert_string_equal(cause_of("POOL_DEGRADED"), "");
	assert_fix("POOL_DEGRADED", "dmg pool reintegrate tank --ranks 3");
}

static void
a_drive_of_release_0_5_blocks_its_whole_rank(void **state)
{
	d.drive      = (Health__FaultyDevice)HEALTH__FAULTY_DEVICE__INIT;
	d.drive.rank = LAST;
	take_rank_out();
	assert_no_reintegration();
}

static void
an_nvme_drive_is_replaced_while_the_engine_runs(void **state)
{
	s.status.rebuild = HEALTH__POOL_STATUS__REBUILD__BUSY;
	assert_fix("DEVICE_FAULTY", "wait for the rebuild");
	s.status.rebuild = HEALTH__POOL_STATUS__REBUILD__IDLE;
	assert_fix("DEVICE_FAULTY", "dmg storage nvme-rebind -l node3:10001 -a 0000:81:00.0");
	d.drive.spare_uuid = TEXT("new");
	d.drive.spare_slot = d.drive.slot;
	assert_fix("DEVICE_FAULTY",
		   "dmg storage replace nvme -l node3:10001 --old-uuid old --new-uuid new");
	d.drive.unplugged = true; /* the engine may not have marked it as faulty */
	assert_fix("DEVICE_FAULTY", "\"Replace a drive that was pulled\"");
}

static void
a_hotplug_is_advised_only_after_the_cases_that_need_a_format(void **state)
{
	for (int has_spare = 0; has_spare <= 1; has_spare++) {
		d.drive.spare_uuid = TEXT(has_spare ? "new" : "");
		d.drive.unplugged  = false;
		assert_true(
		    str_starts(problem("DEVICE_FAULTY")->fix,
			       "if DAOS 2.6 has formatted the drive, a pool was destroyed"));
		assert_fix("DEVICE_FAULTY", "by a format\" in docs/repair.md. Otherwise ");
		d.drive.unplugged = true; /* now the server would recognize a drive of 2.6 */
		assert_true(str_starts(problem("DEVICE_FAULTY")->fix, "if a pool was destroyed"));
	}
}

static void
a_pulled_drive_is_read_before_its_targets_are_excluded(void **state)
{
	const char *read;

	s.status.disabled_targets = 0;
	s.status.enabled_ranks    = TEXT("0-3");
	s.status.disabled_ranks = s.status.partial_ranks = TEXT("");
	s.status.n_partial_targets                       = 0;
	assert_null(strstr(problem("DEVICE_FAULTY")->fix, "read enough"));
	d.drive.unplugged = true;
	read              = strstr(problem("DEVICE_FAULTY")->fix, "read enough redundant data");
	assert_non_null(read);
	assert_non_null(strstr(read, "after those reads"));
	assert_non_null(strstr(read, "--ranks 3 --target-idx 2,3"));
}

static void
the_leader_of_a_pool_takes_no_drive_while_it_runs(void **state)
{
	d.drive.spare_uuid  = TEXT("new");
	d.drive.spare_slot  = d.drive.slot;
	s.status.has_leader = true;
	assert_fix("DEVICE_FAULTY", "dmg storage replace nvme");
	s.pool.status = NULL; /* its leader is not known */
	assert_fix("DEVICE_FAULTY", "until all pools of the rank answer");
	s.pool.status   = &s.status;
	s.status.leader = LAST;
	assert_fix("DEVICE_FAULTY", "leads a pool");
	assert_fix("DEVICE_FAULTY", "dmg system maintenance enter node3:10001 --drain");
	take_rank_out(); /* a drained rank can stay the leader */
	assert_fix("DEVICE_FAULTY", "dmg storage format --replace -l node3:10001");
}

static void
the_leader_of_a_pool_restarts_before_its_reintegration(void **state)
{
	s.host_facts[LAST].n_faulty_devices = 0;
	s.status.has_leader                 = true;
	assert_fix("POOL_DEGRADED", "dmg pool reintegrate tank --ranks 3");
	s.status.leader = LAST;
	assert_fix("POOL_DEGRADED", "dmg system rolling-restart --ranks 3");
	assert_no_reintegration();
	s.status.single_copy = true;
	assert_fix("POOL_DEGRADED", "dmg pool reintegrate tank --ranks 3");
}

static void
a_refused_drain_is_not_reported_as_running(void **state)
{
	reserve();
	d.reservation.phase = ADMIN__RESERVATION__PHASE__DRAINING;
	d.reservation.error = TEXT("the drain has not begun");
	assert_non_null(strstr(problem("HOST_MAINTENANCE")->summary, "not drained"));
	assert_fix("HOST_MAINTENANCE", "repeat the drain");
}

static void
a_corrected_leader_needs_no_detour(void **state)
{
	s.status.has_leader           = true;
	s.status.leader               = LAST;
	s.engines[LAST].absent_faults = ENGINE_FAULTS_ALL & ~ENGINE_FAULT_SKIPPED_OBJECTS;
	assert_fix("DEVICE_FAULTY", "leads a pool");
	s.engines[LAST].absent_faults = ENGINE_FAULT_SKIPPED_OBJECTS;
	assert_fix("DEVICE_FAULTY", "dmg storage nvme-rebind");
	s.host_facts[LAST].n_faulty_devices = 0;
	assert_fix("POOL_DEGRADED", "dmg pool reintegrate tank --ranks 3");
}

static void
the_only_service_replica_is_neither_formatted_nor_restarted_in_vain(void **state)
{
	s.status.has_leader = true;
	s.status.leader = s.service_ranks[0] = LAST;
	s.pool.n_service_ranks               = 1;
	assert_fix("DEVICE_FAULTY", "A pool with one service replica");
	s.host_facts[LAST].faulty_devices[0]->needs_format = true;
	s.engines[LAST].absent_faults                      = ENGINE_FAULT_SKIPPED_OBJECTS;
	assert_fix("DEVICE_FAULTY", "A pool with one service replica");
	s.engines[LAST].absent_faults       = 0;
	s.host_facts[LAST].n_faulty_devices = 0;
	assert_fix("POOL_DEGRADED", "A pool with one service replica");
}

static void
ranks_without_a_faulty_drive_restart_for_their_corrections(void **state)
{
	for (unsigned i = 1; i < HOSTS; i++)
		s.engines[i].restart_ends = ENGINE_FAULT_WRONG_PARITY | ENGINE_FAULT_WRONG_BLOCKS;
	s.engines[0].correction_failure = TEXT("no library");
	assert_fix("ENGINE_UNCORRECTED", "dmg system rolling-restart --ranks 1-2");
	assert_non_null(
	    strstr(problem("ENGINE_UNCORRECTED")->summary, ": wrong parity, wrong blocks"));
	assert_non_null(strstr(problem("CORRECTION_FAILED")->summary, "no library"));
	assert_int_equal(report.status, HEALTH_WARN); /* an error would stop a rolling restart */
}

static void
rebuild_the_drive(void)
{
	s.status.rebuild             = HEALTH__POOL_STATUS__REBUILD__BUSY;
	s.status.degraded            = true;
	s.status.has_unrebuilt_ranks = true;
	s.status.unrebuilt_ranks     = TEXT("3");
}

static void
a_rebuild_says_that_it_has_started_again(void **state)
{
	const char *again = "a rebuild is running, and has had to start again";

	rebuild_the_drive();
	assert_string_equal(problem("POOL_REBUILDING")->summary, "a rebuild is running");
	s.status.rebuild_error = -DER_STALE;
	assert_string_equal(problem("POOL_REBUILDING")->summary, again);
	s.status.rebuild_error     = 0;
	s.status.rebuild_restarted = true;
	assert_string_equal(problem("POOL_REBUILDING")->summary, again);
	assert_null(strstr(problem("POOL_REBUILDING")->fix, "delayed"));
}

static void
correct_engines(uint32_t but)
{
	for (unsigned i = 0; i < HOSTS; i++)
		s.engines[i].absent_faults = ENGINE_FAULTS_ALL;
	s.engines[1].absent_faults &= ~but;
}

static void
a_drain_waits_for_the_rebuild_while_an_engine_lacks_the_correction(void **state)
{
	d.drive.needs_format = true;
	correct_engines(ENGINE_FAULT_OVERLAPS);
	assert_fix("DEVICE_FAULTY", "--drain");
	rebuild_the_drive();
	assert_fix("DEVICE_FAULTY", "wait for the rebuild, and then check again");
	assert_null(strstr(problem("DEVICE_FAULTY")->fix, "--drain"));
	s.status.delays_rebuild = true; /* waiting would not end it */
	assert_fix("DEVICE_FAULTY", "--drain");
	s.status.delays_rebuild = false;
	correct_engines(ENGINE_FAULT_UPGRADES);
	assert_fix("DEVICE_FAULTY", "--drain");
}

static void
ok_to_stop_advises_no_drain_during_such_a_rebuild(void **state)
{
	const bool hosts[HOSTS] = {[2] = true};

	rebuild_the_drive();
	for (unsigned lacks = 0; lacks < 2; lacks++) {
		bool drains = false;

		correct_engines(lacks ? ENGINE_FAULT_OVERLAPS : 0);
		health_report_fini(&report);
		assert_int_equal(health_ok_to_stop(&s.facts, hosts, &report), 0);
		vec_foreach (&report.problems, p)
			drains |= strstr(p->fix, "dmg pool drain") != NULL;
		assert_int_equal(drains, !lacks);
	}
}

/* Both warn alike. */
static bool
drain_and_exclusion_warn(void)
{
	_cleanup_(health_admission_fini) struct health_admission admission = {0};
	_cleanup_(strbuf_fini) struct strbuf                     harms     = STRBUF_INIT;
	Admin__ReserveReq                                        req   = ADMIN__RESERVE_REQ__INIT;
	struct rank_range                                        rank  = {LAST, LAST};
	bool                                                     warns = false;

	req.addresses   = &s.hosts[LAST].address;
	req.n_addresses = 1;
	req.phase       = ADMIN__RESERVATION__PHASE__DRAINING;
	assert_int_equal(health_admit(&s.facts, &req, &admission), 0);
	assert_string_equal(admission.decision.error, "");
	vec_foreach (&admission.notes, note)
		warns |= str_starts(*note, "Warning: a rebuild runs in pool tank; an engine lacks");
	assert_int_equal(health_exclusion_harms(&s.facts, &(struct rank_set){&rank, 1, 1}, &harms),
			 0);
	assert_int_equal(strstr(strbuf_str(&harms), "are rebuilding: tank") != NULL, warns);
	return warns;
}

static void
a_change_during_such_a_rebuild_gets_a_warning(void **state)
{
	s.status.excludes = true;
	correct_engines(ENGINE_FAULT_OVERLAPS);
	assert_false(drain_and_exclusion_warn());
	rebuild_the_drive();
	assert_true(drain_and_exclusion_warn());
	correct_engines(0);
	assert_false(drain_and_exclusion_warn());
}

static void
an_engine_of_release_0_10_0_needs_a_restart(void **state)
{
	s.engines[1].restart_ends = ENGINE_FAULT_OVERLAPS | ENGINE_FAULT_UPGRADES;
	assert_string_equal(problem("ENGINE_UNCORRECTED")->summary,
			    "a restart corrects these faults of the engine: overlapping changes, "
			    "damaging upgrades");
	assert_fix("ENGINE_UNCORRECTED", "dmg system rolling-restart --ranks 1");
}

static bool
says_unmoved(void)
{
	return strstr(problem("POOL_REBUILDING")->summary, "nothing has moved for 20 minutes") !=
	       NULL;
}

static void
a_rebuild_says_for_how_long_nothing_has_moved_but_a_cleanup_does_not(void **state)
{
	Health__PoolHistory history = HEALTH__POOL_HISTORY__INIT;

	rebuild_the_drive();
	s.status.rebuild_unmoved_s = 20 * 60 - 1;
	assert_string_equal(problem("POOL_REBUILDING")->summary, "a rebuild is running");
	s.status.rebuild_unmoved_s++;
	assert_true(says_unmoved());
	assert_fix("POOL_REBUILDING", "ec aggregate still active");
	s.status.degraded        = false;
	s.status.unrebuilt_ranks = TEXT("");
	assert_false(says_unmoved());
	s.status.fills_targets = true;
	assert_true(says_unmoved());
	s.status.fills_targets = false;
	history.drained_ranks  = TEXT("2");
	s.pool.history         = &history;
	assert_true(says_unmoved());
	s.pool.history = NULL;
}

static void
a_rank_with_a_faulty_drive_does_not_restart_for_new_settings(void **state)
{
	static Health__OutdatedEngine rows[HOSTS], *list[HOSTS];

	for (unsigned i = 1; i < HOSTS; i++) {
		health__outdated_engine__init(&rows[i]);
		rows[i].rank                       = i;
		rows[i].keys                       = TEXT("log_mask");
		list[i]                            = &rows[i];
		s.host_facts[i].outdated_engines   = &list[i];
		s.host_facts[i].n_outdated_engines = i != LAST;
	}
	assert_fix("ENGINE_SETTINGS_OUTDATED", "dmg system rolling-restart --ranks 1-2");
	assert_int_equal(report.status, HEALTH_WARN);
	for (unsigned i = 1; i < HOSTS; i++)
		s.host_facts[i].n_outdated_engines = i == LAST;
	assert_fix("ENGINE_SETTINGS_OUTDATED", "replace the faulty drive first");
}

static void
the_other_ranks_return_before_the_leader_restarts(void **state)
{
	const struct health_problem *first;

	s.host_facts[LAST].n_faulty_devices = 0;
	s.status.enabled_ranks              = TEXT("0-1");
	s.status.disabled_ranks             = TEXT("2-3");
	s.status.disabled_targets           = 6;
	s.status.has_leader                 = true;
	s.status.leader                     = LAST;
	first                               = problem("POOL_DEGRADED");
	assert_non_null(strstr(first->fix, "dmg pool reintegrate tank --ranks 2"));
	assert_true(first + 1 < report.problems.v + report.problems.n);
	assert_non_null(strstr(first[1].fix, "dmg system rolling-restart --ranks 3"));
	assert_non_null(strstr(first[1].fix, "Get a new one: dmg system health --refresh"));
}

static void
other_drives_are_replaced_by_a_drain_and_a_format(void **state)
{
	d.drive.needs_format = true;
	assert_fix("DEVICE_FAULTY", "dmg system maintenance enter node3:10001 --drain");
	take_rank_out();
	assert_fix("DEVICE_FAULTY", "--ranks 3; put a new drive in 0000:81:00.0");
	assert_fix("DEVICE_FAULTY", "format --replace -l node3:10001 --engine-idx 0 --wait; then: "
				    "dmg system reintegrate --ranks 3");
}

static void
the_other_engine_of_the_host_keeps_running(void **state)
{
	Health__Engine other = s.engines[LAST], *list[] = {&other, &s.engines[LAST]};

	other.rank                   = HOSTS;
	s.engines[LAST].index        = 1;
	s.host_facts[LAST].engines   = list;
	s.host_facts[LAST].n_engines = 2;
	d.drive.needs_format         = true;
	assert_fix("DEVICE_FAULTY", "dmg system drain --ranks 3 --wait");
	take_rank_out();
	assert_fix("DEVICE_FAULTY", "--engine-idx 1 --wait");
}

/* The refusal with its fix, or "". */
static const char *
emptying(enum health_emptying_stage stage)
{
	static char       text[2048];
	struct rank_range range = {LAST, LAST};
	struct fault      f     = FAULT_INIT;
	int r = health_may_empty(&s.facts, &(struct rank_set){&range, 1, 1}, stage, &f);

	assert_int_equal(r, f.set ? -EPERM : 0);
	assert_true(r == 0 || !str_empty(f.advice));
	(void)snprintf(text, sizeof(text), "%s%s", f.description, f.set ? f.resolution : "");
	return text;
}

#define assert_refused(stage, text) assert_non_null(strstr(emptying(HEALTH_EMPTYING_##stage), text))
#define assert_allowed(stage)       assert_string_equal(emptying(HEALTH_EMPTYING_##stage), "")

static void
an_engine_is_emptied_only_when_no_pool_needs_it(void **state)
{
	Health__PoolHistory  history  = HEALTH__POOL_HISTORY__INIT;
	Health__PoolFailure  exceeded = HEALTH__POOL_FAILURE__INIT;
	Health__UnlistedPool unlisted = HEALTH__UNLISTED_POOL__INIT, *unlisted_list = &unlisted;

	assert_refused(BEFORE_STOP, "pool tank still uses rank 3");
	take_rank_out();
	assert_allowed(BEFORE_STOP);

	s.status.rebuild = HEALTH__POOL_STATUS__REBUILD__BUSY;
	assert_refused(BEFORE_STOP, "still rebuilding");
	s.status.rebuild = HEALTH__POOL_STATUS__REBUILD__IDLE;

	s.pool.status = NULL;
	assert_refused(BEFORE_STOP, "pool tank does not say");
	s.pool.status = &s.status;

	s.pool.history   = &history;
	history.exceeded = &exceeded;
	exceeded.ranks   = TEXT("2-3");
	assert_refused(BEFORE_STOP, "only copy of a closed container");
	exceeded.ranks = TEXT("1-2");
	assert_allowed(BEFORE_STOP);

	s.facts.unlisted_pools   = &unlisted_list;
	s.facts.n_unlisted_pools = 1;
	unlisted.ranks           = TEXT("0-3");
	assert_refused(BEFORE_STOP, "does not list");
	unlisted.ranks = TEXT("0");
	assert_allowed(BEFORE_STOP);

	s.ranks[LAST].state = TEXT("adminexcluded");
	assert_refused(BEFORE_STOP, "does not list"); /* it can no longer say which pools it has */
	s.facts.n_unlisted_pools = 0;
	assert_refused(BEFORE_STOP, "clear-exclude");
	s.pool.history         = NULL;
	s.facts.unlisted_pools = NULL;
}

static void
a_service_replica_may_stop_but_is_erased_only_after_the_pool_has_dropped_it(void **state)
{
	take_rank_out();
	s.service_ranks[0] = LAST;
	assert_allowed(BEFORE_STOP);
	assert_refused(STOPPED, "has not dropped its service replica");
	s.ranks[1].state = TEXT("stopped");
	assert_refused(BEFORE_STOP, "no majority without rank 3");
	s.pool.n_service_ranks = 1;
	assert_refused(BEFORE_STOP, "only service replica");

	s.service_ranks[0] = 0;
	assert_refused(LEAVING, "has not dropped rank 3 yet");
	assert_allowed(STOPPED);
	s.ranks[LAST].state = TEXT("excluded");
	assert_allowed(LEAVING);
	s.pool.is_locked = true;
	assert_refused(STOPPED, "another command");
}

static void
the_last_copies_are_not_replaced(void **state)
{
	s.status.rd_fac   = 0;
	s.status.degraded = true;
	assert_fix("DEVICE_FAULTY", "keep this drive and the rank's others");
	d.drive.needs_format = true;
	take_rank_out();
	assert_fix("DEVICE_FAULTY", "keep this drive and the rank's others");
}

static void
the_engines_own_drive_stops_the_rank(void **state)
{
	d.drive.is_system = true;
	fail_engine();
	assert_non_null(strstr(problem("DEVICE_FAULTY")->summary, "SysXS"));
	assert_string_equal(cause_of("RANK_NOT_JOINED"), "DEVICE_FAULTY");
	assert_fix("DEVICE_FAULTY", "wait until the pools no longer use the rank");
	assert_no_reintegration();
	take_rank_out();
	assert_fix("DEVICE_FAULTY", "dmg storage format --replace -l node3:10001");
	/* Only as the step after that format. */
	vec_foreach (&report.problems, p)
		assert_true(str_eq(p->id, "DEVICE_FAULTY") ||
			    strstr(p->fix, "reintegrate") == NULL);
	(void)problem("POOL_DEGRADED");
}

static void
a_drive_that_is_missing_at_the_boot_is_no_result_of_the_maintenance(void **state)
{
	d.drive.unplugged = d.drive.prevents_start = true;
	d.drive.has_targets                        = false;
	reserve();
	fail_engine();
	assert_string_equal(cause_of("RANK_NOT_JOINED"), "DEVICE_FAULTY");
	assert_fix("DEVICE_FAULTY", "put it back in 0000:81:00.0");
	assert_fix("DEVICE_FAULTY", "dmg system maintenance exit node3:10001 --force");
	s.host_facts[LAST].n_faulty_devices = 0;
	assert_string_equal(cause_of("RANK_NOT_JOINED"), "");
}

static void
a_held_rank_returns_before_its_drain(void **state)
{
	reserve();
	s.engines[LAST].state = HEALTH__ENGINE__STATE__STOPPED;
	s.ranks[LAST].state   = TEXT("stopped");
	assert_fix("DEVICE_FAULTY",
		   "first bring the rank back: dmg system maintenance exit node3:10001;");
}

static void
a_rank_that_cannot_start_is_given_up_only_if_the_others_can_rebuild_it(void **state)
{
	d.drive.unplugged = d.drive.prevents_start = true;
	reserve();
	d.reservation.name = TEXT("power-on");
	d.reservation.kind = ADMIN__RESERVATION__KIND__POWER_ON;
	fail_engine();
	assert_fix("DEVICE_FAULTY", "dmg system exclude --ranks 3; when the pools have rebuilt it: "
				    "dmg system clear-exclude");
	s.engines[2].state = HEALTH__ENGINE__STATE__STOPPED;
	s.ranks[2].state   = TEXT("stopped");
	assert_fix("DEVICE_FAULTY", "first bring back the other ranks");
}

static void
targets_in_use_on_a_faulty_drive_are_excluded_first(void **state)
{
	s.status.disabled_targets = 0;
	s.status.enabled_ranks    = TEXT("0-3");
	s.status.disabled_ranks = s.status.partial_ranks = TEXT("");
	s.status.n_partial_targets                       = 0;
	assert_fix("DEVICE_FAULTY",
		   "from pool tank: dmg pool exclude 11111111-0000-4000-8000-000000000001 "
		   "--ranks 3 --target-idx 2,3;");
	assert_true(str_starts(problem("DEVICE_FAULTY")->advice, "wait"));
	assert_non_null(strstr(problem("DEVICE_FAULTY")->advice, "exclude-ranks"));
	assert_null(strstr(problem("DEVICE_FAULTY")->advice, "replace-device"));
}

static void
two_drives_of_a_rank_have_the_same_next_step(void **state)
{
	Health__FaultyDevice own = d.drive, *list[] = {&own, &d.drive};

	own.uuid                            = TEXT("own");
	own.is_system                       = true;
	s.host_facts[LAST].faulty_devices   = list;
	s.host_facts[LAST].n_faulty_devices = 2;
	fail_engine();
	assert_string_equal(cause_of("RANK_NOT_JOINED"), "DEVICE_FAULTY");
	vec_foreach (&report.problems, p)
		assert_true(!str_eq(p->id, "DEVICE_FAULTY") ||
			    str_starts(p->fix, "wait until the pools"));
}

static void
the_steps_go_on_after_an_exclusion_by_command(void **state)
{
	d.drive.is_system = true;
	fail_engine();
	take_rank_out();
	s.ranks[LAST].state     = TEXT("adminexcluded");
	s.hosts[LAST].role      = HEALTH__HOST__ROLE__VOTER; /* other hosts are not checked then */
	s.databases[LAST].state = HEALTH__DATABASE__STATE__RUNNING;
	assert_fix("DEVICE_FAULTY", "dmg system clear-exclude --ranks 3");
}

static void
the_only_replica_needs_no_others_for_its_format(void **state)
{
	for (unsigned i = 0; i < LAST; i++) {
		s.hosts[i].role          = HEALTH__HOST__ROLE__MEMBER;
		s.databases[i].state     = HEALTH__DATABASE__STATE__NO_REPLICA;
		s.databases[i].is_leader = false;
	}
	s.hosts[LAST].role          = HEALTH__HOST__ROLE__VOTER;
	s.databases[LAST].state     = HEALTH__DATABASE__STATE__RUNNING;
	s.databases[LAST].is_leader = true;
	d.drive.needs_format        = true;
	take_rank_out();
	assert_fix("DEVICE_FAULTY", "--engine-idx 0");
}

static void
unopened_targets_need_a_restart_first(void **state)
{
	s.host_facts[LAST].n_faulty_devices   = 0;
	s.host_facts[LAST].unopened_targets   = &d.unopened_list;
	s.host_facts[LAST].n_unopened_targets = 1;
	d.unopened.rank                       = LAST;
	d.unopened.targets                    = TEXT("2-3");
	assert_fix("POOL_DEGRADED", "dmg system rolling-restart --ranks 3");
	assert_no_reintegration();
}

static void
a_shard_on_drives_is_not_deleted_from_the_ramdisk(void **state)
{
	s.host_facts[LAST].n_faulty_devices  = 0;
	s.host_facts[LAST].md_on_ssd_ranks   = &d.last_rank;
	s.host_facts[LAST].n_md_on_ssd_ranks = 1;
	s.pool.ranks_not_started             = TEXT("3");
	assert_fix("POOL_SHARD_MISSING", "Discard the data of one engine");
	assert_null(strstr(problem("POOL_SHARD_MISSING")->fix, "scm_mount"));
}

static int
progress_of_drain(void)
{
	_cleanup_(strbuf_fini) struct strbuf why   = STRBUF_INIT;
	struct rank_range                    range = {LAST, LAST};

	return health_progress(&s.facts, &(struct rank_set){&range, 1, 1}, HEALTH_GOAL_DRAINED,
			       &why);
}

static void
a_partly_excluded_rank_is_not_drained(void **state)
{
	assert_int_not_equal(progress_of_drain(), HEALTH_REACHED);
	take_rank_out();
	assert_int_equal(progress_of_drain(), HEALTH_REACHED);
}

static enum health_status
verdict_on_drain(void)
{
	bool hosts[HOSTS] = {[LAST] = true};

	health_report_fini(&report);
	assert_int_equal(health_may_stop(&s.facts, hosts, HEALTH_FOR_DRAIN, &report), 0);
	return report.status;
}

/* Twelve of the fourteen targets remain. */
static void
its_drain_needs_space_for_the_targets_in_use(void **state)
{
	s.tier.free_bytes = 250;
	assert_int_equal(verdict_on_drain(), HEALTH_OK);
	s.tier.free_bytes = 150;
	assert_int_equal(verdict_on_drain(), HEALTH_ERROR);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, free_report)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(the_exclusion_is_a_result_of_the_drive),
	    CASE(a_target_on_a_working_drive_is_reintegrated),
	    CASE(a_drive_of_release_0_5_blocks_its_whole_rank),
	    CASE(an_nvme_drive_is_replaced_while_the_engine_runs),
	    CASE(a_hotplug_is_advised_only_after_the_cases_that_need_a_format),
	    CASE(a_pulled_drive_is_read_before_its_targets_are_excluded),
	    CASE(the_leader_of_a_pool_takes_no_drive_while_it_runs),
	    CASE(the_leader_of_a_pool_restarts_before_its_reintegration),
	    CASE(a_refused_drain_is_not_reported_as_running),
	    CASE(a_corrected_leader_needs_no_detour),
	    CASE(the_only_service_replica_is_neither_formatted_nor_restarted_in_vain),
	    CASE(ranks_without_a_faulty_drive_restart_for_their_corrections),
	    CASE(a_rank_with_a_faulty_drive_does_not_restart_for_new_settings),
	    CASE(a_rebuild_says_that_it_has_started_again),
	    CASE(a_rebuild_says_for_how_long_nothing_has_moved_but_a_cleanup_does_not),
	    CASE(a_drain_waits_for_the_rebuild_while_an_engine_lacks_the_correction),
	    CASE(ok_to_stop_advises_no_drain_during_such_a_rebuild),
	    CASE(a_change_during_such_a_rebuild_gets_a_warning),
	    CASE(an_engine_of_release_0_10_0_needs_a_restart),
	    CASE(the_other_ranks_return_before_the_leader_restarts),
	    CASE(other_drives_are_replaced_by_a_drain_and_a_format),
	    CASE(the_other_engine_of_the_host_keeps_running),
	    CASE(an_engine_is_emptied_only_when_no_pool_needs_it),
	    CASE(a_service_replica_may_stop_but_is_erased_only_after_the_pool_has_dropped_it),
	    CASE(the_last_copies_are_not_replaced),
	    CASE(the_engines_own_drive_stops_the_rank),
	    CASE(a_drive_that_is_missing_at_the_boot_is_no_result_of_the_maintenance),
	    CASE(a_held_rank_returns_before_its_drain),
	    CASE(a_rank_that_cannot_start_is_given_up_only_if_the_others_can_rebuild_it),
	    CASE(targets_in_use_on_a_faulty_drive_are_excluded_first),
	    CASE(two_drives_of_a_rank_have_the_same_next_step),
	    CASE(the_steps_go_on_after_an_exclusion_by_command),
	    CASE(the_only_replica_needs_no_others_for_its_format),
	    CASE(unopened_targets_need_a_restart_first),
	    CASE(a_shard_on_drives_is_not_deleted_from_the_ramdisk),
	    CASE(a_partly_excluded_rank_is_not_drained),
	    CASE(its_drain_needs_space_for_the_targets_in_use),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
