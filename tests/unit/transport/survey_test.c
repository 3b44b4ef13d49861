/* A survey of mocked servers: one of this release, one like upstream's, a hung and a dead one. */
#include "transport/survey.h"

#include <stdio.h>

#include "mgmt/mgmt.pb-c.h"
#include "mock_server.h"
#include "replicas/replicas.pb-c.h"

#define SYSTEM_ID 7

enum { CURRENT, UPSTREAM, DEAD, HUNG, N_HOSTS };

static struct world {
	struct loop       *loop, *hung_loop; /* the second is not run */
	struct rpc_io     *io, *hung_io;
	struct rpc_server *servers[N_HOSTS];
	char               names[N_HOSTS][32];
	const char        *hosts[N_HOSTS];
	struct ctl_client *client;
	struct ctl_survey *survey;
} w;

static void
on_replica_status(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	Replicas__ReplicaStatusResp resp = REPLICAS__REPLICA_STATUS_RESP__INIT;

	resp.state       = REPLICAS__STATE__NO_REPLICA;
	resp.host_system = SYSTEM_ID;
	resp.leader      = w.names[UPSTREAM];
	rpc_call_reply(call, &resp.base);
}

static void
on_system_query(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	Mgmt__SystemQueryResp resp = MGMT__SYSTEM_QUERY_RESP__INIT;

	rpc_call_reply(call, &resp.base);
}

static void
on_leader_query(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	Mgmt__LeaderQueryResp resp       = MGMT__LEADER_QUERY_RESP__INIT;
	char                 *replicas[] = {w.names[UPSTREAM], w.names[DEAD]};

	resp.current_leader = w.names[UPSTREAM];
	resp.replicas       = replicas;
	resp.n_replicas     = ARRAY_SIZE(replicas);
	rpc_call_reply(call, &resp.base);
}

static void
stop_server(size_t i)
{
	w.servers[i] = mock_server_end(w.servers[i], i == HUNG ? w.hung_loop : w.loop);
}

static int
set_up(void **state)
{
	static const struct rpc_method_handler current[]  = {{"ReplicaStatus", on_replica_status}};
	static const struct rpc_method_handler upstream[] = {{"SystemQuery", on_system_query},
							     {"LeaderQuery", on_leader_query}};

	w = (struct world){0};
	assert_int_equal(loop_new(&w.loop) ?: rpc_io_new(w.loop, 0, &w.io), 0);
	assert_int_equal(loop_new(&w.hung_loop) ?: rpc_io_new(w.hung_loop, 0, &w.hung_io), 0);
	for (size_t i = 0; i < N_HOSTS; i++) {
		w.servers[i] = mock_server_new(i == HUNG ? w.hung_io : w.io, 0, NULL);
		if (i == UPSTREAM)
			add_handlers(w.servers[i], mgmt__mgmt_svc__descriptor, upstream);
		else
			add_handlers(w.servers[i], replicas__replica_svc__descriptor, current);
		mock_server_start(w.servers[i], w.names[i]);
		w.hosts[i] = w.names[i];
	}
	stop_server(DEAD);
	return ctl_client_new(&(struct ctl_client_opts){.loop      = w.loop,
							.io        = w.io,
							.component = SEC_COMPONENT_ADMIN,
							.hosts     = w.hosts,
							.n_hosts   = N_HOSTS},
			      &w.client, NULL);
}

static int
tear_down(void **state)
{
	ctl_survey_free(w.survey);
	ctl_client_free(w.client);
	for (size_t i = 0; i < N_HOSTS; i++)
		stop_server(i);
	rpc_io_free(w.io);
	rpc_io_free(w.hung_io);
	loop_free(w.loop);
	loop_free(w.hung_loop);
	return 0;
}

static void
wait_for_survey(void)
{
	while (w.survey != NULL && !w.survey->done)
		loop_run_once(w.loop, true);
}

static const struct ctl_host_state *
ask_one(size_t host, enum ctl_question question, uint64_t limit_ms)
{
	struct ctl_survey_opts opts = {.question = question, .limit_ms = limit_ms};

	w.survey = ctl_survey_free(w.survey);
	assert_int_equal(ctl_survey_start(w.client, &opts, &w.hosts[host], 1, &w.survey, NULL), 0);
	wait_for_survey();
	return w.survey->hosts.v[0];
}

