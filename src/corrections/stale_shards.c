/*
 * A rebuild copies what exists, and no earlier truncation or removal. So it needs an empty shard, and
 * whatever the target has kept of an older copy comes back. The engine discards such copies before a
 * reintegration and after data has moved away. These wrappers make both discards complete.
 */
#include "corrections/correction_private.h"
#include "corrections/layouts_private.h"

#define NO_SUCH_EXTENT (-2003) /* DER_ENOENT */
#define ATTEMPTS       10000   /* it can lose the race once for each key */

typedef int discard_fn(uint64_t container, void *object, struct epochs *epochs, void *yield,
		       void *arg);

static discard_fn discard_returning, discard_moved;
static bool is_in_layout(void *map, void *layout, uint32_t rank, uint32_t target, uint32_t shard,
			 bool after_failure);

static uint64_t (*now)(void); /* as an epoch */

static struct import returning_import = {"libpool.so", "vos_discard", discard_returning};
static struct import layout_import    = {"librebuild.so", "pl_obj_layout_contains", is_in_layout};
static struct import moved_import     = {"librebuild.so", "vos_discard", discard_moved,
					 (const struct dependency[]){{"d_hlc_get", (void *)&now}, {0}}};

static PER_TARGET bool has_moved; /* the discard follows the question without a yield */

/*
 * A discard fails if aggregation removes an extent that it has listed. The engine then leaves the
 * rest of the target as it is, and reintegrates it all the same.
 */
static int
discard_returning(uint64_t container, void *object, struct epochs *epochs, void *yield, void *arg)
{
	discard_fn *discard = returning_import.original;
	int         rc      = NO_SUCH_EXTENT;

	for (int i = 0; rc == NO_SUCH_EXTENT && i < ATTEMPTS; i++)
		rc = discard(container, object, epochs, yield, arg);
	return rc;
}

static bool
is_in_layout(void *map, void *layout, uint32_t rank, uint32_t target, uint32_t shard,
	     bool after_failure)
{
	bool is_in =
	    ORIGINAL(layout_import, is_in_layout)(map, layout, rank, target, shard, after_failure);

	has_moved = !is_in && !after_failure;
	return is_in;
}

/*
 * The engine keeps what clients wrote to the old place during the move. Nothing needs that: if the
 * shard comes back, its rebuild starts after this discard, and copies all up to its own start.
 * The engine itself repeats this discard if it fails.
 */
static int
discard_moved(uint64_t container, void *object, struct epochs *epochs, void *yield, void *arg)
{
	if (has_moved)
		epochs->last = now(); /* also for the caller's next attempts */
	has_moved = false;
	return ORIGINAL(moved_import, discard_moved)(container, object, epochs, yield, arg);
}

const struct correction correction_stale_shards = {
    .fault   = ENGINE_FAULT_STALE_SHARDS,
    .imports = (struct import *const[]){&returning_import, &moved_import, &layout_import, NULL},
};
