/* A revoked certificate of each role is refused on each path; a reload ends raft links. */
#include "rpc/recheck.h"

#include "rpc/caller.h"
#include "rpc/reuse.h"
#include "rpc_fixture.h"
#include "security/revocation.h"

static const struct {
	const char   *name;
	enum sec_role role;
} roles[] = {
    {"admin", SEC_ROLE_ADMIN},
    {"viewer", SEC_ROLE_ADMIN},
    {"agent", SEC_ROLE_AGENT},
    {"server", SEC_ROLE_SERVER},
};

struct link_end {
	int             fd;
	struct loop_fd *watch;
	unsigned        opened;
	unsigned        ended;
};

/* A server, and a client with a certificate of its own. */
struct pair {
	struct fixture       f;
	struct cfg_transport files;
	struct sec_tls      *tls;
	struct sec_identity  client;
	struct sec_identity  server;
	struct sec_identity  seen;
	unsigned             calls;
	struct link_end      ends[2];
};

static bool
note_caller(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	struct pair *p = container_of(arg, struct pair, f);

	p->seen = *rpc_call_identity(call);
	p->calls++;
	return true;
}

static void
on_link_closed(struct loop_fd *w, int fd, int events, int error, void *arg)
{
	char byte;

	assert_true(read(fd, &byte, 1) <= 0);
	((struct link_end *)arg)->ended = 1;
	loop_fd_want(w, 0);
}

static void
watch_link(struct pair *p, struct link_end *end, int fd)
{
	assert_true(fd >= 0);
	*end = (struct link_end){.fd = fd, .opened = 1};
	assert_int_equal(loop_fd_new(p->f.loop, fd, on_link_closed, end, &end->watch), 0);
	loop_fd_want(end->watch, LOOP_READABLE);
}

static void
on_accepted(int fd, uint64_t raft_id, const char *address, const char *peer_ip, void *arg)
{
	struct pair *p = container_of(arg, struct pair, f);

	watch_link(p, &p->ends[0], fd);
}

static void
on_dialed(int fd, const struct rpc_status *status, void *arg)
{
	struct pair *p = arg;

	watch_link(p, &p->ends[1], fd);
}

static void
write_certificates(struct fixture *f, const char *role)
{
	struct test_cert ca     = test_cert_new(&(struct test_cert_opts){.cn = "ca"}, NULL);
	struct test_cert server = test_cert_new(&(struct test_cert_opts){.cn = "server"}, &ca);
	struct test_cert client =
	    test_cert_new(&(struct test_cert_opts){.cn = "alice", .second_cn = role}, &ca);

	strcpy(f->dir, "/tmp/recheck_test_XXXXXX");
	assert_non_null(mkdtemp(f->dir));
	fixture_write_cert(f, "ca", &ca);
	fixture_write_cert(f, "server", &server);
	fixture_write_cert(f, "admin",
			   &server); /* for the fixture's own client, which is not used */
	fixture_write_cert(f, "client", &client);
	test_cert_free(&ca);
	test_cert_free(&server);
	test_cert_free(&client);
}

static void
pair_start(struct pair *p, size_t role)
{
	*p = (struct pair){0};
	write_certificates(&p->f, roles[role].name);
	fixture_start(&p->f, 2, true,
		      &(struct rpc_server_opts){.gate = note_caller, .on_raft_link = on_accepted});
	p->files = fixture_files(&p->f, "ca", "client");
	assert_int_equal(sec_tls_load(&p->files, roles[role].role, &p->tls, NULL), 0);
	assert_int_equal(sec_identity_of_file(p->files.cert, &p->client, NULL), 0);
	assert_int_equal(sec_tls_identity(p->f.server_tls, &p->server), 0);
}

static void
pair_stop(struct pair *p)
{
	for (size_t i = 0; i < ARRAY_SIZE(p->ends) && p->ends[i].opened; i++) {
		loop_fd_free(p->ends[i].watch);
		close(p->ends[i].fd);
	}
	fixture_stop(&p->f);
	sec_tls_free(p->tls);
	fixture_free_files(&p->files);
	assert_int_equal(sec_denylist_set(&(struct sec_revocations){0}), 0);
}

static void
reconnect(struct pair *p)
{
	struct rpc_channel_opts opts = fixture_channel_opts(&p->f);

	opts.tls = p->tls;
	rpc_channel_free(p->f.ch);
	assert_int_equal(rpc_channel_new(p->f.io, &opts, &p->f.ch), 0);
}

static void
deny(const char *serial, const char *key_id)
{
	struct sec_revocation e;

	assert_int_equal(sec_revocation_init(&e, serial, key_id, "", ""), 0);
	assert_int_equal(sec_denylist_set(&(struct sec_revocations){{&e, 1, 1}}), 0);
}

static void
expect_served(struct pair *p)
{
	struct fixture_reply r = {0};

	fixture_echo_call(&p->f, p->f.ch, "x", &r);
	assert_int_equal(r.status.code, RPC_OK);
	assert_string_equal(p->seen.name, "alice");
	assert_string_equal(p->seen.serial, p->client.serial);
	fixture_reply_fini(&r);
}

