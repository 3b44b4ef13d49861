/*
 * TLS contexts from certificate files. Versions and ciphers are chosen in policy.c. Sessions
 * (session.c) belong to a context, so a reload ends them.
 */
#include <string.h>

#include <openssl/err.h>

#include "common/log.h"
#include "security/openssl_init.h"
#include "security/revocation.h"
#include "security/signer.h"
#include "security/snapshot.h"
#include "security/tls.h"
#include "session_private.h"

/* The names of a larger CA bundle may not fit a handshake. Clients need none. */
#define CA_NAMES_MAX 64
/* An entry of the session file: the credentials that open the file have passed all checks. */
#define CHECKED "credentials checked"
/* The highest security level that a build of OpenSSL applies without a configuration. */
#define DEFAULT_LEVEL 2

struct sec_tls {
	struct cfg_transport paths; /* own copies */
	enum sec_role        role;
	bool                 is_daos_agent; /* not a client that borrows the agent's files */
	struct sec_files     files;
	SSL_CTX             *server; /* of a server */
	SSL_CTX             *client; /* of an agent: may be NULL until the first connection */
	int                  snapshot_fd; /* of a server */

	struct sec_session_file *session_file; /* may be NULL */
	struct sec_file_bytes    unparsed;     /* with a session file, until a handshake needs them */
};

static int
choose_alpn(SSL *ssl, const unsigned char **out, unsigned char *out_len, const unsigned char *in,
	    unsigned in_len, void *arg)
{
	static const unsigned char ours[] = "\x02h2\x0b" SEC_ALPN_RAFT;
	unsigned char             *chosen;

	if (SSL_select_next_proto(&chosen, out_len, ours, sizeof(ours) - 1, in, in_len) !=
	    OPENSSL_NPN_NEGOTIATED)
		return SSL_TLSEXT_ERR_ALERT_FATAL;
	*out = chosen;
	return SSL_TLSEXT_ERR_OK;
}

static void
set_options(SSL_CTX *ctx)
{
	SSL_CTX_set_options(ctx, SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF |
				     SSL_OP_NO_COMPRESSION);
	SSL_CTX_set_mode(ctx, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE |
				  SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_NO_AUTO_CHAIN);
	SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER, NULL); /* the CN is checked after the handshake */
	sec_chain_verify_peers(ctx);
}

/* What both directions share: own certificate, trusted CAs. */
static int
set_common(SSL_CTX *ctx, const struct sec_files *files, bool server)
{
	if (SSL_CTX_use_certificate(ctx, files->leaf) != 1 ||
	    SSL_CTX_use_PrivateKey(ctx, files->key) != 1)
		return -EINVAL;
	for (int i = 0; i < sk_X509_num(files->chain); i++) {
		X509 *cert = sk_X509_value(files->chain, i);

		/* A server has its own copy of the root, and would decode a client's for nothing. */
		if ((server || X509_self_signed(cert, 0) != 1) && SSL_CTX_add1_chain_cert(ctx, cert) != 1)
			return -EINVAL;
	}
	SSL_CTX_set1_cert_store(ctx, files->ca);
	sec_session_set_own_expiry(ctx, files->expires);
	return 0;
}

static int
set_server(SSL_CTX *ctx, const struct sec_files *files)
{
	int n = sk_X509_num(files->ca_certs);

	for (int i = 0; n <= CA_NAMES_MAX && i < n; i++)
		if (SSL_CTX_add_client_CA(ctx, sk_X509_value(files->ca_certs, i)) != 1)
			return -ENOMEM;
	SSL_CTX_set_options(ctx, SSL_OP_CIPHER_SERVER_PREFERENCE);
	SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
	/* without an id, a client that offers a ticket would get a fatal alert instead of a full
	 * handshake */
	if (SSL_CTX_set_session_id_context(ctx, (const unsigned char *)"daos", 4) != 1)
		return -EINVAL;
	SSL_CTX_set_alpn_select_cb(ctx, choose_alpn, NULL);
	return 0;
}

