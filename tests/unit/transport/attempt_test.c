/*
 * Requests to three mocked replicas. Each has its own loop, and one whose loop is not run hangs
 * like a stopped process: the kernel still accepts its connections and data.
 */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/str.h"
#include "mgmt/mgmt.pb-c.h"
#include "mock_server.h"
#include "replicas/replicas.pb-c.h"
#include "rpc/reuse.h"
#include "transport/change.h"
#include "transport/message.h"
#include "transport/ms.h"

#define OLD_POOL   "11111111-0000-4000-8000-000000000001"
#define NEW_POOL   "11111111-0000-4000-8000-000000000002"
#define N_REPLICAS 3
#define WAIT_MS    60000 /* for what must end */
#define EARLY_MS   15000 /* less than the time limit of a connection */

struct replica {
	struct loop       *loop;
	struct rpc_io     *io;
	struct rpc_server *server;
	char               address[32];
	bool               hangs, stopped;
	unsigned           applied, probes;
	struct rpc_call   *held;
	const char        *tank;     /* the UUID of that pool in its database; NULL: it has none */
	char               pool[64]; /* as its latest change has named it */
};

static struct world {
	struct replica        replicas[N_REPLICAS];
	const char           *addresses[N_REPLICAS];
	struct replica       *leader;
	bool                  hold;  /* the leader does not answer the next change */
	const struct replica *named; /* the leader by its own account; NULL: `leader` */
	const char           *container;
	bool                  was_repeated;
	struct ctl_ms_call   *call;
	struct loop          *loop;
	struct rpc_io        *io;
	struct ctl_client    *client;
	bool                  done;
	unsigned              retries;
	struct rpc_status     status;
	uint64_t              data_version;
} w;

static void
on_change(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	struct replica   *r      = arg;
	struct rpc_status status = RPC_STATUS_INIT;
	ProtobufCMessage *resp;

	if (r != w.leader) {
		rpc_status_not_leader(&status, w.leader->address, w.addresses, N_REPLICAS);
		rpc_call_fail(call, &status);
		rpc_status_fini(&status);
		return;
	}
	r->applied++;
	if (ctl_message_pool_id((ProtobufCMessage *)req) != NULL)
		(void)snprintf(r->pool, sizeof(r->pool), "%s",
			       *ctl_message_pool_id((ProtobufCMessage *)req));
	if (w.hold) {
		w.hold  = false;
		r->held = call;
		return;
	}
	resp =
	    protobuf_c_message_unpack(rpc_call_method(call)->output, NULL, 0, (const uint8_t *)"");
	rpc_call_reply(call, resp);
	protobuf_c_message_free_unpacked(resp, NULL);
}

static void
on_query(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	Mgmt__SystemQueryResp resp = MGMT__SYSTEM_QUERY_RESP__INIT;

	resp.data_version = (uint64_t)((struct replica *)arg - w.replicas) + 1;
	rpc_call_reply(call, &resp.base);
}

static void
on_list(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	Mgmt__ListPoolsResp       resp = MGMT__LIST_POOLS_RESP__INIT;
	Mgmt__ListPoolsResp__Pool pool = MGMT__LIST_POOLS_RESP__POOL__INIT, *list = &pool;

	pool.uuid    = TEXT(((struct replica *)arg)->tank);
	pool.label   = TEXT("tank");
	resp.pools   = &list;
	resp.n_pools = pool.uuid != NULL;
	rpc_call_reply(call, &resp.base);
}

static void
on_status(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	Replicas__ReplicaStatusResp resp = REPLICAS__REPLICA_STATUS_RESP__INIT;
	struct replica             *r    = arg;

	r->probes++;
	resp.is_leader  = r == w.leader;
	resp.leader     = TEXT((w.named ?: w.leader)->address);
	resp.replicas   = (char **)(uintptr_t)w.addresses;
	resp.n_replicas = N_REPLICAS;
	rpc_call_reply(call, &resp.base);
}

static uint32_t
draw_first(uint32_t bound, void *arg)
{
	return 0;
}

static void
start_replica(struct replica *r, bool current)
{
	static const struct rpc_method_handler mgmt[] = {
	    {"SystemSetAttr", on_change}, {"PoolExtend", on_change},   {"SystemQuery", on_query},
	    {"PoolDestroy", on_change},   {"ContSetOwner", on_change}, {"ListPools", on_list}};
	static const struct rpc_method_handler status[] = {{"ReplicaStatus", on_status}};

	assert_int_equal(loop_new(&r->loop) ?: rpc_io_new(r->loop, 0, &r->io), 0);
	r->server = mock_server_new(r->io, 0, r);
	add_handlers(r->server, mgmt__mgmt_svc__descriptor, mgmt);
	add_handlers(r->server, replicas__replica_svc__descriptor, status);
	if (current)
		rpc_server_promise_current(r->server);
	mock_server_start(r->server, r->address);
}

