/*
 * Requests to the management service and rank operations against real servers on loopback: ends,
 * limits, cancelling.
 */
#include "rpc_fixture.h"

#include <netinet/in.h>
#include <stdio.h>
#include <sys/socket.h>

#include "common/foreign_phrases.h"
#include "ctl/ctl.pb-c.h"
#include "mock_server.h"
#include "transport/fanout.h"
#include "transport/ms.h"
#include "transport/unowned.h"

struct outcome {
	unsigned          n, retries;
	struct rpc_status status;
	char             *leader;
	char              last_host[64];
};

static struct ctl_client *
client_of(struct fixture *f, const char *host)
{
	struct ctl_client     *c     = NULL;
	struct fault           fault = FAULT_INIT;
	struct ctl_client_opts opts  = {.loop      = f->loop,
					.io        = f->io,
					.component = SEC_COMPONENT_ADMIN,
					.system    = "test_system",
					.hosts     = &host,
					.n_hosts   = 1};

	assert_int_equal(ctl_client_new(&opts, &c, &fault), 0);
	return c;
}

static char *
address_of(struct fixture *f)
{
	return str_format("127.0.0.1:%u", rpc_server_port(f->server));
}

static void
answered(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct outcome *o = arg;

	o->n++;
	(void)rpc_status_copy(&o->status, status);
	if (resp != NULL && resp->descriptor == &mgmt__leader_query_resp__descriptor)
		o->leader = strdup(((const Mgmt__LeaderQueryResp *)resp)->current_leader);
}

static void
repeated(const struct rpc_status *status, const char *host, uint64_t delay_ms, void *arg)
{
	struct outcome *o = arg;

	o->retries++;
	(void)snprintf(o->last_host, sizeof(o->last_host), "%s", host);
}

static void
outcome_fini(struct outcome *o)
{
	rpc_status_fini(&o->status);
	free(o->leader);
}

static void
test_an_answer_arrives_and_the_request_may_go_at_once(void **state)
{
	struct fixture         f       = {0};
	struct outcome         o       = {0};
	Mgmt__LeaderQueryReq  *m       = calloc(1, sizeof(*m));
	_cleanup_(freep) char *address = NULL;
	struct ctl_client     *c;

	fixture_start(&f, 0, false, NULL);
	address = address_of(&f);
	c       = client_of(&f, address);
	mgmt__leader_query_req__init(m);
	m->hosts = (char *)"echo";
	assert_int_equal(
	    ctl_ms_call(c,
			&(struct ctl_ms_opts){
			    .method = "LeaderQuery", .req = &m->base, .cb = answered, .arg = &o},
			NULL),
	    0);
	free(m);
	assert_int_equal(o.n, 0);
	fixture_wait(&f, &o.n, 1);
	assert_int_equal(o.status.code, RPC_OK);
	assert_string_equal(o.leader, "echo");
	outcome_fini(&o);
	(void)ctl_client_free(c);
	fixture_stop(&f);
}

static void
host_answered_once(size_t index, const char *host, const struct rpc_status *status,
		   const ProtobufCMessage *resp, void *arg)
{
	assert_int_equal(status->code, RPC_UNAVAILABLE);
	((unsigned *)arg)[index]++;
}

static void
hosts_done_once(void *arg)
{
	((unsigned *)arg)[2]++;
}

