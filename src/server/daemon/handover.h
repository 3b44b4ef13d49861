/*
 * The state that a server leaves to the program that replaces it (proto/handover): writing it,
 * reading it, and checking that a configuration fits it.
 */
#pragma once

#include "handover/handover.pb-c.h"
#include "server/daemon/modules.h"

/* The newest version that this release reads. */
#define SRV_HANDOVER_VERSION 2

/* Inherited descriptors (common/inherit.h). The harness and the exporter name their own. */
#define SRV_FD_STATE     "state"     /* a packed handover.State */
#define SRV_FD_PREVIOUS  "previous"  /* the program that wrote it */
#define SRV_FD_FAILURE   "failure"   /* empty, or why the new program gave up */
#define SRV_FD_REQUESTER "requester" /* the connection of the reexec command */
#define SRV_FD_CRASH     "crash"     /* only after a crash: a struct srv_crash_note */
#define SRV_FD_TLS       "tls"       /* the certificates in use: security/snapshot.h */
#define SRV_FD_LOCK      "lock"
#define SRV_FD_GRPC      "grpc"
#define SRV_FD_DRPC      "drpc"
#define SRV_FD_REEXEC    "reexec"

/* Writes the state to a new anonymous file. Returns its descriptor or a negative errno. */
int srv_handover_write(const struct srv_opts *opts, const struct srv_host *host,
		       const struct srv_modules *modules, const Handover__Database *database);
/*
 * The same for a crash at any moment. With `again`, the server is about to start over. Updates
 * *checksum, and returns -EALREADY if the state still has that checksum.
 */
int srv_handover_write_checkpoint(const struct srv_opts *opts, const struct srv_host *host,
				  const struct srv_modules *modules, bool again,
				  uint32_t *checksum);
/* Reads and validates a state. Free it with handover__state__free_unpacked(). */
int srv_handover_read(int fd, Handover__State **ret, struct fault *f);
/* -EINVAL if the system would know this host by other addresses or another fault domain. */
int srv_handover_check_identity(const Handover__State *state, const struct srv_host *host,
				struct fault *f);
/* In place of srv_net_init(), for the program that wrote the state. It resolves no name. */
int srv_handover_restore_net(const Handover__State *state, struct srv_net *net);