static int
set_up(void **state)
{
	w = (struct world){.leader = &w.replicas[0]};
	for (size_t i = 0; i < N_REPLICAS; i++) {
		start_replica(&w.replicas[i], *state == NULL);
		w.addresses[i] = w.replicas[i].address;
	}
	assert_int_equal(loop_new(&w.loop) ?: rpc_io_new(w.loop, 0, &w.io), 0);
	return ctl_client_new(&(struct ctl_client_opts){.loop      = w.loop,
							.io        = w.io,
							.component = SEC_COMPONENT_ADMIN,
							.hosts     = w.addresses,
							.n_hosts   = N_REPLICAS,
							.keep_open = true,
							.draw      = draw_first},
			      &w.client, NULL);
}

static void
stop_replica(struct replica *r)
{
	if (r->held != NULL)
		rpc_call_fail(TAKE_PTR(r->held), &(struct rpc_status){.code = RPC_ABORTED});
	if (!r->stopped)
		rpc_server_stop(r->server, 0, mock_server_stopped, &r->stopped);
	while (!r->stopped)
		loop_run_once(r->loop, true);
}

static int
tear_down(void **state)
{
	ctl_client_free(w.client);
	rpc_io_free(w.io);
	loop_free(w.loop);
	for (struct replica *r = w.replicas; r < w.replicas + N_REPLICAS; r++) {
		stop_replica(r);
		rpc_server_free(r->server);
		rpc_io_free(r->io);
		loop_free(r->loop);
	}
	rpc_status_fini(&w.status);
	return 0;
}

/* One turn of all loops. None may block, because any other may have work. */
static void
turn(uint64_t end_ms)
{
	for (size_t i = 0; i < N_REPLICAS; i++)
		if (!w.replicas[i].hangs)
			loop_run_once(w.replicas[i].loop, false);
	loop_run_once(w.loop, false);
	nanosleep(&(struct timespec){.tv_nsec = 500000}, NULL);
	assert_true(loop_now_ms(w.loop) < end_ms);
}

#define RUN_UNTIL(condition)                                                                       \
	for (uint64_t end_ms = loop_now_ms(w.loop) + WAIT_MS; !(condition);)                       \
	turn(end_ms)

static void
on_answer(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	w.done         = true;
	w.was_repeated = ctl_ms_change(w.call)->was_repeated;
	assert_int_equal(rpc_status_copy(&w.status, status), 0);
	if (resp != NULL && resp->descriptor == &mgmt__system_query_resp__descriptor)
		w.data_version = ((const Mgmt__SystemQueryResp *)resp)->data_version;
}

static void
on_retry(const struct rpc_status *status, const char *host, uint64_t delay_ms, void *arg)
{
	w.retries++;
}

static void
begin(const char *method)
{
	const ProtobufCMethodDescriptor *m =
	    protobuf_c_service_descriptor_get_method_by_name(&mgmt__mgmt_svc__descriptor, method);
	ProtobufCMessage  *req  = protobuf_c_message_unpack(m->input, NULL, 0, (const uint8_t *)"");
	struct ctl_ms_opts opts = {.method   = method,
				   .req      = req,
				   .total_ms = EARLY_MS,
				   .cb       = on_answer,
				   .on_retry = on_retry};

	w.done = false;
	if (str_eq(method, "PoolDestroy"))
		((Mgmt__PoolDestroyReq *)req)->id = strdup("tank");
	if (w.container != NULL)
		((Mgmt__ContSetOwnerReq *)req)->cont_id = strdup(w.container);
	assert_int_equal(ctl_ms_call(w.client, &opts, &w.call), 0);
	protobuf_c_message_free_unpacked(req, NULL);
}

static enum rpc_code
outcome(void)
{
	RUN_UNTIL(w.done);
	return w.status.code;
}

static enum rpc_code
call(const char *method)
{
	begin(method);
	return outcome();
}

static uint64_t
calls_at(size_t replica)
{
	struct rpc_server_stats stats;

	rpc_server_get_stats(w.replicas[replica].server, &stats);
	return stats.calls_total;
}

static void
test_a_change_finds_the_leader_and_then_starts_there(void **state)
{
	w.leader = &w.replicas[2];
	assert_int_equal(call("SystemSetAttr"), RPC_OK);
	assert_int_equal(calls_at(0), 1);
	assert_int_equal(call("SystemSetAttr"), RPC_OK);
	assert_int_equal(calls_at(0), 1);
	assert_int_equal(w.leader->applied, 2);
}

