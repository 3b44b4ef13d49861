/*
 * Formatted storage whose engine has no superblock: the system was erased, or the file was lost.
 * An erase renames the superblock to `superblock.erased`, which records the administrator's consent
 * to remove the data. All functions block.
 */
#pragma once

#include <limits.h>

#include "storage_private.h"

/* The directory of the superblock: scm_mount, or the engine's own in the control metadata. */
const char *stor_engine_dir(const struct stor_engine *e, char ret[PATH_MAX]);
bool        stor_dir_has(const char *dir, const char *name);
bool        stor_is_erased(const struct stor_engine *e);
/* With MD-on-SSD the pools are on the drives, so any engine that has run may have some. */
bool stor_may_have_pools(const struct stor_host *h, const struct stor_engine *e);
/* Whether it has a superblock, or may hold pools without one and was not erased. */
bool stor_engine_has_data(const struct stor_host *h, const struct stor_engine *e);
/*
 * Removes the engine's files from its SCM and its control metadata directory. The system database
 * stays, because it may be open and may be the only copy.
 */
int stor_leftovers_purge(const struct stor_host *h, const struct stor_engine *e, struct fault *f);
/* Removes `superblock.erased`: the consent covers one format. A missing file is success. */
int stor_leftovers_forget(const struct stor_host *h, const struct stor_engine *e, struct fault *f);
