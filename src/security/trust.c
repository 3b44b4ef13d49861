/* Describes the loaded CAs and the agents' certificates. */
#include "security/trust.h"

#include <dirent.h>
#include <stdio.h>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "authority_private.h"
#include "certificate_private.h"
#include "common/crc.h"
#include "common/fs.h"
#include "common/sorted.h"
#include "common/str.h"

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
	qsort(sums, (size_t)n, sizeof(*sums), u32_order);
	for (int i = 0; i < n; i++) {
		if (i > 0 && sums[i] == sums[i - 1])
			continue;
		digest += sums[i];
		count++;
	}
	*ret_count = count;
	return digest ?: 1;
}

/* The CA that the certificate leads to, which `cas` owns; NULL: none. Dates do not count. */
static X509 *
find_anchor(X509_STORE *cas, X509 *cert, STACK_OF(X509) * intermediates)
{
	X509_STORE_CTX *ctx    = X509_STORE_CTX_new();
	X509           *anchor = NULL;

	if (ctx != NULL && X509_STORE_CTX_init(ctx, cas, cert, intermediates) == 1) {
		X509_STORE_CTX_set_flags(ctx, X509_V_FLAG_NO_CHECK_TIME);
		if (X509_verify_cert(ctx) == 1)
			anchor = sk_X509_value(X509_STORE_CTX_get0_chain(ctx),
					       X509_STORE_CTX_get_num_untrusted(ctx));
	}
	X509_STORE_CTX_free(ctx);
	return anchor;
}

bool
sec_files_trust(const struct sec_files *a, const struct sec_files *b)
{
	bool trusted = find_anchor(a->ca, b->leaf, b->chain) != NULL;

	ERR_clear_error();
	return trusted;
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
				    find_anchor(files->ca, sk_X509_value(certs, i), certs) == NULL;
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
		if (r == 0 && (any_role ? !sec_component_is_limited(id.role)
					: id.role == SEC_COMPONENT_AGENT))
			r = vec_push(&agents->list, id);
	}
	sk_X509_pop_free(certs, X509_free);
	return r;
}

/* ---- the text of a ca_cert ---- */

/* NULL without memory. */
static STACK_OF(X509) * parse_text(const char *text, size_t len)
{
	_cleanup_(freep) char *copy = calloc(1, len + 1);
	STACK_OF(X509) *certs       = copy != NULL ? sk_X509_new_null() : NULL;
	struct fault f              = FAULT_INIT;

	if (certs != NULL && sec_parse_certs(memcpy(copy, text, len), len, certs, &f) == -ENOMEM)
		sk_X509_pop_free(TAKE_PTR(certs), X509_free);
	ERR_clear_error();
	return certs;
}

int
sec_identities_of_text(const char *text, size_t len, struct sec_identities *cas)
{
	STACK_OF(X509) *certs = parse_text(text, len);
	int r                 = certs != NULL ? 0 : -ENOMEM;

	for (int i = 0; r == 0 && i < sk_X509_num(certs); i++) {
		struct sec_identity id;

		r = sec_identity_of_cert(sk_X509_value(certs, i), &id) ?: vec_push(&cas->list, id);
	}
	sk_X509_pop_free(certs, X509_free);
	return r;
}

bool
sec_identities_have_key(const struct sec_identities *ids, const char *key_id)
{
	vec_foreach (&ids->list, id)
		if (str_eq(id->key_id, key_id))
			return true;
	return false;
}

bool
sec_cas_have_issued(const char *ca_text, const char *cert_text, size_t cert_len)
{
	STACK_OF(X509) *cas   = parse_text(ca_text, strlen(ca_text));
	STACK_OF(X509) *chain = parse_text(cert_text, cert_len);
	X509_STORE *store     = sec_chain_store_new(cas);
	bool        issued    = false;

	for (int i = 0; store != NULL && i < sk_X509_num(chain); i++)
		if (X509_check_ca(sk_X509_value(chain, i)) == 0)
			issued |= find_anchor(store, sk_X509_value(chain, i), chain) != NULL;
	X509_STORE_free(store);
	sk_X509_pop_free(cas, X509_free);
	sk_X509_pop_free(chain, X509_free);
	ERR_clear_error();
	return issued;
}

static bool
has_issued_a_ca(X509 *issuer, STACK_OF(X509) * certs)
{
	for (int i = 0; i < sk_X509_num(certs); i++) {
		X509 *cert = sk_X509_value(certs, i);

		if (X509_check_ca(cert) != 0 && X509_self_signed(cert, 0) != 1 &&
		    X509_check_issued(issuer, cert) == X509_V_OK)
			return true;
	}
	return false;
}

