/*
 * TLS 1.3 session resumption, and what is known about the peer of a connection.
 *
 * A ticket is a random name for an entry in the server's memory, so there is no ticket key. Both
 * sides keep a session without the peer's certificate, whose decoding would cost more than the
 * resumed handshake. The session carries the peer's component and expiry instead.
 */
#include <pthread.h>
#include <string.h>
#include <time.h>

#include <openssl/err.h>

#include "security/revocation.h"
#include "security/tls.h"
#include "session_private.h"

#define PEER_CERTIFICATE_TAG (V_ASN1_CONTEXT_SPECIFIC | V_ASN1_CONSTRUCTED | 3)
#define TICKET_NAME_SIZE     (2 * SSL_MAX_SSL_SESSION_ID_LENGTH + 1)

/* Belongs to an SSL_CTX. */
struct context_data {
	struct sec_cache *cache;
	bool              resume;
	bool              identifies; /* the context is a server's, for accepting or connecting */
	int64_t           own_expires;
};

/* The result of a full handshake. */
struct peer {
	int64_t component;
	int64_t expires; /* the first expiry in the chains of both sides */
	/* Only if the context identifies its peers. Session files hold what comes before. */
	struct sec_identity identity;
};

#define ANONYMOUS_PEER_SIZE offsetof(struct peer, identity)

static pthread_once_t indexes_once = PTHREAD_ONCE_INIT;
static int            context_index, address_index;

static void
free_context_data(void *parent, void *ptr, CRYPTO_EX_DATA *ad, int index, long argl, void *argp)
{
	struct context_data *data = ptr;

	if (data != NULL)
		sec_cache_free(data->cache);
	free(data);
}

static void
free_address(void *parent, void *ptr, CRYPTO_EX_DATA *ad, int index, long argl, void *argp)
{
	free(ptr);
}

static void
make_indexes(void)
{
	context_index = SSL_CTX_get_ex_new_index(0, NULL, NULL, NULL, free_context_data);
	address_index = SSL_get_ex_new_index(0, NULL, NULL, NULL, free_address);
}

static struct context_data *
data_of(const SSL_CTX *ctx)
{
	return SSL_CTX_get_ex_data(ctx, context_index);
}

/* ---- the peer ---- */

static size_t
saved_size(const struct context_data *data)
{
	return data->identifies ? sizeof(struct peer) : ANONYMOUS_PEER_SIZE;
}

static struct peer
saved_peer(SSL_SESSION *session, const struct context_data *data)
{
	struct peer peer  = {.component = SEC_COMPONENT_UNDEFINED};
	void       *saved = NULL;
	size_t      len   = 0;

	if (SSL_SESSION_get0_ticket_appdata(session, &saved, &len) == 1 && len == saved_size(data))
		memcpy(&peer, saved, len);
	return peer;
}

static struct peer
peer_of(const SSL *ssl)
{
	const struct context_data *data = data_of(SSL_get_SSL_CTX(ssl));
	struct peer                peer = {.component = SEC_COMPONENT_UNDEFINED};
	X509                      *cert = SSL_get0_peer_certificate(ssl);

	if (SSL_session_reused(ssl))
		return saved_peer(SSL_get_session(ssl), data);
	if (cert == NULL || SSL_get_verify_result(ssl) != X509_V_OK)
		return peer;
	peer.expires = MIN(sec_chain_expiry(SSL_get0_verified_chain(ssl)), data->own_expires);
	if (!data->identifies || sec_identity_of_cert(cert, &peer.identity) == 0)
		peer.component = sec_role_of_cert(cert);
	return peer;
}

enum sec_component
sec_tls_peer_component(const SSL *ssl)
{
	return (enum sec_component)peer_of(ssl).component;
}

struct sec_identity
sec_tls_peer_identity(const SSL *ssl)
{
	return peer_of(ssl).identity;
}

bool
sec_tls_peer_is_revoked(const SSL *ssl)
{
	struct peer peer;

	if (!data_of(SSL_get_SSL_CTX(ssl))->identifies)
		return false;
	peer = peer_of(ssl);
	return sec_denylist_has(&peer.identity);
}

uint64_t
sec_tls_valid_ms(const SSL *ssl)
{
	return (uint64_t)MAX(peer_of(ssl).expires - time(NULL), 0) * 1000;
}

/* ---- sessions in the cache ---- */

