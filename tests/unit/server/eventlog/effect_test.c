/* Which requests count as changes, and so may push older changes out of the history. */
#include "server/eventlog/effect.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "mgmt/acl.pb-c.h"
#include "mgmt/pool.pb-c.h"

static const Mgmt__PoolSetPropResp plain = MGMT__POOL_SET_PROP_RESP__INIT;

/* The request is given by its checksum. Without a status or a response, it has succeeded. */
static bool
judge(struct srv_effects *effects, const char *id, struct srv_outcome o)
{
	Admin__Event e = ADMIN__EVENT__INIT;

	e.id     = (char *)id;
	e.failed = o.status != NULL;
	o.event  = &e;
	for (size_t i = 0; i < rpc_policy_count; i++)
		if (rpc_policies[i].audit.id != NULL && strcmp(rpc_policies[i].audit.id, id) == 0)
			o.policy = &rpc_policies[i];
	if (o.status == NULL && o.resp == NULL)
		o.resp = &plain.base;
	return srv_effect_judge(effects, &o);
}

static void
test_the_database_decides_for_its_own_changes(void **state)
{
	struct srv_effects effects = {0};

	for (uint32_t i = 0; i < 3; i++) {
		assert_false(
		    judge(&effects, "system_set_attr", (struct srv_outcome){.request_crc = i}));
		assert_true(
		    judge(&effects, "system_start", (struct srv_outcome){.db_changed = true}));
	}
}

static void
test_a_refusal_is_no_change_but_a_timeout_may_be(void **state)
{
	struct srv_effects effects = {0};
	struct rpc_status  refused = {.code = RPC_UNKNOWN};
	struct rpc_status  late    = {.code = RPC_DEADLINE_EXCEEDED};

	assert_false(judge(&effects, "pool_extend", (struct srv_outcome){.status = &refused}));
	assert_true(judge(&effects, "pool_extend", (struct srv_outcome){.status = &late}));
	assert_false(judge(&effects, "pool_create",
			   (struct srv_outcome){.status = &refused, .db_changed = true}));
}

static void
test_a_repetition_is_no_change_unless_it_destroys(void **state)
{
	struct srv_effects effects = {0};
	struct srv_outcome same    = {.request_crc = 1};

	assert_true(judge(&effects, "pool_exclude", same));
	assert_false(judge(&effects, "pool_exclude", same));
	assert_true(judge(&effects, "pool_reintegrate", same));
	assert_true(judge(&effects, "pool_exclude", same));
	assert_true(judge(&effects, "storage_format", same));
	assert_true(judge(&effects, "storage_format", same));
}

static void
test_responses_tell_of_evictions_and_acls(void **state)
{
	struct srv_effects      effects = {0};
	Mgmt__PoolEvictResp     evicted = MGMT__POOL_EVICT_RESP__INIT;
	Mgmt__AccessControlList acl     = MGMT__ACCESS_CONTROL_LIST__INIT;
	Mgmt__ACLResp           result  = MGMT__ACLRESP__INIT;
	struct srv_outcome      o       = {.resp = &evicted.base};

	assert_false(judge(&effects, "pool_evict", o));
	evicted.count = 1;
	assert_true(judge(&effects, "pool_evict", o));

	o.resp = &result.base;
	assert_true(judge(&effects, "pool_update_acl", o));
	o.request_crc++;
	assert_false(judge(&effects, "pool_delete_acl", o));
	result.acl = &acl;
	assert_true(judge(&effects, "pool_delete_acl", o));
}

static bool
set_prop(struct srv_effects *effects, const char *message)
{
	Admin__Event       e = ADMIN__EVENT__INIT;
	struct srv_outcome o = {.event = &e, .request_crc = message[0], .resp = &plain.base};

	e.id      = (char *)"pool_set_prop";
	e.message = (char *)message;
	return srv_effect_judge(effects, &o);
}

static void
test_settings_that_are_repeated_in_turn_are_no_change(void **state)
{
	struct srv_effects effects = {0};
	Mgmt__ACLResp      result  = MGMT__ACLRESP__INIT;
	struct srv_outcome acl     = {.resp = &result.base};

	for (int round = 0; round < 3; round++) {
		assert_int_equal(set_prop(&effects, "reclaim=time"), round == 0);
		assert_int_equal(set_prop(&effects, "space_rb=5"), round == 0);
		assert_int_equal(judge(&effects, "pool_update_acl", acl), round == 0);
	}
	assert_false(set_prop(&effects, "reclaim=time space_rb=5"));
	assert_true(set_prop(&effects, "reclaim=time space_rb=6"));
	assert_true(set_prop(&effects, "space_rb=5"));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_the_database_decides_for_its_own_changes),
	    cmocka_unit_test(test_a_refusal_is_no_change_but_a_timeout_may_be),
	    cmocka_unit_test(test_a_repetition_is_no_change_unless_it_destroys),
	    cmocka_unit_test(test_responses_tell_of_evictions_and_acls),
	    cmocka_unit_test(test_settings_that_are_repeated_in_turn_are_no_change),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
