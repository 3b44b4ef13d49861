/*
 * File helpers. All return 0 (or the value said) or a negative errno; all descriptors are close-on-exec.
 */
#pragma once

#include <sys/types.h>

#include "common/util.h"

/*
 * Reads a whole file of at most max_bytes into fresh memory with a NUL after it. -EFBIG when it is larger.
 * -ENODATA for a FIFO that has no writer within 2 seconds. ret_len may be NULL.
 */
int  fs_read_file(const char *path, size_t max_bytes, char **ret, size_t *ret_len);
/*
 * Replaces a file durably: writes `<path>.staging`, fsyncs, renames, fsyncs the directory. The old content stays when
 * any step fails.
 */
int  fs_write_atomic(const char *path, const void *data, size_t len, mode_t mode);
/* Creates missing directories with mode; existing ones stay as they are. -ENOTDIR when a component is a file. */
int  fs_mkdir_all(const char *path, mode_t mode);
/* Removes a file or a directory tree without crossing mount points or following links. Missing is success. */
int  fs_remove_tree(const char *path);
/*
 * "dir/name" in fresh memory, as short as it gets by its text alone: no empty components, no "." and, where a
 * component stands before it, no "..". NULL on no memory.
 */
char *fs_join(const char *dir, const char *name);
/* The path of a file beside the running program in fresh memory, whether it exists or not; NULL on no memory. */
char *fs_beside_us(const char *name);
/* A program beside the running one, else on PATH, in fresh memory; NULL when there is none. */
char *fs_find_program(const char *name);
int  fs_fsync_dir(const char *path);
/*
 * -EROFS or -EIO if the file system of `dir` is read-only or has shut down, else 0: lack of space
 * or permission is no failure. It leaves no file, and may block.
 */
int  fs_check_failed(const char *dir);
bool fs_exists(const char *path);
bool fs_is_dir(const char *path);
