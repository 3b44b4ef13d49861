/*
 * OpenSSL between a wire's buffers: a BIO that reads the bytes just received and writes into the
 * loop's output. It holds nothing of its own, so an idle connection pays for no buffer.
 */
#include <pthread.h>
#include <string.h>

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/x509_vfy.h>

#include "security/openssl_init.h"
#include "wire_private.h"

static BIO_METHOD    *wire_bio;
static pthread_once_t wire_bio_once = PTHREAD_ONCE_INIT;

static int
bio_read(BIO *b, char *buf, int size)
{
	struct rpc_wire *w = BIO_get_data(b);
	size_t           n = MIN((size_t)size, w->in_len);

	BIO_clear_retry_flags(b);
	if (n == 0) {
		BIO_set_retry_read(b);
		return -1;
	}
	memcpy(buf, w->in, n);
	w->in += n;
	w->in_len -= n;
	return (int)n;
}

static int
bio_write(BIO *b, const char *data, int len)
{
	struct rpc_wire *w = BIO_get_data(b);

	BIO_clear_retry_flags(b);
	if (rpc_loop_out(w->loop, data, (size_t)len) == 0)
		return len;
	w->out_of_memory = true;
	return -1;
}

static long
bio_ctrl(BIO *b, int cmd, long num, void *arg)
{
	return cmd == BIO_CTRL_FLUSH ? 1 : 0;
}

static void
make_wire_bio(void)
{
	wire_bio = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "rpc wire");
	if (wire_bio == NULL)
		return;
	(void)BIO_meth_set_read(wire_bio, bio_read); /* setters of fields */
	(void)BIO_meth_set_write(wire_bio, bio_write);
	(void)BIO_meth_set_ctrl(wire_bio, bio_ctrl);
}

int
rpc_tls_attach(struct rpc_wire *w)
{
	BIO *b;

	pthread_once(&wire_bio_once, make_wire_bio);
	b = wire_bio != NULL ? BIO_new(wire_bio) : NULL;
	if (b == NULL)
		return -ENOMEM;
	BIO_set_data(b, w);
	BIO_set_init(b, 1);
	SSL_set_bio(w->ssl, b, b);
	return 0;
}

/* Sorts the result of an SSL call: 0 for "needs input", -ECONNRESET for an orderly end, -EPROTO
 * otherwise. */
static int
classify(struct rpc_wire *w, int r)
{
	switch (SSL_get_error(w->ssl, r)) {
	case SSL_ERROR_WANT_READ:
		return 0;
	case SSL_ERROR_ZERO_RETURN:
		return -ECONNRESET;
	default:
		return w->out_of_memory ? -ENOMEM : -EPROTO;
	}
}

int
rpc_tls_handshake(struct rpc_wire *w)
{
	int r;

	ERR_clear_error(); /* the queue of errors is per thread, and SSL_get_error() looks at it */
	r = SSL_do_handshake(w->ssl);
	return r == 1 ? 1 : classify(w, r);
}

bool
rpc_tls_next_is_costly(const struct rpc_wire *w)
{
	/* A server of TLS 1.3 has signed with its first answer; this is the state in which it waits for the client's. */
	return strcmp(SSL_state_string(w->ssl), "TED") != 0; /* "early data"; its number varies */
}

bool
rpc_tls_awaits_hello(const struct rpc_wire *w)
{
	return SSL_is_server(w->ssl) && SSL_get_state(w->ssl) == TLS_ST_BEFORE;
}

ssize_t
rpc_tls_read(struct rpc_wire *w, uint8_t *buf, size_t size)
{
	int r;

	ERR_clear_error();
	r = SSL_read(w->ssl, buf, (int)size);
	return r > 0 ? r : classify(w, r);
}

