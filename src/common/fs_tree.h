/* Removal of directory trees. fs_remove_tree() in fs.h follows the same rules. */
#pragma once

/*
 * Removes what is in a directory, but the entry `except` (may be NULL). The directory itself may be
 * a mount point. -EBUSY when anything to remove is a mount point or contains one, also a bind
 * mount; nothing is then removed, unless the mount appeared during the call.
 */
int fs_clear_dir(const char *path, const char *except);
