/* Reads the end of validity from loaded chains and from files. */
#include "security/expiry.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <openssl/err.h>

#include "certificate_private.h"
#include "common/str.h"
#include "security/tls.h"

#define CACHE_KEY "expiry" /* in the session file, which belongs to these very files */

/* A date that cannot be read counts as long past. */
static int64_t
end_of(const X509 *cert)
{
	struct tm tm;

	return ASN1_TIME_to_tm(X509_get0_notAfter(cert), &tm) == 1 ? MAX(timegm(&tm), 1) : 1;
}

static int
expiry_of_files(const struct sec_files *files, struct sec_expiry *ret)
{
	X509_STORE_CTX *ctx = X509_STORE_CTX_new();
	STACK_OF(X509) * chain;

	if (ctx == NULL || X509_STORE_CTX_init(ctx, files->ca, files->leaf, files->chain) != 1) {
		X509_STORE_CTX_free(ctx);
		return -ENOMEM;
	}
	/* Only the chain counts: a CA bundle may hold certificates that nothing uses. */
	(void)X509_verify_cert(ctx); /* an expired chain is built all the same */
	chain = X509_STORE_CTX_get0_chain(ctx);
	*ret  = (struct sec_expiry){.own = end_of(files->leaf)};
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

static bool
recall_expiry(struct sec_tls *tls, struct sec_expiry *ret)
{
	_cleanup_(freep) char *text = sec_tls_recall(tls, CACHE_KEY);
	char                  *ca   = text != NULL ? strchr(text, ' ') : NULL;

	if (ca == NULL)
		return false;
	*ca++ = '\0';
	return str_to_i64(text, 10, &ret->own) == 0 && str_to_i64(ca, 10, &ret->ca) == 0;
}

int
sec_tls_expiry(struct sec_tls *tls, struct sec_expiry *ret)
{
	/* A program that resumes sessions has not parsed its files, which would double its time. */
	const SSL_CTX          *ctx      = sec_tls_client_ctx(tls);
	bool                    unparsed = ctx != NULL && SSL_CTX_get0_certificate(ctx) == NULL;
	const struct sec_files *files;
	char                    text[48];

	if (unparsed && recall_expiry(tls, ret))
		return 0;
	files = sec_tls_files(tls);
	if (files == NULL || expiry_of_files(files, ret) < 0)
		return -ENOMEM;
	if (unparsed) {
		(void)snprintf(text, sizeof(text), "%" PRId64 " %" PRId64, ret->own, ret->ca);
		sec_tls_remember(tls, CACHE_KEY, text);
	}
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