int
rpc_tls_write(struct rpc_wire *w, const uint8_t *data, size_t len)
{
	while (len > 0) {
		int r;

		ERR_clear_error();
		r = SSL_write(w->ssl, data, (int)MIN(len, (size_t)16384));
		if (r <= 0) {
			r = classify(w, r);
			return r < 0 ? r : -EPROTO; /* our BIO never blocks a write */
		}
		data += r;
		len -= (size_t)r;
	}
	return 0;
}

void
rpc_tls_shutdown(struct rpc_wire *w)
{
	if (!SSL_is_init_finished(w->ssl))
		return;
	ERR_clear_error();
	(void)SSL_shutdown(w->ssl); /* says goodbye; the answer is not awaited */
	ERR_clear_error();
}

/* Negative if the error is not an alert of the peer. */
static int
received_alert(unsigned long err)
{
	return ERR_GET_LIB(err) == ERR_LIB_SSL ? ERR_GET_REASON(err) - SSL_AD_REASON_OFFSET : -1;
}

static enum rpc_tls_failure
failure_of_alert(unsigned long err)
{
	switch (received_alert(err)) {
	case SSL_AD_UNKNOWN_CA:
		return RPC_TLS_OWN_UNTRUSTED;
	case SSL_AD_CERTIFICATE_REVOKED:
		return RPC_TLS_OWN_REVOKED;
	default:
		return RPC_TLS_OTHER;
	}
}

static enum rpc_tls_failure
failure_of_verification(long result)
{
	switch (result) {
	case X509_V_ERR_CERT_HAS_EXPIRED:
		return RPC_TLS_PEER_EXPIRED;
	case X509_V_ERR_CERT_REVOKED:
		return RPC_TLS_PEER_REVOKED;
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
	case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
	case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
	case X509_V_ERR_CERT_SIGNATURE_FAILURE:
		return RPC_TLS_PEER_UNTRUSTED;
	default:
		return RPC_TLS_OTHER;
	}
}

/* OpenSSL's text of a received alert does not say whose certificate or settings it is about. */
static const char *
meaning_of_alert(unsigned long err)
{
	switch (received_alert(err)) {
	case SSL_AD_BAD_CERTIFICATE:
	case SSL_AD_UNSUPPORTED_CERTIFICATE:
	case SSL_AD_CERTIFICATE_EXPIRED:
	case SSL_AD_CERTIFICATE_UNKNOWN:
		return "; the peer refuses this program's certificate";
	case SSL_AD_UNKNOWN_CA:
		return "; the peer refuses this program's certificate, whose CA it does not trust";
	case SSL_AD_CERTIFICATE_REVOKED:
		return "; this program's certificate has been revoked";
	case SSL_AD_CERTIFICATE_REQUIRED:
	case SSL_AD_HANDSHAKE_FAILURE:
	case SSL_AD_PROTOCOL_VERSION:
	case SSL_AD_INSUFFICIENT_SECURITY:
		return "; compare the key types and crypto policies of both sides";
	default:
		return "";
	}
}

const char *
rpc_tls_error(struct rpc_wire *w, char buf[RPC_TLS_ERROR_MAX])
{
	unsigned long err    = ERR_peek_last_error();
	long          verify = SSL_get_verify_result(w->ssl);
	const char   *text;

	if (ERR_GET_REASON(err) == SSL_R_CERTIFICATE_VERIFY_FAILED && verify != X509_V_OK) {
		w->tls_failure = failure_of_verification(verify);
		return X509_verify_cert_error_string(verify);
	}
	if (ERR_GET_REASON(err) == SSL_R_WRONG_VERSION_NUMBER) {
		w->tls_failure = RPC_TLS_MISMATCH;
		return SSL_is_server(w->ssl)
			   ? "the client does not use TLS"
			   : "the server does not use TLS: use -i, or give allow_insecure the "
			     "same value on both sides";
	}
	w->tls_failure = failure_of_alert(err);
	text           = sec_openssl_reason(err);
	(void)snprintf(buf, RPC_TLS_ERROR_MAX, "%s%s", text != NULL ? text : "protocol error",
		       meaning_of_alert(err));
	return buf;
}
