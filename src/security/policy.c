/*
 * TLS versions and ciphers. A new context starts with what the host's OpenSSL configuration allows,
 * and this file only removes from that. TLS 1.3 suites, groups and signature algorithms stay as
 * configured.
 */
#include <stdlib.h>
#include <unistd.h>

#include <openssl/conf.h>
#include <openssl/err.h>

#include "certificate_private.h"
#include "common/str.h"

#define FORWARD_SECRET "ECDHE+AESGCM:ECDHE+CHACHA20"
/* The only cipher of upstream's programs. It has no forward secrecy, so it comes last. */
#define STATIC_RSA "AES256-GCM-SHA384"

static bool
has_cipher(const STACK_OF(SSL_CIPHER) * list, const char *name)
{
	for (int i = 0; i < sk_SSL_CIPHER_num(list); i++)
		if (str_eq(SSL_CIPHER_get_name(sk_SSL_CIPHER_value(list, i)), name))
			return true;
	return false;
}

/* Whether versions and security level leave the named cipher usable; NULL stands for any. */
static bool
can_negotiate(SSL_CTX *ctx, const char *name)
{
	SSL *ssl                   = SSL_new(ctx);
	STACK_OF(SSL_CIPHER) *list = ssl != NULL ? SSL_get1_supported_ciphers(ssl) : NULL;
	bool found = name != NULL ? has_cipher(list, name) : sk_SSL_CIPHER_num(list) > 0;

	sk_SSL_CIPHER_free(list);
	SSL_free(ssl);
	return found;
}

/* Lists the TLS 1.2 ciphers of `wanted` that the context allows. Overwrites the context's list. */
static int
intersect(SSL_CTX *ctx, const char *wanted, struct strbuf *names)
{
	STACK_OF(SSL_CIPHER) *allowed = sk_SSL_CIPHER_dup(SSL_CTX_get_ciphers(ctx));
	const STACK_OF(SSL_CIPHER) * ours;

	if (allowed == NULL)
		return -ENOMEM;
	ours = SSL_CTX_set_cipher_list(ctx, wanted) == 1 ? SSL_CTX_get_ciphers(ctx) : NULL;
	for (int i = 0; i < sk_SSL_CIPHER_num(ours); i++) {
		const SSL_CIPHER *cipher = sk_SSL_CIPHER_value(ours, i);
		const char       *name   = SSL_CIPHER_get_name(cipher);

		if (SSL_CIPHER_get_kx_nid(cipher) != NID_kx_any && has_cipher(allowed, name))
			strbuf_addf(names, "%s:", name);
	}
	sk_SSL_CIPHER_free(allowed);
	return strbuf_error(names);
}

int
sec_policy_narrow(SSL_CTX *ctx, bool static_rsa, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf names = STRBUF_INIT;
	long                                 min   = SSL_CTX_get_min_proto_version(ctx);
	int r = intersect(ctx, static_rsa ? FORWARD_SECRET ":" STATIC_RSA : FORWARD_SECRET, &names);

	if (r < 0)
		return fault_plain(f, r, "certificates: out of memory");
	min = MAX(min, TLS1_2_VERSION);
	if (names.len == 0 || SSL_CTX_set_cipher_list(ctx, strbuf_str(&names)) != 1)
		min = MAX(min, TLS1_3_VERSION);
	if (SSL_CTX_set_min_proto_version(ctx, min) != 1 || !can_negotiate(ctx, NULL)) {
		r = fault_set(
		    f, FAULT_SECURITY_UNKNOWN,
		    "the OpenSSL configuration of this host allows no cipher that DAOS uses");
		fault_resolve(f, "allow TLS 1.3, or TLS 1.2 with ECDHE and AES-GCM, in openssl.cnf "
				 "or in the file that OPENSSL_CONF names");
	}
	ERR_clear_error();
	return r;
}

bool
sec_policy_allows_static_rsa(SSL_CTX *ctx)
{
	return can_negotiate(ctx, STATIC_RSA);
}

static bool
configures_only_providers(const CONF *conf)
{
	const char *name              = NCONF_get_string(conf, NULL, "openssl_conf");
	STACK_OF(CONF_VALUE) *modules = name != NULL ? NCONF_get_section(conf, name) : NULL;

	for (int i = 0; i < sk_CONF_VALUE_num(modules); i++)
		if (!str_eq(sk_CONF_VALUE_value(modules, i)->name, "providers"))
			return false;
	return name == NULL || modules != NULL;
}

/* NULL if the file cannot be read, or has an error in *ret_line. */
static CONF *
read_configuration(const char *path, long *ret_line)
{
	CONF *conf = path != NULL ? NCONF_new(NULL) : NULL;

	*ret_line = 0;
	if (conf != NULL && NCONF_load(conf, path, ret_line) != 1) {
		NCONF_free(conf);
		conf = NULL;
	}
	ERR_clear_error();
	return conf;
}

bool
sec_policy_is_default(void)
{
	char *path = CONF_get1_default_config_file();
	long  line;
	CONF *conf       = read_configuration(path, &line);
	bool  is_default = conf != NULL && configures_only_providers(conf);

	NCONF_free(conf);
	OPENSSL_free(path);
	ERR_clear_error();
	return is_default;
}

void
sec_policy_warn_if_ignored(struct sec_report *report)
{
	struct fault f    = FAULT_INIT;
	char        *path = CONF_get1_default_config_file();
	long         line;
	CONF        *conf = read_configuration(path, &line);

	if (conf == NULL && line > 0)
		(void)fault_plain(&f, -EINVAL, "%s has an error in line %ld", path, line);
	else if (conf == NULL && !str_empty(path) &&
		 (getenv("OPENSSL_CONF") != NULL || access(path, F_OK) == 0))
		(void)fault_plain(&f, -EINVAL, "%s cannot be read", path);
	if (f.set) {
		fault_wrap(&f, "OpenSSL ignores its configuration, with any crypto policy in it");
		sec_report_add(report, SEC_PROBLEM_NOTICE, "cert", -EINVAL, &f);
	}
	NCONF_free(conf);
	OPENSSL_free(path);
}
