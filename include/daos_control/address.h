/* Changes the control address of a host or the UUID of a rank. A DAOS 2.8 server does not support this. */
#pragma once

#include <daos_control/control.h>

#ifdef __cplusplus
extern "C" {
#endif

struct daosctl_set_address_req {
	const char *old_address; /* `ip` or `ip:port` */
	const char *new_address; /* the host's server must be running there */
	bool        force;       /* an old address that does not answer counts as down */
};

struct daosctl_set_address_resp {
	char address[64];     /* the new one, `ip:port` */
	char ranks[128];      /* `0-1` */
	bool replica_changed; /* the configurations of the other hosts should be updated */
};

/*
 * Moves the host's ranks and its replica to the new address, starts the ranks and waits until they
 * have joined. After a failure, the same request completes the remaining steps.
 */
int daosctl_system_set_address(struct daosctl *c, const struct daosctl_set_address_req *req,
			       struct daosctl_set_address_resp *ret, struct daosctl_error *e);

/*
 * Accepts the storage with this UUID as that of a rank that does not run, starts the rank and waits
 * until it has joined. It is for a rank that was replaced after a backup that has been restored.
 */
int daosctl_system_set_uuid(struct daosctl *c, uint32_t rank, const char *uuid,
			    struct daosctl_error *e);

#ifdef __cplusplus
}
#endif
