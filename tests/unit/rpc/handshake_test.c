/* Many handshakes at once: whose turn it is, and who gets none. The server is on the test's own loop, so that what clients
 * send between two rounds of it is there together. */
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <openssl/ssl.h>

#include "rpc/reuse.h"
#include "rpc/session_private.h"
#include "rpc_fixture.h"
#include "security/tls.h"

#define CROWD 60 /* handshakes of RSA-2048: several rounds of the server's loop */
#define LARGE_CROWD 400

struct peer {
	SSL *ssl;
	int  fd;
};

static SSL_CTX *
client_ctx(const struct fixture *f)
{
	SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
	char    *crt = fixture_path(f, "admin.crt"), *key = fixture_path(f, "admin.key");

	assert_int_equal(SSL_CTX_use_certificate_file(ctx, crt, SSL_FILETYPE_PEM), 1);
	assert_int_equal(SSL_CTX_use_PrivateKey_file(ctx, key, SSL_FILETYPE_PEM), 1);
	free(crt);
	free(key);
	return ctx;
}

static struct peer
peer_connect(const struct fixture *f, SSL_CTX *ctx)
{
	struct sockaddr_in a = {.sin_family = AF_INET,
				.sin_port   = htons(rpc_server_port(f->server))};
	struct peer p = {.ssl = SSL_new(ctx), .fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};

	a.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	assert_int_equal(connect(p.fd, (struct sockaddr *)&a, sizeof(a)), 0);
	assert_int_equal(fcntl(p.fd, F_SETFL, O_NONBLOCK), 0);
	SSL_set_fd(p.ssl, p.fd);
	return p;
}

static void
peer_close(struct peer *p)
{
	SSL_free(p->ssl);
	close(p->fd);
}

static bool
has_answer(const struct peer *p)
{
	char byte;

	return recv(p->fd, &byte, 1, MSG_PEEK) == 1;
}

static void
wait_readable(struct fixture *f, const struct peer *p)
{
	struct pollfd poll_fd = {.fd = p->fd, .events = POLLIN};

	loop_timer_start(f->timer, FIXTURE_WAIT_MS, 0);
	while (poll(&poll_fd, 1, 0) == 0)
		loop_run_once(f->loop, true);
	loop_timer_stop(f->timer);
}

static void
wait_accepted(struct fixture *f, unsigned n)
{
	struct rpc_server_stats stats = {0};

	loop_timer_start(f->timer, FIXTURE_WAIT_MS, 0);
	while (stats.connections_open < n) {
		loop_run_once(f->loop, true);
		rpc_server_get_stats(f->server, &stats);
	}
	loop_timer_stop(f->timer);
	for (int i = 0; i < 3; i++) /* handed over, started, watched */
		loop_run_once(f->loop, false);
}

static void
test_who_has_hung_up_gets_no_answer(void **state)
{
	struct fixture f = {0};
	SSL_CTX       *ctx;
	struct peer    p;
	char           byte;

	fixture_start(&f, 0, true, NULL);
	ctx = client_ctx(&f);
	p   = peer_connect(&f, ctx);
	assert_int_equal(SSL_connect(p.ssl), -1); /* its hello has been sent */
	assert_int_equal(shutdown(p.fd, SHUT_WR), 0);
	wait_readable(&f, &p);
	assert_int_equal(recv(p.fd, &byte, 1, 0), 0);
	peer_close(&p);
	SSL_CTX_free(ctx);
	fixture_stop(&f);
}

