/* Backups of the system database. A DAOS 2.8 server does not support them. */
#pragma once

#include <daos_control/control.h>

#ifdef __cplusplus
extern "C" {
#endif

struct daosctl_backup_info {
	uint64_t size_bytes;
	uint64_t data_version;
	uint32_t n_ranks;
	uint32_t n_pools;
};

/*
 * Saves the database, with every change acknowledged before the call, as a local file of mode 0600.
 * An existing file is replaced only by a complete backup. -EOPNOTSUPP: the server cannot take one.
 */
int daosctl_system_backup(struct daosctl *c, const char *path, struct daosctl_backup_info *ret,
			  struct daosctl_error *e);
/*
 * The same, to an open descriptor such as a pipe. Nothing is written until the backup is complete and
 * verified. A pipe without a reader raises SIGPIPE.
 */
int daosctl_system_backup_fd(struct daosctl *c, int fd, struct daosctl_backup_info *ret,
			     struct daosctl_error *e);

#ifdef __cplusplus
}
#endif
