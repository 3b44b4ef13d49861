/*
 * Session resumption and the session file, with real handshakes over memory buffers. The test
 * replaces time(), which both this module and OpenSSL use, to let sessions and certificates expire.
 */
#include <dirent.h>
#include <setjmp.h>
#include <stdarg.h>
#include <time.h>

#include <cmocka.h>

#include "certs.h"
#include "common/fs.h"
#include "common/str.h"
#include "security/session_private.h"
#include "security/tls.h"

static time_t clock_offset_s;

time_t
time(time_t *ret)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	if (ret != NULL)
		*ret = now.tv_sec + clock_offset_s;
	return now.tv_sec + clock_offset_s;
}

static struct {
	char             dir[32];
	struct test_cert ca;
	struct sec_tls  *server, *client;
} world;

/* What the last handshake showed. */
static struct {
	bool                resumed, key_exchange;
	enum sec_component  client_is, server_is;
	uint32_t            early_data;
	struct sec_identity client;
} seen;

static struct cfg_transport
files_of(const char *role)
{
	static char cert[32], key[32];

	(void)snprintf(cert, sizeof(cert), "%s.crt", role);
	(void)snprintf(key, sizeof(key), "%s.key", role);
	return (struct cfg_transport){.ca_cert = (char *)"ca.crt", .cert = cert, .key = key};
}

static void
issue(const char *role, const struct test_cert *issuer, long valid_s)
{
	struct cfg_transport t = files_of(role);
	struct test_cert     c = test_cert_new(
            &(struct test_cert_opts){.cn = role, .from_s = -9000, .to_s = valid_s}, issuer);

	test_cert_write(&c, t.cert, t.key);
	test_cert_free(&c);
}

static void
start_server(void)
{
	struct cfg_transport t = files_of("server");

	world.server = sec_tls_free(world.server);
	assert_int_equal(sec_tls_load(&t, SEC_ROLE_SERVER, &world.server, NULL), 0);
}

static int
start_client(const char *role, const char *cache)
{
	struct cfg_transport t = files_of(role);

	world.client = sec_tls_free(world.client);
	return sec_tls_load_cached(&t, str_eq(role, "admin") ? SEC_ROLE_ADMIN : SEC_ROLE_AGENT,
				   cache, &world.client, NULL);
}

/* SSL_get_peer_tmp_key() misses a key encapsulation, the default of OpenSSL 3.5. */
static void
on_server_extension(SSL *ssl, int from_server, int type, const unsigned char *data, int len,
		    void *arg)
{
	if (type == TLSEXT_TYPE_key_share)
		seen.key_exchange = true;
}

/* Returns whether both sides completed the handshake. */
static bool
handshake_of(SSL *client)
{
	SSL *server = SSL_new(sec_tls_server_ctx(world.server));
	BIO *a, *b;
	char byte;
	bool ok;

	seen.key_exchange = false;
	SSL_set_tlsext_debug_callback(client, on_server_extension);
	assert_int_equal(BIO_new_bio_pair(&a, 0, &b, 0), 1);
	SSL_set_bio(client, a, a);
	SSL_set_bio(server, b, b);
	SSL_set_connect_state(client);
	SSL_set_accept_state(server);
	for (int i = 0; i < 4; i++) { /* reads also take the ticket */
		(void)SSL_read(client, &byte, 1);
		(void)SSL_read(server, &byte, 1);
	}
	ok              = SSL_is_init_finished(client) && SSL_is_init_finished(server);
	seen.resumed    = ok && SSL_session_reused(server);
	seen.client_is  = ok ? sec_tls_peer_component(server) : SEC_COMPONENT_UNDEFINED;
	seen.client     = ok ? sec_tls_peer_identity(server) : (struct sec_identity){0};
	seen.server_is  = ok ? sec_tls_peer_component(client) : SEC_COMPONENT_UNDEFINED;
	seen.early_data = ok ? SSL_SESSION_get_max_early_data(SSL_get_session(client)) : 0;
	SSL_free(server);
	return ok;
}

