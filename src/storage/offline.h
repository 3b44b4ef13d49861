/*
 * Gives the commands for a stopped server the superblocks and the system database. After a boot these
 * are out of reach on control_metadata.device and on persistent memory, which only the server mounts.
 */
#pragma once

#include "storage/storage.h"

/*
 * The device with the superblock of engine idx, if it is not mounted and may have a file system. Otherwise
 * NULL. Engine 0 shares it with the system database. Blocks, and changes nothing.
 */
const char *stor_unmounted_device(const struct stor_host *h, unsigned idx);
/*
 * Mounts that device if it is formatted, and leaves it mounted. Never touches a ramdisk. Fails if the
 * device is missing or cannot be examined, so that the caller does not take it for blank. Blocks.
 */
int stor_mount_superblock(const struct stor_host *h, unsigned idx, struct fault *f);