static void
test_a_hung_follower_is_passed_over(void **state)
{
	w.leader            = &w.replicas[2];
	w.replicas[0].hangs = true;
	assert_int_equal(call("SystemQuery"), RPC_OK);
	w.replicas[0].hangs                  = false;
	w.replicas[w.data_version - 1].hangs = true; /* the kept connection */
	w.leader                             = &w.replicas[0];
	assert_int_equal(call("SystemSetAttr"), RPC_OK);
}

static void
test_old_data_of_other_servers_is_compared(void **state)
{
	assert_int_equal(call("SystemQuery"), RPC_OK);
	assert_int_equal(w.data_version, N_REPLICAS);
}

static void
test_a_leader_that_hangs_already_never_gets_the_change(void **state)
{
	assert_int_equal(call("SystemSetAttr"), RPC_OK);
	w.replicas[0].hangs = true;
	begin("PoolExtend");
	RUN_UNTIL(w.retries > 0);
	w.leader = &w.replicas[1];
	assert_int_equal(outcome(), RPC_OK);
	assert_int_equal(w.replicas[1].applied, 1);

	w.replicas[0].hangs = false;
	w.leader            = &w.replicas[0];
	assert_int_equal(call("SystemSetAttr"), RPC_OK);
	assert_int_equal(calls_at(0), 2);
}

static void
begin_and_hold(const char *method)
{
	w.hold = true;
	begin(method);
	RUN_UNTIL(w.replicas[0].held != NULL);
	w.leader = &w.replicas[1];
}

static void
test_an_idempotent_change_moves_on_from_a_hung_leader(void **state)
{
	begin_and_hold("SystemSetAttr");
	w.replicas[0].hangs = true;
	assert_int_equal(outcome(), RPC_OK);
	assert_int_equal(w.replicas[1].applied, 1);
}

static void
test_another_change_is_not_repeated_after_a_hang(void **state)
{
	begin_and_hold("PoolExtend");
	w.replicas[0].hangs = true;
	assert_int_equal(outcome(), RPC_UNAVAILABLE);
	assert_non_null(strstr(w.status.message, w.replicas[0].address));
	assert_non_null(strstr(w.status.message, "may have taken effect"));
	assert_int_equal(w.replicas[1].applied, 0);
}

static void
test_another_change_is_not_repeated_after_a_crash(void **state)
{
	struct replica *old = &w.replicas[0];

	begin_and_hold("PoolExtend");
	rpc_server_stop(old->server, 0, mock_server_stopped, &old->stopped);
	assert_int_equal(outcome(), RPC_UNAVAILABLE);
	assert_non_null(strstr(w.status.fault.description, "may have taken effect"));
	assert_int_equal(w.replicas[1].applied, 0);
	rpc_call_fail(TAKE_PTR(old->held), &w.status);
	RUN_UNTIL(old->stopped);
}

static void
test_a_slow_host_that_responds_keeps_the_change(void **state)
{
	Mgmt__DaosResp resp = MGMT__DAOS_RESP__INIT;

	begin_and_hold("SystemSetAttr");
	RUN_UNTIL(w.replicas[0].probes >= 2);
	rpc_call_reply(TAKE_PTR(w.replicas[0].held), &resp.base);
	assert_int_equal(outcome(), RPC_OK);
	assert_int_equal(w.replicas[1].applied, 0);
}

static void
test_the_leader_under_another_address_is_no_successor(void **state)
{
	Mgmt__DaosResp resp = MGMT__DAOS_RESP__INIT;

	begin_and_hold("SystemSetAttr");
	w.named             = &w.replicas[0];
	w.replicas[0].hangs = true;
	RUN_UNTIL(w.replicas[1].probes >= 4 || w.done);
	assert_int_equal(w.replicas[1].applied, 0);
	w.replicas[0].hangs = false;
	rpc_call_reply(TAKE_PTR(w.replicas[0].held), &resp.base);
	assert_int_equal(outcome(), RPC_OK);
}

static void
interrupt_held_change(void)
{
	struct rpc_status status = RPC_STATUS_INIT;

	rpc_status_not_leader(&status, w.leader->address, w.addresses, N_REPLICAS);
	status.cause = RPC_CAUSE_LEADER_LOST;
	rpc_call_fail(TAKE_PTR(w.replicas[0].held), &status);
	rpc_status_fini(&status);
}

