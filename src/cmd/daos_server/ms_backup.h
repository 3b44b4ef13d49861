/* The part of `ms restore` that reads backups and checks which system they are from. */
#pragma once

#include "daos_server.h"
#include "migrate/migrate.h"
#include "ms.h"
#include "system/backup.h"

/* Reads the file, checks that it is of this host's system, and appends a description to out. */
int ds_ms_read_backup(const struct ds_ms *ms, const struct ds_ms_recover_args *args,
		      struct sys_backup **ret, struct strbuf *out, struct cli_error *e);
/* Checks that upstream's database or, if that is NULL, the snapshot file is of this host's system. */
int ds_ms_check_snapshot(const struct ds_ms *ms, const struct ds_ms_recover_args *args,
			 const struct mig_db *upstream, struct cli_error *e);
