/*
 * A target's way to its device: writes and reads of whole blocks, many at a time through io_uring
 * with O_DIRECT. Where the kernel offers no io_uring, or the file system no O_DIRECT, the same one
 * after another. One thread.
 */
#pragma once

#include "common/util.h"

#define BULK_BLOCK 4096ULL
#define BULK_MAX   MIB /* bytes of one write or read */

struct bulk;

bool bulk_is_zero(const uint8_t *data, size_t len);

/* first_block: the file that stands in for the device's first block (label.h), or NULL. */
int          bulk_open(const char *path, const char *first_block, struct bulk **ret);
struct bulk *bulk_close(struct bulk *b);
/*
 * Begins to write len bytes, filled up to whole blocks with zeroes. data is copied unless it lies
 * and ends on a block's border; then it must stay until bulk_flush() or bulk_wait().
 */
int bulk_write(struct bulk *b, uint64_t offset, const void *data, size_t len);
/* What belongs together: all zero before the first. */
struct bulk_reads {
	unsigned left; /* under way */
	int      err;  /* a negative errno when one failed */
};
/* Begins to read; buf lies on a block's border and has room for whole blocks. */
int bulk_read(struct bulk *b, uint64_t offset, void *buf, size_t len, struct bulk_reads *reads);
/* Waits until none of them is left; others go on. */
void bulk_wait_for(struct bulk *b, const struct bulk_reads *reads);
/* Waits for all that was begun; the first error of a write since the last call. */
int bulk_wait(struct bulk *b);
/* The same, and what was written is durable then. */
int bulk_flush(struct bulk *b);
