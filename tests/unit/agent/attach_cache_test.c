/* The cache of a large system, against a service in this process. tests/agent has small ones. */

#include <stdio.h>
#include <string.h>

#include "agent/attach_cache_private.h"
#include "mgmt/mgmt.pb-c.h"
#include "mock_server.h"

#define RANKS 2000

struct fixture {
	struct agent_connection    connection;
	struct rpc_server         *server;
	struct agent_attach_cache *cache;
	struct agent_waiter        waiter;
	bool                       woken;
	uint16_t                   port;
	char                       uri[16];
	unsigned                   requests;
};

static void
serve(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	static Mgmt__GetAttachInfoResp__RankUri ranks[RANKS], *list[RANKS];
	struct fixture                         *x            = arg;
	Mgmt__GetAttachInfoResp                 resp         = MGMT__GET_ATTACH_INFO_RESP__INIT;
	Mgmt__ClientNetHint                     hint         = MGMT__CLIENT_NET_HINT__INIT;
	uint32_t                                service_rank = 0;

	x->requests++;
	for (uint32_t i = 0; i < RANKS; i++) {
		mgmt__get_attach_info_resp__rank_uri__init(list[i] = &ranks[i]);
		ranks[i].rank = i;
		ranks[i].uri  = x->uri;
	}
	hint.provider        = (char *)"ofi+tcp";
	resp.client_net_hint = &hint;
	resp.rank_uris       = list;
	resp.n_rank_uris     = RANKS;
	resp.ms_ranks        = &service_rank;
	resp.n_ms_ranks      = 1;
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
get(struct fixture *x, unsigned requests)
{
	x->woken = false;
	agent_attach_cache_get(x->cache, &x->waiter);
	while (!x->woken)
		(void)loop_run_once(x->connection.loop, true);
	assert_int_equal(x->requests, requests);
}

static uint64_t now_ms;

static uint64_t
read_clock(const struct loop *loop)
{
	return now_ms;
}

static void
start_server(struct fixture *x)
{
	static const struct rpc_method_handler handler = {"GetAttachInfo", serve};

	x->server = mock_server_new(x->connection.io, x->port, x);
	assert_int_equal(
	    rpc_server_add_service(x->server, &mgmt__mgmt_svc__descriptor, &handler, 1), 0);
	assert_int_equal(rpc_server_start(x->server), 0);
	x->port = rpc_server_port(x->server);
}

static void
start(struct fixture *x, uint64_t lifetime_ms)
{
	struct agent_attach_cache_opts opts = {.lifetime_ms = lifetime_ms, .now_ms = read_clock};
	char                           address[32];

	*x = (struct fixture){.waiter.wake = woken, .uri = "tcp://old"};
	assert_int_equal(agent_connection_init(&x->connection, &(struct cfg_agent){0}, NULL, NULL),
			 0);
	start_server(x);
	(void)snprintf(address, sizeof(address), "127.0.0.1:%u", x->port);
	opts.client = x->connection.client;
	assert_int_equal(ctl_client_set_hosts(opts.client, (const char *[]){address}, 1, NULL), 0);
	assert_int_equal(agent_attach_cache_new(&opts, &x->cache), 0);
}

static void
stop(struct fixture *x)
{
	(void)agent_attach_cache_free(x->cache);
	x->server = mock_server_end(x->server, x->connection.loop);
	agent_connection_fini(&x->connection);
}

static void
the_ranks_are_fetched_again_after_the_trust_period(void **state)
{
	struct fixture x;

	start(&x, 0);
	get(&x, 1);
	now_ms += 29999;
	get(&x, 1);
	now_ms += 1;
	get(&x, 2);
	get(&x, 2);
	stop(&x);
}

static void
cache_expiration_ends_the_trust_period(void **state)
{
	struct fixture x;

	start(&x, 10000);
	get(&x, 1);
	now_ms += 10000;
	get(&x, 2);
	stop(&x);
}

static void
assert_cached(struct fixture *x, const char *uri)
{
	struct agent_attach_info *info = agent_attach_cache_ref(x->cache);

	assert_non_null(memmem(info->rest->data, info->rest->len, uri, strlen(uri)));
	(void)agent_attach_info_unref(info);
}

/* The clock stands still. */
static void
a_reformat_is_noticed_at_once(void **state)
{
	for (int ask_meanwhile = 0; ask_meanwhile < 2; ask_meanwhile++) {
		struct fixture x;

		start(&x, 0);
		get(&x, 1);
		x.server = mock_server_end(x.server, x.connection.loop);
		while (ctl_client_connections_lost(x.connection.client) == 0)
			(void)loop_run_once(x.connection.loop, true);
		if (ask_meanwhile) {
			get(&x, 1);
			assert_cached(&x, "tcp://old");
		}
		(void)snprintf(x.uri, sizeof(x.uri), "tcp://new");
		start_server(&x);
		get(&x, 2);
		assert_cached(&x, "tcp://new");
		get(&x, 2);
		stop(&x);
	}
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
	    cmocka_unit_test(the_ranks_are_fetched_again_after_the_trust_period),
	    cmocka_unit_test(cache_expiration_ends_the_trust_period),
	    cmocka_unit_test(a_reformat_is_noticed_at_once),
	    cmocka_unit_test(trust_grows_with_the_system_and_its_latency),
	    cmocka_unit_test(a_secondary_provider_replaces_hint_and_ranks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
