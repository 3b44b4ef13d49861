/*
 * Formatted storage whose engine has no superblock: the system was erased, or the file was lost.
 * An erase renames the superblock to `superblock.erased`, which records the administrator's consent
 * to remove the data. All functions block.
 */
#pragma once

#include "storage_private.h"

enum stor_leftovers {
	STOR_LEFTOVERS_NONE,   /* there is a superblock, or nothing of value */
	STOR_LEFTOVERS_ERASED, /* the next format removes the data */
	STOR_LEFTOVERS_AT_RISK /* the superblock was lost, and there may be pools */
};

/* Whether scm_mount has this file, or the directory of a pool. One that cannot be read may have pools. */
bool stor_scm_has(const struct stor_engine *e, const char *name);
bool stor_scm_has_pools(const struct stor_engine *e);

/* Reads only. */
int stor_leftovers_find(const struct stor_host *h, const struct stor_engine *e,
			enum stor_leftovers *ret, struct fault *f);
/* Whether it has a superblock, or may hold pools without one. */
bool stor_engine_has_data(const struct stor_host *h, const struct stor_engine *e);
/*
 * Removes the engine's files from its SCM and its control metadata directory. The system database
 * stays, because it may be open and may be the only copy.
 */
int stor_leftovers_purge(const struct stor_host *h, const struct stor_engine *e, struct fault *f);
/* Removes `superblock.erased`: the consent covers one format. A missing file is success. */
int stor_leftovers_forget(const struct stor_host *h, const struct stor_engine *e, struct fault *f);