static void
test_what_was_begun_is_ended_first(void **state)
{
	struct fixture f = {0};
	SSL_CTX       *ctx;
	struct peer    first, crowd[CROWD];
	unsigned       answered = 0;

	fixture_make_certs(&f, true);
	fixture_start(&f, 0, true, NULL);
	ctx   = client_ctx(&f);
	first = peer_connect(&f, ctx);
	assert_int_equal(SSL_connect(first.ssl), -1);
	wait_readable(&f, &first);
	for (size_t i = 0; i < CROWD; i++)
		crowd[i] = peer_connect(&f, ctx);
	wait_accepted(&f, 1 + CROWD);

	for (size_t i = 0; i < CROWD; i++)
		assert_int_equal(SSL_connect(crowd[i].ssl), -1);
	assert_int_equal(SSL_connect(first.ssl), 1);
	wait_readable(&f, &first); /* the settings of HTTP/2 */
	for (size_t i = 0; i < CROWD; i++)
		answered += has_answer(&crowd[i]);
	assert_in_range(answered, 0, CROWD - 1);
	wait_readable(&f, &crowd[CROWD - 1]); /* nobody is forgotten */

	for (size_t i = 0; i < CROWD; i++)
		peer_close(&crowd[i]);
	peer_close(&first);
	SSL_CTX_free(ctx);
	fixture_stop(&f);
}

/* The timers are fired by hand, after the clock of each connection was set back beyond the limit. */
static void
test_waiting_for_the_server_is_no_timeout(void **state)
{
	struct rpc_server_opts opts = {.limits.handshake_ms = 60000};
	struct fixture         f    = {0};
	SSL_CTX               *ctx;
	struct peer            crowd[LARGE_CROWD];
	unsigned               queued = 0;

	fixture_make_certs(&f, true);
	fixture_start(&f, 0, true, &opts);
	ctx = client_ctx(&f);
	for (size_t i = 0; i < LARGE_CROWD; i++)
		crowd[i] = peer_connect(&f, ctx);
	wait_accepted(&f, LARGE_CROWD);
	for (size_t i = 0; i < LARGE_CROWD; i++)
		assert_int_equal(SSL_connect(crowd[i].ssl), -1);
	loop_run_once(f.loop, false);
	for (struct rpc_session *s = f.server->shards[0].sessions; s != NULL; s = s->next) {
		if (!s->wire.queued)
			continue;
		s->accepted_ms -= opts.limits.handshake_ms;
		s->wire.queued_ms -= opts.limits.handshake_ms;
		rpc_session_on_timer(&s->wire);
		queued++;

		/* It is resumed, and other clients take the budget. */
		rpc_handshake_dequeue(&s->wire);
		s->accepted_ms -= opts.limits.handshake_ms;
		s->wire.queued_ms -= opts.limits.handshake_ms;
		rpc_handshake_enqueue(&s->wire);
	}
	assert_true(queued > 0);

	for (size_t i = 0; i < LARGE_CROWD; i++) {
		wait_readable(&f, &crowd[i]);
		assert_true(has_answer(&crowd[i]));
	}
	for (struct rpc_session *s = f.server->shards[0].sessions; s != NULL; s = s->next) {
		rpc_session_on_timer(&s->wire);
		assert_true(rpc_wire_is_live(&s->wire));
	}
	for (size_t i = 0; i < LARGE_CROWD; i++)
		peer_close(&crowd[i]);
	SSL_CTX_free(ctx);
	fixture_stop(&f);
}

static void
test_newest_client_is_served_before_the_queue(void **state)
{
	struct fixture f = {0};
	SSL_CTX       *ctx;
	struct peer    late, crowd[LARGE_CROWD];
	unsigned       answered = 0;

	fixture_make_certs(&f, true);
	fixture_start(&f, 0, true, NULL);
	ctx  = client_ctx(&f);
	late = peer_connect(&f, ctx);
	for (size_t i = 0; i < LARGE_CROWD; i++)
		crowd[i] = peer_connect(&f, ctx);
	wait_accepted(&f, 1 + LARGE_CROWD);
	for (size_t i = 0; i < LARGE_CROWD; i++)
		assert_int_equal(SSL_connect(crowd[i].ssl), -1);
	loop_run_once(f.loop, false);

	assert_int_equal(SSL_connect(late.ssl), -1);
	wait_readable(&f, &late);
	for (size_t i = 0; i < LARGE_CROWD; i++)
		answered += has_answer(&crowd[i]);
	assert_in_range(answered, 0, LARGE_CROWD - 1);

	for (size_t i = 0; i < LARGE_CROWD; i++)
		peer_close(&crowd[i]);
	peer_close(&late);
	SSL_CTX_free(ctx);
	fixture_stop(&f);
}

