/*
 * The parts of blk_claim(). Each returns 0, or -EBUSY with a fault.
 */
#pragma once

#include "blockdev/blockdev.h"

/* Mounts, swap, holders, loop devices and writers of a device and of its partitions. */
int blk_check_users(const char *root, const char *name, struct fault *f);

/* The contents of an open device. */
int blk_check_signatures(int fd, const char *name, enum blk_protect protect, struct fault *f);
