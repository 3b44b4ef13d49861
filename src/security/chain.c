/*
 * Chain verification, for peers and for the program's own certificate. The rules are those of Go's
 * crypto/x509, so that certificates that work with DAOS 2.8 work here: every certificate in ca_cert
 * is a trust anchor, and only the extended key usage limits what a leaf is good for.
 */
#include <time.h>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "session_private.h"

#define NAME_BYTES 200

/*
 * OpenSSL picks an issuer by name and key identifier and does not try a second one. An old and a
 * new CA often share their name, so the signature has to decide.
 */
static int
is_issued_by(X509_STORE_CTX *ctx, X509 *cert, X509 *issuer)
{
	return X509_check_issued(issuer, cert) == X509_V_OK &&
	       (X509_cmp(cert, issuer) == 0 || X509_verify(cert, X509_get0_pubkey(issuer)) == 1);
}

X509_STORE *
sec_chain_store_new(STACK_OF(X509) * ca_certs)
{
	X509_STORE *store = X509_STORE_new();
	bool ok = store != NULL && X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN) == 1;

	for (int i = 0; ok && i < sk_X509_num(ca_certs); i++)
		ok = X509_STORE_add_cert(store, sk_X509_value(ca_certs, i)) == 1;
	if (!ok) {
		X509_STORE_free(store);
		return NULL;
	}
	if (sk_X509_num(ca_certs) > 1)
		X509_STORE_set_check_issued(store, is_issued_by);
	return store;
}

/* The XKU_* bits of `usages` that a certificate rules out. Without the extension all are set. */
static uint32_t
missing_usages(X509 *cert, uint32_t usages)
{
	uint32_t allowed = X509_get_extended_key_usage(cert);

	return (allowed & XKU_ANYEKU) != 0 ? 0 : usages & ~allowed;
}

static bool
verify(X509_STORE_CTX *ctx, uint32_t usages)
{
	STACK_OF(X509) * chain;
	bool ok;

	/* Signatures of rejected issuers leave errors that would be taken for the connection's. */
	(void)ERR_set_mark();
	ok = X509_VERIFY_PARAM_set_purpose(X509_STORE_CTX_get0_param(ctx), X509_PURPOSE_ANY) == 1 &&
	     X509_verify_cert(ctx) == 1;
	(void)ERR_pop_to_mark();
	if (!ok)
		return false;
	chain = X509_STORE_CTX_get0_chain(ctx);
	for (int i = 0; i < sk_X509_num(chain); i++) {
		if (missing_usages(sk_X509_value(chain, i), usages) == 0)
			continue;
		X509_STORE_CTX_set_error(ctx, X509_V_ERR_INVALID_PURPOSE);
		X509_STORE_CTX_set_error_depth(ctx, i);
		X509_STORE_CTX_set_current_cert(ctx, sk_X509_value(chain, i));
		return false;
	}
	return true;
}

static int
verify_peer(X509_STORE_CTX *ctx, void *arg)
{
	SSL *ssl = X509_STORE_CTX_get_ex_data(ctx, SSL_get_ex_data_X509_STORE_CTX_idx());

	if (!verify(ctx, SSL_is_server(ssl) ? XKU_SSL_CLIENT : XKU_SSL_SERVER))
		return 0;
	if (sec_session_is_denied(ssl, X509_STORE_CTX_get0_cert(ctx))) {
		X509_STORE_CTX_set_error(ctx, X509_V_ERR_CERT_REVOKED);
		return 0;
	}
	sec_session_peer_verified(ssl);
	return 1;
}

void
sec_chain_verify_peers(SSL_CTX *ctx)
{
	SSL_CTX_set_cert_verify_callback(ctx, verify_peer, NULL);
}

static const char *
date_text(const ASN1_TIME *date, char buf[NAME_BYTES])
{
	struct tm tm;

	if (ASN1_TIME_to_tm(date, &tm) != 1 || strftime(buf, NAME_BYTES, "%F %T UTC", &tm) == 0)
		return "an unreadable date";
	return buf;
}

static const char *
name_text(const X509_NAME *name, char buf[NAME_BYTES])
{
	return X509_NAME_oneline(name, buf, NAME_BYTES) != NULL ? buf : "an unreadable name";
}

