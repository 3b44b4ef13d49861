/* One call to many hosts: every target is reported once, failures among them, and cancelling is
 * final. */
#include "rpc_fixture.h"

#include <netinet/in.h>
#include <sys/socket.h>

#define TARGETS 300

struct collected {
	struct fixture    *f;
	unsigned           n, ok, refused, late, done;
	unsigned           seen[TARGETS];
	struct rpc_fanout *fo;
	unsigned           cancel_at; /* 0: never */
};

static void
on_result(size_t i, const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct collected *c = arg;

	c->n++;
	c->seen[i]++;
	c->ok += status->code == RPC_OK;
	c->refused += status->fault.code == FAULT_CLIENT_CONNECTION_REFUSED;
	c->late += status->code == RPC_DEADLINE_EXCEEDED;
	assert_int_equal(resp != NULL, status->code == RPC_OK);
	if (c->n == c->cancel_at)
		c->fo = rpc_fanout_cancel(c->fo);
}

static void
on_done(void *arg)
{
	((struct collected *)arg)->done++;
}

static void
start(struct collected *c, struct rpc_fanout_target *targets, size_t n, const ProtobufCMessage *req,
      const char *method, uint64_t deadline_ms)
{
	struct rpc_fanout_opts opts = {
	    .channel     = fixture_channel_opts(c->f),
	    .service     = &mgmt__mgmt_svc__descriptor,
	    .method      = method,
	    .targets     = targets,
	    .n_targets   = n,
	    .window      = 16,
	    .deadline_ms = deadline_ms,
	    .on_result   = on_result,
	    .on_done     = on_done,
	    .arg         = c,
	};

	for (size_t i = 0; i < n; i++)
		targets[i] = (struct rpc_fanout_target){
		    .host = "127.0.0.1",
		    .port = i % 10 == 3 ? 1 : rpc_server_port(c->f->server),
		    .req  = req};
	assert_int_equal(rpc_fanout_start(c->f->io, &opts, &c->fo), 0);
	assert_int_equal(c->n, 0);
	assert_int_equal(c->done, 0);
}

static void
test_every_target_is_reported_once(void **state)
{
	Mgmt__LeaderQueryReq     req = MGMT__LEADER_QUERY_REQ__INIT;
	struct rpc_fanout_target targets[TARGETS];

	for (unsigned threads = 0; threads <= 2; threads += 2) {
		struct fixture   f = {0};
		struct collected c = {.f = &f};

		fixture_start(&f, threads, false, NULL);
		start(&c, targets, TARGETS, &req.base, "LeaderQuery", FIXTURE_WAIT_MS);
		fixture_wait(&f, &c.done, 1);
		assert_int_equal(c.n, TARGETS);
		assert_int_equal(c.refused, TARGETS / 10);
		assert_int_equal(c.ok, TARGETS - TARGETS / 10);
		for (size_t i = 0; i < TARGETS; i++)
			assert_int_equal(c.seen[i], 1);
		fixture_stop(&f);
	}
}

static void
test_no_targets(void **state)
{
	Mgmt__LeaderQueryReq     req = MGMT__LEADER_QUERY_REQ__INIT;
	struct rpc_fanout_target targets[1];
	struct fixture           f = {0};
	struct collected         c = {.f = &f};

	fixture_start(&f, 1, false, NULL);
	start(&c, targets, 0, &req.base, "LeaderQuery", 0);
	fixture_wait(&f, &c.done, 1);
	assert_int_equal(c.n, 0);
	fixture_stop(&f);
}

static void
test_a_host_that_misses_the_deadline_is_reported(void **state)
{
	Mgmt__SystemEraseReq     req = MGMT__SYSTEM_ERASE_REQ__INIT;
	struct rpc_fanout_target targets[1];
	struct fixture           f = {0};

	fixture_start(&f, 1, true, NULL);
	/* On a busy machine the time may be over before the server hears of the call. */
	for (uint64_t ms = 100; f.held == NULL && f.n_cancelled == 0; ms *= 2) {
		struct collected c = {.f = &f};

		start(&c, targets, 1, &req.base, "SystemErase", ms);
		fixture_wait(&f, &c.done, 1);
		assert_int_equal(c.late, 1);
	}
	fixture_wait(&f, &f.n_cancelled, 1);
	fixture_stop(&f);
}

