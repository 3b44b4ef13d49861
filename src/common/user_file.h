/*
 * Files that a user names, with the usual Unix meanings: "-" and /dev/stdin or /dev/stdout are the
 * descriptor itself, and a pipe, a link or a device is used, never replaced. Blocking.
 */
#pragma once

#include "common/util.h"

/*
 * The descriptor that a path stands for: `dash_fd` for "-", or that of /dev/stdin, /dev/stdout,
 * /dev/stderr, /dev/fd/N or /proc/self/fd/N. -EBADF for any other path.
 */
int  user_file_descriptor(const char *path, int dash_fd);
bool user_file_is_stdin(const char *path);
bool user_file_is_stdout(const char *path);

/* Like fs_read_file(). Standard input is read from its offset. */
int user_file_read(const char *path, size_t max_bytes, char **ret, size_t *ret_len);
/*
 * Creates or truncates a file, or writes to a descriptor at its offset. With `keep_existing`,
 * -EEXIST for a file that exists. -EBADF if the program was started without that descriptor.
 */
int user_file_write(const char *path, const void *data, size_t len, bool keep_existing);
/* The text of an error of these functions. */
const char *user_file_strerror(int err);

/* The path as seen from the working directory, in fresh memory. NULL with errno set on failure. */
char *user_file_absolute(const char *path);
/*
 * Whether the caller could append to the file, or create it, as 0 or a negative errno.
 * Nothing is opened or created.
 */
int user_file_check_writable(const char *path);
