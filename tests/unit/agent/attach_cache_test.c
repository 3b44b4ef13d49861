/* The cache of a large system, against a service in this process. tests/agent has small ones. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>

#include "agent/attach_cache_private.h"
#include "mgmt/mgmt.pb-c.h"

#define RANKS 2000

struct fixture {
	struct agent_connection    connection;
	struct rpc_server         *server;
	struct agent_attach_cache *cache;
	struct agent_waiter        waiter;
	bool                       woken;
	uint64_t                   data_version;
	char                       uri[16];
	unsigned                   full_requests, short_requests;
};

static void
serve(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	static Mgmt__GetAttachInfoResp__RankUri ranks[RANKS], *list[RANKS];
	struct fixture                         *x = arg;
	bool                    all          = ((const Mgmt__GetAttachInfoReq *)req)->all_ranks;
	Mgmt__GetAttachInfoResp resp         = MGMT__GET_ATTACH_INFO_RESP__INIT;
	Mgmt__ClientNetHint     hint         = MGMT__CLIENT_NET_HINT__INIT;
	uint32_t                service_rank = 0;

	++*(all ? &x->full_requests : &x->short_requests);
	for (uint32_t i = 0; i < RANKS; i++) {
		mgmt__get_attach_info_resp__rank_uri__init(list[i] = &ranks[i]);
		ranks[i].rank = i;
		ranks[i].uri  = x->uri;
	}
	hint.provider        = (char *)"ofi+tcp";
	resp.client_net_hint = &hint;
	resp.rank_uris       = list;
	resp.n_rank_uris     = all ? RANKS : 1;
	resp.ms_ranks        = &service_rank;
	resp.n_ms_ranks      = 1;
	resp.data_version    = x->data_version;
	rpc_call_reply(call, &resp.base);
}

static void
woken(struct agent_waiter *w, int32_t status)
{
	assert_int_equal(status, 0);
	container_of(w, struct fixture, waiter)->woken = true;
}

/* Asks the cache once, and checks the requests that the service has had so far. */
static void
get(struct fixture *x, unsigned full_requests, unsigned short_requests)
{
	x->woken = false;
	agent_attach_cache_get(x->cache, &x->waiter);
	while (!x->woken)
		(void)loop_run_once(x->connection.loop, true);
	assert_int_equal(x->full_requests, full_requests);
	assert_int_equal(x->short_requests, short_requests);
}

static uint64_t now_ms;

static uint64_t
read_clock(const struct loop *loop)
{
	return now_ms;
}

static void
start(struct fixture *x, uint64_t lifetime_ms)
{
	static const struct rpc_method_handler handler = {"GetAttachInfo", serve};
	struct agent_attach_cache_opts opts = {.lifetime_ms = lifetime_ms, .now_ms = read_clock};
	char                           address[32];

	*x = (struct fixture){.waiter.wake = woken, .uri = "tcp://old"};
	assert_int_equal(agent_connection_init(&x->connection, &(struct cfg_agent){0}, NULL, NULL),
			 0);
	assert_int_equal(rpc_server_new(x->connection.io,
					&(struct rpc_server_opts){.address = "127.0.0.1", .arg = x},
					&x->server, NULL),
			 0);
	assert_int_equal(
	    rpc_server_add_service(x->server, &mgmt__mgmt_svc__descriptor, &handler, 1), 0);
	assert_int_equal(rpc_server_start(x->server), 0);
	(void)snprintf(address, sizeof(address), "127.0.0.1:%u", rpc_server_port(x->server));
	opts.client = x->connection.client;
	assert_int_equal(ctl_client_set_hosts(opts.client, (const char *[]){address}, 1, NULL), 0);
	assert_int_equal(agent_attach_cache_new(&opts, &x->cache), 0);
}

static void
server_stopped(void *arg)
{
	*(bool *)arg = true;
}

static void
stop(struct fixture *x)
{
	bool stopped = false;

	(void)agent_attach_cache_free(x->cache);
	rpc_server_stop(x->server, 0, server_stopped, &stopped);
	while (!stopped)
		(void)loop_run_once(x->connection.loop, true);
	(void)rpc_server_free(x->server);
	agent_connection_fini(&x->connection);
}

static void
all_ranks_are_fetched_again_only_after_a_change(void **state)
{
	struct fixture x;

	start(&x, 0);
	get(&x, 1, 0);
	now_ms += 29999;
	get(&x, 1, 0);
	now_ms += 1;
	get(&x, 1, 1);
	get(&x, 1, 1);
	now_ms += 30000;
	x.data_version++;
	get(&x, 2, 2);
	now_ms += 30000;
	(void)snprintf(x.uri, sizeof(x.uri), "tcp://new");
	get(&x, 3, 3);
	stop(&x);
}

static void
a_confirmation_does_not_extend_cache_expiration(void **state)
{
	struct fixture x;

	start(&x, 60000);
	get(&x, 1, 0);
	now_ms += 59000;
	get(&x, 1, 1);
	now_ms += 1000;
	get(&x, 2, 1);
	stop(&x);
}

static void
trust_grows_with_the_system_and_its_latency(void **state)
{
	assert_int_equal(agent_attach_trust_ms(1, 3), 1000);
	assert_int_equal(agent_attach_trust_ms(64, 3), 6400);
	assert_int_equal(agent_attach_trust_ms(1, 500), 10000);
	assert_int_equal(agent_attach_trust_ms(65536, 3), 30000);
}

static void
a_secondary_provider_replaces_hint_and_ranks(void **state)
{
	Mgmt__GetAttachInfoResp          resp  = MGMT__GET_ATTACH_INFO_RESP__INIT, chosen;
	Mgmt__GetAttachInfoResp__RankUri first = {.provider_idx = 1}, second = {.provider_idx = 2};
	Mgmt__ClientNetHint              hint = {.provider = (char *)"ofi+tcp"};

	resp.secondary_rank_uris          = (Mgmt__GetAttachInfoResp__RankUri *[]){&second, &first};
	resp.n_secondary_rank_uris        = 2;
	resp.secondary_client_net_hints   = (Mgmt__ClientNetHint *[]){&hint};
	resp.n_secondary_client_net_hints = 1;
	assert_int_equal(agent_select_provider(&resp, 0, &chosen, NULL), -EPROTO);
	assert_int_equal(agent_select_provider(&resp, 2, &chosen, NULL), -ERANGE);
	assert_int_equal(agent_select_provider(&resp, 1, &chosen, NULL), 0);
	assert_ptr_equal(chosen.client_net_hint, &hint);
	assert_int_equal(chosen.n_rank_uris, 1);
	assert_ptr_equal(chosen.rank_uris[0], &first);
	free(chosen.rank_uris);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(all_ranks_are_fetched_again_only_after_a_change),
	    cmocka_unit_test(a_confirmation_does_not_extend_cache_expiration),
	    cmocka_unit_test(trust_grows_with_the_system_and_its_latency),
	    cmocka_unit_test(a_secondary_provider_replaces_hint_and_ranks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
