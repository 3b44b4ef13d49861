/* Which joins reach the database, and when they resume group updates. The pools are mocked. */
#include "rpc/system_id.h"
#include "server/discovery/discovery.h"
#include "server/group/group.h"
#include "server/mgmt/join_key.h"
#include "server/mgmt/join_storage.h"
#include "server/mgmt/mgmt_private.h"
#include "server/pools/pools.h"
#include "server/releases/releases.h"
#include "system/reservation.h"

#include "../mocks.h"

#define RANK 1 /* that joins */

static struct fixture {
	struct srv_mgmt        s;
	struct srv_host        host;
	struct srv_runner      runner;
	Mgmt__JoinReq          req;
	struct rpc_call        call;
	struct sys_pool        pool;
	const struct sys_pool *pools[1];
	uint32_t               service_rank;
	struct srv_found_ranks found;
	struct rpc_status      query; /* of the pools */
	srv_ranks_cb           queried;
	sys_join_cb            stored;
	void                  *arg; /* of either */
	bool                   is_paused, has_no_engine;
	bool                   is_used_elsewhere; /* as the engines of other hosts say */
} f;

MOCK(const char *, rpc_call_peer_ip, const struct rpc_call *c)
{
	return "10.0.0.2";
}

MOCK(struct rpc_system_id, rpc_call_system_id, const struct rpc_call *c)
{
	return (struct rpc_system_id){0};
}

MOCK(bool, srv_call_is_abandoned, const struct rpc_call *c)
{
	return false;
}

MOCK(void, srv_discovery_note_rank, struct srv_discovery *s, struct rpc_call *c, uint32_t rank)
{
}

MOCK(Admin__SystemInfo, srv_discovery_describe, const struct srv_discovery *s)
{
	return (Admin__SystemInfo)ADMIN__SYSTEM_INFO__INIT;
}

MOCK(int, srv_join_check_storage, const struct srv_mgmt *s, const Mgmt__JoinReq *req,
     const char *addr, struct fault *why)
{
	return 0;
}

MOCK(int, srv_join_key_ensure, struct srv_mgmt *s, const Mgmt__JoinReq *req)
{
	return 0;
}

MOCK(int, srv_join_key_get, const struct srv_mgmt *s, const Mgmt__JoinReq *req,
     struct rank_key *ret)
{
	return 0;
}

MOCK(uint64_t, srv_join_last_start, const struct srv_mgmt *s, const Mgmt__JoinReq *req)
{
	return 0;
}

MOCK(bool, srv_checker_is_enabled, const struct srv_db *s)
{
	return false;
}

MOCK(size_t, har_harness_count, const struct har_harness *h)
{
	return 1;
}

MOCK(struct har_instance *, har_harness_get, const struct har_harness *h, size_t idx)
{
	return NULL;
}

MOCK(void, srv_leader_engines_joined, struct srv_group *s)
{
}

MOCK(void, srv_leader_needs_other_engine, struct srv_group *s)
{
	note_step("transfer");
}

MOCK(bool, srv_group_update_paused, const struct srv_group *s)
{
	return f.is_paused;
}

MOCK(void, srv_group_update, struct srv_group *s, bool forced)
{
	note_step(forced ? "forced-update" : "update");
}

MOCK(bool, srv_pools_can_be_asked, const struct srv_pools *s)
{
	return !f.has_no_engine;
}

MOCK(int, srv_pool_find_ranks, struct srv_pools *s, const uint32_t *ranks, size_t n, bool enabled,
     uint64_t time_ms, srv_ranks_cb cb, void *arg)
{
	assert_true(enabled && n == 1 && ranks[0] == RANK);
	f.queried = cb;
	f.arg     = arg;
	return 0;
}

MOCK(struct srv_releases *, srv_pools_releases, const struct srv_pools *s)
{
	return NULL;
}

/* No pool moves data. */
MOCK(int, srv_releases_check_join, struct srv_releases *s, const struct sys_db *db, uint32_t rank,
     const char *address, sys_done_cb cb, void *arg)
{
	return 0;
}

