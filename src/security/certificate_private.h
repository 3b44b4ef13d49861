/* Certificate files of one role, checked and parsed. Inside of the security room. */
#pragma once

#include <openssl/ssl.h>
#include <openssl/x509.h>

#include "config/transport.h"
#include "security/check.h"
#include "security/identity.h"
#include "security/security.h"

#define SEC_FILE_MAX_BYTES (1 * MIB)

struct sec_files {
	X509_STORE *ca;            /* trusted certificates */
	STACK_OF(X509) * ca_certs; /* the same, for the list a server sends */
	X509 *leaf;
	STACK_OF(X509) * chain; /* intermediates behind the leaf, may be empty */
	EVP_PKEY *key;
	int64_t   expires; /* Unix time of the first expiry from the leaf to its trust anchor */
};

/* Parses the files now if that was put off. NULL when they cannot be loaded. */
const struct sec_files *sec_tls_files(struct sec_tls *tls);

/* The contents of the three files, before they are parsed. */
struct sec_file_bytes {
	struct sec_bytes {
		char  *data;
		size_t len;
	} ca, cert, key;
};

/* Where the problems of one load go. */
struct sec_report {
	struct fault  *first; /* receives the first error; may be NULL */
	sec_problem_cb cb;    /* receives every problem; may be NULL */
	void          *arg;
	int            error; /* of the first error */
};

/* ---- certificate.c ---- */

void sec_report_add(struct sec_report *report, enum sec_problem kind, const char *key, int err,
		    const struct fault *f);
/*
 * Reads and checks all files of a role; reports SECURITY_* faults. `level` is the OpenSSL security
 * level that the chain must meet. *ret is written only on success.
 */
int  sec_files_load(const struct cfg_transport *t, enum sec_role role, int level,
		    struct sec_files *ret, struct sec_report *report);
/* The same, but files whose contents are in *bytes are not read again. Empties *bytes. */
int  sec_files_parse(const struct cfg_transport *t, enum sec_role role, int level,
		     struct sec_file_bytes *bytes, struct sec_files *ret, struct sec_report *report);
/* Reads the files and checks their modes. False on any problem, which sec_files_load() reports. */
bool sec_file_bytes_read(const struct cfg_transport *t, enum sec_role role,
			 struct sec_file_bytes *ret);
void sec_file_bytes_fini(struct sec_file_bytes *bytes);
void sec_files_fini(struct sec_files *files);
/* The leaf certificate of a file; mode and contents are checked, dates and issuer are not. */
int sec_certificate_load(const char *path, X509 **ret, struct fault *f);
/* The same for all certificates of a file that are no CA's; if it has none, for the first. */
int sec_certificates_load(const char *path, STACK_OF(X509) * *ret, struct fault *f);
/* The last CN of a certificate as UTF-8, or -EINVAL when there is none, or it does not fit or holds
 * a NUL. */
int sec_common_name(X509 *cert, char *buf, size_t size);

/* ---- agent_check.c ---- */

/* Reports a certificate of another role, a ca_cert without a CA, and an expiry that is near. */
void sec_agent_check(const struct cfg_transport *t, const struct sec_files *files,
		     struct sec_report *report);

/* ---- context.c ---- */

/* The private key as of the last load; borrowed. */
EVP_PKEY *sec_tls_key(const struct sec_tls *tls);

/* ---- identity.c ---- */

/* 0 or -ENOMEM. */
int                sec_identity_of_cert(X509 *cert, struct sec_identity *ret);
enum sec_component sec_role_of_cert(X509 *cert);

/* ---- pem.c: `data` has a NUL after it; faults are plain ---- */

/*
 * Appends the certificates of a PEM or DER file. -EINVAL: there is none. -EBADMSG: a block is
 * damaged, and the others were appended. -ENOMEM.
 */
int sec_parse_certs(const char *data, size_t len, STACK_OF(X509) * list, struct fault *f);
/* The first private key of a PEM or DER file. -EINVAL or -ENOMEM. */
int sec_parse_key(const char *data, size_t len, EVP_PKEY **ret, struct fault *f);

/* ---- chain.c ---- */

/* A store in which every certificate of the list is a trust anchor; NULL when out of memory. */
X509_STORE *sec_chain_store_new(STACK_OF(X509) * ca_certs);
/* Makes a context verify its peers by the rules of chain.c. */
void sec_chain_verify_peers(SSL_CTX *ctx);
/* The Unix time at which the first certificate of a chain expires; 0 without a chain. */
int64_t sec_chain_expiry(STACK_OF(X509) * chain);
/*
 * Whether peers will accept files->leaf in this role now. Sets files->expires, and fills an empty
 * files->chain with the issuers from the CA file. -EINVAL with a plain fault, -ENOMEM.
 */
int sec_chain_check_own(struct sec_files *files, const char *ca_path, enum sec_role role,
			int level, struct fault *f);

/* ---- snapshot.c ---- */

/* A new memfd, or a negative errno. */
int  sec_file_bytes_save(const struct sec_file_bytes *bytes);
bool sec_file_bytes_restore(int fd, struct sec_file_bytes *ret);

/* ---- trust.c ---- */

/* Whether the CAs of `a` accept the certificate of `b`. Dates do not count. */
bool sec_files_trust(const struct sec_files *a, const struct sec_files *b);

/* ---- inspect.c ---- */

/* Reports a notice for each certificate of the own chain that expires soon. */
void sec_warn_of_expiry(const struct cfg_transport *t, const struct sec_files *files,
			struct sec_report *report);
/* The same for the clients' certificates in client_cert_dir. */
void sec_warn_of_client_expiry(const struct cfg_transport *t, struct sec_report *report);

/* ---- policy.c ---- */

/* Narrows the versions and ciphers that the OpenSSL configuration gave a new context. */
int  sec_policy_narrow(SSL_CTX *ctx, bool static_rsa, struct fault *f);
/* Whether the host's OpenSSL configuration leaves TLS at the library's defaults. False in doubt. */
bool sec_policy_is_default(void);
/* Reports a notice if OpenSSL ignores that configuration, which it does without a word. */
void sec_policy_warn_if_ignored(struct sec_report *report);
/* Whether the context can negotiate the one cipher that upstream's programs use. */
bool sec_policy_allows_static_rsa(SSL_CTX *ctx);
