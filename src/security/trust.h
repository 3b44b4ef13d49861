/* Whom a program trusts: the CAs that it has loaded, and the agents whose credentials it accepts. */
#pragma once

#include "common/vec.h"
#include "security/inspect.h"

struct sec_identities {
	VEC(struct sec_identity) list;
};

/*
 * A digest of the loaded CAs' keys, whatever their order, repetitions and renewals. 0: unknown.
 * *ret_count is the number of different keys.
 */
uint32_t sec_tls_ca_digest(struct sec_tls *tls, uint32_t *ret_count);
/* True only if the file's certificate leads to none of the loaded CAs. Dates do not count. */
bool sec_tls_is_foreign(struct sec_tls *tls, const char *path);
/* Appends the certificates in a file of client_cert_dir that may sign agents' credentials. */
int sec_agents_of_file(const char *path, struct sec_identities *agents, struct fault *f);
/* Appends the certificates in the text of a file. Damaged ones are skipped. 0 or -ENOMEM. */
int  sec_identities_of_text(const char *text, size_t len, struct sec_identities *cas);
bool sec_identities_have_key(const struct sec_identities *ids, const char *key_id);
/* Whether the certificate in cert_text leads to a CA of ca_text. Dates do not count. */
bool sec_cas_have_issued(const char *ca_text, const char *cert_text, size_t cert_len);
/*
 * Whether the ca_cert has a CA above the issuer of the certificate in cert_text, and so trusts that
 * issuer's siblings too. ret describes that CA.
 */
bool sec_cas_exceed_issuer(const char *ca_text, const char *cert_text, struct sec_cert_info *ret);

/* ---- a snapshot of what a server trusts ---- */

enum sec_trust_use { SEC_TRUST_CA, SEC_TRUST_OWN, SEC_TRUST_SIGNER };

struct sec_trusted {
	enum sec_trust_use   use;
	char                 file[256]; /* of a signer: its name in client_cert_dir */
	struct sec_cert_info info;
	char ca_key_id[SEC_KEY_ID_SIZE]; /* of the CA that it is or leads to, or "" */
};

struct sec_trust {
	VEC(struct sec_trusted) list; /* the CAs by key, the server's own, the signers by file */
	struct x509_store_st *cas;
};

/* The loaded CAs and certificate. Call sec_trust_fini() also after a failure. */
int sec_trust_init(struct sec_trust *t, struct sec_tls *tls);
/* Adds the certificates of client_cert_dir, past any that fails. It blocks; any thread. */
int  sec_trust_add_signers(struct sec_trust *t, const char *dir, struct fault *f);
void sec_trust_fini(struct sec_trust *t);
