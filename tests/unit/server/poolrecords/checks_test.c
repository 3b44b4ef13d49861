/* How often the leader asks 500 pools for their labels and service ranks, in virtual time. */
#include "server/poolrecords/poolrecords_private.h"
#include "server/pools/pool_private.h"

#include "../mocks.h"

#define POOLS     500
#define TICK_MS   50
#define DOWN_RANK 3

struct pending {
	har_reply_cb cb;
	void        *arg;
	size_t       pool;
	uint64_t     asked_ms, due_ms;
};

static struct fixture {
	struct cfg_server       cfg;
	struct srv_host         host;
	struct srv_runner       runner;
	struct srv_pools        pools;
	struct srv_poolrecords *records;
	loop_fn                 subscribers[_SRV_DB_TOPIC_MAX];
	struct sys_pool         table[POOLS];
	const struct sys_pool  *list[POOLS];
	size_t                  n_silent; /* the first pools */
	unsigned                n_asked[POOLS], total;
	VEC(struct pending) pending;
	size_t most_pending;
} f;

MOCK(int, srv_db_subscribe, struct srv_db *s, enum srv_db_topic topic, loop_fn fn, void *arg)
{
	f.subscribers[topic] = fn;
	return 0;
}

MOCK(void, srv_poolquery_on_properties, struct srv_poolquery *s, srv_properties_fn fn, void *arg)
{
	assert_ptr_equal(fn, srv_record_compare);
}

MOCK(bool, srv_checker_is_enabled, const struct srv_db *s)
{
	return false;
}

MOCK(bool, srv_db_is_elected, const struct srv_db *s)
{
	return true;
}

MOCK(bool, srv_pools_can_be_asked, const struct srv_pools *s)
{
	return true;
}

MOCK(void, sys_db_info, const struct sys_db *db, struct rep_info *ret)
{
	*ret = (struct rep_info){.term = 1};
}

MOCK(struct sys_pools, sys_db_pools, const struct sys_db *db)
{
	return (struct sys_pools){f.list, POOLS};
}

MOCK(const struct sys_pool *, sys_db_pool, const struct sys_db *db, const struct uuid *uuid)
{
	return sys_pools_by_uuid(&(struct sys_pools){f.list, POOLS}, uuid);
}

MOCK(int, srv_pool_read_start, struct srv_poolquery *s, const ProtobufCMessage *req,
     uint64_t time_ms, har_reply_cb cb, void *arg, struct srv_pool_read **ret)
{
	struct pending call = {.cb = cb, .arg = arg, .asked_ms = mock.now_ms};
	struct uuid    uuid;

	assert_int_equal(uuid_read(((const Mgmt__PoolGetPropReq *)req)->id, &uuid), 0);
	call.pool   = (size_t)(sys_db_pool(NULL, &uuid) - f.table);
	call.due_ms = mock.now_ms + (call.pool < f.n_silent ? time_ms : TICK_MS);
	f.n_asked[call.pool]++;
	f.total++;
	assert_int_equal(vec_push(&f.pending, call), 0);
	f.most_pending = MAX(f.most_pending, f.pending.n);
	return 0;
}

/* The answer agrees with the record. */
static void
publish(size_t pool, uint64_t asked_ms)
{
	Mgmt__PoolGetPropResp       resp = MGMT__POOL_GET_PROP_RESP__INIT;
	struct srv_identity_request q;

	srv_identity_request_init(&f.pools, &f.table[pool].uuid, NULL, 0, &q);
	q.label.value_case = q.service.value_case = MGMT__POOL_PROPERTY__VALUE_STRVAL;
	q.label.strval                            = f.table[pool].label;
	q.service.strval                          = TEXT("[0-1,3]");
	resp.properties                           = q.list;
	resp.n_properties                         = ARRAY_SIZE(q.list);
	srv_record_compare(&f.table[pool].uuid, &resp, asked_ms, f.records);
}