static void
expect_refused(struct pair *p, enum rpc_tls_failure why)
{
	struct fixture_reply r     = {0};
	unsigned             calls = p->calls;
	char                 text[1200];

	fixture_echo_call(&p->f, p->f.ch, "x", &r);
	assert_int_not_equal(r.status.code, RPC_OK);
	if (strstr(rpc_status_format(&r.status, text, sizeof(text)), "revoked") == NULL)
		fail_msg("%s", text);
	assert_int_equal(r.status.tls, why);
	assert_int_equal(p->calls, calls);
	fixture_reply_fini(&r);
}

static void
test_a_new_connection_is_refused(void **state)
{
	struct pair p;

	for (size_t role = 0; role < ARRAY_SIZE(roles); role++) {
		pair_start(&p, role);
		deny(p.client.serial, "");
		reconnect(&p);
		expect_refused(&p, RPC_TLS_OWN_REVOKED);
		deny("FFFF", p.client.key_id); /* the certificate before a renewal */
		expect_refused(&p, RPC_TLS_OWN_REVOKED);
		deny("FFFF", "");
		expect_served(&p);
		pair_stop(&p);
	}
}

static void
test_a_session_is_not_resumed(void **state)
{
	struct pair p;

	for (size_t role = 0; role < ARRAY_SIZE(roles); role++) {
		pair_start(&p, role);
		for (int i = 0; i < 2; i++) {
			reconnect(&p);
			expect_served(&p);
		}
		assert_int_equal(rpc_server_resumed_count(p.f.server), 1);
		deny(p.client.serial, p.client.key_id);
		reconnect(&p);
		expect_refused(&p, RPC_TLS_OWN_REVOKED);
		assert_int_equal(rpc_server_resumed_count(p.f.server), 1);
		pair_stop(&p);
	}
}

/* A call waits at the server when the certificate is revoked. */
static void
expect_closed(struct pair *p, const struct sec_identity *revoked)
{
	Mgmt__SystemEraseReq req  = MGMT__SYSTEM_ERASE_REQ__INIT;
	struct fixture_reply held = {0};

	fixture_start_call(&p->f, p->f.ch, "SystemErase", &req.base, 0, &held, NULL);
	fixture_wait(&p->f, &p->calls, p->calls + 1);
	deny(revoked->serial, revoked->key_id);
	expect_refused(p, RPC_TLS_NONE); /* an open connection gets the server's answer */
	rpc_io_close_revoked(p->f.io);
	fixture_wait(&p->f, &held.n, 1);
	fixture_wait(&p->f, &p->f.n_cancelled, 1);
	assert_int_equal(held.status.code, RPC_UNAVAILABLE);
	fixture_reply_fini(&held);
}

static void
test_an_open_connection_is_closed(void **state)
{
	struct pair p;

	for (size_t i = 0; i < 2 * ARRAY_SIZE(roles); i++) {
		pair_start(&p, i / 2);
		reconnect(&p);
		expect_served(&p);
		if (i % 2 == 1)
			reconnect(&p); /* a resumed one */
		expect_closed(&p, &p.client);
		pair_stop(&p);
	}
}

static void
test_a_server_does_not_call_a_revoked_server(void **state)
{
	struct pair p;

	pair_start(&p, ARRAY_SIZE(roles) - 1);
	reconnect(&p);
	expect_served(&p);
	deny(p.server.serial, p.server.key_id);
	rpc_io_close_revoked(p.f.io);
	reconnect(&p);
	expect_refused(&p, RPC_TLS_PEER_REVOKED);
	pair_stop(&p);
}

static void
test_a_raft_link_ends_with_a_reload_or_a_revocation_on_either_side(void **state)
{
	for (int cause = 0; cause < 4; cause++) {
		struct pair           p;
		struct rpc_raft_dial *dial;
		struct rpc_raft_opts  opts = {.host = "127.0.0.1", .raft_address = "a:1"};

		pair_start(&p, ARRAY_SIZE(roles) - 1);
		opts.port = rpc_server_port(p.f.server);
		opts.tls  = p.tls;
		assert_int_equal(rpc_raft_connect(p.f.io, &opts, on_dialed, &p, &dial), 0);
		fixture_wait(&p.f, &p.ends[0].opened, 1);
		fixture_wait(&p.f, &p.ends[1].opened, 1);
		if (cause == 0) {
			rpc_server_retire_peers(p.f.server);
		} else if (cause == 1) {
			rpc_io_close_outgoing_links(p.f.io);
		} else {
			deny(cause == 2 ? p.client.serial : p.server.serial, "");
			rpc_io_close_revoked(p.f.io);
		}
		fixture_wait(&p.f, &p.ends[0].ended, 1);
		fixture_wait(&p.f, &p.ends[1].ended, 1);
		pair_stop(&p);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_a_new_connection_is_refused),
	    cmocka_unit_test(test_a_session_is_not_resumed),
	    cmocka_unit_test(test_an_open_connection_is_closed),
	    cmocka_unit_test(test_a_server_does_not_call_a_revoked_server),
	    cmocka_unit_test(test_a_raft_link_ends_with_a_reload_or_a_revocation_on_either_side),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