/* The encoding of a session without the element that holds the peer's certificate, or NULL. */
static unsigned char *
encode_session(const SSL_SESSION *session, int *ret_len)
{
	unsigned char       *full = NULL, *out = NULL;
	int                  len  = i2d_SSL_SESSION(session, &full);
	const unsigned char *p    = full;
	ASN1_SEQUENCE_ANY   *list = len > 0 ? d2i_ASN1_SEQUENCE_ANY(NULL, &p, len) : NULL;

	for (int i = sk_ASN1_TYPE_num(list) - 1; i >= 0; i--) {
		const ASN1_TYPE *item = sk_ASN1_TYPE_value(list, i);

		if (item->type == V_ASN1_OTHER && ASN1_STRING_length(item->value.asn1_string) > 0 &&
		    ASN1_STRING_get0_data(item->value.asn1_string)[0] == PEER_CERTIFICATE_TAG)
			ASN1_TYPE_free(sk_ASN1_TYPE_delete(list, i));
	}
	if (list != NULL)
		*ret_len = i2d_ASN1_SEQUENCE_ANY(list, &out);
	for (int i = 0; i < sk_ASN1_TYPE_num(list); i++) {
		const ASN1_TYPE *item = sk_ASN1_TYPE_value(list, i);

		if (item->type == V_ASN1_OCTET_STRING) /* one of them is the secret */
			OPENSSL_cleanse(item->value.octet_string->data,
					(size_t)item->value.octet_string->length);
	}
	sk_ASN1_TYPE_pop_free(list, ASN1_TYPE_free);
	OPENSSL_clear_free(full, (size_t)MAX(len, 0));
	return out;
}

/*
 * Each connection gets its own copy, because OpenSSL changes the sessions that it uses. A revoked
 * peer has to make a full handshake, which tells it the reason.
 */
static SSL_SESSION *
find_session(const SSL *ssl, const char *name)
{
	size_t               len = 0;
	unsigned char       *der = sec_cache_get(data_of(SSL_get_SSL_CTX(ssl))->cache, name, &len);
	const unsigned char *p   = der;
	SSL_SESSION         *session = NULL;
	struct peer          peer;

	if (der == NULL)
		return NULL;
	(void)ERR_set_mark(); /* a miss must not look like a failure of the connection */
	session = d2i_SSL_SESSION(NULL, &p, (long)len);
	(void)ERR_pop_to_mark();
	OPENSSL_cleanse(der, len);
	free(der);
	if (session == NULL)
		return NULL;
	peer = saved_peer(session, data_of(SSL_get_SSL_CTX(ssl)));
	if (!sec_denylist_has(&peer.identity))
		return session;
	SSL_SESSION_free(session);
	return NULL;
}

static const char *
ticket_name(const unsigned char *id, size_t len, char name[TICKET_NAME_SIZE])
{
	if (len == 0 || OPENSSL_buf2hexstr_ex(name, TICKET_NAME_SIZE, NULL, id, len, '\0') != 1)
		return NULL;
	return name;
}

/* Returns 0: OpenSSL keeps its reference. */
static int
on_new_session(SSL *ssl, SSL_SESSION *session)
{
	char                 buf[TICKET_NAME_SIZE];
	unsigned             id_len = 0;
	const unsigned char *id     = SSL_SESSION_get_id(session, &id_len);
	bool                 server = SSL_is_server(ssl);
	const char          *name =
            server ? ticket_name(id, id_len, buf) : SSL_get_ex_data(ssl, address_index);
	struct peer    peer;
	unsigned char *der;
	int64_t        until;
	int            len = 0;

	/* Resumption in TLS 1.2 has no forward secrecy. */
	if (name == NULL || SSL_version(ssl) != TLS1_3_VERSION || SSL_session_reused(ssl))
		return 0;
	peer = peer_of(ssl);
	if (server ? peer.component == SEC_COMPONENT_UNDEFINED
		   : peer.component != SEC_COMPONENT_SERVER)
		return 0;
	until = peer.expires;
	if (sec_component_is_for_dmg((enum sec_component)peer.component))
		until = MIN(until, time(NULL) + SEC_ADMIN_SESSION_LIFETIME_S);
	if (SSL_SESSION_set1_ticket_appdata(session, &peer,
					    saved_size(data_of(SSL_get_SSL_CTX(ssl)))) != 1)
		return 0;
	der = encode_session(session, &len);
	if (der != NULL) {
		sec_cache_put(data_of(SSL_get_SSL_CTX(ssl))->cache, name, der, (size_t)len, until);
		OPENSSL_clear_free(der, (size_t)len);
	}
	return 0;
}

