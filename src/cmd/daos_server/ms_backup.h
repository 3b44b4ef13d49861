/* The part of `ms restore` that handles files of `dmg system backup`. */
#pragma once

#include "daos_server.h"
#include "ms.h"
#include "system/backup.h"

/* Reads the file, checks that it is of this host's system, and appends a description to out. */
int ds_ms_read_backup(const struct ds_ms *ms, const struct ds_ms_recover_args *args,
		      struct sys_backup **ret, struct strbuf *out, struct cli_error *e);
