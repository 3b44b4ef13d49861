/* Signing many tokens with a key that is loaded once. Implemented in token.c. */
#pragma once

#include "security/check.h"
#include "security/security.h"

/* Holds the private key of a sec_tls, also after that was reloaded or freed. */
struct sec_signer;

/* With `tls` NULL (certificates are off) the signer makes plain digests. 0 or -ENOMEM. */
int                sec_signer_new(const struct sec_tls *tls, struct sec_signer **ret);
struct sec_signer *sec_signer_free(struct sec_signer *signer);
/* A verifier for a packed token, in fresh memory. Any thread. -EINVAL: the key cannot sign. */
int sec_signer_sign(const struct sec_signer *signer, const void *token, size_t len, void **ret,
		    size_t *ret_len);

/*
 * sec_tls_load() with the checks of sec_tls_check_agent(), which a reload repeats. Where no check
 * needs the TLS context, it is made for the first connection: an agent without clients has none.
 */
int sec_tls_load_agent(const struct cfg_transport *t, struct sec_tls **ret, struct fault *f);
/* sec_tls_check() for the files of an agent. */
void sec_tls_check_agent(const struct cfg_transport *t, sec_problem_cb cb, void *arg);
