/* Revoked certificates. A DAOS 2.8 server does not support this. */
#pragma once

#include <daos_control/control.h>

#ifdef __cplusplus
extern "C" {
#endif

struct daosctl_revoke_req {
	/*
	 * Each is the path of a certificate, or else a serial number in hexadecimal digits. A file
	 * revokes all certificates of its key, and a number all certificates with that number.
	 */
	const char *const *certificates;
	size_t             n_certificates;
	bool               undo;
	bool               force; /* also a file of another CA, or one in use on a non-replica */
};

struct daosctl_revoke_resp {
	uint32_t changed; /* entries; one that was in the wanted state already does not count */
	/* `ip:port` of hosts that have not confirmed the change. The leader goes on trying. */
	const char *const *unreached;
	size_t             n_unreached;
	/* Hosts whose release has no revocation. They accept the certificates until their upgrade. */
	const char *const *unsupported;
	size_t             n_unsupported;
	void              *memory;
};

/*
 * Returns once the system database and all hosts that answer have the change. It refuses the
 * caller's own certificate and those that replicas use. -EINVAL: a bad file or serial number;
 * -EOPNOTSUPP: the leader has no revocation. Unless the context has a timeout, it gives up after about
 * 20 seconds; some hosts may have the change then.
 */
int  daosctl_system_revoke(struct daosctl *c, const struct daosctl_revoke_req *req,
			   struct daosctl_revoke_resp *ret, struct daosctl_error *e);
void daosctl_revoke_resp_fini(struct daosctl_revoke_resp *resp);

/* Texts are never NULL. Escape them before you display them. */
struct daosctl_revocation {
	uint64_t    time_ms; /* since 1970 */
	const char *serial;
	const char
	    *key_id; /* "" if only the serial number was given, and then the name is "" too */
	const char *name;
	const char *revoked_by; /* the name in that administrator's certificate */
};

struct daosctl_revocations {
	const struct daosctl_revocation *v; /* oldest first */
	size_t                           n;
	void                            *memory;
};

int  daosctl_system_list_revoked(struct daosctl *c, struct daosctl_revocations *ret,
				 struct daosctl_error *e);
void daosctl_revocations_fini(struct daosctl_revocations *list);

#ifdef __cplusplus
}
#endif
