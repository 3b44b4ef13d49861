/* The stored form of a rank's fault domains. */
#include "system/former_domains.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "system/attr_message.h"
#include "system/state_private.h"

static const struct uuid old   = {"11111111-1111-4111-8111-111111111111"};
static const struct uuid later = {"22222222-2222-4222-8222-222222222222"};

static void
a_stored_note_gives_each_pool_its_domain(void **state)
{
	static const char                                            stored[] = "0a160a022f611210"
										"11111111111141118111111111111111";
	_cleanup_(sys_former_domains_fini) struct sys_former_domains table    = {0};
	struct sys_member       m   = {.rank = 3, .fault_domain = TEXT("/b")};
	struct sys_rank_domains row = {3, (Sysdb__FormerDomains *)sys_attr_to_message(
					      &sysdb__former_domains__descriptor, stored)};

	assert_non_null(row.msg);
	assert_int_equal(vec_push(&table.ranks, row), 0);
	assert_string_equal(sys_domain_in_pool(&table, &m, &old), "/a");
	assert_string_equal(sys_domain_in_pool(&table, &m, &later), "/b");
	m.rank = 4;
	assert_string_equal(sys_domain_in_pool(&table, &m, &old), "/b");
}

static void
a_stored_member_says_that_its_domain_is_configured(void **state)
{
	static const uint8_t stored[] = "\x12\x24"
					"11111111-1111-4111-8111-111111111111"
					"\x20\x08\x62\x02/a\x90\x08\x01";
	Sysdb__Member       *pb       = sysdb__member__unpack(NULL, sizeof(stored) - 1, stored);
	struct sys_member    m;

	assert_non_null(pb);
	assert_int_equal(sys_member_from_pb(pb, &m, NULL), 0);
	assert_true(m.has_configured_domain);
	sys_member_fini(&m);
	sysdb__member__free_unpacked(pb, NULL);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_stored_note_gives_each_pool_its_domain),
	    cmocka_unit_test(a_stored_member_says_that_its_domain_is_configured),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
