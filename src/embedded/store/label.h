/*
 * Device labels. The first sector of a device holds its UUID, so the device is recognised under
 * any path. It also names the SCM mount, so that the format of another server leaves the device alone.
 *
 * The label takes no capacity: the device's first block is relocated to a file on the SCM, and
 * bulk.c reads and writes it there. A device that is full of values can therefore be labelled.
 * All functions block.
 */
#pragma once

#include "common/util.h"
#include "common/uuid.h"

/* -ENODATA: no valid label. -ENOTSUP: a newer release wrote it. Otherwise the error of the read. */
int store_label_read(int fd, struct uuid *ret);
/*
 * Relocates the first block to the SCM mount `dir`, unless that was done before. This must precede
 * store_label_write(). Both are durable and can be repeated after a crash.
 */
int store_label_relocate(const char *dir, int fd, const struct uuid *device);
int store_label_write(const char *dir, int fd, const struct uuid *device);
/* The path of the relocated block, in fresh memory; NULL without memory. */
char *store_label_block_path(const char *dir, const struct uuid *device);
/*
 * Looks for data where file systems, partition tables and this store put theirs: in the first and
 * the last MiB, and at the start of each cluster. 1: only zeros, 0: data, or a negative errno.
 */
int store_device_is_blank(int fd, uint64_t size_bytes, uint64_t cluster_bytes);