/* A context without certificates. Making the first one loads the OpenSSL configuration. */
static int
new_context(const struct sec_tls *tls, bool server, SSL_CTX **ret, struct fault *f)
{
	SSL_CTX *ctx = SSL_CTX_new(server ? TLS_server_method() : TLS_client_method());
	int      r;

	if (ctx == NULL) {
		const char *reason = sec_openssl_reason(ERR_peek_last_error());

		r = fault_set(f, FAULT_SECURITY_UNKNOWN,
			      "TLS cannot be set up with the OpenSSL configuration of this host: %s",
			      reason != NULL ? reason : "out of memory");
		fault_resolve(f, "check openssl.cnf, or the file that OPENSSL_CONF names");
		ERR_clear_error();
		return r;
	}
	set_options(ctx);
	r = sec_policy_narrow(ctx, !tls->paths.disable_static_rsa, f);
	if (r == 0 &&
	    sec_session_setup(ctx, tls->role, server, !tls->paths.disable_session_resumption) < 0)
		r = fault_plain(f, -ENOMEM, "certificates: out of memory");
	if (r < 0) {
		SSL_CTX_free(ctx);
		return r;
	}
	*ret = ctx;
	return 0;
}

static int
context_failed(const struct cfg_transport *t, int err, struct fault *f)
{
	const char *reason = sec_openssl_reason(ERR_peek_last_error());

	(void)fault_set(f, FAULT_SECURITY_INVALID_CERT, "certificate file %s is not usable: %s",
			t->cert, reason != NULL ? reason : strerror(-err));
	ERR_clear_error();
	return err;
}

static void
unload(struct sec_tls *tls)
{
	sec_files_fini(&tls->files);
	SSL_CTX_free(tls->server);
	SSL_CTX_free(tls->client);
	sec_session_file_free(tls->session_file);
	sec_file_bytes_fini(&tls->unparsed);
	closep(&tls->snapshot_fd);
}

static bool
make_contexts(struct sec_tls *tls, struct sec_report *report)
{
	struct fault f = FAULT_INIT;
	int          r = new_context(tls, false, &tls->client, &f);

	if (r == 0 && tls->role == SEC_ROLE_SERVER)
		r = new_context(tls, true, &tls->server, &f);
	if (r < 0)
		sec_report_add(report, SEC_PROBLEM_INVALID, "cert", r, &f);
	return r == 0;
}

static void
load_credentials(struct sec_tls *tls, struct sec_report *report)
{
	const struct cfg_transport *t      = &tls->paths;
	bool                        server = tls->role == SEC_ROLE_SERVER;
	struct fault                f      = FAULT_INIT;
	int                         r;

	if (sec_files_parse(t, tls->role, SSL_CTX_get_security_level(tls->client), &tls->unparsed,
			   &tls->files, report) < 0)
		return;
	if (server)
		sec_warn_of_expiry(t, &tls->files, report);
	if (tls->is_daos_agent)
		sec_agent_check(t, &tls->files, report);
	r = set_common(tls->client, &tls->files, false);
	if (r == 0 && server)
		r = set_common(tls->server, &tls->files, true);
	if (r == 0 && server)
		r = set_server(tls->server, &tls->files);
	if (r < 0) {
		sec_report_add(report, SEC_PROBLEM_INVALID, "cert", context_failed(t, r, &f), &f);
	} else if (server && !t->disable_static_rsa && EVP_PKEY_is_a(tls->files.key, "RSA") &&
		   !sec_policy_allows_static_rsa(tls->client)) {
		r = fault_plain(&f, -EPERM,
				"the OpenSSL configuration of this host forbids TLS 1.2 with static "
				"RSA, so upstream's daos_agent and dmg cannot connect; set "
				"disable_static_rsa: true if that is intended");
		sec_report_add(report, SEC_PROBLEM_NOTICE, "disable_static_rsa", r, &f);
	}
}

/* Fills in files and contexts from paths and role. The caller unloads, also after a failure. */
static void
load(struct sec_tls *tls, struct sec_report *report)
{
	if (report->cb != NULL)
		sec_policy_warn_if_ignored(report);
	if (make_contexts(tls, report))
		load_credentials(tls, report);
}

static void
load_and_mark(struct sec_tls *tls, struct sec_report *report)
{
	load_credentials(tls, report);
	if (report->error == 0 && tls->session_file != NULL)
		sec_cache_put(sec_session_cache(tls->client), CHECKED, "", 0, tls->files.expires);
}

/*
 * Gives the credentials to a handshake once it turns out to be a full one. If that fails, the
 * connection trusts no CA and the handshake fails.
 */
