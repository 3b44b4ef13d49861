/* Decodes the certificates and keys of a file with OpenSSL, and explains why a file has none. */
#include <string.h>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>

#include "certificate_private.h"
#include "common/encoding.h"
#include "common/str.h"

#define DASHES "-----"

#define WHY_PKCS7(form)                                                                            \
	"it is a PKCS#7 bundle; " MARK_FIX                                                         \
	"convert it: " CMD("openssl pkcs7 -print_certs" form " -in OLD -out NEW")
#define WHY_ENCRYPTED                                                                              \
	"the key is encrypted with a passphrase; " MARK_FIX                                        \
	"decrypt it: " CMD("openssl pkey -in OLD -out NEW")

struct reader {
	BIO *text;
	char last_label[48];
	/* the current block */
	unsigned       number;
	char          *label; /* NULL: it cannot be read */
	unsigned char *der;
	long           der_len;
	bool           is_truncated;
};

static void
drop_block(struct reader *r)
{
	OPENSSL_free(TAKE_PTR(r->label));
	OPENSSL_clear_free(TAKE_PTR(r->der), (size_t)r->der_len);
}

static void
reader_fini(struct reader *r)
{
	drop_block(r);
	BIO_free(r->text);
}

/*
 * OpenSSL silently skips a block that is indented or follows another on its line, and takes the block
 * after a truncated one for its rest. So a line ends with its marker, and an END precedes each BEGIN.
 */
static int
reader_init(struct reader *r, const char *data, struct fault *f)
{
	bool ok = (r->text = BIO_new(BIO_s_mem())) != NULL;

	for (const char *end = data + strlen(data), *stop = data; ok && data < end;) {
		const char *closing = NULL;
		int         n;

		data += encoding_mark_size(data, (size_t)(end - data));
		data += strspn(data, " \t\r\n");
		stop = stop > data ? stop : data + strcspn(data, "\r\n");
		if (str_starts(data, DASHES))
			closing =
			    memmem(data + 1, (size_t)(stop - data - 1), DASHES, strlen(DASHES));
		n = (int)((closing != NULL ? closing + strlen(DASHES) : stop) - data);
		if (str_starts(data, DASHES "BEGIN "))
			ok = BIO_puts(r->text, DASHES "END " DASHES "\n") > 0;
		if (ok && n > 0 && memchr(data, ':', (size_t)n) == NULL) /* no headers */
			ok = BIO_write(r->text, data, n) == n && BIO_puts(r->text, "\n") > 0;
		data += n;
	}
	return ok ? 0 : fault_plain(f, -ENOMEM, "out of memory");
}

static bool
next_block(struct reader *r)
{
	size_t left   = BIO_ctrl_pending(r->text);
	char  *header = NULL;
	int    reason;

	drop_block(r);
	ERR_clear_error();
	(void)PEM_read_bio(r->text, &r->label, &header, &r->der, &r->der_len); /* sets the label */
	OPENSSL_free(header);
	if (r->label != NULL)
		(void)snprintf(r->last_label, sizeof(r->last_label), "%s", r->label);
	reason          = ERR_GET_REASON(ERR_peek_last_error());
	r->is_truncated = reason == PEM_R_BAD_END_LINE;
	r->number++;
	return reason != PEM_R_NO_START_LINE && BIO_ctrl_pending(r->text) < left;
}

static int
damaged(const struct reader *r, int err, struct fault *f)
{
	return fault_plain(f, err, "PEM block %u is %s", r->number,
			   r->is_truncated ? "truncated: it has no END line" : "damaged");
}

static bool
is_der_of(const ASN1_ITEM *type, const void *data, size_t len)
{
	const unsigned char *p     = data;
	ASN1_VALUE          *value = ASN1_item_d2i(NULL, &p, (long)len, type);
	bool                 found = value != NULL;

	ASN1_item_free(value, type);
	return found;
}

static bool
may_be_der(const char *data)
{
	return data[0] == (V_ASN1_CONSTRUCTED | V_ASN1_SEQUENCE);
}

/* Names the formats that sites have and that need a conversion or a password first. */
static int
refuse_other_formats(const char *data, size_t len, struct fault *f)
{
	if (len == 0)
		return fault_plain(f, -EINVAL, "it is empty");
	if (str_starts(data, "$ANSIBLE_VAULT"))
		return fault_plain(f, -EINVAL,
				   "it is encrypted; " MARK_FIX
				   "decrypt it: " CMD("ansible-vault decrypt FILE"));
	if (!may_be_der(data)) /* some programs write the NUL at the end of their text */
		return encoding_refuse_wide(data, len - (data[len - 1] == '\0'), f);
	if (is_der_of(ASN1_ITEM_rptr(PKCS12), data, len))
		return fault_plain(f, -EINVAL,
				   "it is a PKCS#12 archive; " MARK_FIX
				   "unpack it: " CMD("openssl pkcs12 -noenc -in OLD -out NEW"));
	if (is_der_of(ASN1_ITEM_rptr(PKCS7), data, len))
		return fault_plain(f, -EINVAL, WHY_PKCS7(" -inform DER"));
	if (is_der_of(ASN1_ITEM_rptr(X509_SIG), data, len))
		return fault_plain(f, -EINVAL, WHY_ENCRYPTED);
	return 0;
}