static void
test_only_requests_without_a_handle_are_failed_at_the_end(void **state)
{
	struct fixture         f         = {0};
	struct outcome         o         = {0};
	unsigned               counts[3] = {0};
	Mgmt__LeaderQueryReq   m         = MGMT__LEADER_QUERY_REQ__INIT;
	_cleanup_(freep) char *address   = NULL;
	const char            *hosts[2];
	struct ctl_ms_opts     ms = {
		.method = "LeaderQuery", .req = &m.base, .cb = answered, .arg = &o};
	struct ctl_fanout_opts all = {.hosts     = hosts,
				      .n_hosts   = ARRAY_SIZE(hosts),
				      .on_result = host_answered_once,
				      .on_done   = hosts_done_once,
				      .arg       = counts};
	struct ctl_fanout     *owned;
	struct ctl_client     *c;

	fixture_start(&f, 0, false, NULL);
	hosts[0] = hosts[1] = address = address_of(&f);
	c                             = client_of(&f, address);
	assert_int_equal(ctl_ms_call(c, &ms, NULL), 0);
	assert_int_equal(ctl_fanout_start(c, &all, &owned, NULL), 0);
	assert_int_equal(ctl_fanout_start(c, &all, NULL, NULL), 0);
	assert_true(ctl_unowned_fail_one(c, "the end"));
	assert_true(ctl_unowned_fail_one(c, "the end"));
	assert_false(ctl_unowned_fail_one(c, "the end"));
	assert_int_equal(o.n, 1);
	assert_string_equal(o.status.message, "the end");
	for (size_t i = 0; i < ARRAY_SIZE(counts); i++)
		assert_int_equal(counts[i], 1);
	(void)ctl_fanout_cancel(owned);
	outcome_fini(&o);
	(void)ctl_client_free(c);
	fixture_stop(&f);
}

/* With keep_open requests share a connection. */
static void
test_connections_are_kept(void **state)
{
	struct fixture          f       = {0};
	struct outcome          o       = {0};
	Mgmt__LeaderQueryReq    m       = MGMT__LEADER_QUERY_REQ__INIT;
	_cleanup_(freep) char  *address = NULL;
	const char             *hosts[1];
	struct ctl_client      *c = NULL;
	struct rpc_server_stats stats;

	fixture_start(&f, 0, false, NULL);
	address  = address_of(&f);
	hosts[0] = address;
	assert_int_equal(ctl_client_new(&(struct ctl_client_opts){.loop      = f.loop,
								  .io        = f.io,
								  .component = SEC_COMPONENT_ADMIN,
								  .hosts     = hosts,
								  .n_hosts   = 1,
								  .keep_open = true},
					&c, NULL),
			 0);
	m.hosts = (char *)"echo";
	for (unsigned i = 1; i <= 3; i++) {
		assert_int_equal(ctl_ms_call(c,
					     &(struct ctl_ms_opts){.method = "LeaderQuery",
								   .req    = &m.base,
								   .cb     = answered,
								   .arg    = &o},
					     NULL),
				 0);
		fixture_wait(&f, &o.n, i);
		assert_int_equal(o.status.code, RPC_OK);
		outcome_fini(&o);
		o.leader = NULL;
		o.status = (struct rpc_status)RPC_STATUS_INIT;
	}
	rpc_server_get_stats(f.server, &stats);
	assert_int_equal(stats.connections_total, 1);
	(void)ctl_client_free(c);
	fixture_stop(&f);
}

struct pointer {
	char *leader;
};

/* A replica that does not lead. */
static void
point(struct rpc_call *c, const ProtobufCMessage *m, void *arg)
{
	struct pointer   *p = arg;
	struct rpc_status s = RPC_STATUS_INIT;

	rpc_status_not_leader(&s, p->leader, (const char *const *)&p->leader, 1);
	rpc_call_fail(c, &s);
	rpc_status_fini(&s);
}

static void
answer_held(struct loop_timer *t, void *arg)
{
	struct fixture       *f    = arg;
	Mgmt__SystemEraseResp resp = MGMT__SYSTEM_ERASE_RESP__INIT;

	rpc_call_reply(TAKE_PTR(f->held), &resp.base);
}

