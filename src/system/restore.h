/* Whether a backup may be restored on a host, as which system, and the restore. The functions block. */
#pragma once

#include "system/backup.h"
#include "system/ms_recover.h"

/* What identifies the system of the host that is to be restored. */
struct sys_restore_host {
	const char        *system;          /* its name */
	const char        *dir;             /* its database may be missing or damaged */
	const char        *replicas;        /* configured addresses, separated by commas */
	uint64_t           identity;        /* in its superblocks; 0: none */
	uint32_t           followed_number; /* of the database in its superblocks */
	const struct uuid *engines;         /* in its superblocks */
	size_t             n_engines;
	struct sys_members upstream; /* of upstream's database, if dir holds one */
};

struct sys_restore_plan {
	uint64_t identity; /* of the result; never 0 */
	bool     is_copy;  /* it is a new system, beside that of the backup */
	uint32_t followed_number;
	bool resets_engines; /* this host's ranks are those of an empty system, and are dropped */
	bool was_restored; /* that system is another backup, which none of its members has joined */
};

/*
 * -EXDEV: the backup is of another system. On a host that knows no engine and no identity, only the
 * name counts. other_system accepts any backup; the result then never has the backup's identity.
 */
int sys_restore_plan(const struct sys_backup *b, const struct sys_restore_host *host,
		     bool other_system, struct sys_restore_plan *ret, struct fault *f);
/* Replaces the database in dir for the replica at address. The old directory is kept. */
int sys_restore(const struct sys_backup *b, const struct sys_restore_plan *plan, const char *dir,
		const char *address, struct sys_ms_backup *ret, struct fault *f);