static int
explain(X509_STORE_CTX *ctx, const char *ca_path, uint32_t usages, struct fault *f)
{
	X509       *cert                 = X509_STORE_CTX_get_current_cert(ctx);
	int         err                  = X509_STORE_CTX_get_error(ctx);
	const char *reason               = X509_verify_cert_error_string(err);
	char        who[NAME_BYTES + 32] = "the certificate", buf[NAME_BYTES];

	if (cert == NULL)
		return fault_plain(f, -EINVAL, "%s", reason);
	if (X509_STORE_CTX_get_error_depth(ctx) > 0)
		(void)snprintf(who, sizeof(who), "its CA certificate %s",
			       name_text(X509_get_subject_name(cert), buf));
	switch (err) {
	case X509_V_ERR_CERT_HAS_EXPIRED:
		(void)fault_plain(f, -EINVAL, "%s has expired: it was valid until %s", who,
				  date_text(X509_get0_notAfter(cert), buf));
		fault_resolve(f,
			      "replace the expired certificate; CA certificates are read from %s",
			      ca_path);
		break;
	case X509_V_ERR_CERT_NOT_YET_VALID:
		(void)fault_plain(f, -EINVAL, "%s is not yet valid: it starts at %s", who,
				  date_text(X509_get0_notBefore(cert), buf));
		fault_resolve(f, "check the clock of this host, or wait until that time");
		break;
	case X509_V_ERR_INVALID_PURPOSE:
		(void)fault_plain(f, -EINVAL, "%s lacks %s in its extendedKeyUsage", who,
				  missing_usages(cert, usages & XKU_SSL_SERVER) ? "serverAuth"
										: "clientAuth");
		fault_resolve(f, "have it issued with extendedKeyUsage=%s",
			      usages == XKU_SSL_CLIENT
				  ? "clientAuth"
				  : "serverAuth,clientAuth; servers are clients of each other");
		break;
	case X509_V_ERR_EE_KEY_TOO_SMALL:
	case X509_V_ERR_CA_KEY_TOO_SMALL:
	case X509_V_ERR_CA_MD_TOO_WEAK:
		(void)fault_plain(f, -EINVAL,
				  "%s is too weak for the crypto policy of this host (%s)", who,
				  reason);
		fault_resolve(f, "have it issued with a longer key and a SHA-2 signature");
		break;
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
	case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
	case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
	case X509_V_ERR_CERT_SIGNATURE_FAILURE:
		(void)fault_plain(f, -EINVAL, "no CA in %s has signed %s, whose issuer is %s (%s)",
				  ca_path, who, name_text(X509_get_issuer_name(cert), buf), reason);
		fault_resolve(f,
			      "install a certificate and key of a CA in %s. " MARK_OR
			      "Only if the system "
			      "still uses the issuing CA, add its certificate to that file",
			      ca_path);
		break;
	default:
		(void)fault_plain(f, -EINVAL, "%s fails verification against %s: %s", who, ca_path,
				  reason);
		break;
	}
	return -EINVAL;
}

int64_t
sec_chain_expiry(STACK_OF(X509) * chain)
{
	int64_t first = sk_X509_num(chain) > 0 ? INT64_MAX : 0;

	for (int i = 0; i < sk_X509_num(chain); i++) {
		struct tm tm;

		if (ASN1_TIME_to_tm(X509_get0_notAfter(sk_X509_value(chain, i)), &tm) != 1)
			return 0;
		first = MIN(first, (int64_t)timegm(&tm));
	}
	return first;
}

/* OpenSSL would otherwise build this chain anew for each handshake. */
static int
adopt_chain(struct sec_files *files, STACK_OF(X509) * verified, struct fault *f)
{
	files->expires = sec_chain_expiry(verified);
	if (sk_X509_num(files->chain) > 0)
		return 0;
	for (int i = 1; i < sk_X509_num(verified); i++)
		if (X509_add_cert(files->chain, sk_X509_value(verified, i), X509_ADD_FLAG_UP_REF) !=
		    1)
			return fault_plain(f, -ENOMEM, "out of memory");
	return 0;
}

int
sec_chain_check_own(struct sec_files *files, const char *ca_path, enum sec_role role, int level,
		    struct fault *f)
{
	uint32_t        usages = XKU_SSL_CLIENT | (role == SEC_ROLE_SERVER ? XKU_SSL_SERVER : 0);
	X509_STORE_CTX *ctx    = X509_STORE_CTX_new();
	int             r;

	if (ctx == NULL || X509_STORE_CTX_init(ctx, files->ca, files->leaf, files->chain) != 1) {
		r = fault_plain(f, -ENOMEM, "out of memory");
	} else {
		X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(ctx), level);
		r = verify(ctx, usages) ? adopt_chain(files, X509_STORE_CTX_get0_chain(ctx), f)
					: explain(ctx, ca_path, usages, f);
	}
	X509_STORE_CTX_free(ctx);
	return r;
}
