/*
 * Finds certificates and keys in the bytes of a file. OpenSSL decodes each block. The blocks are
 * located here because its PEM reader reports no line numbers and misses blocks in files that were
 * indented, concatenated without a newline, or saved as UTF-16.
 */
#include <string.h>

#include <openssl/err.h>
#include <openssl/pkcs12.h>

#include "certificate_private.h"
#include "common/str.h"

#define DASHES "-----"
#define BEGIN  DASHES "BEGIN "
#define END    DASHES "END "
/* Blanks and the bytes of a UTF-8 byte order mark. */
#define PADDING " \t\r\xef\xbb\xbf"

#define WHY_PKCS7(form)                                                                            \
	"it is a PKCS#7 bundle; " MARK_FIX                                                         \
	"convert it: " CMD("openssl pkcs7 -print_certs" form " -in OLD -out NEW")
#define WHY_ENCRYPTED                                                                              \
	"the key is encrypted with a passphrase; " MARK_FIX                                        \
	"decrypt it: " CMD("openssl pkey -in OLD -out NEW")

struct reader {
	const char *next;
	unsigned    next_line;
	/* the current block */
	char        label[48];
	unsigned    line;
	const char *body;
	size_t      body_len; /* 0 when the END line is missing */
};

/* PEM is ASCII, so UTF-16 becomes readable by dropping its NUL bytes and its byte order mark. */
static struct reader
reader_start(char *data, size_t len)
{
	size_t n = 0;

	for (size_t i = 0; i < len; i++)
		if (data[i] != '\0' && (unsigned char)data[i] < 0xfe)
			data[n++] = data[i];
	data[n] = '\0';
	return (struct reader){.next = data, .next_line = 1};
}

static void
advance(struct reader *r, const char *to)
{
	for (; r->next < to; r->next++)
		r->next_line += *r->next == '\n';
}

/* Reads `LABEL-----` and returns the text after it. */
static const char *
after_label(const char *label)
{
	const char *end = label + strcspn(label, "-\r\n");

	return str_starts(end, DASHES) ? end + strlen(DASHES) : end;
}

/* A block starts a line or follows another block, so one that is commented out does not count. */
static bool
next_block(struct reader *r)
{
	const char *label, *end;

	for (;;) {
		advance(r, r->next + strspn(r->next, PADDING "\n"));
		if (*r->next == '\0')
			return false;
		if (str_starts(r->next, BEGIN))
			break;
		advance(r, r->next + strcspn(r->next, "\r\n"));
	}
	label = r->next + strlen(BEGIN);
	(void)snprintf(r->label, sizeof(r->label), "%.*s", (int)strcspn(label, "-\r\n"), label);
	r->line     = r->next_line;
	r->body     = after_label(label);
	end         = strstr(r->body, DASHES);
	r->body_len = end != NULL && str_starts(end, END) ? (size_t)(end - r->body) : 0;
	advance(r, r->body_len > 0 ? after_label(r->body + r->body_len + strlen(END)) : r->body);
	return true;
}

/* The DER bytes of the current block in a buffer of body_len bytes, or NULL. */
static unsigned char *
decode_block(const struct reader *r, long *ret_len)
{
	EVP_ENCODE_CTX *ctx = EVP_ENCODE_CTX_new();
	unsigned char  *der = r->body_len > 0 ? OPENSSL_malloc(r->body_len) : NULL;
	int             n = 0, tail = 0;
	bool            ok = ctx != NULL && der != NULL;

	if (ok) {
		EVP_DecodeInit(ctx);
		ok = EVP_DecodeUpdate(ctx, der, &n, (const void *)r->body, (int)r->body_len) >= 0 &&
		     EVP_DecodeFinal(ctx, der + n, &tail) == 1;
	}
	EVP_ENCODE_CTX_free(ctx);
	if (!ok) {
		OPENSSL_clear_free(der, r->body_len);
		return NULL;
	}
	*ret_len = (long)n + tail;
	return der;
}

static int
damaged(const struct reader *r, int err, struct fault *f)
{
	return fault_plain(f, err, "the %s block at line %u is %s", r->label, r->line,
			   r->body_len == 0 ? "truncated: it has no END line" : "damaged");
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
	if (!may_be_der(data))
		return 0;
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
	if (str_eq(r->label, "PKCS7"))
		return fault_plain(f, -EINVAL, WHY_PKCS7(""));
	if (r->line == 0)
		return fault_plain(f, -EINVAL, "it holds no %s in PEM or DER format", what);
	return fault_plain(f, -EINVAL, "it holds no %s; the block at line %u is of type %s", what,
			   r->line, r->label);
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
add_pem_certs(char *data, size_t len, STACK_OF(X509) * list, struct fault *f)
{
	struct reader reader = reader_start(data, len);
	int           result = 0;

	while (next_block(&reader)) {
		const unsigned char *p;
		unsigned char       *der;
		long                 n = 0;
		int                  r;

		if (!str_eq(reader.label, "CERTIFICATE") &&
		    !str_eq(reader.label, "X509 CERTIFICATE"))
			continue;
		der = decode_block(&reader, &n);
		p   = der;
		r   = add_cert(&p, n, list);
		/* Windows certificate services give PKCS#7 chains this label. */
		if (r == -EBADMSG && result == 0)
			result = der != NULL && is_der_of(ASN1_ITEM_rptr(PKCS7), der, (size_t)n)
				     ? fault_plain(f, r, WHY_PKCS7(""))
				     : damaged(&reader, r, f);
		OPENSSL_free(der);
		if (r == -ENOMEM)
			return fault_plain(f, r, "out of memory");
	}
	if (sk_X509_num(list) > 0)
		return result;
	return result < 0 ? -EINVAL : not_found(&reader, "certificate", f);
}

int
sec_parse_certs(char *data, size_t len, STACK_OF(X509) * list, struct fault *f)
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
		return add_pem_certs(data, len, list, f);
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

	if (der == NULL)
		return false;
	key = d2i_PrivateKey(likely_key_type(der, len), NULL, &p, len);
	p   = der;
	if (key == NULL)
		key = d2i_AutoPrivateKey(NULL, &p, len);
	if (key != NULL)
		*ret = key;
	return key != NULL;
}

int
sec_parse_key(char *data, size_t len, EVP_PKEY **ret, struct fault *f)
{
	struct reader reader;
	int           r = refuse_other_formats(data, len, f);

	if (r < 0 || (may_be_der(data) && decode_key(data, (long)len, ret)))
		return r;
	reader = reader_start(data, len);
	while (next_block(&reader)) {
		unsigned char *der;
		long           n = 0;

		if (!str_ends(reader.label, "PRIVATE KEY") || str_starts(reader.label, "OPENSSH"))
			continue;
		if (str_starts(reader.label, "ENCRYPTED") ||
		    memmem(reader.body, reader.body_len, "DEK-Info:", strlen("DEK-Info:")) != NULL)
			return fault_plain(f, -EINVAL, WHY_ENCRYPTED);
		der = decode_block(&reader, &n);
		r   = decode_key(der, n, ret) ? 0 : damaged(&reader, -EINVAL, f);
		OPENSSL_clear_free(der, reader.body_len);
		return r;
	}
	return not_found(&reader, "TLS private key", f);
}
