/* Whom a program trusts: the CAs that it has loaded, and the agents whose credentials it accepts. */
#pragma once

#include "common/vec.h"
#include "security/identity.h"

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