static void
test_alive_dead_and_hung_hosts_are_told_apart(void **state)
{
	const struct ctl_host_state *h = ask_one(CURRENT, CTL_ASK_ROLE, 0);

	assert_int_equal(h->contact, CTL_CONTACT_ALIVE);
	assert_int_equal(h->db, CTL_DB_NO_REPLICA);
	assert_int_equal(h->system_id, SYSTEM_ID);
	h = ask_one(DEAD, CTL_ASK_ROLE, 0);
	assert_int_equal(h->contact, CTL_CONTACT_DOWN);
	assert_int_equal(h->health.failure, HEALTH__HOST__FAILURE__REFUSED);
	h = ask_one(HUNG, CTL_ASK_ROLE, 10);
	assert_int_equal(h->contact, CTL_CONTACT_SILENT);
	assert_int_equal(h->db, CTL_DB_UNREACHABLE);
	assert_int_equal(h->health.failure, HEALTH__HOST__FAILURE__TIMED_OUT);
}

static void
test_upstreams_server_is_asked_with_its_own_methods(void **state)
{
	const struct ctl_host_state *h = ask_one(UPSTREAM, CTL_ASK_FACTS_OR_ROLE, 0);

	assert_true(h->is_leader);
	assert_int_equal(h->n_replicas, 2);
	assert_int_equal(h->health.contact, HEALTH__HOST__CONTACT__UNSUPPORTED);
	assert_int_equal(h->health.facts->database->state, HEALTH__DATABASE__STATE__RUNNING);
	h = ask_one(UPSTREAM, CTL_ASK_STATUS, 0);
	assert_int_equal(h->db, CTL_DB_UNKNOWN);
	assert_true(ctl_host_has_leader(h));
	h = ask_one(UPSTREAM, CTL_ASK_IDENTITY, 0);
	assert_int_equal(h->contact, CTL_CONTACT_ALIVE);
	assert_int_equal(h->n_replicas, 0);
}

static void
follow(struct ctl_survey *s, const struct ctl_host_state *h, void *arg)
{
	ctl_survey_ask(ctl_survey_add(s, h->leader));
	for (size_t i = 0; i < h->n_replicas; i++)
		ctl_survey_ask(ctl_survey_add(s, h->replicas[i]));
}

static void
test_a_survey_grows_by_the_hosts_that_answers_name(void **state)
{
	struct ctl_survey_opts opts = {.question = CTL_ASK_ROLE, .on_host = follow};

	assert_int_equal(ctl_survey_start(w.client, &opts, w.hosts, 1, &w.survey, NULL), 0);
	wait_for_survey();
	assert_int_equal(w.survey->hosts.n, 3);
	assert_int_equal(ctl_survey_find(w.survey, w.hosts[DEAD])->contact, CTL_CONTACT_DOWN);

	stop_server(UPSTREAM);
	assert_true(w.survey->hosts.v[1]->is_leader);
	ctl_survey_ask(w.survey->hosts.v[1]);
	wait_for_survey();
	assert_false(w.survey->hosts.v[1]->is_leader);
	assert_int_equal(w.survey->hosts.v[1]->contact, CTL_CONTACT_DOWN);
}

static void
end_at_first_server(struct ctl_survey *s, const struct ctl_host_state *h, void *arg)
{
	assert_ptr_equal(s, w.survey);
	assert_true(s->hosts.v[HUNG]->is_pending);
	if (h->contact == CTL_CONTACT_ALIVE)
		w.survey = ctl_survey_free(s);
}

static void
test_the_callback_may_free_a_survey_with_pending_hosts(void **state)
{
	for (enum ctl_question q = CTL_ASK_CONNECTION; q <= CTL_ASK_FACTS_OR_ROLE; q++) {
		struct ctl_survey_opts opts = {.question = q, .on_host = end_at_first_server};

		assert_int_equal(ctl_survey_start(w.client, &opts, NULL, 0, &w.survey, NULL), 0);
		wait_for_survey();
		assert_null(w.survey);
	}
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(test_alive_dead_and_hung_hosts_are_told_apart),
	    CASE(test_upstreams_server_is_asked_with_its_own_methods),
	    CASE(test_a_survey_grows_by_the_hosts_that_answers_name),
	    CASE(test_the_callback_may_free_a_survey_with_pending_hosts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
