/* Reads role, name, serial number and key identifier from a certificate. */
#include "security/identity.h"

#include <ctype.h>
#include <string.h>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "authority_private.h"
#include "certificate_private.h"
#include "common/fs.h"
#include "common/marks.h"
#include "common/names.h"
#include "common/str.h"
#include "common/user_file.h"

#define SERIAL_BYTES ((SEC_SERIAL_SIZE - 1) / 2)
#define KEY_ID_BYTES ((SEC_KEY_ID_SIZE - 1) / 2)

#define SERIAL_PREFIX     "serial="
#define SERIAL_DIGITS_MIN 16

/* The index of the subject's last entry of a type before `end`, or -1. */
static int
last_entry(const X509_NAME *subject, int nid, int end)
{
	int last = -1;

	for (int i = X509_NAME_get_index_by_NID(subject, nid, -1); i >= 0 && i < end;
	     i     = X509_NAME_get_index_by_NID(subject, nid, i))
                last = i;
	return last;
}

/* A long text is cut between two characters. Control characters become '?'. */
static bool
copy_entry(const X509_NAME *subject, int index, char name[SEC_NAME_SIZE])
{
	const X509_NAME_ENTRY *entry = X509_NAME_get_entry(subject, index);
	unsigned char         *text  = NULL;
	int len = entry != NULL ? ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(entry)) : 0;
	int n   = MIN(MAX(len, 0), SEC_NAME_SIZE - 1);

	while (n > 0 && n < len && (text[n] & 0xC0) == 0x80)
		n--;
	for (int i = 0; i < n; i++)
		name[i] = (char)(text[i] < ' ' ? '?' : text[i]);
	name[n] = '\0';
	OPENSSL_free(text);
	return n > 0;
}

static void
copy_name(const X509_NAME *subject, char name[SEC_NAME_SIZE])
{
	static const int others[] = {NID_userId, NID_pkcs9_emailAddress,
				     NID_organizationalUnitName};
	int              end      = X509_NAME_entry_count(subject);
	int              role     = last_entry(subject, NID_commonName, end);

	if (copy_entry(subject, last_entry(subject, NID_commonName, role), name))
		return;
	for (size_t i = 0; i < ARRAY_SIZE(others); i++)
		if (copy_entry(subject, last_entry(subject, others[i], end), name))
			return;
	(void)copy_entry(subject, role, name); /* else the name is empty */
}

static void
format_hex(const unsigned char *data, size_t len, char *text)
{
	static const char digits[] = "0123456789ABCDEF";

	for (size_t i = 0; i < len; i++) {
		*text++ = digits[data[i] >> 4];
		*text++ = digits[data[i] & 0xF];
	}
	*text = '\0';
}

static void
copy_serial(const ASN1_INTEGER *number, char serial[SEC_SERIAL_SIZE])
{
	size_t len = (size_t)ASN1_STRING_length(number);
	size_t n   = MIN(len, (size_t)SERIAL_BYTES);
	char   digits[SEC_SERIAL_SIZE];

	format_hex(ASN1_STRING_get0_data(number) + len - n, n, digits);
	(void)sec_serial_parse(n > 0 ? digits : "0", serial); /* these are digits */
}

bool
sec_pool_prefix_is_valid(const char *prefix)
{
	return prefix != NULL && strlen(prefix) <= SEC_PREFIX_MAX && label_is_valid(prefix);
}

/* Writes the prefix only for the role POOLS. */
static enum sec_component
read_role(X509 *cert, char prefix[SEC_PREFIX_MAX + 1])
{
	char               cn[SEC_NAME_SIZE];
	const char        *rest = cn + strlen(SEC_POOLS_CN);
	enum sec_component role;

	if (sec_common_name(cert, cn, sizeof(cn)) < 0)
		return SEC_COMPONENT_UNDEFINED;
	if (str_starts(cn, SEC_POOLS_CN) && sec_pool_prefix_is_valid(rest)) {
		memcpy(prefix, rest, strlen(rest) + 1);
		return SEC_COMPONENT_POOLS;
	}
	/* "client" is for headers only, and "pools" alone lacks the limit. */
	role = sec_component_parse(cn);
	return role == SEC_COMPONENT_CLIENT || role == SEC_COMPONENT_POOLS ? SEC_COMPONENT_UNDEFINED
									   : role;
}