static SSL_SESSION *
on_ticket(SSL *ssl, const unsigned char *id, int len, int *ret_copy)
{
	char name[TICKET_NAME_SIZE];

	*ret_copy = 0;
	if (SSL_version(ssl) != TLS1_3_VERSION || len != SSL_MAX_SSL_SESSION_ID_LENGTH ||
	    ticket_name(id, (size_t)len, name) == NULL)
		return NULL;
	return find_session(ssl, name);
}

static int
is_not_resumable(SSL *ssl, int is_forward_secure)
{
	return SSL_version(ssl) != TLS1_3_VERSION;
}

void
sec_tls_offer_session(SSL *ssl, const char *host, uint16_t port)
{
	char        *address;
	SSL_SESSION *session;

	if (!data_of(SSL_get_SSL_CTX(ssl))->resume)
		return;
	address = str_format("%s:%u", host, port);
	if (address == NULL || SSL_set_ex_data(ssl, address_index, address) != 1) {
		free(address);
		return;
	}
	session = find_session(ssl, address);
	if (session != NULL)
		(void)SSL_set_session(ssl, session); /* otherwise the handshake is a full one */
	SSL_SESSION_free(session);
}

bool
sec_session_is_denied(const SSL *ssl, X509 *cert)
{
	struct sec_identity id;

	return data_of(SSL_get_SSL_CTX(ssl))->identifies &&
	       (sec_identity_of_cert(cert, &id) < 0 || sec_denylist_has(&id));
}

void
sec_session_peer_verified(SSL *ssl)
{
	if (SSL_is_server(ssl) && data_of(SSL_get_SSL_CTX(ssl))->resume)
		(void)SSL_set_num_tickets(ssl, 1); /* cannot fail */
}

/* ---- contexts ---- */

int
sec_session_setup(SSL_CTX *ctx, enum sec_role role, bool server, bool resume)
{
	int64_t lifetime_s =
	    role == SEC_ROLE_ADMIN ? SEC_ADMIN_SESSION_LIFETIME_S : SEC_SESSION_LIFETIME_S;
	struct context_data *data = calloc(1, sizeof(*data));

	pthread_once(&indexes_once, make_indexes);
	if (data == NULL || context_index < 0 || address_index < 0 ||
	    SSL_CTX_set_ex_data(ctx, context_index, data) != 1) {
		free(data);
		return -ENOMEM;
	}
	data->resume     = resume;
	data->identifies = role == SEC_ROLE_SERVER;
	data->cache      = sec_cache_new(lifetime_s);
	if (data->cache == NULL)
		return -ENOMEM;

	/* Whatever openssl.cnf says: a fresh key exchange, no early data, no encrypted tickets. */
	SSL_CTX_clear_options(ctx, SSL_OP_ALLOW_NO_DHE_KEX);
	SSL_CTX_set_options(ctx, SSL_OP_NO_TICKET);
	(void)SSL_CTX_set_max_early_data(ctx, 0); /* the setters cannot fail */
	(void)SSL_CTX_set_num_tickets(ctx, 0);    /* raised for a full handshake */
	SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
	if (!resume)
		return 0;
	SSL_CTX_set_session_cache_mode(
	    ctx, (server ? SSL_SESS_CACHE_SERVER : SSL_SESS_CACHE_CLIENT) |
		     SSL_SESS_CACHE_NO_INTERNAL | SSL_SESS_CACHE_NO_AUTO_CLEAR);
	(void)SSL_CTX_set_timeout(ctx, lifetime_s);
	SSL_CTX_sess_set_new_cb(ctx, on_new_session);
	if (server) {
		SSL_CTX_sess_set_get_cb(ctx, on_ticket);
		SSL_CTX_set_not_resumable_session_callback(ctx, is_not_resumable);
	}
	return 0;
}

void
sec_session_set_own_expiry(SSL_CTX *ctx, int64_t expires)
{
	data_of(ctx)->own_expires = expires;
}

struct sec_cache *
sec_session_cache(const SSL_CTX *ctx)
{
	return data_of(ctx)->cache;
}
