/*
 * The file `superblock.starts`: the incarnations with which an engine started on this storage, oldest
 * first, one decimal number on each line. The leader refuses storage that lacks the rank's last start.
 * The superblock's incarnation would not do, because a refused start changes it too.
 *
 * The embedded engine keeps such a list itself. The functions block.
 */
#pragma once

#include "drpc/last_start.h"

/*
 * The starts of the storage whose superblock has the incarnation `last`. Without a usable file, or
 * if another control plane has started the engine since, that is the only one known.
 */
struct start_history har_starts_read(const char *superblock, uint64_t last);
/* Adds a start. Call it before the superblock gets the new incarnation. */
int har_starts_add(const char *superblock, uint64_t last, uint64_t incarnation);
