/*
 * Remembers a format with --replace until the engine has a rank, also across restarts of the
 * server. The record is the empty file superblock.replace. All functions block.
 */
#pragma once

#include "common/vec.h"
#include "storage/storage.h"

/* Records whether the engine is to replace a rank. An engine that has a rank never is. */
int  stor_replacement_set(const struct stor_host *h, unsigned idx, bool replace, struct fault *f);
bool stor_replacement_is_pending(const struct stor_host *h, unsigned idx);
/* Whether a format with --replace, and only such a one, would remove data that the engine may still hold. */
bool stor_replacement_discards(const struct stor_host *h, unsigned idx);

struct stor_pool_names {
	VEC(char *) uuids; /* the caller frees them */
};
/* Adds the pools that have a directory in the engine's SCM or beside its superblock. */
int stor_replacement_list_pools(const struct stor_host *h, unsigned idx,
				struct stor_pool_names *names);