static bool
connects(void)
{
	SSL *ssl = SSL_new(sec_tls_client_ctx(world.client));
	bool ok;

	sec_tls_offer_session(ssl, "host", 1);
	ok = handshake_of(ssl);
	SSL_free(ssl);
	return ok;
}

static bool
resumes(void)
{
	assert_true(connects());
	return seen.resumed;
}

/* One run of a command that keeps its sessions in `cache`. */
static bool
run_resumes(const char *cache)
{
	assert_int_equal(start_client("admin", cache), 0);
	assert_true(connects());
	assert_int_equal(seen.client_is, SEC_COMPONENT_ADMIN);
	assert_int_equal(seen.server_is, SEC_COMPONENT_SERVER);
	sec_tls_save(world.client);
	return seen.resumed;
}

/* The number of entries, and the path of one of them. */
static unsigned
list(const char *dir, char path[300])
{
	DIR     *d = opendir(dir);
	unsigned n = 0;

	for (const struct dirent *e; d != NULL && (e = readdir(d)) != NULL;)
		if (e->d_name[0] != '.' && ++n == 1 && path != NULL)
			(void)snprintf(path, 300, "%s/%s", dir, e->d_name);
	if (d != NULL)
		closedir(d);
	return n;
}

static int
set_up(void **state)
{
	clock_offset_s = 0;
	(void)snprintf(world.dir, sizeof(world.dir), "/tmp/session_test_XXXXXX");
	assert_non_null(mkdtemp(world.dir));
	assert_int_equal(chdir(world.dir), 0);
	world.ca = test_cert_new(
	    &(struct test_cert_opts){.cn = "ca", .from_s = -9000, .to_s = 1 << 24}, NULL);
	test_cert_write(&world.ca, "ca.crt", NULL);
	issue("server", &world.ca, 1 << 24);
	issue("admin", &world.ca, 1 << 24);
	issue("agent", &world.ca, 1 << 24);
	start_server();
	return start_client("admin", NULL);
}

static int
tear_down(void **state)
{
	world.server = sec_tls_free(world.server);
	world.client = sec_tls_free(world.client);
	test_cert_free(&world.ca);
	return chdir("/") ?: fs_remove_tree(world.dir);
}

static void
test_resumption_keeps_roles_and_forward_secrecy(void **state)
{
	const char *const roles[] = {"admin", "agent"};

	for (size_t i = 0; i < ARRAY_SIZE(roles); i++) {
		assert_int_equal(start_client(roles[i], NULL), 0);
		assert_false(resumes());
		assert_int_equal(seen.early_data, 0);
		assert_true(resumes());
		assert_true(resumes());
		assert_true(seen.key_exchange);
		assert_int_equal(seen.client_is, sec_component_parse(roles[i]));
		assert_int_equal(seen.server_is, SEC_COMPONENT_SERVER);
	}
}

static void
test_a_session_keeps_the_prefix_of_its_own_certificate(void **state)
{
	const char *const names[] = {"pools:job-", "pools:lab."};

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		issue(names[i], &world.ca, 1 << 24);
		for (int run = 0; run < 2; run++) {
			assert_int_equal(start_client(names[i], "cache"), 0);
			assert_int_equal(resumes(), run > 0);
			assert_int_equal(seen.client.role, SEC_COMPONENT_POOLS);
			assert_string_equal(seen.client.pool_prefix,
					    names[i] + strlen(SEC_POOLS_CN));
			sec_tls_save(world.client);
		}
	}
	clock_offset_s = SEC_ADMIN_SESSION_LIFETIME_S + 1;
	assert_false(resumes());
}

static void
test_the_host_configuration_cannot_weaken_resumption(void **state)
{
	SSL_CTX *ctx = SSL_CTX_new(TLS_server_method());

	SSL_CTX_set_options(ctx, SSL_OP_ALLOW_NO_DHE_KEX);
	SSL_CTX_set_max_early_data(ctx, 1000);
	assert_int_equal(sec_session_setup(ctx, SEC_ROLE_SERVER, true, true), 0);
	assert_false(SSL_CTX_get_options(ctx) & SSL_OP_ALLOW_NO_DHE_KEX);
	assert_int_equal(SSL_CTX_get_max_early_data(ctx), 0);
	SSL_CTX_free(ctx);
}

