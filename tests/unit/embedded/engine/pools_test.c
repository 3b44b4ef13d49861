/* Pools over three ranks, by the calls a server makes. */
#include "cluster_fixture.h"

#include "common/der.h"
#include "mgmt/acl.pb-c.h"
#include "mgmt/cont.pb-c.h"

static void
create(struct cluster *c)
{
	Mgmt__PoolCreateReq   req = pool_create_req();
	Mgmt__PoolCreateResp *resp;

	resp = cluster_call(c, 0, DRPC_MGMT_POOL_CREATE, &req.base,
			    &mgmt__pool_create_resp__descriptor);
	assert_int_equal(resp->status, 0);
	assert_int_equal(resp->n_tgt_ranks, 3);
	assert_int_equal(resp->n_svc_reps, 3);
	assert_int_equal(resp->n_tier_bytes, 2);
	assert_true(resp->tier_bytes[0] >= 64 * MIB && resp->tier_bytes[0] < 65 * MIB);
	assert_int_equal(resp->mem_file_bytes, resp->tier_bytes[0]);
	mgmt__pool_create_resp__free_unpacked(resp, NULL);
}

static void
a_pool_is_made_and_goes(void **state)
{
	struct cluster      *c = cluster_new(0);
	Mgmt__PoolQueryResp *q;
	uint64_t             begin = monotonic_us();

	create(c);
	print_message("# create: %lu ms\n", (monotonic_us() - begin) / 1000);
	q = pool_query(c, 1);
	assert_int_equal(q->status, 0);
	assert_string_equal(q->uuid, POOL_UUID);
	assert_int_equal(q->total_targets, 6);
	assert_int_equal(q->active_targets, 6);
	assert_int_equal(q->total_engines, 3);
	assert_int_equal(q->version, 1);
	assert_string_equal(q->enabled_ranks, "[0-2]");
	assert_string_equal(q->disabled_ranks, "[]");
	assert_string_equal(q->dead_ranks, "[]");
	assert_int_equal(q->pool_layout_ver, 4);
	assert_int_equal(q->rebuild->state, MGMT__POOL_REBUILD_STATUS__STATE__IDLE);
	assert_int_equal(q->n_tier_stats, 2);
	assert_true(q->tier_stats[0]->total >= 3 * 64 * MIB);
	mgmt__pool_query_resp__free_unpacked(q, NULL);
	assert_int_equal(pool_destroy(c, 2), 0);
	assert_int_equal(pool_destroy(c, 2), 0);
	q = pool_query(c, 0);
	assert_int_equal(q->status, -2020);
	mgmt__pool_query_resp__free_unpacked(q, NULL);
	cluster_free(c);
}

/* ---- what administrators ask for ---- */

#define AT_POOL(req)                                                                               \
	do {                                                                                       \
		(req).id          = (char *)POOL_UUID;                                             \
		(req).svc_ranks   = all_ranks;                                                     \
		(req).n_svc_ranks = RANKS;                                                         \
	} while (0)

/* One property's value after it has been set; a negative status otherwise. */
static int64_t
set_and_get(struct cluster *c, uint32_t number, uint64_t value)
{
	Mgmt__PoolProperty     prop = MGMT__POOL_PROPERTY__INIT, *list[] = {&prop};
	Mgmt__PoolSetPropReq   set = MGMT__POOL_SET_PROP_REQ__INIT;
	Mgmt__PoolGetPropReq   get = MGMT__POOL_GET_PROP_REQ__INIT;
	Mgmt__PoolGetPropResp *resp;
	int64_t                r;

	AT_POOL(set);
	AT_POOL(get);
	prop.number      = number;
	prop.value_case  = MGMT__POOL_PROPERTY__VALUE_NUMVAL;
	prop.numval      = value;
	set.properties   = list;
	set.n_properties = 1;
	get.properties   = list;
	get.n_properties = 1;
	r                = cluster_status(c, 0, DRPC_MGMT_POOL_SET_PROP, &set.base);
	if (r < 0)
		return r;
	resp = cluster_call(c, 1, DRPC_MGMT_POOL_GET_PROP, &get.base,
			    &mgmt__pool_get_prop_resp__descriptor);
	assert_int_equal(resp->status, 0);
	assert_int_equal(resp->n_properties, 1);
	r = (int64_t)resp->properties[0]->numval;
	mgmt__pool_get_prop_resp__free_unpacked(resp, NULL);
	return r;
}

