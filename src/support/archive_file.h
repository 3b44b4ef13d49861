/* Creates the file of an archive without destroying a file of the user. Blocking. */
#pragma once

#include "common/fault.h"

/* Writes a gzip stream to the descriptor. */
typedef int (*sup_archive_fill_fn)(int fd, void *arg, struct fault *f);

/*
 * The file has mode 0600 and gets its name when it is complete. It replaces an earlier archive.
 * Any other file or link of that name is renamed to PATH.N, with a notice.
 */
int sup_archive_file_write(const char *path, sup_archive_fill_fn fill, void *arg, struct fault *f);
