/* What each server trusts. DAOS 2.8 does not support this. */
#pragma once

#include <daos_control/control.h>

#ifdef __cplusplus
extern "C" {
#endif

struct daosctl_trust_req {
	/* Optional: a file with exactly the CAs that each server should have loaded. */
	const char *ca_path;
	/* Beside the context's hosts, ask those of all other ranks. */
	bool all_members;
};

/* Texts are never NULL. Escape them before you display them. */
struct daosctl_trusted {
	const char *use;  /* "ca", "server", or "signer" of credentials */
	const char *file; /* of a signer: its name in client_cert_dir */
	const char *subject;
	const char *serial;
	const char *not_after; /* RFC 3339, UTC */
	const char *ca_key_id; /* of the loaded CA that it is or leads to; "": none */
	bool        revoked;
};

/* Hosts that gave equal answers. */
struct daosctl_host_trust {
	const char                   *hosts; /* folded, with ports */
	size_t                        n_hosts;
	const struct daosctl_trusted *certificates;
	size_t                        n_certificates;
	uint32_t                      n_revoked;
	bool                          has_all_revocations; /* as a replica that has a leader */
	const char *const            *problems;
	size_t                        n_problems;
};

struct daosctl_trust_resp {
	struct daosctl_host_errors       errors;
	const struct daosctl_host_trust *hosts;
	size_t                           n_hosts;
	const char *unchecked; /* what no replica could say for sure, and why; else "" */
	void       *memory;
};

/* All is well if there are no errors and no problems, and nothing is unchecked, as without a quorum. */
int  daosctl_system_trust(struct daosctl *c, const struct daosctl_trust_req *req,
			  struct daosctl_trust_resp *ret, struct daosctl_error *e);
void daosctl_trust_resp_fini(struct daosctl_trust_resp *resp);

#ifdef __cplusplus
}
#endif
