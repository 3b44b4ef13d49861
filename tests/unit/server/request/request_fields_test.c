/* Which roles may set the fields that give more power than their method. */
#include "server/request/request_fields.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "mgmt/pool.pb-c.h"
#include "replicas/replicas.pb-c.h"

static const enum sec_component limited[] = {SEC_COMPONENT_AGENT, SEC_COMPONENT_VIEWER,
					     SEC_COMPONENT_POOLS};

static int
check(const ProtobufCMessage *req, enum sec_component role)
{
	_cleanup_(rpc_status_fini) struct rpc_status status = RPC_STATUS_INIT;
	int r = srv_request_check_fields(req, role, &status);

	assert_int_equal(r == 0, status.code == RPC_OK);
	return r;
}

static void
expect(const ProtobufCMessage *req, int for_limited, int for_others)
{
	for (size_t i = 0; i < ARRAY_SIZE(limited); i++)
		assert_int_equal(check(req, limited[i]), for_limited);
	assert_int_equal(check(req, SEC_COMPONENT_ADMIN), for_others);
	assert_int_equal(check(req, SEC_COMPONENT_SERVER), for_others);
}

static void
test_no_eviction_closes_a_pool(void **state)
{
	Mgmt__PoolEvictReq req = MGMT__POOL_EVICT_REQ__INIT;

	expect(&req.base, 0, 0);
	req.destroy = true;
	expect(&req.base, -EPERM, -EPERM);
	req.destroy       = false;
	req.force_destroy = true;
	expect(&req.base, -EPERM, -EPERM);
}

static void
test_the_acl_is_not_read_as_a_property(void **state)
{
	Mgmt__PoolGetPropReq req   = MGMT__POOL_GET_PROP_REQ__INIT;
	Mgmt__PoolProperty   label = MGMT__POOL_PROPERTY__INIT, acl = MGMT__POOL_PROPERTY__INIT;

	label.number     = 1;
	acl.number       = 2;
	req.properties   = (Mgmt__PoolProperty *[]){&label, &acl};
	req.n_properties = 1;
	expect(&req.base, 0, 0);
	req.n_properties = 2;
	expect(&req.base, -EINVAL, -EINVAL);
}

static void
test_a_limited_role_does_not_speak_for_a_replica(void **state)
{
	Replicas__ReplicaStatusReq req     = REPLICAS__REPLICA_STATUS_REQ__INIT;
	Replicas__History          history = REPLICAS__HISTORY__INIT;

	expect(&req.base, 0, 0);
	req.history = &history;
	expect(&req.base, -EPERM, 0);
	req.history = NULL;
	req.address = TEXT("10.0.0.2:10001");
	expect(&req.base, -EPERM, 0);
}

static void
test_a_limited_role_does_not_choose_the_service_ranks(void **state)
{
	Mgmt__PoolQueryReq query = MGMT__POOL_QUERY_REQ__INIT;
	Mgmt__PoolEvictReq evict = MGMT__POOL_EVICT_REQ__INIT;
	uint32_t           rank  = 7;

	query.svc_ranks = evict.svc_ranks = &rank;
	query.n_svc_ranks = evict.n_svc_ranks = 1;
	expect(&query.base, -EPERM, 0);
	expect(&evict.base, -EPERM, 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_no_eviction_closes_a_pool),
	    cmocka_unit_test(test_the_acl_is_not_read_as_a_property),
	    cmocka_unit_test(test_a_limited_role_does_not_speak_for_a_replica),
	    cmocka_unit_test(test_a_limited_role_does_not_choose_the_service_ranks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