static void
supply_credentials(const SSL *const_ssl, int where, int ret)
{
	SSL                    *ssl   = (SSL *)(uintptr_t)const_ssl;
	struct sec_tls         *tls   = SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl));
	const struct sec_files *files = &tls->files;
	struct fault            f     = FAULT_INIT;
	/* It has read the encrypted extensions, or the server's hello. The numbers of these states
	 * differ between releases of libssl.so.3. */
	const char *decided = SSL_version(ssl) == TLS1_3_VERSION ? "TREE" : "TRSH";

	if (where != SSL_CB_CONNECT_LOOP || strcmp(SSL_state_string(ssl), decided) != 0 ||
	    SSL_session_reused(ssl))
		return;
	if (tls->unparsed.key.data != NULL)
		load_and_mark(tls, &(struct sec_report){.first = &f});
	if (f.set)
		log_error("%s", f.description);
	if (files->leaf != NULL && SSL_use_cert_and_key(ssl, files->leaf, files->key, files->chain, 1) == 1)
		(void)SSL_set1_verify_cert_store(ssl, files->ca);
}

/* A resumed handshake needs neither key nor certificates, and parsing them costs more than it. */
static void
load_with_sessions(struct sec_tls *tls, const char *dir, struct sec_report *report)
{
	_cleanup_(freep) char *checked = NULL;

	if (!make_contexts(tls, report))
		return;
	if (sec_file_bytes_read(&tls->paths, tls->role, &tls->unparsed))
		tls->session_file =
		    sec_session_file_new(dir, &tls->unparsed, SSL_CTX_get_security_level(tls->client));
	if (tls->session_file != NULL)
		sec_session_file_read(tls->session_file, sec_session_cache(tls->client));
	checked = sec_tls_recall(tls, CHECKED);
	if (checked != NULL && SSL_CTX_set_app_data(tls->client, tls) == 1)
		SSL_CTX_set_info_callback(tls->client, supply_credentials);
	else
		load_and_mark(tls, report);
}

static void
check_role(const struct cfg_transport *t, enum sec_role role, sec_problem_cb cb, void *arg)
{
	struct sec_tls tls = {.paths         = *t,
			      .role          = role,
			      .is_daos_agent = role == SEC_ROLE_AGENT,
			      .snapshot_fd   = -EBADF};

	if (t->allow_insecure)
		return;
	load(&tls, &(struct sec_report){.cb = cb, .arg = arg});
	if (role == SEC_ROLE_SERVER && tls.files.leaf != NULL)
		sec_warn_of_client_expiry(t, &(struct sec_report){.cb = cb, .arg = arg});
	unload(&tls);
}

void
sec_tls_check(const struct cfg_transport *t, sec_problem_cb cb, void *arg)
{
	check_role(t, SEC_ROLE_SERVER, cb, arg);
}

void
sec_tls_check_agent(const struct cfg_transport *t, sec_problem_cb cb, void *arg)
{
	check_role(t, SEC_ROLE_AGENT, cb, arg);
}

const struct sec_files *
sec_tls_files(struct sec_tls *tls)
{
	if (tls->files.leaf == NULL && tls->unparsed.key.data != NULL)
		load_and_mark(tls, &(struct sec_report){0});
	return tls->files.leaf != NULL ? &tls->files : NULL;
}

EVP_PKEY *
sec_tls_key(const struct sec_tls *tls)
{
	return tls->files.key;
}

static void
log_notices(enum sec_problem kind, const char *key, const struct fault *f, void *arg)
{
	if (kind == SEC_PROBLEM_NOTICE)
		log_notice("%s", f->description);
}

void
sec_log_client_expiry(const struct cfg_transport *t)
{
	if (!t->allow_insecure)
		sec_warn_of_client_expiry(t, &(struct sec_report){.cb = log_notices});
}

static int
check_not_revoked(struct sec_tls *tls, struct fault *f)
{
	struct sec_identity own;

	if (sec_tls_identity(tls, &own) == 0 && sec_denylist_has(&own))
		return sec_fault_revoked(f, tls->paths.cert, own.serial);
	return 0;
}