static void
end_call(size_t index)
{
	struct pending call = f.pending.v[index];

	vec_remove(&f.pending, index);
	if (call.pool >= f.n_silent)
		publish(call.pool, call.asked_ms);
	call.cb(call.pool < f.n_silent ? -ETIMEDOUT : 0, NULL, "", 0, call.arg);
}

static void
pass(unsigned seconds)
{
	for (unsigned tick = 0; tick < seconds * 1000 / TICK_MS; tick++) {
		advance_clock(TICK_MS);
		for (size_t i = f.pending.n; i-- > 0;)
			if (f.pending.v[i].due_ms <= mock.now_ms)
				end_call(i);
	}
}

static int
setup(void **state)
{
	static uint32_t             service[] = {0, 1, DOWN_RANK};
	struct srv_poolrecords_deps deps      = {
		 .host = &f.host, .runner = &f.runner, .pools = &f.pools};

	mock_reset();
	memset(&f, 0, sizeof(f));
	f.host.cfg    = &f.cfg;
	f.pools.cfg   = &f.cfg;
	f.runner.host = &f.host;
	for (size_t i = 0; i < POOLS; i++) {
		f.table[i] = (struct sys_pool){.label      = TEXT("tank"),
					       .state      = SYS_POOL_READY,
					       .replicas   = service,
					       .n_replicas = ARRAY_SIZE(service)};
		(void)snprintf(f.table[i].uuid.s, sizeof(f.table[i].uuid.s),
			       "%08zx-1111-4111-8111-111111111111", i);
		f.list[i] = &f.table[i];
	}
	assert_int_equal(srv_poolrecords_new(&deps, &f.records), 0);
	f.subscribers[SRV_DB_STEPPED_UP](f.records);
	f.subscribers[SRV_DB_LEADING](f.records);
	return 0;
}

static int
teardown(void **state)
{
	srv_poolrecords_detach(f.records);
	while (f.pending.n > 0)
		end_call(0);
	assert_null(f.runner.ops);
	vec_fini(&f.pending);
	f.records = srv_poolrecords_free(f.records);
	return 0;
}

static void
every_pool_is_asked_once_before_any_is_asked_again(void **state)
{
	while (f.total < POOLS - 4)
		pass(1);
	for (size_t i = 0; i < POOLS; i++)
		assert_in_range(f.n_asked[i], 0, 1);
	assert_in_range(mock.now_ms - f.records->term_began_ms, POOLS * 250, POOLS * 250 + 7000);
}

static void
a_pool_that_others_ask_is_not_checked(void **state)
{
	pass(5);
	for (unsigned round = 0; round < 6; round++) {
		advance_clock(1);
		for (size_t i = 1; i < POOLS; i++)
			publish(i, mock.now_ms);
		pass(10);
	}
	assert_int_equal(f.n_asked[0], 3);
	assert_int_equal(f.total, 3);
}

static void
silent_pools_do_not_starve_the_others(void **state)
{
	f.n_silent = 50;
	pass(600);
	for (size_t i = f.n_silent; i < POOLS; i++)
		assert_in_range(f.n_asked[i], 3, 5);
	assert_in_range(f.most_pending, 1, 4);
}

static void
pools_without_a_quorum_share_one_unanswered_check_in_ten_seconds(void **state)
{
	mock.members[1].state = mock.members[DOWN_RANK].state = SYS_MEMBER_STOPPED;
	f.n_silent                                            = POOLS;
	pass(300);
	assert_in_range(f.total, 29, 30);

	/* Once they answer, that limit no longer applies. */
	f.n_silent = 0;
	pass(150);
	for (size_t i = 0; i < POOLS; i++)
		assert_true(f.n_asked[i] > 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup_teardown(every_pool_is_asked_once_before_any_is_asked_again,
					    setup, teardown),
	    cmocka_unit_test_setup_teardown(a_pool_that_others_ask_is_not_checked, setup, teardown),
	    cmocka_unit_test_setup_teardown(silent_pools_do_not_starve_the_others, setup, teardown),
	    cmocka_unit_test_setup_teardown(
		pools_without_a_quorum_share_one_unanswered_check_in_ten_seconds, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
