/*
 * Generates keys and signs certificates in memory, with the profile that DAOS programs expect:
 * O=DAOS, the role as CN, no host names, SHA-512. authority.c decides what to issue.
 */
#include <string.h>

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/rsa.h>
#include <openssl/x509v3.h>

#include "authority_private.h"
#include "common/str.h"
#include "security/openssl_init.h"

#define RSA_MIN_BITS 1024
#define SERIAL_BITS  159 /* positive and within the 20 bytes of RFC 5280 */
/* A new certificate starts in the past, so that a host with a slow clock accepts it. */
#define BACKDATE_S 3600

static int
crypto_failed(const char *action, struct fault *f)
{
	const char *reason = sec_openssl_reason(ERR_peek_last_error());

	return fault_plain(f, -EINVAL, "cannot %s: %s", action,
			   reason != NULL ? reason : "out of memory");
}

static bool
is_curve(const char *name)
{
	return EC_curve_nist2nid(name) != NID_undef ||
	       OSSL_EC_curve_nid2name(OBJ_sn2nid(name)) != NULL;
}

int
sec_issue_key(const char *type, EVP_PKEY **ret, struct fault *f)
{
	EVP_PKEY *key;
	uint32_t  bits;

	if (str_starts(type, "rsa:") && str_to_u32(type + strlen("rsa:"), 10, &bits) == 0 &&
	    bits >= RSA_MIN_BITS && bits <= OPENSSL_RSA_MAX_MODULUS_BITS)
		key = EVP_PKEY_Q_keygen(NULL, NULL, "RSA", (size_t)bits);
	else if (str_starts(type, "ec:") && is_curve(type + strlen("ec:")))
		key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", type + strlen("ec:"));
	else
		return fault_plain(
		    f, -EINVAL,
		    "unknown key type %.60s (rsa:BITS or ec:CURVE, such as rsa:3072 or ec:P-256)",
		    type);
	if (key == NULL)
		return crypto_failed("generate a key", f);
	*ret = key;
	return 0;
}

static bool
add_name(X509 *cert, int nid, const char *value)
{
	return X509_NAME_add_entry_by_NID(X509_get_subject_name(cert), nid, MBSTRING_UTF8,
					  (const unsigned char *)value, -1, -1, 0) == 1;
}

static bool
add_extension(X509 *cert, X509 *issuer, int nid, const char *value)
{
	X509V3_CTX      ctx = {0};
	X509_EXTENSION *extension;
	bool            ok;

	X509V3_set_ctx(&ctx, issuer, cert, NULL, NULL, 0);
	extension = X509V3_EXT_nconf_nid(NULL, &ctx, nid, value);
	ok        = extension != NULL && X509_add_ext(cert, extension, -1) == 1;
	X509_EXTENSION_free(extension);
	return ok;
}

static bool
make_root(X509 *cert)
{
	return X509_set_issuer_name(cert, X509_get_subject_name(cert)) == 1 &&
	       add_extension(cert, cert, NID_basic_constraints, "critical,CA:TRUE") &&
	       add_extension(cert, cert, NID_key_usage, "critical,keyCertSign,cRLSign");
}

static bool
make_leaf(X509 *cert, X509 *issuer, const char *extended_usage)
{
	return X509_set_issuer_name(cert, X509_get_subject_name(issuer)) == 1 &&
	       add_extension(cert, issuer, NID_basic_constraints, "critical,CA:FALSE") &&
	       add_extension(cert, issuer, NID_key_usage,
			     "critical,digitalSignature,keyEncipherment") &&
	       add_extension(cert, issuer, NID_ext_key_usage, extended_usage) &&
	       (X509_get0_subject_key_id(issuer) == NULL ||
		add_extension(cert, issuer, NID_authority_key_identifier, "keyid"));
}

int
sec_issue_new(const char *common_name, const char *extended_usage, EVP_PKEY *key, X509 *issuer,
	      X509 **ret, struct fault *f)
{
	X509 *cert = X509_new();
	bool  ok   = cert != NULL && X509_set_version(cert, X509_VERSION_3) == 1 &&
		  X509_gmtime_adj(X509_getm_notBefore(cert), -BACKDATE_S) != NULL &&
		  add_name(cert, NID_organizationName, "DAOS") &&
		  add_name(cert, NID_commonName, common_name) && X509_set_pubkey(cert, key) == 1 &&
		  add_extension(cert, NULL, NID_subject_key_identifier, "hash") &&
		  (issuer == NULL ? make_root(cert) : make_leaf(cert, issuer, extended_usage));

	if (!ok) {
		X509_free(cert);
		return crypto_failed("build a certificate", f);
	}
	*ret = cert;
	return 0;
}

int
sec_issue_set_name(X509 *cert, const char *name, struct fault *f)
{
	X509_NAME *subject = X509_get_subject_name(cert);

	if (X509_NAME_add_entry_by_NID(subject, NID_organizationalUnitName, MBSTRING_UTF8,
				       (const unsigned char *)name, -1,
				       X509_NAME_entry_count(subject) - 1, 0) != 1)
		return crypto_failed("build a certificate", f);
	return 0;
}

static bool
set_random_serial(X509 *cert)
{
	BIGNUM *n = BN_new();
	bool ok = n != NULL && BN_rand(n, SERIAL_BITS, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
		  BN_to_ASN1_INTEGER(n, X509_get_serialNumber(cert)) != NULL;

	BN_free(n);
	return ok;
}

int
sec_issue_sign(X509 *cert, const ASN1_TIME *end, bool keep_serial, EVP_PKEY *ca_key,
	       struct fault *f)
{
	/* Other algorithms, such as EdDSA, bring their own digest. */
	bool sha512 = EVP_PKEY_is_a(ca_key, "RSA") || EVP_PKEY_is_a(ca_key, "EC");

	if (X509_set1_notAfter(cert, end) != 1 || (!keep_serial && !set_random_serial(cert)) ||
	    X509_sign(cert, ca_key, sha512 ? EVP_sha512() : NULL) <= 0)
		return crypto_failed("sign a certificate", f);
	return 0;
}