bool
sec_cas_exceed_issuer(const char *ca_text, const char *cert_text, struct sec_cert_info *ret)
{
	STACK_OF(X509) *cas   = parse_text(ca_text, strlen(ca_text));
	STACK_OF(X509) *chain = parse_text(cert_text, strlen(cert_text));
	bool found            = false;

	for (int i = 0; !found && i < sk_X509_num(cas); i++) {
		X509 *ca = sk_X509_value(cas, i);

		found = has_issued_a_ca(ca, chain) || has_issued_a_ca(ca, cas);
		if (found)
			sec_inspect_cert(ca, ret);
	}
	sk_X509_pop_free(cas, X509_free);
	sk_X509_pop_free(chain, X509_free);
	ERR_clear_error();
	return found;
}

/* ---- a snapshot ---- */

/* anchor may be NULL. */
static int
add_trusted(struct sec_trust *t, enum sec_trust_use use, const char *file, X509 *cert, X509 *anchor)
{
	struct sec_trusted  row = {.use = use};
	struct sec_identity ca  = {0};

	if (anchor != NULL && sec_identity_of_cert(anchor, &ca) < 0)
		return -ENOMEM;
	sec_inspect_cert(cert, &row.info);
	memcpy(row.ca_key_id, ca.key_id, sizeof(row.ca_key_id));
	(void)snprintf(row.file, sizeof(row.file), "%s", file);
	return vec_push(&t->list, row);
}

static int
compare_cas(const void *left, const void *right)
{
	const struct sec_trusted *a = left;
	const struct sec_trusted *b = right;

	return strcmp(a->ca_key_id, b->ca_key_id) ?: strcmp(a->info.serial, b->info.serial);
}

int
sec_trust_init(struct sec_trust *t, struct sec_tls *tls)
{
	const struct sec_files *files = sec_tls_files(tls);
	int                     r     = 0;

	*t = (struct sec_trust){0};
	if (files == NULL || X509_STORE_up_ref(files->ca) != 1)
		return -ENOMEM;
	t->cas = files->ca;
	for (int i = 0; r == 0 && i < sk_X509_num(files->ca_certs); i++) {
		X509 *ca = sk_X509_value(files->ca_certs, i);

		r = add_trusted(t, SEC_TRUST_CA, "", ca, ca);
	}
	if (t->list.n > 0)
		qsort(t->list.v, t->list.n, sizeof(*t->list.v), compare_cas);
	r = r
		?: add_trusted(t, SEC_TRUST_OWN, "", files->leaf,
			       find_anchor(t->cas, files->leaf, files->chain));
	ERR_clear_error();
	return r;
}

static int
add_signers_of_file(struct sec_trust *t, const char *dir, const char *name, struct fault *f)
{
	_cleanup_(freep) char *path = fs_join(dir, name);
	STACK_OF(X509) *signers = NULL, *all = NULL;
	int r = path != NULL ? sec_certificates_load(path, &signers, f) : -ENOMEM;

	r = r ?: sec_pem_read_certs(path, &all, NULL, f);
	for (int i = 0; r == 0 && i < sk_X509_num(signers); i++) {
		X509 *cert = sk_X509_value(signers, i);

		if (!sec_component_is_limited(sec_role_of_cert(cert)))
			r = add_trusted(t, SEC_TRUST_SIGNER, name, cert,
					find_anchor(t->cas, cert, all));
	}
	sk_X509_pop_free(signers, X509_free);
	sk_X509_pop_free(all, X509_free);
	ERR_clear_error();
	return r;
}

static int
is_certificate(const struct dirent *entry)
{
	return str_ends(entry->d_name, ".crt");
}

int
sec_trust_add_signers(struct sec_trust *t, const char *dir, struct fault *f)
{
	_cleanup_(freep) struct dirent **entries = NULL;
	int                              n = scandir(dir, &entries, is_certificate, alphasort);
	int                              r = 0;

	if (n < 0)
		return fault_plain(f, -errno, "client_cert_dir %s cannot be read: %s", dir,
				   strerror(errno));
	for (int i = 0; i < n; i++) {
		r = add_signers_of_file(t, dir, entries[i]->d_name, f) ?: r;
		free(entries[i]);
	}
	return r;
}

void
sec_trust_fini(struct sec_trust *t)
{
	vec_fini(&t->list);
	X509_STORE_free(TAKE_PTR(t->cas));
}
