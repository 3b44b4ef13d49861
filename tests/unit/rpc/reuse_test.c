/* Connections that stay open: checks, resumed reconnects, and their end with the certificates. */
#include "rpc_fixture.h"

#include <time.h>

#include "rpc/reuse.h"
#include "security/expiry.h"

static time_t clock_offset_s;

/* Replaces the C library's, so that certificates can be about to expire. */
time_t
time(time_t *ret)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	if (ret != NULL)
		*ret = now.tv_sec + clock_offset_s;
	return now.tv_sec + clock_offset_s;
}

static struct rpc_server_stats
stats_of(const struct fixture *f)
{
	struct rpc_server_stats stats;

	rpc_server_get_stats(f->server, &stats);
	return stats;
}

static void
await_open(struct fixture *f, uint64_t n)
{
	loop_timer_start(f->timer, FIXTURE_WAIT_MS, 1);
	while (stats_of(f).connections_open != n && !f->timed_out)
		loop_run_once(f->loop, true);
	loop_timer_stop(f->timer);
	assert_false(f->timed_out);
}

static void
echo(struct fixture *f)
{
	struct fixture_reply r = {0};

	fixture_echo_call(f, f->ch, "x", &r);
	assert_int_equal(r.status.code, RPC_OK);
	fixture_reply_fini(&r);
}

static void
on_checked(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	assert_int_equal(status->code, RPC_OK);
	++*(unsigned *)arg;
}

static void
test_a_check_reaches_no_handler(void **state)
{
	struct fixture f = {0};
	unsigned       n = 0;

	fixture_start(&f, 0, true, NULL);
	fixture_connect(&f);
	rpc_channel_connect(f.ch);
	await_open(&f, 1);
	for (unsigned i = 1; i <= 3; i++) {
		assert_int_equal(rpc_channel_check(f.ch, on_checked, &n, NULL), 0);
		fixture_wait(&f, &n, i);
	}
	assert_int_equal(stats_of(&f).calls_total, 0);
	assert_int_equal(stats_of(&f).connections_total, 1);
	fixture_stop(&f);
}

static void
test_a_second_connection_is_resumed(void **state)
{
	struct fixture f = {0};

	fixture_start(&f, 2, true, NULL);
	for (unsigned i = 0; i < 3; i++) {
		fixture_connect(&f);
		echo(&f);
		assert_int_equal(rpc_server_resumed_count(f.server), i);
		f.ch = rpc_channel_free(f.ch);
	}
	fixture_stop(&f);
}

static void
test_a_client_leaves_its_connection_after_a_reload(void **state)
{
	struct fixture f = {0};

	fixture_start(&f, 0, true, NULL);
	fixture_connect(&f);
	echo(&f);
	assert_int_equal(sec_tls_reload(f.client_tls, NULL), 0);
	echo(&f);
	assert_int_equal(stats_of(&f).connections_total, 2);
	assert_int_equal(rpc_server_resumed_count(f.server), 0);
	await_open(&f, 1);
	fixture_stop(&f);
}

static void
test_a_retired_connection_finishes_its_calls(void **state)
{
	struct fixture          f    = {0};
	struct fixture_reply    held = {0};
	Mgmt__SystemEraseReq    req  = MGMT__SYSTEM_ERASE_REQ__INIT;
	Mgmt__SystemEraseResp   resp = MGMT__SYSTEM_ERASE_RESP__INIT;
	struct rpc_channel_opts opts;

	fixture_start(&f, 0, true, NULL);
	opts           = fixture_channel_opts(&f);
	opts.tls       = f.server_tls;
	opts.component = SEC_COMPONENT_SERVER;
	assert_int_equal(rpc_channel_new(f.io, &opts, &f.ch), 0);
	fixture_start_call(&f, f.ch, "SystemErase", &req.base, FIXTURE_WAIT_MS, &held, NULL);
	while (f.held == NULL)
		loop_run_once(f.loop, true);
	rpc_server_retire_peers(f.server);
	for (unsigned i = 0; i < 100000 && stats_of(&f).connections_total == 1; i++) {
		struct fixture_reply r = {0};

		fixture_echo_call(&f, f.ch, "x", &r); /* one may cross the GOAWAY */
		fixture_reply_fini(&r);
	}
	assert_int_equal(stats_of(&f).connections_total, 2);
	rpc_call_reply(TAKE_PTR(f.held), &resp.base);
	fixture_wait(&f, &held.n, 1);
	assert_int_equal(held.status.code, RPC_OK);
	await_open(&f, 1);
	fixture_reply_fini(&held);
	fixture_stop(&f);
}

static void
test_a_connection_ends_with_its_certificates(void **state)
{
	struct sec_expiry expiry;
	struct fixture    f = {0};

	fixture_start(&f, 0, true, NULL);
	fixture_connect(&f);
	echo(&f);
	f.ch = rpc_channel_free(f.ch);
	await_open(&f, 0);
	assert_int_equal(sec_tls_expiry(f.server_tls, &expiry), 0);
	clock_offset_s = expiry.own - time(NULL) - 3;
	fixture_connect(&f);
	rpc_channel_connect(f.ch);
	await_open(&f, 1);
	await_open(&f, 0);
	clock_offset_s = 0;
	fixture_stop(&f);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_a_check_reaches_no_handler),
	    cmocka_unit_test(test_a_second_connection_is_resumed),
	    cmocka_unit_test(test_a_client_leaves_its_connection_after_a_reload),
	    cmocka_unit_test(test_a_retired_connection_finishes_its_calls),
	    cmocka_unit_test(test_a_connection_ends_with_its_certificates),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
