/*
 * Whether an LMDB file is whole. LMDB trusts what it maps: a changed pointer in it could end the
 * process or return somebody else's bytes, so a file is looked through before it is opened. Pure:
 * works on bytes in memory.
 */
#pragma once

#include <lmdb.h>

#include "common/fault.h"

/*
 * Called for each record of each table, in the order of the keys; the free list is no table. data
 * is NULL when the record lies on pages of its own, which are not read. 0 or -EBADMSG.
 */
typedef int (*check_record_fn)(const char *table, const MDB_val *key, const MDB_val *data,
			       void *arg);

/*
 * Follows every tree of the file: each page is what it has to be, used once, and not on the free list;
 * keys are in order. -EBADMSG with a plain fault that says what is wrong on which page; -ENOMEM.
 */
int check_lmdb(const void *map, size_t len, check_record_fn fn, void *arg, struct fault *f);
/* Whether the pages that hold a large record are whole; data is as mdb_get() gives it. */
bool check_large_record(const MDB_val *data);
