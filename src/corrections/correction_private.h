/*
 * What the wrappers share. Each takes and passes on the six argument registers of x86-64, of which
 * the engine does not use those named rN, and returns the result register also for a void function.
 */
#pragma once

#include <stdint.h>
#include <string.h>
#include <sys/queue.h>

#include "common/util.h"
#include "corrections/import_private.h"
#include "engine_defect_ids.h" /* generated from common/engine_releases.tsv */

#define OBJECT_MODULE "libobj.so"
#define UUID_SIZE     16
#define ARRAY_VALUE   2
#define NOT_FOUND     (-1005) /* DER_NONEXIST */

/* Each target of the engine has a thread of its own. */
#define PER_TARGET _Thread_local __attribute__((tls_model("initial-exec")))

/* The function that a wrapper stands in for. */
#define ORIGINAL(import, wrapper) ((__typeof__(&(wrapper)))(import).original)

typedef uintptr_t word; /* a whole register */

struct name { /* of an object or a key */
	uint64_t words[3];
};

struct buffer { /* d_iov_t */
	uint32_t *words;
	size_t    capacity, length;
};

struct epochs { /* daos_epoch_range_t */
	uint64_t first, last;
};

struct range { /* daos_recx_t */
	uint64_t start, length;
};

struct value { /* daos_iod_t */
	struct name   akey;
	uint32_t      type;
	uint64_t      record_size; /* 0 for holes */
	uint64_t      flags;
	uint32_t      count;
	struct range *ranges;
};

struct claim { /* of a UUID, on the stack of its user-level thread */
	const void *uuid;
	LIST_ENTRY(claim) link;
};

static inline bool
is_claimed(const struct claim *first, const void *uuid)
{
	while (first != NULL && memcmp(first->uuid, uuid, UUID_SIZE) != 0)
		first = LIST_NEXT(first, link);
	return first != NULL;
}

extern uint64_t (*now)(void); /* as an epoch */
extern int (*sleep_ms)(uint64_t ms);

/* A wrapper that several defects share asks before it applies the change of one. */
bool corrects(enum engine_defect defect);
/* For a wrapper that changes nothing because a structure is not as expected. Revokes all its users. */
void correction_revoke(const struct import *import);

extern struct import absent_import, aggregation_import, boundary_import, change_import,
    compare_import, container_write_import, discard_import, end_import, entry_import, fetch_import,
    handle_import, header_import, iterate_import, job_import, key_time_import, last_write_import,
    late_import, layout_import, leader_import, list_import, map_resync_import, merge_import,
    merge_versions_import, moved_import, object_time_import, open_import, open_resync_import,
    pool_read_import, pool_write_import, rebuild_import, remove_import, report_import,
    returning_import, size_import, start_import, store_import, transaction_import, unpack_import;
