/* Checks and preparations before the server starts. They block and need no running server. */
#pragma once

#include "common/fault.h"
#include "common/str.h"
#include "config/config.h"
#include "hw/hw.h"

#define SRV_SOCKET_NAME        "daos_server.sock"
#define SRV_REEXEC_SOCKET_NAME "reexec.sock"

/* ---- start_check.c ---- */
int srv_lock_socket_dir(const char *dir, int *ret_fd, struct fault *f);
/* Only for the holder of the lock, before it closes the descriptor. */
void srv_remove_lock_file(const char *dir);
/* Removes what servers and engines left in the socket directory. */
void srv_remove_sockets(const char *dir);
/* -EAGAIN: nothing is wrong, but an interface that f names is not ready yet. */
int srv_check_fabric(const struct cfg_server *cfg, const struct hw_netifs *ifs, struct fault *f);
/* Fault 613 when the engines' interfaces, which exist, are not of one device class. */
int srv_check_net_class(const struct cfg_server *cfg, const struct hw_netifs *ifs, struct fault *f);
/*
 * Raises SOCKET_FILE_IN_USE (-EADDRINUSE) when a server runs on the socket directory, naming its pid;
 * for commands that work on the files of a stopped server.
 */
int srv_check_idle(const char *socket_dir, struct fault *f);

/* ---- prepare.c ---- */
/* Completes the configuration and logs its notices; with checked, not those of cfg_server_check(). */
int srv_prepare_config(struct cfg_server *cfg, const struct hw_netifs *ifs, bool checked,
		       struct fault *f);
int srv_prepare_fault_domain(const struct cfg_server *cfg, const char *hostname, char **ret,
			     struct fault *f);
/*
 * Addresses of the management service as the configuration has them, resolved: our own ("" when
 * this host is no replica) and the others, comma separated. Fresh memory.
 */
int srv_replica_addresses(const struct cfg_server *cfg, char **ret_local, char **ret_peers,
			  struct fault *f);

/* ---- backup_dir.c ---- */
/* Fails if ms_backup_dir is set and the calling user can neither write nor create it. */
int srv_check_backup_dir(const struct cfg_server *cfg, struct fault *f);

/* ---- devices.c ---- */
/* Faults 602, 614, 623 when NVMe drives are configured and the host does not allow their use. */
int srv_check_devices(const struct cfg_server *cfg, struct fault *f);
/* Whether this host has nothing at an entry of the tier's bdev_list. */
bool srv_slot_is_empty(const struct cfg_tier *t, const char *slot);
/*
 * What this host lacks for a configuration: interfaces, memory, settings of the kernel, devices. A line or two each in out, and how
 * many. The configuration is completed as for a start; it was
 * checked before, and what that noticed is not logged again.
 */
int srv_check_hardware(struct cfg_server *cfg, struct strbuf *out, size_t *ret_n);
