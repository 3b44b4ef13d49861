/* Who a certificate stands for. The texts may hold any UTF-8 that the CA has signed. */
#pragma once

#include "security/security.h"

#define SEC_NAME_SIZE   65
#define SEC_SERIAL_SIZE 41
#define SEC_KEY_ID_SIZE 33

/*
 * The role POOLS has its prefix in the CN, as in "pools:job-". A program that cannot enforce the
 * limit then knows no role of that name, whereas it would ignore another field or an extension.
 */
#define SEC_POOLS_CN   "pools:"
#define SEC_PREFIX_MAX 58 /* a CN has at most 64 characters */

struct sec_identity {
	enum sec_component role;
	/* The CN before the last one, else the UID, the e-mail address, the last OU or the role. */
	char name[SEC_NAME_SIZE];
	/* Upper-case hexadecimal digits of whole bytes, as OpenSSL prints them; the last 20 bytes. */
	char serial[SEC_SERIAL_SIZE];
	/* The start of the SHA-256 digest of the public key. A renewal keeps it. */
	char key_id[SEC_KEY_ID_SIZE];
	/* Of the labels of the pools that it may change. Empty unless the role is POOLS. */
	char pool_prefix[SEC_PREFIX_MAX + 1];
};

/* Whether a certificate can carry it, and some label begins with it. */
bool sec_pool_prefix_is_valid(const char *prefix);

/* Of the one certificate in a file that is no CA's. Nothing is verified. The fault is plain. */
int sec_identity_of_file(const char *path, struct sec_identity *ret, struct fault *f);
/* The same if `text` names a file. Otherwise it is a serial number, and all else stays empty.
 * A short one that begins with a letter needs the prefix "serial=". */
int sec_identity_of_argument(const char *text, struct sec_identity *ret, struct fault *f);
/* Of the program's own certificate as of the last load. -ENOENT: NULL, or files cannot be loaded. */
int sec_tls_identity(struct sec_tls *tls, struct sec_identity *ret);
/* Reads hexadecimal digits, with optional colons or a leading 0x. 0 or -EINVAL. */
int sec_serial_parse(const char *text, char ret[SEC_SERIAL_SIZE]);
