/* `daos_server ms verify`, and the part of `ms restore` that reads backups and knows their system. */
#pragma once

#include "daos_server.h"
#include "ms.h"
#include "system/restore.h"

struct ds_ms_verify_args {
	const char *path;
};

extern const struct cli_word ds_ms_verify_words[];
int                          ds_ms_verify(struct cli_call *call, void *args, struct cli_error *e);

/* Reads a backup file, a snapshot or upstream's database, and appends a description to out. */
int ds_ms_read_backup(const char *path, bool members, struct sys_backup **ret, struct strbuf *out,
		      struct cli_error *e);
/* Checks that this host may restore the backup. */
int ds_ms_plan_restore(const struct ds_ms *ms, const struct ds_ms_recover_args *args,
		       const struct sys_backup *backup, struct sys_restore_plan *ret,
		       struct cli_error *e);
/* Appends what a restore or recovery has done about unfinished pools and rank numbers, and what this host needs. */
int ds_ms_add_precautions(const struct ds_ms *ms, struct strbuf *out, struct fault *f);