/* The leader works on the request for longer than the others, which know no more than its address, get: it is asked once. */
static void
test_a_leader_at_work_is_waited_for(void **state)
{
	static const struct rpc_method_handler points[] = {{"SystemErase", point}};
	struct fixture                         f        = {0};
	struct outcome                         o        = {0};
	struct pointer                         p;
	Mgmt__SystemEraseReq                   m = MGMT__SYSTEM_ERASE_REQ__INIT;
	struct rpc_server                     *other;
	struct loop_timer                     *later;
	struct ctl_client                     *c;

	fixture_start(&f, 0, false, NULL);
	p.leader = address_of(&f);
	assert_int_equal(
	    rpc_server_new(f.io, &(struct rpc_server_opts){.address = "127.0.0.1", .arg = &p},
			   &other, NULL),
	    0);
	assert_int_equal(
	    rpc_server_add_service(other, &mgmt__mgmt_svc__descriptor, points, ARRAY_SIZE(points)),
	    0);
	assert_int_equal(rpc_server_start(other), 0);
	_cleanup_(freep) char *replica = str_format("127.0.0.1:%u", rpc_server_port(other));
	const char *const      hosts[] = {replica, p.leader};

	c = client_of(&f, replica);
	assert_int_equal(loop_timer_new(f.loop, answer_held, &f, &later), 0);
	loop_timer_start(later, CTL_MS_GRACE_MS + CTL_MS_GRACE_MS / 2, 0);
	assert_int_equal(ctl_ms_call(c,
				     &(struct ctl_ms_opts){.method   = "SystemErase",
							   .req      = &m.base,
							   .hosts    = hosts,
							   .n_hosts  = ARRAY_SIZE(hosts),
							   .on_retry = repeated,
							   .cb       = answered,
							   .arg      = &o},
				     NULL),
			 0);
	fixture_wait(&f, &o.n, 1);
	assert_int_equal(o.status.code, RPC_OK);
	assert_int_equal(o.retries, 0);
	assert_int_equal(f.n_cancelled, 0);
	outcome_fini(&o);
	(void)loop_timer_free(later);
	(void)ctl_client_free(c);
	(void)mock_server_end(other, f.loop);
	free(p.leader);
	fixture_stop(&f);
}

static void
test_the_limit_names_method_and_host(void **state)
{
	struct fixture         f       = {0};
	struct outcome         o       = {0};
	Mgmt__SystemEraseReq   m       = MGMT__SYSTEM_ERASE_REQ__INIT;
	_cleanup_(freep) char *address = NULL;
	_cleanup_(freep) char *text    = NULL;
	struct ctl_client     *c;

	fixture_start(&f, 0, false, NULL);
	address = address_of(&f);
	c       = client_of(&f, address);
	assert_int_equal(ctl_ms_call(c,
				     &(struct ctl_ms_opts){.method   = "SystemErase",
							   .req      = &m.base,
							   .total_ms = 200,
							   .cb       = answered,
							   .arg      = &o},
				     NULL),
			 0);
	fixture_wait(&f, &o.n, 1);
	assert_int_equal(o.status.detail, RPC_DETAIL_FAULT);
	assert_int_equal(o.status.fault.code, FAULT_CLIENT_RPC_TIMEOUT);
	text = str_format(
	    "control.SystemEraseReq request timed out: no answer from %s within 200ms", address);
	assert_string_equal(o.status.fault.description, text);
	fixture_wait(&f, &f.n_cancelled, 1);
	outcome_fini(&o);
	(void)ctl_client_free(c);
	fixture_stop(&f);
}

static void
test_the_last_failure_is_told_when_time_is_up(void **state)
{
	struct fixture     f = {0};
	struct outcome     o = {0};
	Mgmt__JoinReq      m = MGMT__JOIN_REQ__INIT;
	struct ctl_client *c;
	char              *address;

	/* A server that has gone: its port refuses. */
	fixture_start(&f, 0, false, NULL);
	address = address_of(&f);
	fixture_stop(&f);
	f = (struct fixture){0};
	fixture_start(&f, 0, false, NULL);
	c = client_of(&f, address);
	assert_int_equal(ctl_ms_call(c,
				     &(struct ctl_ms_opts){.method   = "Join",
							   .req      = &m.base,
							   .try_ms   = CTL_JOIN_TRY_MS,
							   .total_ms = 3000,
							   .retry    = CTL_JOIN_RETRY,
							   .on_retry = repeated,
							   .cb       = answered,
							   .arg      = &o},
				     NULL),
			 0);
	fixture_wait(&f, &o.n, 1);
	assert_int_equal(o.status.fault.code, FAULT_CLIENT_RPC_TIMEOUT);
	assert_non_null(strstr(o.status.fault.description, "last failure: client: code = 506"));
	assert_true(o.retries >= 2);
	assert_string_equal(o.last_host, address);
	outcome_fini(&o);
	(void)ctl_client_free(c);
	fixture_stop(&f);
	free(address);
}

