/* Error texts after the short start of OpenSSL. tests/e2e/site_certificates.bats has the digests. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <openssl/err.h>
#include <openssl/x509.h>

#include "security/openssl_init.h"

static void
an_error_has_its_text(void **state)
{
	sec_openssl_init();
	assert_null(sec_openssl_reason(0));
	assert_string_equal(
	    sec_openssl_reason(ERR_PACK(ERR_LIB_X509, 0, X509_R_KEY_VALUES_MISMATCH)),
	    "key values mismatch");
	assert_string_equal(sec_openssl_reason(ERR_PACK(ERR_LIB_EVP, 0, ERR_R_MALLOC_FAILURE)),
			    "malloc failure");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(an_error_has_its_text)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
