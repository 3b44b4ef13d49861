/* Describes the loaded CAs and the agents' certificates. */
#include "security/trust.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "authority_private.h"
#include "certificate_private.h"
#include "common/crc.h"
#include "common/str.h"

static int
compare_sums(const void *left, const void *right)
{
	uint32_t a = *(const uint32_t *)left;
	uint32_t b = *(const uint32_t *)right;

	return (a > b) - (a < b);
}

uint32_t
sec_tls_ca_digest(struct sec_tls *tls, uint32_t *ret_count)
{
	const struct sec_files    *files  = tls != NULL ? sec_tls_files(tls) : NULL;
	int                        n      = files != NULL ? sk_X509_num(files->ca_certs) : 0;
	_cleanup_(freep) uint32_t *sums   = n > 0 ? calloc((size_t)n, sizeof(*sums)) : NULL;
	uint32_t                   digest = 0;
	uint32_t                   count  = 0;

	if (sums == NULL)
		return 0;
	for (int i = 0; i < n; i++) {
		const ASN1_BIT_STRING *key =
		    X509_get0_pubkey_bitstr(sk_X509_value(files->ca_certs, i));

		sums[i] = crc32c(0, ASN1_STRING_get0_data(key), (size_t)ASN1_STRING_length(key));
	}
	qsort(sums, (size_t)n, sizeof(*sums), compare_sums);
	for (int i = 0; i < n; i++) {
		if (i > 0 && sums[i] == sums[i - 1])
			continue;
		digest += sums[i];
		count++;
	}
	*ret_count = count;
	return digest ?: 1;
}

static bool
fails_to_verify(X509_STORE *cas, X509 *cert, STACK_OF(X509) * intermediates)
{
	X509_STORE_CTX *ctx   = X509_STORE_CTX_new();
	bool            fails = false;

	if (ctx != NULL && X509_STORE_CTX_init(ctx, cas, cert, intermediates) == 1) {
		X509_STORE_CTX_set_flags(ctx, X509_V_FLAG_NO_CHECK_TIME);
		fails = X509_verify_cert(ctx) == 0;
	}
	X509_STORE_CTX_free(ctx);
	return fails;
}

bool
sec_tls_is_foreign(struct sec_tls *tls, const char *path)
{
	const struct sec_files *files = tls != NULL ? sec_tls_files(tls) : NULL;
	STACK_OF(X509) *certs         = NULL;
	struct fault f                = FAULT_INIT;
	bool         foreign          = false;

	if (files != NULL && sec_pem_read_certs(path, &certs, NULL, &f) == 0)
		for (int i = 0; i < sk_X509_num(certs); i++)
			if (X509_check_ca(sk_X509_value(certs, i)) == 0)
				foreign =
				    fails_to_verify(files->ca, sk_X509_value(certs, i), certs);
	sk_X509_pop_free(certs, X509_free);
	ERR_clear_error();
	return foreign;
}

/* The rule is that of sec_token_verify(). */
int
sec_agents_of_file(const char *path, struct sec_identities *agents, struct fault *f)
{
	STACK_OF(X509) *certs = NULL;
	bool any_role         = str_ends(path, "/agent.crt");
	int  r                = sec_certificates_load(path, &certs, f);

	for (int i = 0; r == 0 && i < sk_X509_num(certs); i++) {
		struct sec_identity id;

		r = sec_identity_of_cert(sk_X509_value(certs, i), &id);
		if (r == 0 &&
		    (any_role ? id.role != SEC_COMPONENT_VIEWER : id.role == SEC_COMPONENT_AGENT))
			r = vec_push(&agents->list, id);
	}
	sk_X509_pop_free(certs, X509_free);
	return r;
}
