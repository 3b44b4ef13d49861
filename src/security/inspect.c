/*
 * Describes certificates for `cert show`, and warns a server of those that expire soon.
 * Whether a certificate is accepted is decided in certificate.c and chain.c.
 */
#include "security/inspect.h"

#include <time.h>

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "authority_private.h"
#include "certificate_private.h"
#include "common/fs.h"
#include "common/str.h"

const char *
sec_validity_name(enum sec_validity validity)
{
	static const char *const names[_SEC_VALIDITY_MAX] = {
	    [SEC_VALIDITY_VALID]         = "valid",
	    [SEC_VALIDITY_EXPIRING]      = "expiring",
	    [SEC_VALIDITY_EXPIRED]       = "expired",
	    [SEC_VALIDITY_NOT_YET_VALID] = "not yet valid",
	};

	return names[validity];
}

static void
format_date(const ASN1_TIME *date, char *buf, size_t size)
{
	struct tm tm;

	if (ASN1_TIME_to_tm(date, &tm) != 1 || strftime(buf, size, "%FT%TZ", &tm) == 0)
		snprintf(buf, size, "unreadable");
}

static void
format_key_type(const EVP_PKEY *key, char *buf, size_t size)
{
	const char *type = key != NULL ? EVP_PKEY_get0_type_name(key) : NULL;
	char        curve[48];

	if (type == NULL) {
		snprintf(buf, size, "unknown");
	} else if (EVP_PKEY_is_a(key, "RSA")) {
		snprintf(buf, size, "rsa:%d", EVP_PKEY_get_bits(key));
	} else if (EVP_PKEY_get_group_name(key, curve, sizeof(curve), NULL) == 1) {
		const char *nist = EC_curve_nid2nist(OBJ_sn2nid(curve));

		snprintf(buf, size, "ec:%s", nist != NULL ? nist : curve);
	} else {
		snprintf(buf, size, "%s", type);
	}
}

void
sec_inspect_cert(X509 *cert, struct sec_cert_info *ret)
{
	unsigned char       digest[EVP_MAX_MD_SIZE];
	unsigned            len     = 0;
	int                 seconds = 0;
	struct sec_identity id      = {0};

	*ret = (struct sec_cert_info){.is_ca = X509_check_ca(cert) != 0};
	(void)sec_identity_of_cert(cert, &id); /* else they stay empty */
	memcpy(ret->name, id.name, sizeof(ret->name));
	memcpy(ret->serial, id.serial, sizeof(ret->serial));
	memcpy(ret->key_id, id.key_id, sizeof(ret->key_id));
	memcpy(ret->pool_prefix, id.pool_prefix, sizeof(ret->pool_prefix));
	X509_NAME_oneline(X509_get_subject_name(cert), ret->subject, sizeof(ret->subject));
	X509_NAME_oneline(X509_get_issuer_name(cert), ret->issuer, sizeof(ret->issuer));
	format_key_type(X509_get0_pubkey(cert), ret->key_type, sizeof(ret->key_type));
	format_date(X509_get0_notBefore(cert), ret->not_before, sizeof(ret->not_before));
	format_date(X509_get0_notAfter(cert), ret->not_after, sizeof(ret->not_after));
	if (X509_digest(cert, EVP_sha256(), digest, &len) == 1)
		for (size_t i = 0; i < len; i++)
			snprintf(ret->sha256 + 2 * i, 3, "%02x", digest[i]);

	if (ASN1_TIME_diff(&ret->days_left, &seconds, NULL, X509_get0_notAfter(cert)) != 1 ||
	    (ret->days_left <= 0 && seconds <= 0)) {
		ret->validity  = SEC_VALIDITY_EXPIRED;
		ret->days_left = MIN(ret->days_left, -1);
	} else if (X509_cmp_current_time(X509_get0_notBefore(cert)) >= 0) {
		ret->validity = SEC_VALIDITY_NOT_YET_VALID;
	} else if (ret->days_left < SEC_EXPIRY_WARNING_DAYS) {
		ret->validity = SEC_VALIDITY_EXPIRING;
	}
}

int
sec_inspect_file(const char *path, sec_cert_info_cb cb, void *arg, struct fault *f)
{
	STACK_OF(X509) *certs = NULL;
	int r                 = sec_pem_read_certs(path, &certs, NULL, f);

	for (int i = 0; i < sk_X509_num(certs); i++) {
		struct sec_cert_info info;

		sec_inspect_cert(sk_X509_value(certs, i), &info);
		cb(path, &info, arg);
	}
	sk_X509_pop_free(certs, X509_free);
	ERR_clear_error();
	return r;
}

char *
sec_inspect_warning(const char *path, const struct sec_cert_info *info, char *buf, size_t size)
{
	if (info->validity == SEC_VALIDITY_NOT_YET_VALID)
		snprintf(buf, size, "%s is not yet valid: %s starts at %s", path, info->subject,
			 info->not_before);
	else if (info->validity == SEC_VALIDITY_EXPIRED)
		snprintf(buf, size, "%s has expired: %s was valid until %s", path, info->subject,
			 info->not_after);
	else
		snprintf(buf, size, "%s expires within %d day%s: %s is valid until %s", path,
			 info->days_left + 1, info->days_left == 0 ? "" : "s", info->subject,
			 info->not_after);
	return buf;
}

static void
warn_of(X509 *cert, const char *key, const char *path, struct sec_report *report)
{
	struct fault         f = FAULT_INIT;
	struct sec_cert_info info;
	char                 text[sizeof(f.description)];
	int                  r;

	sec_inspect_cert(cert, &info);
	if (info.validity != SEC_VALIDITY_EXPIRING && info.validity != SEC_VALIDITY_EXPIRED)
		return;
	r = fault_plain(&f, -EKEYEXPIRED,
			"%s; " MARK_FIX
			"renew it at your CA, or with: " CMD("daos_server cert renew CA_DIR"),
			sec_inspect_warning(path, &info, text, sizeof(text)));
	sec_report_add(report, SEC_PROBLEM_NOTICE, key, r, &f);
}

/* Only the verified chain counts: a CA bundle may hold many certificates that nothing uses. */
void
sec_warn_of_expiry(const struct cfg_transport *t, const struct sec_files *files,
		   struct sec_report *report)
{
	X509_STORE_CTX *ctx = X509_STORE_CTX_new();

	if (ctx != NULL && X509_STORE_CTX_init(ctx, files->ca, files->leaf, files->chain) == 1 &&
	    X509_verify_cert(ctx) == 1) {
		STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(ctx);

		for (int i = 0; i < sk_X509_num(chain); i++) {
			bool own = i < X509_STORE_CTX_get_num_untrusted(ctx);

			warn_of(sk_X509_value(chain, i), own ? "cert" : "ca_cert",
				own ? t->cert : t->ca_cert, report);
		}
	}
	X509_STORE_CTX_free(ctx);
	ERR_clear_error();
}

void
sec_warn_of_client_expiry(const struct cfg_transport *t, struct sec_report *report)
{
	static const char *const clients[] = {"admin.crt", "agent.crt"};

	for (size_t i = 0; !str_empty(t->client_cert_dir) && i < ARRAY_SIZE(clients); i++) {
		_cleanup_(freep) char *path = fs_join(t->client_cert_dir, clients[i]);
		X509                  *cert = NULL;

		if (path != NULL && sec_certificate_load(path, &cert, NULL) == 0)
			warn_of(cert, "client_cert_dir", path, report);
		X509_free(cert);
	}
	ERR_clear_error();
}
