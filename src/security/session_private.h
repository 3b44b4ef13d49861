/* TLS session resumption and the file that keeps sessions between runs. Inside the module. */
#pragma once

#include "certificate_private.h"
#include "session_cache_private.h"

/* Counted from the full handshake. A resumed handshake does not renew a session. */
#define SEC_SESSION_LIFETIME_S       3600
#define SEC_ADMIN_SESSION_LIFETIME_S 600

/* ---- session.c ---- */

/*
 * Gives a context its own session cache, which ends with it. With `resume` false the cache stays
 * empty. 0 or -ENOMEM.
 */
int sec_session_setup(SSL_CTX *ctx, enum sec_role role, bool server, bool resume);
/* The Unix time at which the first certificate of the context's own chain expires. */
void              sec_session_set_own_expiry(SSL_CTX *ctx, int64_t expires);
struct sec_cache *sec_session_cache(const SSL_CTX *ctx);
/* Whether this is a server's connection and the peer's certificate is on the denylist. */
bool sec_session_is_denied(const SSL *ssl, X509 *cert);
/* A full handshake has verified the peer's chain. */
void sec_session_peer_verified(SSL *ssl);

/* ---- session_file.c ---- */

struct sec_session_file;

/*
 * The file in `dir` that belongs to exactly these credentials at this OpenSSL security level.
 * Touches nothing yet. NULL when out of memory.
 */
struct sec_session_file *sec_session_file_new(const char *dir, const struct sec_file_bytes *bytes,
					      int level);
struct sec_session_file *sec_session_file_free(struct sec_session_file *file);
/* A file that is missing, damaged or not private adds nothing to the cache. */
void sec_session_file_read(const struct sec_session_file *file, struct sec_cache *cache);
/* Writes the cache if it has changed. A failure is only logged, at level DEBUG. */
void sec_session_file_write(const struct sec_session_file *file, struct sec_cache *cache);