static void
test_a_try_has_its_own_limit(void **state)
{
	struct fixture         f       = {0};
	struct outcome         o       = {0};
	Mgmt__LeaderQueryReq   m       = MGMT__LEADER_QUERY_REQ__INIT;
	_cleanup_(freep) char *address = NULL;
	struct ctl_client     *c;
	int                    deaf = socket(AF_INET, SOCK_STREAM, 0);
	struct sockaddr_in sa  = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t          len = sizeof(sa);

	/* Listens and never says a word. */
	assert_int_equal(bind(deaf, (struct sockaddr *)&sa, len), 0);
	assert_int_equal(listen(deaf, 8), 0);
	assert_int_equal(getsockname(deaf, (struct sockaddr *)&sa, &len), 0);
	fixture_start(&f, 0, false, NULL);
	address = str_format("127.0.0.1:%u", ntohs(sa.sin_port));
	c       = client_of(&f, address);
	assert_int_equal(ctl_ms_call(c,
				     &(struct ctl_ms_opts){.method   = "LeaderQuery",
							   .req      = &m.base,
							   .try_ms   = 100,
							   .total_ms = 3000,
							   .on_retry = repeated,
							   .cb       = answered,
							   .arg      = &o},
				     NULL),
			 0);
	fixture_wait(&f, &o.n, 1);
	assert_int_equal(o.status.fault.code, FAULT_CLIENT_RPC_TIMEOUT);
	assert_true(o.retries >= 1);
	outcome_fini(&o);
	(void)ctl_client_free(c);
	fixture_stop(&f);
	(void)close(deaf);
}

static void
test_cancelling_ends_without_callback(void **state)
{
	struct fixture         f       = {0};
	struct outcome         o       = {0};
	Mgmt__SystemEraseReq   m       = MGMT__SYSTEM_ERASE_REQ__INIT;
	_cleanup_(freep) char *address = NULL;
	struct ctl_ms_call    *call    = NULL;
	struct ctl_client     *c;

	fixture_start(&f, 0, false, NULL);
	address = address_of(&f);
	c       = client_of(&f, address);
	assert_int_equal(
	    ctl_ms_call(c,
			&(struct ctl_ms_opts){
			    .method = "SystemErase", .req = &m.base, .cb = answered, .arg = &o},
			&call),
	    0);
	while (f.held == NULL)
		(void)loop_run_once(f.loop, true);
	assert_null(ctl_ms_cancel(call));
	fixture_wait(&f, &f.n_cancelled, 1);
	assert_int_equal(o.n, 0);
	(void)ctl_client_free(c);
	fixture_stop(&f);
}

static void
test_no_host_is_refused_at_the_start(void **state)
{
	struct fixture       f     = {0};
	Mgmt__LeaderQueryReq m     = MGMT__LEADER_QUERY_REQ__INIT;
	struct ctl_client   *c     = NULL;
	struct fault         fault = FAULT_INIT;

	fixture_start(&f, 0, false, NULL);
	assert_int_equal(
	    ctl_client_new(&(struct ctl_client_opts){.loop = f.loop, .io = f.io}, &c, &fault), 0);
	assert_int_equal(
	    ctl_ms_call(
		c, &(struct ctl_ms_opts){.method = "LeaderQuery", .req = &m.base, .cb = answered},
		NULL),
	    -EDESTADDRREQ);
	assert_string_equal(ctl_client_sys(c), "daos_server-2.8.0");
	(void)ctl_client_free(c);
	fixture_stop(&f);
}

/* ---- connections that stay open ---- */

static void
host_done(size_t index, const char *host, const struct rpc_status *status,
	  const ProtobufCMessage *resp, void *arg)
{
	assert_int_equal(status->code, RPC_OK);
}

static void
all_done(void *arg)
{
	++*(unsigned *)arg;
}