static void
check_texts(struct cluster *c)
{
	Mgmt__PoolProperty     want[4], *list[4];
	Mgmt__PoolGetPropReq   get = MGMT__POOL_GET_PROP_REQ__INIT;
	Mgmt__PoolGetPropResp *resp;

	AT_POOL(get);
	for (uint32_t i = 0; i < 4; i++) {
		mgmt__pool_property__init(&want[i]);
		want[i].number = (uint32_t[]){8, 99, 1, 6}[i];
		list[i]        = &want[i];
	}
	get.properties   = list;
	get.n_properties = 4;
	resp             = cluster_call(c, 2, DRPC_MGMT_POOL_GET_PROP, &get.base,
					&mgmt__pool_get_prop_resp__descriptor);
	assert_int_equal(resp->n_properties, 3); /* without the unknown one */
	assert_string_equal(resp->properties[0]->strval, "[0-2]");
	assert_string_equal(resp->properties[1]->strval, "tank");
	assert_string_equal(resp->properties[2]->strval, "bob@");
	mgmt__pool_get_prop_resp__free_unpacked(resp, NULL);
}

static void
check_acl(struct cluster *c)
{
	char              *entries[] = {(char *)"A::al@:wr"};
	Mgmt__ModifyACLReq add       = MGMT__MODIFY_ACLREQ__INIT;
	Mgmt__DeleteACLReq del       = MGMT__DELETE_ACLREQ__INIT;
	Mgmt__ACLResp     *resp;

	AT_POOL(add);
	AT_POOL(del);
	add.entries   = entries;
	add.n_entries = 1;
	resp = cluster_call(c, 0, DRPC_MGMT_POOL_UPDATE_ACL, &add.base, &mgmt__aclresp__descriptor);
	assert_int_equal(resp->status, 0);
	assert_string_equal(resp->acl->owner_user, "bob@");
	assert_int_equal(resp->acl->n_entries, 3);
	assert_string_equal(resp->acl->entries[1], "A::al@:rw");
	mgmt__aclresp__free_unpacked(resp, NULL);
	del.principal = (char *)"u:al@";
	assert_int_equal(cluster_status(c, 0, DRPC_MGMT_POOL_DELETE_ACL, &del.base), 0);
	assert_int_equal(cluster_status(c, 0, DRPC_MGMT_POOL_DELETE_ACL, &del.base), -1005);
	entries[0] = (char *)"junk";
	assert_int_equal(cluster_status(c, 0, DRPC_MGMT_POOL_OVERWRITE_ACL, &add.base), -1003);
	entries[0] = memset(test_calloc(2 * MIB + 1, 1), 'x', 2 * MIB); /* exceeds a fabric message */
	assert_int_equal(cluster_status(c, 0, DRPC_MGMT_POOL_OVERWRITE_ACL, &add.base), -DER_OVERFLOW);
	test_free(entries[0]);
}

static void
check_map(struct cluster *c)
{
	Mgmt__PoolExcludeReq ex      = MGMT__POOL_EXCLUDE_REQ__INIT;
	Mgmt__PoolDrainReq   drain   = MGMT__POOL_DRAIN_REQ__INIT;
	Mgmt__PoolReintReq   back    = MGMT__POOL_REINT_REQ__INIT;
	uint64_t             bytes[] = {64 * MIB, 0};
	Mgmt__PoolQueryResp *q;

	AT_POOL(ex);
	AT_POOL(drain);
	AT_POOL(back);
	ex.rank = 7;
	assert_int_equal(cluster_status(c, 0, DRPC_MGMT_POOL_EXCLUDE, &ex.base), -1005);
	ex.rank = 1;
	assert_int_equal(cluster_status(c, 0, DRPC_MGMT_POOL_EXCLUDE, &ex.base), 0);
	drain.rank         = 2;
	drain.target_idx   = (uint32_t[]){1};
	drain.n_target_idx = 1;
	assert_int_equal(cluster_status(c, 0, DRPC_MGMT_POOL_DRAIN, &drain.base), 0);
	q = pool_query(c, 0);
	assert_int_equal(q->disabled_targets, 3); /* nothing was on them */
	assert_int_equal(q->active_targets, 3);
	assert_string_equal(q->enabled_ranks, "[0]");
	assert_string_equal(q->disabled_ranks, "[1-2]");
	assert_false(q->rebuild->degraded);
	mgmt__pool_query_resp__free_unpacked(q, NULL);
	back.tier_bytes   = bytes;
	back.n_tier_bytes = 2;
	for (back.rank = 1; back.rank < 3; back.rank++)
		assert_int_equal(cluster_status(c, 0, DRPC_MGMT_POOL_REINTEGRATE, &back.base), 0);
	q = pool_query(c, 0);
	assert_int_equal(q->disabled_targets, 0);
	assert_int_equal(q->active_targets, 6);
	mgmt__pool_query_resp__free_unpacked(q, NULL);
}

