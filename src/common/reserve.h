/*
 * Disk space that the embedded engine sets aside in `<dir>/daos_sys/reserve`, so that it and its
 * server can start on a full file system. All functions block.
 */
#pragma once

#include "common/util.h"

#define RESERVE_BYTES       (16 * MIB)
#define RESERVE_START_BYTES (5 * MIB) /* what a start needs, mostly for the system database */

/* The bytes that any user may still allocate on the file system of `dir`. */
int reserve_free_space(const char *dir, uint64_t *ret_bytes);
/* Tries it out: root may also use blocks that reserve_free_space() does not count. */
bool reserve_can_allocate(const char *dir, uint64_t bytes);
/* Grows the reserve up to RESERVE_BYTES, but to no more than half of the spare space. */
void reserve_fill(const char *dir);
/* Shrinks the reserve, if there is one, until `wanted_bytes` are free. Returns the bytes released. */
uint64_t reserve_release(const char *dir, uint64_t wanted_bytes);
/* The mount point of the file system that holds `dir`, in fresh memory; NULL on failure. */
char *reserve_mount_point(const char *dir);
