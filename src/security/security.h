/*
 * Certificates, TLS contexts, components and versions (wire-grpc.md §2 and §3).
 */
#pragma once

#include "common/fault.h"
#include "common/util.h"

/* The role a certificate's CN or a request header names. */
enum sec_component {
	SEC_COMPONENT_UNDEFINED,
	SEC_COMPONENT_SERVER,
	SEC_COMPONENT_ADMIN,
	SEC_COMPONENT_AGENT,
	SEC_COMPONENT_CLIENT, /* in headers only */
	SEC_COMPONENT_VIEWER, /* an administrator who may only read; unknown to DAOS 2.8 */
	SEC_COMPONENT_POOLS,  /* a viewer who may also change the pools of a label prefix */
	_SEC_COMPONENT_MAX
};

const char *sec_component_name(enum sec_component c);
/* Exact lower-case match; anything else is UNDEFINED. */
enum sec_component sec_component_parse(const char *name);
/* Whether it is one of the roles that dmg works with. */
bool sec_component_is_for_dmg(enum sec_component c);
/* Whether it may do less than an administrator. Such a key never signs a user's credentials. */
bool sec_component_is_limited(enum sec_component c);

/* ---- versions ---- */
struct sec_version {
	int major, minor, patch;
};
/* "2.8.0", an optional leading v allowed; exactly three integers. 0 or -EINVAL. */
int sec_version_parse(const char *text, struct sec_version *ret);
/* Interoperability rules (wire-grpc.md §3); raises SERVER_INCOMPATIBLE_COMPONENTS. */
int sec_version_check(enum sec_component self, const struct sec_version *self_version,
		      enum sec_component peer, const struct sec_version *peer_version,
		      struct fault *f);

/* ---- certificates and TLS ---- */
struct cfg_transport;
struct sec_tls; /* one side's credentials with its SSL_CTX for connecting and, for a server, for
		   accepting */

enum sec_role {
	SEC_ROLE_SERVER, /* key mode at most 0400; accepts and connects */
	SEC_ROLE_ADMIN,  /* key mode at most 0440; connects */
	SEC_ROLE_AGENT,
};

/*
 * Loads CA, certificate and key, checks files, modes, expiry, and that key and certificate match;
 * every problem names the file. Raises SECURITY_MISSING_CERT_FILE, SECURITY_UNREADABLE_CERT_FILE,
 * SECURITY_INVALID_CERT. With allow_insecure set *ret becomes NULL and 0 is returned: NULL stands
 * for plaintext everywhere.
 */
int sec_tls_load(const struct cfg_transport *t, enum sec_role role, struct sec_tls **ret,
		 struct fault *f);
/*
 * The same for a short-lived client without threads, which keeps its TLS sessions in a private file
 * in `dir` (NULL: nowhere). Files that passed all checks minutes ago are parsed only for a full
 * handshake. The result must outlive its connections.
 */
int sec_tls_load_cached(const struct cfg_transport *t, enum sec_role role, const char *dir,
			struct sec_tls **ret, struct fault *f);
/* Writes that file if there is anything new. These three do nothing without a file, or for NULL. */
void sec_tls_save(struct sec_tls *tls);
/* Keeps a text with the sessions, for as long as a session. `name` must contain a space. */
void sec_tls_remember(struct sec_tls *tls, const char *name, const char *value);
/* A copy of that text, or NULL. */
char *sec_tls_recall(struct sec_tls *tls, const char *name);
/* Loads the files again; connections made from now on use them. The old ones stay in use when
 * anything is wrong. */
int             sec_tls_reload(struct sec_tls *tls, struct fault *f);
struct sec_tls *sec_tls_free(struct sec_tls *tls);

/* ---- tokens ---- */
/*
 * Whether the verifier of a packed token is right: a signature (RSA-PSS, ECDSA, EdDSA) with the key of
 * <cert_dir>/<origin>.crt, or with cert_dir NULL (certificates are off) the plain SHA-512 digest.
 * -EACCES: it is not; -ENOENT: the certificate cannot be used; -ENOMEM. Reads a file.
 */
int sec_token_verify(const char *cert_dir, const char *origin, const void *token, size_t len,
		     const void *verifier, size_t verifier_len, struct fault *f);
/*
 * A verifier for a packed token, in fresh memory: signed with the key of an agent's configuration, or
 * its digest where certificates are off. -EINVAL: the key cannot sign; faults of sec_tls_load().
 */
int sec_token_sign(const struct cfg_transport *agent, const void *token, size_t len, void **ret,
		   size_t *ret_len, struct fault *f);