MOCK(struct sys_pools, sys_db_pools, const struct sys_db *db)
{
	return (struct sys_pools){.v = f.pools, .n = 1};
}

MOCK(int, sys_reservations_read, const struct sys_db *db, struct sys_reservations *ret)
{
	return 0;
}

MOCK(int, sys_db_join, struct sys_db *db, const struct sys_join_req *reqs, size_t n, sys_join_cb cb,
     void *arg)
{
	note_step("join");
	f.stored = cb;
	f.arg    = arg;
	return 0;
}

MOCK(int, sys_db_set_attrs, struct sys_db *db, const struct sys_attr *attrs, size_t n,
     sys_done_cb cb, void *arg)
{
	assert_string_equal(attrs->key, SYS_ATTR_GROUP_UPDATE_PAUSED);
	assert_string_equal(attrs->value, "");
	return start_commit("resume", cb, arg);
}

static int
admit_all(const Mgmt__JoinReq *req, const char *addr, struct fault *why, void *arg)
{
	return 0;
}

static void
ignore_outcomes(const struct sys_join_outcome *outcomes, size_t n, void *arg)
{
}

static int
confirm_unused(uint32_t rank, sys_done_cb cb, void *cb_arg, void *arg)
{
	struct fault why = FAULT_INIT;

	cb(f.is_used_elsewhere ? fault_plain(&why, -EPERM, "pool tank uses it") : 0, &why, cb_arg);
	return 0;
}

static int
setup(void **state)
{
	mock_reset();
	f = (struct fixture){
	    .s     = {.host = &f.host, .policy = {.admit = admit_all, .joined = ignore_outcomes}},
	    .req   = MGMT__JOIN_REQ__INIT,
	    .pool  = {.label      = TEXT("tank"),
		      .state      = SYS_POOL_READY,
		      .replicas   = &f.service_rank,
		      .n_replicas = 1},
	    .pools = {&f.pool}};
	f.s.policy.confirm_unused = confirm_unused;

	f.runner.host        = &f.host;
	f.s.runner           = &f.runner;
	f.req.rank           = DAOS_RANK_NIL;
	f.req.uuid           = TEXT("11111111-0000-4000-8000-000000000009");
	f.req.addr           = mock.members[RANK].addr;
	f.req.uri            = mock.members[RANK].uri;
	f.req.srvfaultdomain = mock.members[RANK].fault_domain;
	f.req.replace        = true;
	return 0;
}

static int
teardown(void **state)
{
	vec_fini(&f.s.joins.waiting);
	rpc_status_fini(&f.query);
	return 0;
}

/* One second after the previous join. The database accepts whatever gets there. */
static void
join(void)
{
	struct sys_join_outcome outcome = {.result = SYS_JOIN_REJOINED, .rank = RANK};

	advance_clock(1000);
	f.call    = (struct rpc_call){0};
	f.queried = NULL;
	f.stored  = NULL;
	srv_join(&f.call, &f.req.base, &f.s);
	if (f.queried != NULL)
		f.queried(f.query.code != RPC_OK ? &f.query : NULL, &f.found, f.arg);
	if (f.stored != NULL)
		f.stored(0, NULL, &outcome, 1, 1, f.arg);
}

static void
assert_admitted(void)
{
	join();
	assert_true(f.call.has_replied);
}

static void
assert_refused(const char *part)
{
	join();
	assert_null(f.stored);
	assert_failed(&f.call, part);
}

static void
group_updates_resume_when_all_ranks_are_back(void **state)
{
	f.req.replace = false;
	assert_admitted();
	assert_steps("join");
	f.is_paused           = true;
	mock.members[3].state = SYS_MEMBER_STOPPED;
	assert_admitted();
	assert_steps("join");
	mock.members[3].state = SYS_MEMBER_ADMIN_EXCLUDED;
	assert_admitted();
	finish_commit(-ENOSPC);
	assert_steps("join resume");
	assert_admitted();
	finish_commit(0);
	assert_steps("join resume forced-update");
}

