/* Connections that another thread accepts for a state loop that does not run. */
#include "rpc_fixture.h"

#include <netinet/in.h>
#include <openssl/ssl.h>
#include <poll.h>

#include "rpc/reuse.h"
#include "rpc/server_private.h"
#include "rpc/stall.h"

static bool
presents(const struct fixture *f, const struct test_cert *expected)
{
	_cleanup_(closep) int fd      = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct sockaddr_in    address = {AF_INET, htons(rpc_server_port(f->server)),
					 .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	SSL_CTX              *ctx     = SSL_CTX_new(TLS_client_method());
	SSL                  *ssl     = SSL_new(ctx);
	bool                  is_same;

	assert_true(fd >= 0);
	assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof(address)), 0);
	assert_int_equal(
	    poll(&(struct pollfd){f->server->listen_fd, POLLIN, 0}, 1, FIXTURE_WAIT_MS), 1);
	rpc_server_accept_stalled(f->server);
	assert_int_equal(SSL_set_alpn_protos(ssl, (const unsigned char *)"\2h2", 3), 0);
	assert_int_equal(SSL_set_fd(ssl, fd), 1);
	assert_int_equal(SSL_connect(ssl), 1);
	is_same = X509_cmp(sk_X509_value(SSL_get_peer_cert_chain(ssl), 0), expected->cert) == 0;
	SSL_free(ssl);
	SSL_CTX_free(ctx);
	return is_same;
}

/* The loop accepts no connection between the reload and the stall. */
static void
a_stalled_server_has_the_certificates_of_its_last_reload(void **state)
{
	struct test_cert ca     = test_cert_new(&(struct test_cert_opts){.cn = "ca"}, NULL);
	struct test_cert server = test_cert_new(&(struct test_cert_opts){.cn = "server"}, &ca);
	struct test_cert old    = test_cert_new(&(struct test_cert_opts){.cn = "server"}, &ca);
	struct test_cert admin  = test_cert_new(&(struct test_cert_opts){.cn = "admin"}, &ca);
	struct fixture   f      = {.dir = "/tmp/rpc_test_XXXXXX"};

	assert_non_null(mkdtemp(f.dir));
	fixture_write_cert(&f, "ca", &ca);
	fixture_write_cert(&f, "server", &old);
	fixture_write_cert(&f, "admin", &admin);
	fixture_start(&f, 1, true, NULL);
	fixture_write_cert(&f, "server", &server);
	assert_true(presents(&f, &old));
	assert_int_equal(sec_tls_reload(f.server_tls, NULL), 0);
	rpc_server_retire_peers(f.server);
	assert_true(presents(&f, &server));
	fixture_stop(&f);
	test_cert_free(&admin);
	test_cert_free(&old);
	test_cert_free(&server);
	test_cert_free(&ca);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_stalled_server_has_the_certificates_of_its_last_reload),
	};

	(void)signal(SIGPIPE, SIG_IGN);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
