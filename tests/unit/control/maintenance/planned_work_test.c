/* Maintenance commands against one mocked leader, which runs on the context's own loop. */
#include "control/maintenance/planned_work.h"

#include <daos_control/maintenance.h>
#include <stdio.h>
#include <string.h>

#include "mock_server.h"

#define HEALTH_LIMIT_MS 3000

static void
on_facts(struct rpc_call *call, const ProtobufCMessage *req, void *time_left_ms)
{
	Health__SystemFacts resp = HEALTH__SYSTEM_FACTS__INIT;

	*(uint64_t *)time_left_ms = rpc_call_time_left_ms(call);
	rpc_call_reply(call, &resp.base);
}

/*
 * During a hold the leader itself waits 1.8 s for the pools, which leaves health little margin.
 * With force, the command does not wait for hosts to boot.
 */
static void
test_a_slow_leader_gets_more_time_than_health_allows(void **state)
{
	static const struct rpc_method_handler status[]     = {{"ReplicaStatus", answer_as_leader}};
	static const struct rpc_method_handler facts[]      = {{"GetSystemFacts", on_facts}};
	const struct daosctl_maintenance_req   req          = {.hosts = "127.0.0.1", .force = true};
	uint64_t                               time_left_ms = 0;
	struct daosctl_error                   e            = {0};
	struct daosctl                        *c            = NULL;
	struct rpc_io                         *io           = NULL;
	struct rpc_server                     *server       = NULL;
	char                                   address[32];

	assert_int_equal(unsetenv("HOME"), 0);
	assert_int_equal(daosctl_new(&(struct daosctl_options){.insecure = true}, &c, &e), 0);
	assert_int_equal(rpc_io_new(c->loop, 0, &io), 0);
	server = mock_server_new(io, 0, &time_left_ms);
	add_handlers(server, replicas__replica_svc__descriptor, status);
	add_handlers(server, health__facts_svc__descriptor, facts);
	mock_server_start(server, address);
	assert_int_equal(daosctl_set_hosts(c, address, &e), 0);

	assert_int_equal(daosctl_maintenance_exit(c, &req, &e), -EHOSTUNREACH);
	assert_non_null(strstr(e.text, "the system database cannot be read"));
	assert_true(time_left_ms > HEALTH_LIMIT_MS);

	(void)mock_server_end(server, c->loop);
	assert_int_equal(daosctl_maintenance_exit(c, &req, &e), -EHOSTUNREACH);
	assert_non_null(strstr(e.text, "no server answers"));
	(void)rpc_io_free(io);
	(void)daosctl_free(c);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_a_slow_leader_gets_more_time_than_health_allows),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