/* A client that offers its last session whatever its age, as another implementation may. */
static bool
resumes_regardless(int version, time_t after_s)
{
	SSL         *first  = SSL_new(sec_tls_client_ctx(world.client));
	SSL         *second = SSL_new(sec_tls_client_ctx(world.client));
	SSL_SESSION *session;

	SSL_set_max_proto_version(first, version);
	SSL_set_max_proto_version(second, version);
	assert_true(handshake_of(first));
	session = SSL_get_session(first);
	clock_offset_s += after_s;
	SSL_SESSION_set_timeout(session, 1 << 20);
	SSL_set_session(second, session);
	(void)handshake_of(second);
	SSL_free(first);
	SSL_free(second);
	return seen.resumed;
}

static void
test_tls_1_2_is_never_resumed(void **state)
{
	assert_true(resumes_regardless(TLS1_3_VERSION, 0));
	assert_false(resumes_regardless(TLS1_2_VERSION, 0));
}

static void
test_the_server_enforces_lifetime_and_expiry(void **state)
{
	assert_false(resumes_regardless(TLS1_3_VERSION, SEC_ADMIN_SESSION_LIFETIME_S));
	issue("admin", &world.ca, 300);
	assert_int_equal(start_client("admin", NULL), 0);
	assert_false(resumes_regardless(TLS1_3_VERSION, 301));
}

static void
test_resumption_does_not_extend_a_session(void **state)
{
	assert_int_equal(start_client("agent", NULL), 0);
	assert_false(resumes());
	clock_offset_s = SEC_SESSION_LIFETIME_S / 2;
	assert_true(resumes());
	clock_offset_s = SEC_SESSION_LIFETIME_S;
	assert_false(resumes());
	clock_offset_s = 0; /* nor does a clock that is set back */
	assert_false(resumes());
}

static void
test_a_session_ends_with_any_certificate(void **state)
{
	const char *const short_lived[] = {"admin", "server", "issuer", "ca"};

	for (size_t i = 0; i < ARRAY_SIZE(short_lived); i++) {
		const char      *which = short_lived[i];
		struct test_cert ca    = test_cert_new(
                    &(struct test_cert_opts){
			   .cn = "ca", .from_s = -1, .to_s = str_eq(which, "ca") ? 300 : 1 << 24},
                    NULL);
		struct test_cert issuer = test_cert_new(
		    &(struct test_cert_opts){.cn     = "issuer",
					     .from_s = -1,
					     .to_s   = str_eq(which, "issuer") ? 300 : 1 << 24},
		    NULL);
		FILE *chain;

		X509_set_issuer_name(issuer.cert, X509_get_subject_name(ca.cert));
		X509_sign(issuer.cert, ca.key, EVP_sha256());
		test_cert_write(&ca, "ca.crt", NULL);
		issue("server", &ca, str_eq(which, "server") ? 300 : 1 << 24);
		issue("admin", &issuer, str_eq(which, "admin") ? 300 : 1 << 24);
		chain = fopen("admin.crt", "a");
		assert_non_null(chain);
		PEM_write_X509(chain, issuer.cert);
		assert_int_equal(fclose(chain), 0);
		start_server();
		assert_false(run_resumes("cache"));
		assert_true(run_resumes("cache"));
		clock_offset_s += 301;
		assert_false(connects());
		assert_int_equal(start_client("admin", "cache") == 0, str_eq(which, "server"));
		test_cert_free(&ca);
		test_cert_free(&issuer);
	}
}

static void
test_a_reload_on_either_side_ends_sessions(void **state)
{
	assert_false(resumes());
	assert_int_equal(sec_tls_reload(world.server, NULL), 0);
	assert_false(resumes());
	assert_true(resumes());
	assert_int_equal(sec_tls_reload(world.client, NULL), 0);
	assert_false(resumes());
}

