/*
 * Undoes a revocation through the dRPC socket of the server on this host. Only root and the
 * server's user can open it. It needs no certificate and no quorum.
 */
#pragma once

#include "common/fault.h"
#include "security/identity.h"

/* A method of DRPC_MODULE_SECURITY_SERVER, beyond upstream's numbers. It takes admin.RevokeReq. */
#define SRV_DRPC_UNREVOKE 1401

/* It blocks. *ret_changed is the number of entries that were undone. The fault is plain. */
int srv_revocation_undo_locally(const char *socket_dir, const struct sec_identity *certificate,
				uint32_t *ret_changed, struct fault *f);
