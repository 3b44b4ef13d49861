/* Tests whether a file system still completes requests. */
#pragma once

/*
 * Writes to the file system of `dir` and flushes, which takes as long as the disk needs. It leaves
 * no file. -EIO, or else 0: lack of the directory, of space or of permission is no failure.
 */
int fs_probe_flush(const char *dir);
/* The same for a file or directory that is only read. */
int fs_probe_read(const char *path);
