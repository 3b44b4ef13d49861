/* The stand-in's librebuild.so. */
#include <assert.h>
#include <stddef.h>

#include "stand_in.h"

void
start_rebuild(uint64_t pool)
{
#ifndef WITHOUT_LOOKUP
	uint64_t result = ds_pool_child_lookup((uint64_t[2]){pool}, 1, 2, 3);

	assert(result == 123);
#endif
}

static struct shard
reclaim(uint64_t move_began, bool after_failure)
{
	struct shard s         = {BUSY, 1};
	uint64_t     epochs[2] = {0, move_began};

	if (!pl_obj_layout_contains(NULL, NULL, 0, 0, 0, after_failure))
		while (vos_discard(&s, NULL, epochs, NULL, NULL) == BUSY)
			;
	return s;
}

bool
keeps_moved_writes(void)
{
	uint64_t     began   = d_hlc_get();
	uint64_t     written = d_hlc_get();
	struct shard moved   = reclaim(began, false);
	struct shard failed  = reclaim(began, true);

	assert(failed.discarded_to == began); /* that shard still gets the clients' writes */
	return moved.discarded_to < written;
}
