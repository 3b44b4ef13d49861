/* Tells storage that a reboot empties. Both functions may block. */
#pragma once

#include <stdbool.h>

enum fs_backing {
	FS_BACKING_DISK,    /* also if the path cannot be examined */
	FS_BACKING_MEMORY,  /* tmpfs, ramfs, a RAM block device, or anything that writes to one */
	FS_BACKING_UNKNOWN, /* an overlay whose upper directory is hidden, as after a network boot */
};

#define FS_BACKING_UNKNOWN_TEXT "on an overlay that may be in memory"

/* It follows links, and judges a missing path by its nearest parent. */
enum fs_backing fs_backing_of(const char *path);
/* Whether the path names /dev/ramN, /dev/zramN, or a loop device or volume above memory. */
bool fs_device_is_in_memory(const char *path);