static void
test_a_repetition_names_the_pool_of_the_first_copy(void **state)
{
	w.replicas[0].tank = OLD_POOL;
	w.replicas[1].tank = NEW_POOL;
	begin_and_hold("PoolDestroy");
	w.replicas[0].hangs = true;
	assert_int_equal(outcome(), RPC_OK);
	assert_string_equal(w.replicas[0].pool, OLD_POOL);
	assert_string_equal(w.replicas[1].pool, OLD_POOL);
	assert_true(w.was_repeated);
}

static void
test_so_does_one_after_a_loss_of_the_leadership(void **state)
{
	w.replicas[0].tank = OLD_POOL;
	w.replicas[1].tank = NEW_POOL;
	begin_and_hold("PoolDestroy");
	interrupt_held_change();
	assert_int_equal(outcome(), RPC_OK);
	assert_string_equal(w.replicas[1].pool, OLD_POOL);
	assert_true(w.was_repeated);
}

static void
test_the_old_list_of_a_follower_names_no_pool(void **state)
{
	w.leader           = &w.replicas[1];
	w.replicas[0].tank = OLD_POOL;
	w.replicas[1].tank = NEW_POOL;
	assert_int_equal(call("PoolDestroy"), RPC_OK);
	assert_string_equal(w.replicas[1].pool, NEW_POOL);
	assert_false(w.was_repeated);
}

static void
expect_no_repetition(const char *method)
{
	w.leader = &w.replicas[0];
	begin_and_hold(method);
	interrupt_held_change();
	assert_int_not_equal(outcome(), RPC_OK);
	assert_non_null(strstr(w.status.message, "may have taken effect"));
	assert_int_equal(w.replicas[1].applied, 0);
}

static void
test_what_could_act_twice_ends_with_the_leadership(void **state)
{
	w.replicas[1].tank = NEW_POOL;
	expect_no_repetition("PoolExtend");
	expect_no_repetition("PoolDestroy"); /* whose label the first leader did not know */
	w.container = "box";
	expect_no_repetition("ContSetOwner");
}

/* The replicas are bound to 127.0.0.1, so the other addresses refuse. */
static void
list_dead_hosts(bool with_follower)
{
	char        names[50][32];
	const char *hosts[ARRAY_SIZE(names)];

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		(void)snprintf(names[i], sizeof(names[i]), "127.0.0.%zu%s", i + 2,
			       strchr(w.addresses[0], ':'));
		hosts[i] = with_follower && i == 40 ? w.addresses[1] : names[i];
	}
	assert_int_equal(ctl_client_set_hosts(w.client, hosts, ARRAY_SIZE(hosts), NULL), 0);
}

static void
test_the_whole_list_is_searched_for_a_host_that_runs(void **state)
{
	list_dead_hosts(true);
	assert_int_equal(call("SystemSetAttr"), RPC_OK);
	assert_int_equal(w.leader->applied, 1);
	list_dead_hosts(false);
	assert_int_not_equal(call("SystemQuery"), RPC_OK);
	assert_int_equal(w.status.fault.code, FAULT_CLIENT_CONNECTION_REFUSED);
	assert_non_null(strstr(w.status.fault.description, "none of the other 49 hosts"));
}

static void
test_the_search_does_not_wait_for_hung_hosts(void **state)
{
	const char *hung    = w.addresses[2];
	const char *hosts[] = {hung, hung, hung, hung, hung, w.addresses[0]};

	w.replicas[2].hangs = true;
	assert_int_equal(ctl_client_set_hosts(w.client, hosts, ARRAY_SIZE(hosts), NULL), 0);
	assert_int_equal(call("SystemSetAttr"), RPC_OK);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(test_a_change_finds_the_leader_and_then_starts_there),
	    CASE(test_a_hung_follower_is_passed_over),
	    cmocka_unit_test_prestate_setup_teardown(test_old_data_of_other_servers_is_compared,
						     set_up, tear_down, &w),
	    CASE(test_a_leader_that_hangs_already_never_gets_the_change),
	    CASE(test_an_idempotent_change_moves_on_from_a_hung_leader),
	    CASE(test_another_change_is_not_repeated_after_a_hang),
	    CASE(test_another_change_is_not_repeated_after_a_crash),
	    CASE(test_a_slow_host_that_responds_keeps_the_change),
	    CASE(test_the_leader_under_another_address_is_no_successor),
	    CASE(test_a_repetition_names_the_pool_of_the_first_copy),
	    CASE(test_so_does_one_after_a_loss_of_the_leadership),
	    CASE(test_the_old_list_of_a_follower_names_no_pool),
	    CASE(test_what_could_act_twice_ends_with_the_leadership),
	    CASE(test_the_whole_list_is_searched_for_a_host_that_runs),
	    CASE(test_the_search_does_not_wait_for_hung_hosts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
