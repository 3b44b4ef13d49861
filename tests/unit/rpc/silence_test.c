/* A server tells a peer that hangs from one that is slow, also on a connection that it has kept. */
#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include "idle_clock.h"
#include "rpc/reuse.h"
#include "rpc_fixture.h"

static void
on_connected(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	assert_int_equal(status->code, RPC_OK);
	++*(unsigned *)arg;
}

/* The peer greets, answers one check and then hangs, while its kernel keeps the connection open. */
static void
test_a_kept_connection_to_a_hung_server_fails_like_a_new_one(void **state)
{
	static const uint8_t    settings_and_ack[] = {0, 0, 0, 4, 0, 0, 0, 0, 0,
						      0, 0, 0, 4, 1, 0, 0, 0, 0};
	struct fixture          f                  = {0};
	struct fixture_reply    r                  = {0};
	struct rpc_channel_opts opts;
	struct rpc_channel     *ch;
	unsigned                n = 0;
	char                    preface[24];
	int                     listener, peer;

	fixture_start(&f, 0, false, NULL);
	opts            = fixture_channel_opts(&f);
	opts.component  = SEC_COMPONENT_SERVER;
	opts.connect_ms = 100;
	listener        = bind_loopback(true, &opts.port);
	assert_int_equal(rpc_channel_new(f.io, &opts, &ch), 0);
	assert_int_equal(rpc_channel_check(ch, on_connected, &n, NULL), 0);
	do
		loop_run_once(f.loop, false);
	while (poll(&(struct pollfd){.fd = listener, .events = POLLIN}, 1, 1) == 0);
	peer = accept(listener, NULL, NULL);
	assert_true(peer >= 0);
	while (recv(peer, preface, sizeof(preface), MSG_DONTWAIT) < 0)
		loop_run_once(f.loop, false);
	assert_int_equal(write(peer, settings_and_ack, sizeof(settings_and_ack)),
			 sizeof(settings_and_ack));
	fixture_wait(&f, &n, 1);

	fixture_echo_call(&f, ch, "x", &r);
	assert_int_equal(r.status.code, RPC_UNAVAILABLE);
	assert_non_null(strstr(r.status.message, "daos_server may hang"));
	fixture_reply_fini(&r);
	rpc_channel_free(ch);
	close(peer);
	close(listener);
	fixture_stop(&f);
}

static void
test_a_slow_call_outlasts_the_connect_timeout(void **state)
{
	struct fixture          f   = {0};
	struct fixture_reply    r   = {0};
	Mgmt__SystemEraseReq    req = MGMT__SYSTEM_ERASE_REQ__INIT;
	struct rpc_channel_opts opts;

	fixture_start(&f, 0, false, NULL);
	opts            = fixture_channel_opts(&f);
	opts.component  = SEC_COMPONENT_SERVER;
	opts.connect_ms = 100;
	assert_int_equal(rpc_channel_new(f.io, &opts, &f.ch), 0);
	fixture_echo_call(&f, f.ch, "x", &r);
	fixture_reply_fini(&r);
	r = (struct fixture_reply){0};
	fixture_start_call(&f, f.ch, "SystemErase", &req.base, 1500, &r, NULL); /* is held */
	fixture_wait(&f, &r.n, 1);
	assert_true(r.status.code == RPC_DEADLINE_EXCEEDED || r.status.code == RPC_CANCELLED);
	fixture_wait(&f, &f.n_cancelled, 1);
	fixture_reply_fini(&r);
	fixture_stop(&f);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_a_kept_connection_to_a_hung_server_fails_like_a_new_one),
	    cmocka_unit_test(test_a_slow_call_outlasts_the_connect_timeout),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
