/* When the engines may stop for an upgrade, and which join afterwards, by the stored record. */
#include "server/absence/upgrade_rules.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/util.h"
#include "system/attr_message.h"
#include "system/reservation.h"

/* Started with 2.8.1, when the highest incarnation was 300. */
#define STORED "08011205322e382e3118ac02"

static enum avail_upgrade_verdict
judge(uint64_t incarnation, const char *release)
{
	Admin__EngineUpgrade *u =
	    (Admin__EngineUpgrade *)sys_attr_to_message(&admin__engine_upgrade__descriptor, STORED);
	struct fault               f = FAULT_INIT;
	enum avail_upgrade_verdict verdict;

	assert_non_null(u);
	verdict = avail_upgrade_judge_join(u, &(struct sys_member){.incarnation = incarnation},
					   release, &f);
	admin__engine_upgrade__free_unpacked(u, NULL);
	return verdict;
}

static void
stored_record_admits_a_late_rank_only_with_its_release(void **state)
{
	assert_string_equal(SYS_ATTR_ENGINE_UPGRADE, "mgmt.engine_upgrade");
	assert_string_equal(SYS_ENGINE_UPGRADE_STOPPED, "stopped");
	assert_int_equal(judge(300, "2.8.1"), AVAIL_UPGRADE_ADMIT);
	assert_int_equal(judge(300, "2.8.0"), AVAIL_UPGRADE_REFUSE);
	assert_int_equal(judge(301, "2.8.0"), AVAIL_UPGRADE_ADMIT);
}

static int
check_stop(Health__PoolStatus status, Health__PoolHistory *history)
{
	Health__Pool pool = {
	    .label = TEXT("tank"), .state = TEXT("Ready"), .status = &status, .history = history};
	struct fault f = FAULT_INIT;

	status.rebuild = HEALTH__POOL_STATUS__REBUILD__BUSY;
	return avail_upgrade_check_pools(
	    &(Health__SystemFacts){.n_pools = 1, .pools = (Health__Pool *[]){&pool}}, true, &f);
}

static void
only_a_delayed_rebuild_lets_the_engines_stop(void **state)
{
	Health__PoolStatus delayed = {.degraded = true, .delays_rebuild = true}, other = delayed;

	assert_int_equal(check_stop(delayed, NULL), 0);
	assert_int_equal(check_stop(delayed, &(Health__PoolHistory){.moving_ranks = TEXT("0-2")}),
			 -EPERM);
	other.fills_targets = true;
	assert_int_equal(check_stop(other, NULL), -EPERM);
	assert_int_equal(check_stop((Health__PoolStatus){.degraded = true}, NULL), -EPERM);
	assert_int_equal(check_stop((Health__PoolStatus){.delays_rebuild = true}, NULL), -EPERM);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(stored_record_admits_a_late_rank_only_with_its_release),
	    cmocka_unit_test(only_a_delayed_rebuild_lets_the_engines_stop),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