static void
check_targets(struct cluster *c)
{
	Mgmt__PoolQueryTargetReq   req = MGMT__POOL_QUERY_TARGET_REQ__INIT;
	Mgmt__PoolQueryTargetResp *resp;

	AT_POOL(req);
	req.rank      = 1;
	req.targets   = (uint32_t[]){1, 0};
	req.n_targets = 2;
	resp          = cluster_call(c, 2, DRPC_MGMT_POOL_QUERY_TARGET, &req.base,
				     &mgmt__pool_query_target_resp__descriptor);
	assert_int_equal(resp->status, 0);
	assert_int_equal(resp->n_infos, 2);
	assert_int_equal(resp->infos[0]->state, MGMT__POOL_QUERY_TARGET_INFO__TARGET_STATE__UP_IN);
	assert_int_equal(resp->infos[0]->n_space, 2);
	assert_true(resp->infos[0]->space[0]->total >= 32 * MIB);
	mgmt__pool_query_target_resp__free_unpacked(resp, NULL);
	req.targets = (uint32_t[]){0, 2};
	assert_int_equal(cluster_status(c, 2, DRPC_MGMT_POOL_QUERY_TARGET, &req.base), -1005);
}

static void
check_others(struct cluster *c)
{
	Mgmt__PoolUpgradeReq      up    = MGMT__POOL_UPGRADE_REQ__INIT;
	Mgmt__PoolRebuildStopReq  stop  = MGMT__POOL_REBUILD_STOP_REQ__INIT;
	Mgmt__PoolRebuildStartReq begin = MGMT__POOL_REBUILD_START_REQ__INIT;
	Mgmt__PoolSelfHealEvalReq heal  = MGMT__POOL_SELF_HEAL_EVAL_REQ__INIT;
	Mgmt__PoolEvictReq        evict = MGMT__POOL_EVICT_REQ__INIT;
	Mgmt__ListContReq         list  = MGMT__LIST_CONT_REQ__INIT;
	Mgmt__ContSetOwnerReq     owner = MGMT__CONT_SET_OWNER_REQ__INIT;

	AT_POOL(up);
	AT_POOL(stop);
	AT_POOL(begin);
	AT_POOL(heal);
	AT_POOL(evict);
	AT_POOL(list);
	owner.pool_id     = (char *)POOL_UUID;
	owner.svc_ranks   = all_ranks;
	owner.n_svc_ranks = RANKS;
	owner.cont_id     = (char *)"none";
	owner.owner_user  = (char *)"al@";
	assert_int_equal(cluster_status(c, 0, DRPC_MGMT_POOL_UPGRADE, &up.base), 0);
	assert_int_equal(cluster_status(c, 0, DRPC_MGMT_POOL_REBUILD_START, &begin.base), -2037);
	assert_int_equal(cluster_status(c, 0, DRPC_MGMT_POOL_REBUILD_STOP, &stop.base), -2037);
	heal.sys_prop_val = (char *)"exclude;pool_exclude;pool_rebuild";
	assert_int_equal(cluster_status(c, 0, DRPC_MGMT_POOL_SELF_HEAL_EVAL, &heal.base), 0);
	heal.sys_prop_val = (char *)"exclude;junk";
	assert_int_equal(cluster_status(c, 0, DRPC_MGMT_POOL_SELF_HEAL_EVAL, &heal.base), -1003);
	assert_int_equal(cluster_status(c, 0, DRPC_MGMT_POOL_EVICT, &evict.base), 0);
	assert_int_equal(cluster_status(c, 0, DRPC_MGMT_LIST_CONTAINERS, &list.base), 0);
	assert_int_equal(cluster_status(c, 0, DRPC_MGMT_CONT_SET_OWNER, &owner.base), -1005);
}