/* Each step of a change of CA leaves the old and the new files some trust in each other. */
static int
check_same_ca(const struct sec_tls *tls, const struct sec_tls *fresh, struct fault *f)
{
	int r;

	if (sec_files_trust(&tls->files, &fresh->files) ||
	    sec_files_trust(&fresh->files, &tls->files))
		return 0;
	r = fault_set(f, FAULT_SECURITY_INVALID_CERT,
		      "certificate file %s is not usable: it has another CA in place of the loaded "
		      "one, so this host would lose all that still use that one",
		      tls->paths.ca_cert);
	fault_resolve(f, "put the previous files back. " MARK_OR
			 "Only to replace the CA, keep the old and the new one in that file for "
			 "one reload of the server. " MARK_OR
			 "If the other hosts have the new CA already, restart this server "
			 "(docs/certificates.md)");
	return r;
}

/* If the files cannot be read here, parsing them reports why. */
static void
take_snapshot(struct sec_tls *tls, int from_fd)
{
	if (from_fd >= 0 ? sec_file_bytes_restore(from_fd, &tls->unparsed)
			 : sec_file_bytes_read(&tls->paths, tls->role, &tls->unparsed))
		tls->snapshot_fd = sec_file_bytes_save(&tls->unparsed);
}

/*
 * Loads the files, or a snapshot unless that is negative, into *tls. It replaces what is there only
 * when all of it is good.
 */
static int
load_into(struct sec_tls *tls, int snapshot_fd, struct fault *f)
{
	struct sec_tls    fresh  = {.paths         = tls->paths,
				    .role          = tls->role,
				    .is_daos_agent = tls->is_daos_agent,
				    .snapshot_fd   = -EBADF};
	bool              daemon = tls->role == SEC_ROLE_SERVER || tls->is_daos_agent;
	struct sec_report report = {.first = f, .cb = daemon ? log_notices : NULL};

	if (tls->role == SEC_ROLE_SERVER)
		take_snapshot(&fresh, snapshot_fd);
	load(&fresh, &report);
	if (report.error == 0 && tls->server != NULL) /* a reload of a server */
		report.error = check_not_revoked(&fresh, f) ?: check_same_ca(tls, &fresh, f);
	if (report.error < 0) {
		unload(&fresh);
		return report.error;
	}
	unload(tls);
	*tls = fresh;
	return 0;
}

static int
copy_paths(struct cfg_transport *dst, const struct cfg_transport *src)
{
	const char *const from[] = {src->ca_cert, src->cert, src->key, src->client_cert_dir};
	char **const      to[]   = {&dst->ca_cert, &dst->cert, &dst->key, &dst->client_cert_dir};

	dst->disable_static_rsa         = src->disable_static_rsa;
	dst->disable_session_resumption = src->disable_session_resumption;
	for (size_t i = 0; i < ARRAY_SIZE(from); i++) {
		if (from[i] == NULL)
			continue;
		*to[i] = strdup(from[i]);
		if (*to[i] == NULL)
			return -ENOMEM;
	}
	return 0;
}

static struct sec_tls *
tls_new(const struct cfg_transport *t, enum sec_role role)
{
	struct sec_tls *tls = calloc(1, sizeof(*tls));

	if (tls == NULL)
		return NULL;
	tls->role        = role;
	tls->snapshot_fd = -EBADF;
	return copy_paths(&tls->paths, t) < 0 ? sec_tls_free(tls) : tls;
}

int
sec_tls_load(const struct cfg_transport *t, enum sec_role role, struct sec_tls **ret,
	     struct fault *f)
{
	return sec_tls_load_cached(t, role, NULL, ret, f);
}

/* A context also judges the key's type and each certificate that it would send. */
static bool
is_common_case(const struct sec_files *files)
{
	return (EVP_PKEY_is_a(files->key, "RSA") || EVP_PKEY_is_a(files->key, "EC")) &&
	       sk_X509_num(files->chain) == 1 &&
	       X509_self_signed(sk_X509_value(files->chain, 0), 0) == 1;
}

/* False if only a context can tell whether the files are good, or whether they or the host are bad. */
static bool
load_without_context(struct sec_tls *tls)
{
	return sec_policy_is_default() &&
	       sec_files_load(&tls->paths, tls->role, DEFAULT_LEVEL, &tls->files,
			      &(struct sec_report){0}) == 0 &&
	       is_common_case(&tls->files);
}

