/*
 * Backups of the system database. A backup file holds the 8 bytes "DAOSBKUP", the CRC32C of the body
 * (4 bytes, little endian) and the body, an admin.BackupFile. The rank key is left out.
 */
#pragma once

#include "common/str.h"
#include "system/image.h"
#include "system/system.h"

/* In the name of a file whose database had been set aside before it was saved. */
#define SYS_BACKUP_OLDER_TAG "-older"

/* The content of a backup file with all that this replica has applied. The caller frees *ret. */
int sys_backup_pack(const struct sys_db *db, const char *system, uint8_t **ret, size_t *ret_len);

/* ---- reading; these functions block ---- */

/* Anything that can be restored. */
struct sys_backup;

enum sys_backup_kind {
	SYS_BACKUP_FILE,
	SYS_BACKUP_SNAPSHOT, /* a snapshot file of a database directory */
	SYS_BACKUP_UPSTREAM,
};

/*
 * Reads a backup file or a snapshot in one pass, so path may be a pipe; "-" is standard input.
 * -EPROTO: it is damaged, compressed or too new; f names it.
 */
int sys_backup_read(const char *path, struct sys_backup **ret, struct fault *f);
/* Reads a closed database with its whole log applied. -ENOENT: dir holds none. */
int sys_backup_from_dir(const char *dir, struct sys_backup **ret, struct fault *f);
int sys_backup_from_upstream(const struct sys_image *img, struct sys_backup **ret, struct fault *f);
void sys_backup_freep(struct sys_backup **b);

/* As sys_backup_pack(), for what has been read. */
int sys_backup_repack(const struct sys_backup *b, const char *system, uint64_t time_ms,
		      uint8_t **ret, size_t *ret_len);

enum sys_backup_kind sys_backup_kind(const struct sys_backup *b);
/* Of its system; 0: not known. */
uint64_t sys_backup_identity(const struct sys_backup *b);
/* Appends indented lines for the administrator; with `members`, also one for each rank. */
void sys_backup_describe(const struct sys_backup *b, bool members, struct strbuf *out);
