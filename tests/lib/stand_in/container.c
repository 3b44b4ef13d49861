/* The stand-in's libcont.so. */
#include <assert.h>
#include <stddef.h>
#include <stdlib.h>

#include "stand_in.h"

static unsigned n_opens;
static int      overlaps;

static void
open_handle(unsigned char handle)
{
	int others = ds_cont_tgt_open(NULL, (unsigned char[16]){handle}, &n_opens, 0, 0, 0);

	overlaps += others;
}

void
open_one(void)
{
	open_handle(1);
}

static void
open_another(void)
{
	open_handle(2);
}

bool
opens_overlap(void)
{
	run_threads(open_one, open_another);
	assert(overlaps == 1); /* other handles do not wait */
	run_threads(open_one, open_one);
	return overlaps > 1;
}

enum { HANDLE = 6, DESTROYED_AT = 35, PARITY_COMPLETE = 42, CONTAINER_WORDS = 43 };

static uint64_t
epoch_at(uint64_t minute)
{
	return d_nsec2hlc(minute * 60 * 1000000000);
}

static bool
merges(uint64_t destroyed_at, uint64_t parity_complete, bool is_full_scan)
{
	uint64_t container[CONTAINER_WORDS] = {[HANDLE]          = 7,
					       [DESTROYED_AT]    = epoch_at(destroyed_at),
					       [PARITY_COMPLETE] = epoch_at(parity_complete)};

	return vos_aggregate(7, (uint64_t[2]){0, 1}, NULL, (void *[2]){NULL, container},
			     is_full_scan) == 0;
}

bool
merges_stale_parity(void)
{
	bool is_early, goes_on;

	next_thread();
	is_early = merges(2, 1, true) || merges(3, 3, true);
	goes_on  = merges(3, 4, true) && merges(5, 4, false);
	/* The limit of the wait counts from the first of a series. */
	is_early |= merges(20, 19, true) || merges(30, 29, true);
	goes_on &= merges(32, 31, true) && merges(32, 33, true);
	assert(goes_on);
	return is_early || merges(40, 39, true);
}

bool
waits_for_new_ranks(void)
{
	struct pool_map  map = {1, {{0, IN_USE}, {0, NEW, .rank = 4}, {0, NEW, 1, .rank = 4}}};
	struct rank_list absent;
	bool             waits;

	assert(map_ranks_failed(&map, &absent) == 0);
	waits = absent.count != 1 || absent.ranks[0] != 4;
	free(absent.ranks);
	return waits;
}
