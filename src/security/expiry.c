/* Reads the end of validity from loaded chains and from files. */
#include "security/expiry.h"

#include <time.h>

#include <openssl/err.h>

#include "certificate_private.h"
#include "security/tls.h"

/* A date that cannot be read counts as long past. */
static int64_t
end_of(const X509 *cert)
{
	struct tm tm;

	return ASN1_TIME_to_tm(X509_get0_notAfter(cert), &tm) == 1 ? MAX(timegm(&tm), 1) : 1;
}

int
sec_tls_expiry(struct sec_tls *tls, struct sec_expiry *ret)
{
	SSL_CTX        *ssl           = sec_tls_client_ctx(tls);
	X509           *leaf          = SSL_CTX_get0_certificate(ssl);
	X509_STORE_CTX *ctx           = X509_STORE_CTX_new();
	STACK_OF(X509) *intermediates = NULL, *chain;

	(void)SSL_CTX_get0_chain_certs(ssl, &intermediates); /* there may be none */
	if (ctx == NULL ||
	    X509_STORE_CTX_init(ctx, SSL_CTX_get_cert_store(ssl), leaf, intermediates) != 1) {
		X509_STORE_CTX_free(ctx);
		return -ENOMEM;
	}
	/* Only the chain counts: a CA bundle may hold certificates that nothing uses. */
	(void)X509_verify_cert(ctx); /* an expired chain is built all the same */
	chain = X509_STORE_CTX_get0_chain(ctx);
	*ret  = (struct sec_expiry){.own = end_of(leaf)};
	for (int i = 1; i < sk_X509_num(chain); i++) {
		int64_t *earliest =
		    i < X509_STORE_CTX_get_num_untrusted(ctx) ? &ret->own : &ret->ca;
		int64_t end = end_of(sk_X509_value(chain, i));

		if (*earliest == 0 || end < *earliest)
			*earliest = end;
	}
	X509_STORE_CTX_free(ctx);
	ERR_clear_error();
	return 0;
}

int
sec_file_expiry(const char *path, int64_t *ret, struct fault *f)
{
	X509 *cert = NULL;
	int   r    = sec_certificate_load(path, &cert, f);

	if (r == 0)
		*ret = end_of(cert);
	X509_free(cert);
	ERR_clear_error();
	return r;
}
