/* The client follows changing pools. The mocked leader begins another creation for each request. */
#include "control/health/health_collect.h"

#include <stdio.h>

#include "mock_server.h"

/* One host has rank 0. */
static struct fixture {
	bool        reports_progress;
	const char *possible_ranks;
	unsigned    n_requests;

	struct daosctl      *c;
	struct rpc_io       *io;
	struct rpc_server   *server;
	struct ctl_arena    *memory;
	Health__SystemFacts *facts;
} f;

/* Pool N is being created in answer N, ready in the next one, and then gone. */
static void
on_facts(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	Health__SystemFacts resp   = HEALTH__SYSTEM_FACTS__INIT;
	Health__PoolStatus  status = HEALTH__POOL_STATUS__INIT;
	Health__Host        host = HEALTH__HOST__INIT, *hosts = &host;
	Health__Rank        rank = HEALTH__RANK__INIT, *ranks = &rank;
	Health__Pool ready = HEALTH__POOL__INIT, new = HEALTH__POOL__INIT, old = HEALTH__POOL__INIT;
	Health__Pool *pools[] = {&new, &ready, &old};
	char          names[3][16];

	f.n_requests++;
	for (unsigned i = 0; i < ARRAY_SIZE(pools); i++) {
		(void)snprintf(names[i], sizeof(names[i]), "pool%u", 10 + f.n_requests - i);
		pools[i]->uuid = names[i];
	}
	new.state          = TEXT("Creating");
	new.possible_ranks = TEXT(f.possible_ranks);
	ready.state        = TEXT("Ready");
	ready.status       = &status;
	old.state          = TEXT("Destroying");
	new.in_progress = old.in_progress = resp.reports_progress = f.reports_progress;

	resp.has_database = true;
	resp.hosts        = &hosts;
	resp.ranks        = &ranks;
	resp.n_hosts = resp.n_ranks = 1;
	resp.pools                  = pools;
	resp.n_pools                = ARRAY_SIZE(pools);
	rpc_call_reply(call, &resp.base);
}

static int
setup(void **state)
{
	static const struct rpc_method_handler status[] = {{"ReplicaStatus", answer_as_leader}};
	static const struct rpc_method_handler facts[]  = {{"GetSystemFacts", on_facts}};
	struct daosctl_error                   e        = {0};
	char                                   address[32];

	f = (struct fixture){.possible_ranks = ""};
	if (unsetenv("HOME") ?: ctl_arena_new(&f.memory) ?: daosctl_new(&(struct daosctl_options){.insecure = true}, &f.c, &e))
		return -1;
	assert_int_equal(rpc_io_new(f.c->loop, 0, &f.io), 0);
	f.server = mock_server_new(f.io, 0, NULL);
	add_handlers(f.server, replicas__replica_svc__descriptor, status);
	add_handlers(f.server, health__facts_svc__descriptor, facts);
	mock_server_start(f.server, address);
	return daosctl_set_hosts(f.c, address, &e);
}

static int
teardown(void **state)
{
	(void)mock_server_end(f.server, f.c->loop);
	(void)rpc_io_free(f.io);
	(void)daosctl_free(f.c);
	(void)ctl_arena_free(f.memory);
	return 0;
}

static void
collect(void)
{
	struct ctl_collection x = {.context = f.c, .memory = f.memory, .patient = true};

	assert_int_equal(ctl_collect_facts(&x, &f.facts), 0);
	assert_string_equal(f.facts->pools[0]->uuid, "pool11");
}

static void
the_operations_of_an_earlier_release_are_seen_to_end(void **state)
{
	collect();
	assert_int_equal(f.facts->n_pools, 2);
	assert_string_equal(f.facts->pools[0]->state, "Ready");
	assert_string_equal(f.facts->pools[1]->state, "Ready");
}

static void
a_question_waits_only_for_the_present_creation_on_its_hosts(void **state)
{
	f.reports_progress = true;
	f.possible_ranks   = "0-1";
	collect();
	assert_int_equal(ctl_settle_creations(f.c, f.memory, f.facts, &(bool){true}), 0);
	assert_non_null(f.facts->pools[0]->status);
	assert_int_equal(f.n_requests, 2);
}

static void
a_creation_on_other_ranks_is_not_awaited(void **state)
{
	f.reports_progress = true;
	f.possible_ranks   = "1-2";
	collect();
	assert_int_equal(ctl_settle_creations(f.c, f.memory, f.facts, &(bool){true}), 0);
	assert_int_equal(f.n_requests, 1);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(the_operations_of_an_earlier_release_are_seen_to_end),
	    CASE(a_question_waits_only_for_the_present_creation_on_its_hosts),
	    CASE(a_creation_on_other_ranks_is_not_awaited),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