static void
test_cancelled_in_a_callback_and_outside(void **state)
{
	Mgmt__LeaderQueryReq     req = MGMT__LEADER_QUERY_REQ__INIT;
	struct rpc_fanout_target targets[TARGETS];

	for (unsigned at = 0; at < 40; at += 13) {
		struct fixture       f = {0};
		struct collected     c = {.f = &f, .cancel_at = at};
		struct fixture_reply r = {0};

		fixture_start(&f, 1, false, NULL);
		start(&c, targets, TARGETS, &req.base, "LeaderQuery", 0);
		if (at == 0)
			c.fo = rpc_fanout_cancel(c.fo);
		else
			fixture_wait(&f, &c.n, at);
		fixture_connect(&f);
		for (int i = 0; i < 5; i++) {
			r.n = 0;
			fixture_echo_call(&f, f.ch, "later", &r);
		}
		assert_int_equal(c.n, at);
		assert_int_equal(c.done, 0);
		fixture_reply_fini(&r);
		fixture_stop(&f);
	}
}

/* Ends the server's side of its connections, once it has the call. */
static void
break_connection(struct fixture *f)
{
	unsigned cancelled = f->n_cancelled;

	loop_timer_start(f->timer, FIXTURE_WAIT_MS, 0);
	while (f->held == NULL && !f->timed_out)
		loop_run_once(f->loop, true);
	assert_false(f->timed_out);
	for (int fd = 0; fd < 1024; fd++) {
		struct sockaddr_in own = {0}, peer;
		socklen_t          len = sizeof(own);

		if (getsockname(fd, (struct sockaddr *)&own, &len) == 0 &&
		    own.sin_family == AF_INET &&
		    ntohs(own.sin_port) == rpc_server_port(f->server) &&
		    getpeername(fd, (struct sockaddr *)&peer, &len) == 0)
			assert_int_equal(shutdown(fd, SHUT_RDWR), 0);
	}
	fixture_wait(f, &f->n_cancelled, cancelled + 1);
}

static void
test_an_idempotent_call_is_repeated_once_after_a_kept_connection_fails(void **state)
{
	static const struct {
		bool     idempotent, kept;
		unsigned calls;
	} cases[]                = {{true, true, 2}, {true, false, 1}, {false, true, 1}};
	Mgmt__SystemEraseReq req = MGMT__SYSTEM_ERASE_REQ__INIT;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct fixture           f      = {0};
		struct collected         c      = {.f = &f};
		struct fixture_reply     r      = {0};
		struct rpc_fanout_target target = {.host = "127.0.0.1", .req = &req.base};
		struct rpc_fanout_opts   opts   = {.service    = &mgmt__mgmt_svc__descriptor,
						   .method     = "SystemErase",
						   .targets    = &target,
						   .n_targets  = 1,
						   .idempotent = cases[i].idempotent,
						   .on_result  = on_result,
						   .on_done    = on_done,
						   .arg        = &c};

		fixture_start(&f, 0, false, NULL);
		fixture_connect(&f);
		if (cases[i].kept)
			fixture_echo_call(&f, f.ch, "connect", &r);
		target.channel = f.ch;
		assert_int_equal(rpc_fanout_start(f.io, &opts, &c.fo), 0);
		for (unsigned call = 0; call < cases[i].calls; call++)
			break_connection(&f);
		fixture_wait(&f, &c.done, 1);
		assert_int_equal(c.n, 1);
		assert_int_equal(c.ok, 0);
		assert_int_equal(f.n_cancelled, cases[i].calls);
		fixture_reply_fini(&r);
		fixture_stop(&f);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_every_target_is_reported_once),
	    cmocka_unit_test(test_no_targets),
	    cmocka_unit_test(test_a_host_that_misses_the_deadline_is_reported),
	    cmocka_unit_test(test_cancelled_in_a_callback_and_outside),
	    cmocka_unit_test(
		test_an_idempotent_call_is_repeated_once_after_a_kept_connection_fails),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