static void
a_service_replica_of_a_ready_pool_is_replaced_only_by_an_embedded_engine(void **state)
{
	struct rank_key_field field;

	assert_admitted();
	f.service_rank = RANK;
	assert_refused("rank 1 is still a service replica of pool tank");
	f.pool.state = SYS_POOL_DESTROYING;
	assert_admitted();
	f.pool.state = SYS_POOL_READY;
	rank_key_attach(&f.req.base, &(struct rank_key){0}, &field);
	assert_admitted();
}

static void
a_rank_that_a_pool_uses_is_not_replaced(void **state)
{
	struct srv_pool_ranks used = {TEXT("tank"), &(uint32_t){RANK}, 1};

	f.found.list.v = &used;
	f.found.list.n = 1;
	assert_refused("rank 1 is enabled on pool tank");
}

static void
a_rank_is_not_replaced_without_the_answer_of_each_pool(void **state)
{
	f.found = (struct srv_found_ranks){.unasked = "tank"};
	assert_refused("the service of pool tank does not answer");
	assert_failed(&f.call, "wait a minute");
	rpc_status_set(&f.query, RPC_UNKNOWN, "no answer");
	assert_refused("query on pool failed");
	assert_null(strstr(f.call.error, "wait a minute"));
	f.query.cause = RPC_CAUSE_SILENT_POOL;
	assert_refused("wait a minute");
}

static void
a_replacement_waits_two_minutes_for_an_engine_on_the_leader(void **state)
{
	f.has_no_engine = true;
	rpc_status_set(&f.query, RPC_UNKNOWN, "no engine");
	for (int format = 0; format < 2; format++) {
		for (int second = 0; second < 120; second++) {
			assert_refused(SRV_TEXT_NO_ENGINE_TO_ASK);
			assert_null(strstr(f.call.error, "cannot be replaced"));
		}
		assert_refused("rank 1 cannot be replaced: " SRV_TEXT_NO_ENGINE_TO_ASK);
		assert_failed(&f.call, "dmg system start");
	}
	assert_steps("");
}

static void
the_only_engine_of_the_leader_is_replaced_through_another_replica(void **state)
{
	f.has_no_engine = true;
	rpc_status_set(&f.query, RPC_UNKNOWN, "no engine");
	memcpy(f.host.net.control_addr, mock.members[RANK].addr, SYS_ADDR_SIZE);
	f.host.net.replicas.n = 3;
	assert_refused(SRV_TEXT_NO_ENGINE_TO_ASK);
	assert_steps("transfer");
	f.host.net.replicas.n = 1;
	f.is_used_elsewhere   = true;
	assert_refused("pool tank uses it");
	assert_failed(&f.call, "only replica has no other engine");
	assert_steps("");
	f.is_used_elsewhere = false;
	assert_admitted();
	assert_steps("join");
}

static void
a_malformed_request_is_kept_out_of_the_batch(void **state)
{
	uint32_t contexts[SYS_MAX_SECONDARY + 1] = {0};

	f.req.secondary_nctxs   = contexts;
	f.req.n_secondary_nctxs = ARRAY_SIZE(contexts);
	assert_refused("secondary fabric URIs");
	f.req.n_secondary_nctxs--;
	assert_admitted();
	f.req.addr = TEXT("10.0.0.2");
	assert_refused("invalid control address \"10.0.0.2\"");
}

static void
a_full_queue_asks_for_a_retry(void **state)
{
	f.s.joins.waiting.n = 16384;
	assert_refused(SRV_TEXT_STEP_UP);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(group_updates_resume_when_all_ranks_are_back),
	    CASE(a_service_replica_of_a_ready_pool_is_replaced_only_by_an_embedded_engine),
	    CASE(a_rank_that_a_pool_uses_is_not_replaced),
	    CASE(a_rank_is_not_replaced_without_the_answer_of_each_pool),
	    CASE(a_replacement_waits_two_minutes_for_an_engine_on_the_leader),
	    CASE(the_only_engine_of_the_leader_is_replaced_through_another_replica),
	    CASE(a_malformed_request_is_kept_out_of_the_batch),
	    CASE(a_full_queue_asks_for_a_retry),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