int
sec_identity_of_cert(X509 *cert, struct sec_identity *ret)
{
	unsigned char digest[EVP_MAX_MD_SIZE];

	if (X509_pubkey_digest(cert, EVP_sha256(), digest, NULL) != 1)
		return -ENOMEM;
	*ret      = (struct sec_identity){0};
	ret->role = read_role(cert, ret->pool_prefix);
	format_hex(digest, KEY_ID_BYTES, ret->key_id);
	copy_name(X509_get_subject_name(cert), ret->name);
	copy_serial(X509_get0_serialNumber(cert), ret->serial);
	return 0;
}

enum sec_component
sec_role_of_cert(X509 *cert)
{
	char prefix[SEC_PREFIX_MAX + 1];

	return read_role(cert, prefix);
}

int
sec_identity_of_file(const char *path, struct sec_identity *ret, struct fault *f)
{
	STACK_OF(X509) *certs = NULL;
	X509 *leaf            = NULL;
	int   n_leaves        = 0;
	int   r               = sec_pem_read_certs(path, &certs, NULL, f);

	if (r < 0)
		return r;
	for (int i = 0; i < sk_X509_num(certs); i++) {
		if (X509_check_ca(sk_X509_value(certs, i)) != 0)
			continue;
		leaf = sk_X509_value(certs, i);
		n_leaves++;
	}
	if (n_leaves == 0)
		r = fault_plain(f, -EINVAL,
				"%s is the certificate of a CA, which only ca_cert can distrust",
				path);
	else if (n_leaves > 1)
		r = fault_plain(f, -EINVAL,
				"%s holds %d certificates; " MARK_FIX "name a file with only one",
				path, n_leaves);
	else if (sec_identity_of_cert(leaf, ret) < 0)
		r = fault_plain(f, -ENOMEM, "out of memory");
	sk_X509_pop_free(certs, X509_free);
	ERR_clear_error();
	return r;
}

/* Names such as "face" and "db01" consist of hexadecimal digits too. */
static bool
may_be_a_name(const char *text)
{
	return isalpha((unsigned char)text[0]) && strchr(text, ':') == NULL &&
	       strlen(text) < SERIAL_DIGITS_MIN;
}

int
sec_identity_of_argument(const char *text, struct sec_identity *ret, struct fault *f)
{
	struct sec_identity id   = {.role = SEC_COMPONENT_UNDEFINED};
	size_t              skip = str_starts(text, SERIAL_PREFIX) ? strlen(SERIAL_PREFIX) : 0;

	if (user_file_is_stdin(text) || fs_exists(text))
		return sec_identity_of_file(text, ret, f);
	if (sec_serial_parse(text + skip, id.serial) < 0)
		return fault_plain(f, -EINVAL,
				   "\"%.200s\" is neither a file nor a serial number of up to 40 "
				   "hexadecimal digits",
				   text);
	if (skip == 0 && may_be_a_name(text))
		return fault_plain(f, -EINVAL,
				   "\"%s\" is no file; " MARK_FIX
				   "name the certificate's file, or write " SERIAL_PREFIX
				   "%s if this is a serial number",
				   text, text);
	*ret = id;
	return 0;
}

int
sec_tls_identity(struct sec_tls *tls, struct sec_identity *ret)
{
	const struct sec_files *files = tls != NULL ? sec_tls_files(tls) : NULL;

	return files != NULL ? sec_identity_of_cert(files->leaf, ret) : -ENOENT;
}

int
sec_serial_parse(const char *text, char ret[SEC_SERIAL_SIZE])
{
	char   digits[SEC_SERIAL_SIZE];
	size_t n     = 0;
	bool   found = false;

	if (str_starts(text, "0x") || str_starts(text, "0X"))
		text += 2;
	for (const char *p = text; *p != '\0'; p++) {
		if (*p == ':' && found)
			continue;
		if (!isxdigit((unsigned char)*p) || n == SEC_SERIAL_SIZE - 1)
			return -EINVAL;
		found = true;
		if (n > 0 || *p != '0')
			digits[n++] = (char)toupper((unsigned char)*p);
	}
	if (!found)
		return -EINVAL;
	if (n == 0)
		digits[n++] = '0';
	ret[0] = '0';
	memcpy(ret + n % 2, digits, n);
	ret[n + n % 2] = '\0';
	return 0;
}
