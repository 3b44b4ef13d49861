/* Tells storage that a reboot empties. Both functions may block, and return false in doubt. */
#pragma once

#include <stdbool.h>

/*
 * Whether the path is on a tmpfs, a ramfs, a RAM block device, or an overlay that writes to one of
 * those. It follows links, and judges a missing path by its nearest parent.
 */
bool fs_is_in_memory(const char *path);
/* Whether the path names a RAM block device: /dev/ramN or /dev/zramN. */
bool fs_device_is_in_memory(const char *path);