static void
ask_twice_named(struct fixture *f, struct ctl_client *c, const char *address, uint64_t keep_ms)
{
	const char          *hosts[] = {address, address};
	Mgmt__LeaderQueryReq m       = MGMT__LEADER_QUERY_REQ__INIT;
	unsigned             done    = 0;

	m.hosts = (char *)"echo";
	assert_int_equal(ctl_fanout_start(c,
					  &(struct ctl_fanout_opts){
					      .service   = &mgmt__mgmt_svc__descriptor,
					      .method    = "LeaderQuery",
					      .req       = &m.base,
					      .hosts     = hosts,
					      .n_hosts   = 2,
					      .keep_ms   = keep_ms,
					      .on_result = host_done,
					      .on_done   = all_done,
					      .arg       = &done,
					  },
					  NULL, NULL),
			 0);
	fixture_wait(f, &done, 1);
}

static void
test_connections_to_hosts_are_kept_for_a_while(void **state)
{
	struct fixture          f       = {0};
	_cleanup_(freep) char  *address = NULL;
	struct rpc_server_stats stats;
	struct ctl_client      *c;

	fixture_start(&f, 0, false, NULL);
	address = address_of(&f);
	c       = client_of(&f, address);
	ask_twice_named(&f, c, address, FIXTURE_WAIT_MS);
	ask_twice_named(&f, c, address, 1);
	rpc_server_get_stats(f.server, &stats);
	assert_int_equal(stats.connections_total, 1);
	loop_timer_start(f.timer, 3 * FIXTURE_WAIT_MS, 0);
	while (stats.connections_open > 0 && !f.timed_out) {
		loop_run_once(f.loop, true);
		rpc_server_get_stats(f.server, &stats);
	}
	assert_false(f.timed_out);
	(void)ctl_client_free(c);
	fixture_stop(&f);
}

/* ---- rank operations ---- */

struct ranks_outcome {
	unsigned n;
	char    *text;
};

static void
ranks_done(const struct ctl_rank_result *results, size_t n, void *arg)
{
	struct ranks_outcome *o    = arg;
	struct strbuf         text = STRBUF_INIT;

	for (size_t i = 0; i < n; i++)
		strbuf_addf(&text, "%u %s %s %d;", results[i].rank, results[i].action,
			    results[i].state, results[i].errored);
	strbuf_add(&text, "");
	o->text = strbuf_take(&text);
	o->n++;
}

static void
test_ranks_of_a_host_that_fails_are_unresponsive(void **state)
{
	struct fixture         f       = {0};
	struct ranks_outcome   o       = {0};
	_cleanup_(freep) char *address = NULL;
	struct ctl_client     *c;

	fixture_start(&f, 0, false, NULL); /* it has no CtlSvc */
	address = address_of(&f);
	c       = client_of(&f, address);
	{
		const struct ctl_rank_target targets[] = {
		    {3, address}, {0, "127.0.0.1:1"}, {1, address}};

		assert_int_equal(
		    ctl_ranks_start(c,
				    &(struct ctl_ranks_opts){.op        = CTL_RANKS_STOP,
							     .targets   = targets,
							     .n_targets = ARRAY_SIZE(targets),
							     .on_done   = ranks_done,
							     .arg       = &o},
				    NULL),
		    0);
	}
	fixture_wait(&f, &o.n, 1);
	assert_string_equal(o.text,
			    "0 stop unresponsive 1;1 stop unresponsive 1;3 stop unresponsive 1;");
	free(o.text);
	(void)ctl_client_free(c);
	fixture_stop(&f);
}

static void
keep_message(const struct ctl_rank_result *results, size_t n, void *arg)
{
	struct ranks_outcome *o = arg;

	o->text = strdup(results[0].msg);
	o->n++;
}

static void
test_a_stop_without_an_answer_may_still_happen(void **state)
{
	struct sockaddr_in bound = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
	socklen_t          len   = sizeof(bound);
	int                hung  = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	char               address[32];
	struct ctl_rank_target target = {0, address};
	struct fixture         f      = {0};
	struct ranks_outcome   o      = {0};
	struct ctl_ranks_opts  opts   = {.op          = CTL_RANKS_STOP,
					 .targets     = &target,
					 .n_targets   = 1,
					 .deadline_ms = 100,
					 .on_done     = keep_message,
					 .arg         = &o};
	struct ctl_client     *c;

	assert_int_equal(bind(hung, (struct sockaddr *)&bound, len), 0);
	assert_int_equal(listen(hung, 1), 0);
	assert_int_equal(getsockname(hung, (struct sockaddr *)&bound, &len), 0);
	(void)snprintf(address, sizeof(address), "127.0.0.1:%u", ntohs(bound.sin_port));
	fixture_start(&f, 0, false, NULL);
	c = client_of(&f, address);
	assert_int_equal(ctl_ranks_start(c, &opts, NULL), 0);
	fixture_wait(&f, &o.n, 1);
	assert_non_null(strstr(o.text, "may still carry out"));
	free(o.text);
	(void)ctl_client_free(c);
	fixture_stop(&f);
	assert_int_equal(close(hung), 0);
}