/* A leader dials a follower while clients keep arriving, before and after the follower's answer. */
static void
test_own_connection_does_not_wait_behind_clients(void **state)
{
	struct fixture          f = {0};
	struct rpc_channel_opts opts;
	SSL_CTX                *ctx;
	struct peer             listener, follower, crowd[LARGE_CROWD];
	unsigned                answered = 0;

	fixture_make_certs(&f, true);
	fixture_start(&f, 0, true, NULL);
	ctx = client_ctx(&f);
	for (size_t i = 0; i < LARGE_CROWD; i++)
		crowd[i] = peer_connect(&f, ctx);
	wait_accepted(&f, LARGE_CROWD);
	opts        = fixture_channel_opts(&f);
	listener.fd     = bind_loopback(true, &opts.port);
	opts.connect_ms = 600000; /* the crowd is slow on a busy machine */
	assert_int_equal(rpc_channel_new(f.io, &opts, &f.ch), 0);
	rpc_channel_connect(f.ch);
	wait_readable(&f, &listener);
	follower.fd  = accept4(listener.fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
	follower.ssl = SSL_new(sec_tls_server_ctx(f.server_tls));
	SSL_set_fd(follower.ssl, follower.fd);
	wait_readable(&f, &follower);
	loop_run_once(f.loop, false);

	for (size_t i = 0; i < LARGE_CROWD; i++) {
		if (i == LARGE_CROWD / 2)
			assert_int_equal(SSL_accept(follower.ssl), -1);
		assert_int_equal(SSL_connect(crowd[i].ssl), -1);
	}
	wait_readable(&f, &follower);
	assert_int_equal(SSL_accept(follower.ssl), 1);
	for (size_t i = 0; i < LARGE_CROWD; i++)
		answered += has_answer(&crowd[i]);
	assert_in_range(answered, 0, LARGE_CROWD / 4);

	for (size_t i = 0; i < LARGE_CROWD; i++)
		peer_close(&crowd[i]);
	peer_close(&follower);
	close(listener.fd);
	SSL_CTX_free(ctx);
	fixture_stop(&f);
}

/* What a server says last comes together with its end. */
static void *
refuse_client(void *arg)
{
	static const uint8_t alert[] = {21, 3, 3, 0, 2, 2, 40}; /* handshake failure */
	int                  fd      = accept(*(int *)arg, NULL, NULL);
	char                 hello[4096];

	if (recv(fd, hello, sizeof(hello), 0) > 0)
		(void)send(fd, alert, sizeof(alert), MSG_MORE);
	close(fd);
	return NULL;
}

static void
test_a_server_that_refuses_is_heard(void **state)
{
	struct fixture          f        = {0};
	struct fixture_reply    r        = {0};
	uint16_t                port;
	int                     listener = bind_loopback(true, &port);
	struct rpc_channel_opts opts;
	pthread_t               t;
	char                    text[512];

	fixture_start(&f, 0, true, NULL);
	pthread_create(&t, NULL, refuse_client, &listener);
	opts      = fixture_channel_opts(&f);
	opts.port = port;
	assert_int_equal(rpc_channel_new(f.io, &opts, &f.ch), 0);
	fixture_echo_call(&f, f.ch, "x", &r);
	pthread_join(t, NULL);
	assert_non_null(
	    strstr(rpc_status_format(&r.status, text, sizeof(text)), "alert handshake failure"));
	assert_non_null(strstr(text, "compare the key types and crypto policies"));
	fixture_reply_fini(&r);
	close(listener);
	fixture_stop(&f);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_who_has_hung_up_gets_no_answer),
	    cmocka_unit_test(test_what_was_begun_is_ended_first),
	    cmocka_unit_test(test_waiting_for_the_server_is_no_timeout),
	    cmocka_unit_test(test_newest_client_is_served_before_the_queue),
	    cmocka_unit_test(test_own_connection_does_not_wait_behind_clients),
	    cmocka_unit_test(test_a_server_that_refuses_is_heard),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
