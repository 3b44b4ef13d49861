/*
 * A restarted engine settles the transactions that it has led only when a client opens their container.
 * Once its rank drains, their new leader leaves it out, and the drain waits for them. So a container's
 * first resync covers all transactions, as that at an open does. Later ones would race with writes.
 */
#include <search.h>

#include "corrections/correction_private.h"

static _Atomic uint32_t *n_batches, sync_flag;
static PER_TARGET void  *resynced; /* containers; one at a reused address is newer than the start */

static int
by_address(const void *a, const void *b)
{
	return ((word)a > (word)b) - ((word)a < (word)b);
}

static word
resync(word pool, void *container, word version, word is_for_map, word r5, word r6)
{
	if (tfind(container, &resynced, by_address) == NULL &&
	    tsearch(container, &resynced, by_address) != NULL && (uint8_t)is_for_map != 0)
		(void)ORIGINAL(map_resync_import, resync)(pool, container, version, false, r5, r6);
	return ORIGINAL(map_resync_import, resync)(pool, container, version, is_for_map, r5, r6);
}

/* Only a batch repeats a failed commit. So batches stay on, and each write asks for DTX_SYNC instead. */
static int
begin(word a, word b, word c, word d, word e, word f, word g, word h, word i, word j, word flags,
      word k, word l, word m)
{
	if (*n_batches == 0) {
		sync_flag  = 2;
		*n_batches = 32; /* the engine's default */
	}
	flags |= sync_flag;
	return ORIGINAL(leader_import, begin)(a, b, c, d, e, f, g, h, i, j, flags, k, l, m);
}

struct import leader_import = {
    OBJECT_MODULE, "dtx_leader_begin", begin,
    (const struct dependency[]){{"dtx_batched_ult_max", (void *)&n_batches}, {0}}};
struct import map_resync_import  = {"libdtx.so", "dtx_resync", resync};
struct import open_resync_import = {"libcont.so", "dtx_resync", resync};
