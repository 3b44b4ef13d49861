/*
 * For commands on a server's host. They change its list through the dRPC socket, which only root
 * and the server's user can open. That needs no certificate and no quorum. Everything here blocks.
 */
#pragma once

#include "common/fault.h"
#include "security/revocation.h"

struct cfg_server;
struct sys_image;

/* A method of DRPC_MODULE_SECURITY_SERVER, beyond upstream's numbers. It takes admin.RevokeReq. */
#define SRV_DRPC_REVOKE 1401

/* *ret_changed is the number of entries that have changed. The fault is plain. */
int srv_revocation_change_locally(const char *socket_dir, const struct sec_identity *certificate,
				  bool undo, uint32_t *ret_changed, struct fault *f);
/* Appends what this user can read of the host's stored lists. The server need not run. */
void srv_revocation_read_copies(const struct cfg_server *cfg, struct sec_revocations *list);
/* Fails if those lists cover the file that is to be the server's own certificate. */
int srv_revocation_check_file(const struct cfg_server *cfg, const char *path, struct fault *f);
/* Fails if upstream's server, which has no such list, could accept what this host or database has revoked. */
int srv_revocation_check_export(const struct cfg_server *cfg, const struct sys_image *image,
				struct fault *f);
