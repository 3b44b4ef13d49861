/* Tests whether a file system still completes requests. */
#pragma once

#include <stdbool.h>

/*
 * Writes to the file system of `dir` and flushes, which takes as long as the disk needs. It leaves
 * no file. -EIO, -EROFS, or else 0: lack of the directory, of space or of permission is no failure.
 */
int fs_probe_flush(const char *dir);
/* The same for a file or directory that is only read. */
int fs_probe_read(const char *path);
/*
 * For a file in a read-only directory: whether that affects it. It does not affect a device, a file
 * that is mounted there, or one that nobody has created.
 */
bool fs_probe_is_read_only(const char *file);