static void
test_a_new_ca_locks_out_old_sessions(void **state)
{
	struct test_cert other = test_cert_new(&(struct test_cert_opts){.cn = "other"}, NULL);

	test_cert_append(&other, "ca.crt");
	assert_int_equal(sec_tls_reload(world.server, NULL), 0);
	assert_false(run_resumes("cache"));
	assert_true(run_resumes("cache"));
	test_cert_write(&other, "ca.crt", NULL);
	issue("server", &other, 1 << 24);
	assert_int_equal(sec_tls_reload(world.server, NULL), 0);
	assert_false(connects());
	assert_int_not_equal(start_client("admin", "cache"), 0);
	test_cert_free(&other);
}

static void
test_either_side_can_turn_it_off(void **state)
{
	struct cfg_transport t = files_of("admin");

	t.disable_session_resumption = true;
	sec_tls_free(world.client);
	assert_int_equal(sec_tls_load_cached(&t, SEC_ROLE_ADMIN, "cache", &world.client, NULL), 0);
	assert_false(resumes());
	assert_false(resumes());
	sec_tls_save(world.client);
	assert_false(fs_exists("cache"));

	t                            = files_of("server");
	t.disable_session_resumption = true;
	sec_tls_free(world.server);
	assert_int_equal(sec_tls_load(&t, SEC_ROLE_SERVER, &world.server, NULL), 0);
	assert_false(run_resumes("cache"));
	assert_false(run_resumes("cache"));
}

static void
test_the_file_is_private_encrypted_and_short_lived(void **state)
{
	char                   path[300];
	struct stat            st;
	_cleanup_(freep) char *data = NULL;
	size_t                 len;

	assert_false(run_resumes("cache"));
	assert_true(run_resumes("cache"));
	assert_int_equal(list("cache", path), 1);
	assert_true(stat("cache", &st) == 0 && (st.st_mode & 0777) == 0700);
	assert_true(stat(path, &st) == 0 && (st.st_mode & 0777) == 0600);
	assert_int_equal(fs_read_file(path, MIB, &data, &len), 0);
	assert_null(memmem(data, len, "host:1", 6));
	clock_offset_s = SEC_ADMIN_SESSION_LIFETIME_S;
	assert_false(run_resumes("cache"));

	clock_offset_s = 2L * SEC_SESSION_LIFETIME_S;
	issue("admin", &world.ca, 1 << 24);
	assert_false(run_resumes("cache"));
	assert_false(fs_exists(path));
}

static void
test_a_copy_of_the_file_is_useless_without_the_key(void **state)
{
	char stolen[300], own[300];

	assert_false(run_resumes("cache"));
	assert_int_equal(list("cache", stolen), 1);
	assert_int_equal(rename("admin.crt", "victim.crt"), 0);
	issue("admin", &world.ca, 1 << 24);
	assert_false(run_resumes("other"));
	assert_int_equal(list("other", own), 1);
	assert_int_equal(link(stolen, "copy") ?: rename("copy", own), 0);
	assert_false(run_resumes("other"));

	assert_int_equal(rename("victim.crt", "admin.crt"), 0); /* the certificate is public */
	assert_int_not_equal(start_client("admin", "cache"), 0);
}

static void
test_bad_credentials_are_reported_despite_the_file(void **state)
{
	assert_false(run_resumes("cache"));
	assert_int_equal(chmod("admin.key", 0644), 0);
	assert_int_not_equal(start_client("admin", "cache"), 0);
	assert_int_equal(truncate("admin.key", 100) ?: chmod("admin.key", 0400), 0);
	assert_int_not_equal(start_client("admin", "cache"), 0);
}

static void
test_unparsed_credentials_serve_a_full_handshake(void **state)
{
	assert_false(run_resumes("cache"));
	start_server();
	assert_false(run_resumes("cache"));
	assert_true(run_resumes("cache"));
	start_server();
	SSL_CTX_set_max_proto_version(sec_tls_server_ctx(world.server), TLS1_2_VERSION);
	assert_false(run_resumes("cache"));
}

