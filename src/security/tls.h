/*
 * What the rpc room needs of a `struct sec_tls`: the contexts to make connections from and the
 * judgement of a peer's certificate. Nobody else includes this.
 */
#pragma once

#include <openssl/ssl.h>

#include "security/identity.h"
#include "security/security.h"

/* Protocol name of a raft link; `h2` is the other one a server accepts. */
#define SEC_ALPN_RAFT "daos-raft/1"

/*
 * The context for accepting or connecting, as of the last load. Borrowed until the next call on
 * `tls`; whoever keeps it longer (another thread) takes a reference with SSL_CTX_up_ref(). NULL:
 * accepting, and not a server; or connecting, and an agent's first context could not be made.
 */
SSL_CTX *sec_tls_server_ctx(struct sec_tls *tls);
SSL_CTX *sec_tls_client_ctx(struct sec_tls *tls);
/*
 * The component a verified peer certificate names: its last CN, no NUL inside. UNDEFINED when
 * the chain was not verified or the name is no component. Any thread.
 */
enum sec_component sec_tls_peer_component(const SSL *ssl);
/* Who that peer is. Only a server's contexts keep it; otherwise the texts are empty. */
struct sec_identity sec_tls_peer_identity(const SSL *ssl);
/* Whether that identity is on the denylist. */
bool sec_tls_peer_is_revoked(const SSL *ssl);
/* Milliseconds until a certificate in the chain of either side expires. After the handshake. */
uint64_t sec_tls_valid_ms(const SSL *ssl);
/* Lets a new client connection resume the last session with this address, and keep a new one. */
void sec_tls_offer_session(SSL *ssl, const char *host, uint16_t port);
