/* Which events outlast their ring. */
#include "server/eventlog/retention.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void
test_changes_of_the_system_last_and_pool_traffic_does_not(void **state)
{
	static const struct {
		const char *kind, *id, *pool;
		bool        is_protected, lasts;
	} cases[] = {
	    {SRV_KIND_ADMIN, "storage_format", "", true, true},
	    {SRV_KIND_ADMIN, "system_exclude", "", true, true},
	    {SRV_KIND_ADMIN, "system_revoke", "", true, true},
	    {SRV_KIND_ADMIN, "of_a_later_release", "", true, true},
	    {SRV_KIND_ADMIN, "pool_exclude", "tank", true, true},
	    {SRV_KIND_SYSTEM, "rank_excluded", "", false, true},
	    {SRV_KIND_SYSTEM, "revocation_made_locally", "", false, true},
	    {SRV_KIND_ADMIN, "system_exclude", "", false, false}, /* refused */
	    {SRV_KIND_ADMIN, "pool_create", "job1", true, false},
	    {SRV_KIND_ADMIN, "pool_update_acl", "job1", true, false},
	    {SRV_KIND_ADMIN, "pool_destroy", "job1", true, false},
	    {SRV_KIND_ADMIN, "system_cleanup", "", true, false},
	    {SRV_KIND_RAS, "pool_replicas_updated", "job1", false, false},
	    {SRV_KIND_RAS, "device_media_error", "", false, false},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		Admin__Event e = ADMIN__EVENT__INIT;

		e.kind         = srv_record_text(cases[i].kind);
		e.id           = srv_record_text(cases[i].id);
		e.pool_label   = srv_record_text(cases[i].pool);
		e.is_protected = cases[i].is_protected;
		if (srv_retention_is_lasting(&e) != cases[i].lasts)
			fail_msg("case %zu: %s", i, cases[i].id);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_changes_of_the_system_last_and_pool_traffic_does_not),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
