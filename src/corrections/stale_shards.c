/*
 * A rebuild copies what exists, and no earlier truncation or removal. So it needs an empty shard, and
 * whatever the target has kept of an older copy comes back. The engine discards such copies before a
 * reintegration and after data has moved away. These wrappers make both discards complete.
 */
#include "corrections/correction_private.h"

#define NO_SUCH_EXTENT (-2003) /* DER_ENOENT */
#define ATTEMPTS       10000   /* it can lose the race once for each key */

static PER_TARGET bool has_moved; /* the discard follows the question without a yield */

/*
 * A discard fails if aggregation removes an extent that it has listed. The engine then leaves the
 * rest of the target as it is, and reintegrates it all the same.
 */
static int
discard_returning(word container, void *object, struct epochs *epochs, word yield, word arg,
		  word r6)
{
	__typeof__(discard_returning) *discard = returning_import.original;
	int                            rc      = NO_SUCH_EXTENT;

	for (int i = 0; rc == NO_SUCH_EXTENT && i < ATTEMPTS; i++)
		rc = discard(container, object, epochs, yield, arg, r6);
	return rc;
}

static word
is_in_layout(void *map, void *layout, word rank, word target, word shard, word after_failure)
{
	word is_in =
	    ORIGINAL(layout_import, is_in_layout)(map, layout, rank, target, shard, after_failure);

	has_moved = (uint8_t)is_in == 0 && (uint8_t)after_failure == 0; /* both are bool */
	return is_in;
}

/*
 * The engine keeps what clients wrote to the old place during the move. Nothing needs that: if the
 * shard comes back, its rebuild starts after this discard, and copies all up to its own start.
 * The engine itself repeats this discard if it fails.
 */
static int
discard_moved(word container, void *object, struct epochs *epochs, word yield, word arg, word r6)
{
	if (has_moved)
		epochs->last = now(); /* also for the caller's next attempts */
	has_moved = false;
	return ORIGINAL(moved_import, discard_moved)(container, object, epochs, yield, arg, r6);
}

struct import returning_import = {"libpool.so", "vos_discard", discard_returning,
				  .error = NO_SUCH_EXTENT, "DER_ENOENT"};
struct import layout_import    = {"librebuild.so", "pl_obj_layout_contains", is_in_layout};
struct import moved_import     = {"librebuild.so", "vos_discard", discard_moved};