static void
test_a_file_that_others_could_touch_is_ignored(void **state)
{
	char path[300];

	assert_false(run_resumes("cache"));
	assert_int_equal(list("cache", path), 1);
	assert_int_equal(chmod(path, 0640), 0);
	assert_false(run_resumes("cache"));
	assert_int_equal(rename(path, "elsewhere") ?: symlink("../elsewhere", path), 0);
	assert_false(run_resumes("cache"));
	assert_int_equal(symlink("cache", "link"), 0);
	assert_false(run_resumes("link"));
	assert_true(run_resumes("cache"));
	if (geteuid() == 0) {
		assert_int_equal(chown(path, 1, 1), 0);
		assert_false(run_resumes("cache"));
		assert_int_equal(chown("cache", 1, 1), 0);
		assert_false(run_resumes("cache"));
	}
	assert_int_equal(mkdir("open", 0700) ?: chmod("open", 0750), 0);
	assert_false(run_resumes("open"));
	assert_int_equal(list("open", NULL), 0);
}

static void
test_a_damaged_or_unwritable_file_is_harmless(void **state)
{
	static const off_t sizes[] = {0, 5, 28, 100, 5000};
	char               path[300];

	assert_false(run_resumes("cache"));
	assert_int_equal(list("cache", path), 1);
	for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
		assert_int_equal(truncate(path, sizes[i]), 0);
		assert_false(run_resumes("cache"));
		assert_true(run_resumes("cache"));
	}
	assert_int_equal(unlink(path) ?: mkfifo(path, 0600), 0);
	assert_false(run_resumes("cache"));
	assert_int_equal(unlink(path) ?: mkdir(path, 0700), 0);
	assert_false(run_resumes("cache"));
	assert_int_equal(list("cache", NULL), 1);
	assert_false(run_resumes("ca.crt/cache"));
	assert_false(run_resumes("missing/cache"));
}

static void
test_a_full_cache_drops_the_entry_that_ends_first(void **state)
{
	struct sec_cache *c = sec_cache_new(1000);
	size_t            len;
	char              name[16];
	void             *value;

	sec_cache_put(c, "first", "", 0, time(NULL) + 500);
	for (unsigned i = 0; i < SEC_CACHE_ENTRIES_MAX; i++) {
		(void)snprintf(name, sizeof(name), "%u", i);
		sec_cache_put(c, name, "x", 1, INT64_MAX);
	}
	assert_null(sec_cache_get(c, "first", &len));
	value = sec_cache_get(c, "0", &len);
	assert_string_equal(value, "x");
	free(value);
	sec_cache_free(c);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
	    CASE(test_resumption_keeps_roles_and_forward_secrecy),
	    CASE(test_a_session_keeps_the_prefix_of_its_own_certificate),
	    CASE(test_the_host_configuration_cannot_weaken_resumption),
	    CASE(test_tls_1_2_is_never_resumed),
	    CASE(test_the_server_enforces_lifetime_and_expiry),
	    CASE(test_resumption_does_not_extend_a_session),
	    CASE(test_a_session_ends_with_any_certificate),
	    CASE(test_a_reload_on_either_side_ends_sessions),
	    CASE(test_a_new_ca_locks_out_old_sessions),
	    CASE(test_either_side_can_turn_it_off),
	    CASE(test_the_file_is_private_encrypted_and_short_lived),
	    CASE(test_a_copy_of_the_file_is_useless_without_the_key),
	    CASE(test_bad_credentials_are_reported_despite_the_file),
	    CASE(test_unparsed_credentials_serve_a_full_handshake),
	    CASE(test_a_file_that_others_could_touch_is_ignored),
	    CASE(test_a_damaged_or_unwritable_file_is_harmless),
	    CASE(test_a_full_cache_drops_the_entry_that_ends_first),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