static void
every_request_is_answered(void **state)
{
	struct cluster      *c   = cluster_new(0);
	Mgmt__PoolCreateReq  req = pool_create_req();
	Mgmt__PoolQueryResp *q;

	create(c);
	assert_int_equal(cluster_status(c, 1, DRPC_MGMT_POOL_CREATE, &req.base), -1004);
	assert_int_equal(set_and_get(c, 5, 0), 0);
	assert_int_equal(set_and_get(c, 24, 99), 75);
	assert_int_equal(set_and_get(c, 27, 1), -1003);
	check_texts(c);
	check_acl(c);
	check_map(c);
	check_targets(c);
	check_others(c);
	q = pool_query(c, 0); /* the refused create has harmed nothing */
	assert_int_equal(q->active_targets, 6);
	mgmt__pool_query_resp__free_unpacked(q, NULL);
	cluster_free(c);
}

/* ---- requests that make no sense ---- */

static void
bad_requests_are_refused(void **state)
{
	static const int32_t methods[] = {
	    DRPC_MGMT_POOL_CREATE,         DRPC_MGMT_POOL_DESTROY,
	    DRPC_MGMT_POOL_EXTEND,         DRPC_MGMT_POOL_REINTEGRATE,
	    DRPC_MGMT_POOL_QUERY,          DRPC_MGMT_POOL_QUERY_TARGET,
	    DRPC_MGMT_POOL_EVICT,          DRPC_MGMT_POOL_EXCLUDE,
	    DRPC_MGMT_POOL_DRAIN,          DRPC_MGMT_POOL_SET_PROP,
	    DRPC_MGMT_POOL_GET_PROP,       DRPC_MGMT_POOL_GET_ACL,
	    DRPC_MGMT_POOL_OVERWRITE_ACL,  DRPC_MGMT_POOL_UPDATE_ACL,
	    DRPC_MGMT_POOL_DELETE_ACL,     DRPC_MGMT_LIST_CONTAINERS,
	    DRPC_MGMT_CONT_SET_OWNER,      DRPC_MGMT_POOL_UPGRADE,
	    DRPC_MGMT_POOL_REBUILD_START,  DRPC_MGMT_POOL_REBUILD_STOP,
	    DRPC_MGMT_POOL_SELF_HEAL_EVAL,
	};
	struct cluster *c = cluster_new(0);
	Mgmt__GetACLReq none =
	    MGMT__GET_ACLREQ__INIT; /* an unknown pool; fields 2 and 3 fit most */
	Mgmt__DaosResp junk = MGMT__DAOS_RESP__INIT;

	junk.status      = 1; /* as field 1, a text is expected */
	none.id          = (char *)POOL_UUID;
	none.svc_ranks   = all_ranks;
	none.n_svc_ranks = RANKS;
	for (size_t i = 0; i < ARRAY_SIZE(methods); i++) {
		struct answer a = host_call(c->hosts[0], DRPC_MODULE_MGMT, methods[i], &junk.base);

		if (a.err != 0 || a.status != DRPC__STATUS__FAILED_UNMARSHAL_PAYLOAD)
			fail_msg("method %d: %s", methods[i], drpc_status_name(a.status));
		if (cluster_status(c, 0, methods[i], NULL) != -1003)
			fail_msg("method %d takes an empty request", methods[i]);
	}
	assert_int_equal(cluster_status(c, 0, DRPC_MGMT_POOL_GET_ACL, &none.base), -2020);
	cluster_free(c);
}

static void
bad_pools_leave_nothing(void **state)
{
	static uint64_t     huge[] = {1ULL << 42, 0};
	struct cluster     *c      = cluster_new(0);
	Mgmt__PoolCreateReq req    = pool_create_req();
	int32_t             r;

	req.n_tier_bytes = 1;
	assert_int_equal(cluster_status(c, 0, DRPC_MGMT_POOL_CREATE, &req.base), -1003);
	req         = pool_create_req();
	req.n_ranks = 2;
	assert_int_equal(cluster_status(c, 0, DRPC_MGMT_POOL_CREATE, &req.base), -1003);
	req       = pool_create_req();
	req.ranks = (uint32_t[]){0, 1, 9};
	assert_int_equal(cluster_status(c, 0, DRPC_MGMT_POOL_CREATE, &req.base), -1019);
	req            = pool_create_req();
	req.tier_bytes = huge;
	for (int i = 0; i < 40; i++) { /* one target cleans up while another still creates */
		r = cluster_status(c, 0, DRPC_MGMT_POOL_CREATE, &req.base);
		assert_int_equal(r, -1007);
	}
	create(c); /* nothing of them is in the way */
	cluster_free(c);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_pool_is_made_and_goes),
	    cmocka_unit_test(every_request_is_answered),
	    cmocka_unit_test(bad_requests_are_refused),
	    cmocka_unit_test(bad_pools_leave_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