/* arg counts the refusals that are left. */
static void
start_after_refusals(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	unsigned          *refusals = arg;
	struct rpc_status  status   = RPC_STATUS_INIT;
	Shared__RankResult result = SHARED__RANK_RESULT__INIT, *list = &result;
	Ctl__RanksResp     resp = CTL__RANKS_RESP__INIT;

	if (*refusals > 0) {
		(*refusals)--;
		rpc_status_set(&status, RPC_UNKNOWN, "%s", FOREIGN_RAFT_UNAVAILABLE);
		rpc_call_fail(call, &status);
		rpc_status_fini(&status);
		return;
	}
	result.rank    = 1;
	result.state   = (char *)"ready";
	resp.results   = &list;
	resp.n_results = 1;
	rpc_call_reply(call, &resp.base);
}

/* Rank 0 is on a host that does not listen. */
static void
expect_start(unsigned refusals, uint64_t deadline_ms, const char *expected)
{
	static const struct rpc_method_handler handler   = {"StartRanks", start_after_refusals};
	struct ctl_rank_target                 targets[] = {{0, "127.0.0.1:1"}, {1}};
	struct fixture                         f         = {0};
	struct ranks_outcome                   o         = {0};
	_cleanup_(freep) char                 *address   = NULL;
	struct ctl_client                     *c;
	struct ctl_ranks_opts                  opts = {.op          = CTL_RANKS_START,
						       .targets     = targets,
						       .n_targets   = ARRAY_SIZE(targets),
						       .deadline_ms = deadline_ms,
						       .on_done     = ranks_done,
						       .arg         = &o};

	fixture_start(&f, 0, false, NULL);
	assert_int_equal(
	    rpc_server_add_handlers(f.server, &ctl__ctl_svc__descriptor, &handler, 1, &refusals),
	    0);
	targets[1].addr = address = address_of(&f);
	c                         = client_of(&f, address);
	assert_int_equal(ctl_ranks_start(c, &opts, NULL), 0);
	fixture_wait(&f, &o.n, 1);
	assert_string_equal(o.text, expected);
	free(o.text);
	(void)ctl_client_free(c);
	fixture_stop(&f);
}

static void
test_a_passing_refusal_is_repeated_while_there_is_time(void **state)
{
	expect_start(2, 0, "0 start unresponsive 1;1 start ready 0;");
	expect_start(1000, 1000, "0 start unresponsive 1;1 start unresponsive 1;");
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_an_answer_arrives_and_the_request_may_go_at_once),
	    cmocka_unit_test(test_only_requests_without_a_handle_are_failed_at_the_end),
	    cmocka_unit_test(test_connections_are_kept),
	    cmocka_unit_test(test_connections_to_hosts_are_kept_for_a_while),
	    cmocka_unit_test(test_a_leader_at_work_is_waited_for),
	    cmocka_unit_test(test_the_limit_names_method_and_host),
	    cmocka_unit_test(test_the_last_failure_is_told_when_time_is_up),
	    cmocka_unit_test(test_a_try_has_its_own_limit),
	    cmocka_unit_test(test_cancelling_ends_without_callback),
	    cmocka_unit_test(test_no_host_is_refused_at_the_start),
	    cmocka_unit_test(test_a_stop_without_an_answer_may_still_happen),
	    cmocka_unit_test(test_ranks_of_a_host_that_fails_are_unresponsive),
	    cmocka_unit_test(test_a_passing_refusal_is_repeated_while_there_is_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