int
sec_tls_load_agent(const struct cfg_transport *t, struct sec_tls **ret, struct fault *f)
{
	struct sec_report report = {.first = f, .cb = log_notices};
	struct sec_tls   *tls;

	if (t->allow_insecure) {
		*ret = NULL;
		return 0;
	}
	tls = tls_new(t, SEC_ROLE_AGENT);
	if (tls == NULL)
		return fault_plain(f, -ENOMEM, "certificates: out of memory");
	tls->is_daos_agent = true;
	if (load_without_context(tls))
		sec_agent_check(t, &tls->files, &report);
	else
		report.error = load_into(tls, -EBADF, f);
	if (report.error < 0)
		sec_tls_free(tls);
	else
		*ret = tls;
	return report.error;
}

int
sec_tls_load_cached(const struct cfg_transport *t, enum sec_role role, const char *dir,
		    struct sec_tls **ret, struct fault *f)
{
	struct sec_report report = {.first = f};
	struct sec_tls   *tls;
	int               r;

	if (t->allow_insecure) {
		*ret = NULL;
		return 0;
	}
	tls = tls_new(t, role);
	if (tls == NULL)
		return fault_plain(f, -ENOMEM, "certificates: out of memory");
	if (dir != NULL && role != SEC_ROLE_SERVER && !t->disable_session_resumption) {
		load_with_sessions(tls, dir, &report);
		r = report.error;
	} else {
		r = load_into(tls, -EBADF, f);
	}
	if (r < 0) {
		sec_tls_free(tls);
		return r;
	}
	*ret = tls;
	return 0;
}

int
sec_tls_load_snapshot(const struct cfg_transport *t, int fd, struct sec_tls **ret, struct fault *f)
{
	struct sec_tls *tls = tls_new(t, SEC_ROLE_SERVER);
	int             r;

	if (tls == NULL)
		return fault_plain(f, -ENOMEM, "certificates: out of memory");
	r = load_into(tls, fd, f);
	if (r < 0)
		sec_tls_free(tls);
	else
		*ret = tls;
	return r;
}

int
sec_tls_snapshot_fd(const struct sec_tls *tls)
{
	return tls != NULL ? tls->snapshot_fd : -EBADF;
}

int
sec_tls_reload(struct sec_tls *tls, struct fault *f)
{
	return tls != NULL ? load_into(tls, -EBADF, f) : 0;
}

struct sec_tls *
sec_tls_free(struct sec_tls *tls)
{
	if (tls == NULL)
		return NULL;
	unload(tls);
	free(tls->paths.ca_cert);
	free(tls->paths.cert);
	free(tls->paths.key);
	free(tls->paths.client_cert_dir);
	free(tls);
	return NULL;
}

SSL_CTX *
sec_tls_server_ctx(struct sec_tls *tls)
{
	return tls->server;
}

static void
make_deferred_context(struct sec_tls *tls)
{
	struct fault f   = FAULT_INIT;
	SSL_CTX     *ctx = NULL;
	int          r   = new_context(tls, false, &ctx, &f);

	if (r == 0 && set_common(ctx, &tls->files, false) < 0)
		r = context_failed(&tls->paths, -EINVAL, &f);
	if (r < 0) {
		log_error("%s", f.description);
		SSL_CTX_free(ctx);
		return;
	}
	tls->client = ctx;
}

SSL_CTX *
sec_tls_client_ctx(struct sec_tls *tls)
{
	if (tls->client == NULL)
		make_deferred_context(tls);
	return tls->client;
}

void
sec_tls_remember(struct sec_tls *tls, const char *name, const char *value)
{
	_cleanup_(freep) char *old = sec_tls_recall(tls, name);

	if (tls != NULL && tls->session_file != NULL && !str_eq(old, value))
		sec_cache_put(sec_session_cache(tls->client), name, value, strlen(value), INT64_MAX);
}

char *
sec_tls_recall(struct sec_tls *tls, const char *name)
{
	size_t len;

	if (tls == NULL || tls->session_file == NULL)
		return NULL;
	return sec_cache_get(sec_session_cache(tls->client), name, &len);
}

void
sec_tls_save(struct sec_tls *tls)
{
	if (tls != NULL && tls->session_file != NULL)
		sec_session_file_write(tls->session_file, sec_session_cache(tls->client));
}
