/* Building blocks of the certificate authority. All faults are plain. */
#pragma once

#include <openssl/x509.h>

#include "security/inspect.h"

/* ---- inspect.c ---- */

void sec_inspect_cert(X509 *cert, struct sec_cert_info *ret);

/* ---- issue.c ---- */

/* `type` is "rsa:BITS" or "ec:CURVE". */
int sec_issue_key(const char *type, EVP_PKEY **ret, struct fault *f);
/* An unsigned certificate without serial number and end date. NULL `issuer` makes a root CA. */
int sec_issue_new(const char *common_name, const char *extended_usage, EVP_PKEY *key, X509 *issuer,
		  X509 **ret, struct fault *f);
/* Puts the holder's name into the subject, as an OU before the role. */
int sec_issue_set_name(X509 *cert, const char *name, struct fault *f);
/* Sets the end date and signs. Unless keep_serial is set, the serial number becomes a random one. */
int sec_issue_sign(X509 *cert, const ASN1_TIME *end, bool keep_serial, EVP_PKEY *ca_key,
		   struct fault *f);

/* ---- pem_file.c ---- */

/* The caller frees *ret. ret_has_key, which may be NULL, tells whether the file has a key too. */
int sec_pem_read_certs(const char *path, STACK_OF(X509) * *ret, bool *ret_has_key, struct fault *f);
int sec_pem_read_key(const char *path, EVP_PKEY **ret, struct fault *f);
/* The public key of a signing request in PEM or DER, after a check of the request's signature. */
int sec_pem_read_request(const char *path, EVP_PKEY **ret, struct fault *f);
/* Atomic and durable. Follows symbolic links and keeps the owner and mode of an existing file. */
int sec_pem_write_certs(const char *path, STACK_OF(X509) * certs, struct fault *f);
/* Atomic and durable. -EEXIST: a key is never replaced. */
int sec_pem_write_key(const char *path, EVP_PKEY *key, struct fault *f);
