/*
 * Remembers a format with --replace until the engine has a rank, also across restarts of the
 * server. The record is the empty file superblock.replace. All functions block.
 */
#pragma once

#include "storage/storage.h"

/* Records whether the engine is to replace a rank. An engine that has a rank never is. */
int  stor_replacement_set(const struct stor_host *h, unsigned idx, bool replace, struct fault *f);
bool stor_replacement_is_pending(const struct stor_host *h, unsigned idx);
/* Makes the record, and only then removes the superblock, so that no crash costs the rank. */
int stor_replacement_begin(const struct stor_host *h, unsigned idx, struct fault *f);