static int
not_found(const struct reader *r, const char *what, struct fault *f)
{
	if (str_eq(r->last_label, "PKCS7"))
		return fault_plain(f, -EINVAL, WHY_PKCS7(""));
	if (str_empty(r->last_label))
		return fault_plain(f, -EINVAL, "it holds no %s in PEM or DER format", what);
	return fault_plain(f, -EINVAL, "it holds no %s, but a block of type %s", what,
			   r->last_label);
}

/* 0, -EBADMSG or -ENOMEM. */
static int
add_cert(const unsigned char **der, long len, STACK_OF(X509) * list)
{
	X509 *cert = *der != NULL ? d2i_X509(NULL, der, len) : NULL;

	if (cert == NULL)
		return -EBADMSG;
	if (sk_X509_push(list, cert) > 0)
		return 0;
	X509_free(cert);
	return -ENOMEM;
}

static int
add_pem_certs(const char *data, STACK_OF(X509) * list, struct fault *f)
{
	_cleanup_(reader_fini) struct reader reader = {0};
	int                                  result = reader_init(&reader, data, f);

	if (result < 0)
		return result;
	while (next_block(&reader)) {
		const unsigned char *der = reader.der;
		int                  r;

		if (reader.label != NULL && !str_eq(reader.label, PEM_STRING_X509) &&
		    !str_eq(reader.label, PEM_STRING_X509_OLD))
			continue;
		r = add_cert(&der, reader.der_len, list);
		/* Windows certificate services give PKCS#7 chains this label. */
		if (r == -EBADMSG && result == 0)
			result = reader.der != NULL && is_der_of(ASN1_ITEM_rptr(PKCS7), reader.der,
								 (size_t)reader.der_len)
				     ? fault_plain(f, r, WHY_PKCS7(""))
				     : damaged(&reader, r, f);
		if (r == -ENOMEM)
			return fault_plain(f, r, "out of memory");
	}
	if (sk_X509_num(list) > 0)
		return result;
	return result < 0 ? -EINVAL : not_found(&reader, "certificate", f);
}

int
sec_parse_certs(const char *data, size_t len, STACK_OF(X509) * list, struct fault *f)
{
	const unsigned char *p = (const void *)data, *end = p + len;
	int                  r = refuse_other_formats(data, len, f);

	if (r < 0)
		return r;
	while (r == 0 && p < end && may_be_der((const char *)p))
		r = add_cert(&p, end - p, list);
	if (r == -ENOMEM)
		return fault_plain(f, r, "out of memory");
	if (sk_X509_num(list) == 0)
		return add_pem_certs(data, list, f);
	return r < 0 ? fault_plain(f, r, "certificate %d is damaged", sk_X509_num(list) + 1) : 0;
}

/* Without a type, OpenSSL sets up the decoders of all types, which takes three times as long. */
static int
likely_key_type(const unsigned char *der, long len)
{
	PKCS8_PRIV_KEY_INFO *info = d2i_PKCS8_PRIV_KEY_INFO(NULL, &der, len);
	const ASN1_OBJECT   *algorithm;
	int                  type = EVP_PKEY_RSA;

	if (info != NULL && PKCS8_pkey_get0(&algorithm, NULL, NULL, NULL, info) == 1)
		type = OBJ_obj2nid(algorithm);
	PKCS8_PRIV_KEY_INFO_free(info);
	return type;
}

static bool
decode_key(const void *der, long len, EVP_PKEY **ret)
{
	const unsigned char *p = der;
	EVP_PKEY            *key;

	key = d2i_PrivateKey(likely_key_type(der, len), NULL, &p, len);
	p   = der;
	if (key == NULL)
		key = d2i_AutoPrivateKey(NULL, &p, len);
	if (key != NULL)
		*ret = key;
	return key != NULL;
}

int
sec_parse_key(const char *data, size_t len, EVP_PKEY **ret, struct fault *f)
{
	_cleanup_(reader_fini) struct reader reader = {0};
	int                                  r      = refuse_other_formats(data, len, f);

	if (r < 0 || (may_be_der(data) && decode_key(data, (long)len, ret)))
		return r;
	if (reader_init(&reader, data, f) < 0)
		return -ENOMEM;
	while (next_block(&reader)) {
		if (reader.label == NULL)
			r = r ?: damaged(&reader, -EINVAL, f);
		else if (!str_ends(reader.label, "PRIVATE KEY") ||
			 str_starts(reader.label, "OPENSSH"))
			continue;
		else if (decode_key(reader.der, reader.der_len, ret))
			return 0;
		else /* the word is in the label, or in a header */
			return strstr(data, "ENCRYPTED") != NULL
				   ? fault_plain(f, -EINVAL, WHY_ENCRYPTED)
				   : damaged(&reader, -EINVAL, f);
	}
	return r ?: not_found(&reader, "TLS private key", f);
}
