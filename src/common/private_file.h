/* Writes a confidential file into a directory that other users or processes may also write to. */
#pragma once

#include "common/fault.h"
#include "common/util.h"

/*
 * Creates or replaces a regular file with mode 0600, atomically and durably. Unlike
 * fs_write_atomic(), it uses a unique temporary name and refuses to replace a link or a device.
 */
int private_file_write(const char *path, const void *data, size_t len, struct fault *f);
