/* Which engines join after an upgrade, by the record as it is stored. */
#include "server/absence/upgrade_rules.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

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

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(stored_record_admits_a_late_rank_only_with_its_release),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
