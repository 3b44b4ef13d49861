/*
 * Backup files of the system database. A file holds the 8 bytes "DAOSBKUP", the CRC32C of the body
 * (4 bytes, little endian) and the body, an admin.BackupFile. The rank key is left out.
 */
#pragma once

#include "common/str.h"
#include "system/ms_recover.h"
#include "system/system.h"

/* The content of a backup file with all that this replica has applied. The caller frees *ret. */
int sys_backup_pack(const struct sys_db *db, const char *system, uint8_t **ret, size_t *ret_len);

/* ---- restoring; these functions block ---- */

struct sys_backup;

/* Whether path is a regular file that starts like a backup. */
bool sys_backup_detect(const char *path);
/* -EPROTO: the file is damaged or too new; f names it. */
int  sys_backup_read(const char *path, struct sys_backup **ret, struct fault *f);
void sys_backup_freep(struct sys_backup **b);
/* Appends indented lines for the administrator. */
void sys_backup_describe(const struct sys_backup *b, struct strbuf *out);

/* What identifies the system of the host that is to be restored. */
struct sys_backup_target {
	const char        *system;
	const char        *dir;     /* its database may be missing or damaged */
	const struct uuid *engines; /* from superblocks and upstream's database */
	size_t             n_engines;
	const char        *replicas; /* configured addresses, separated by commas */
};

/* -EXDEV: the backup is of another system. Without any known engine only the name counts. */
int sys_backup_check_identity(const struct sys_backup *b, const struct sys_backup_target *t,
			      struct fault *f);
/* The same for a database that carries only its members as identity. */
int sys_backup_check_members(const struct sys_members *saved, const struct sys_backup_target *t,
			     struct fault *f);
/*
 * The same for a snapshot file. A host that was formatted again or lost its database may know none of
 * its engines. While that host knows no pool, a member at the address of a replica is enough.
 */
int sys_backup_check_snapshot(const char *path, const struct sys_backup_target *t, struct fault *f);
/* As sys_ms_restore(). */
int sys_backup_restore(const struct sys_backup *b, const char *dir, const char *address,
		       struct sys_ms_backup *ret, struct fault *f);
