/* How the rebuild in the stand-in's libobj.so takes the batches of a listing. */
#include <assert.h>
#include <stdlib.h>
#include <stddef.h>

#include "stand_in.h"

#define INVALID       (-1003)
#define SUM_OF_STARTS 321 /* in one batch */

enum { REPLICATED = 8, CODED = 32 }; /* object classes */

struct rebuilt {
	struct class class;
	uint64_t sum; /* of the starts */
	unsigned punches;
	bool     is_changed;
	int      rc;
};

static int
take_batch(struct batch *b, void *arg)
{
	struct rebuilt *r         = arg;
	bool            is_merged = daos_iov_cmp(&(uint64_t){0}, b->dkey);

	if (b->dkey_punched != 0 && !r->class.is_replicated)
		return 0;
	if (b->akey_punched[0] != 0)
		return INVALID;
	r->punches += b->dkey_punched == PUNCH_EPOCH;
	for (int i = 0; i <= b->last; i++) {
		const struct value *v = &b->values[i];

		assert(is_merged || v->record_size == 0);
		for (uint64_t k = 0; k < v->count; k++) {
			assert(b->epochs[i][k] == v->ranges[2 * k]);
			r->sum += v->ranges[2 * k];
			r->is_changed |= v->record_size == 0 &&
					 (is_merged || b->latest_epoch[i] != b->epochs[i][k]);
		}
	}
	return 0;
}

static struct rebuilt
rebuild(uint64_t class, bool is_punched)
{
	struct rebuilt r = {
	    .class = {.is_replicated = class == REPLICATED, .data_cells = 2, .parity_cells = 1}};

	r.rc = dc_obj_enum_unpack((struct object_id){.high = class << 48}, is_punched ? &r : NULL,
				  0, NULL, NULL, take_batch, &r);
	assert(r.class.is_replicated == (class == REPLICATED));
	return r;
}

bool
changes_holes(void)
{
	struct rebuilt replicated = rebuild(REPLICATED, false);
	struct rebuilt coded      = rebuild(CODED, false);

	assert(replicated.sum == SUM_OF_STARTS && coded.sum == SUM_OF_STARTS);
	assert(replicated.is_changed); /* which is harmless there */
	return coded.is_changed;
}

bool
fails_at_punch(void)
{
	struct rebuilt r = rebuild(REPLICATED, true);

	assert(r.rc != 0 || (r.sum == 2 * SUM_OF_STARTS && r.punches == 2));
	return r.rc != 0;
}

bool
drops_punch(void)
{
	struct rebuilt r = rebuild(CODED, true);

	assert(r.rc == 0);
	return r.sum != 2 * SUM_OF_STARTS || r.punches != 2;
}

static int
first_listed(uint64_t epochs[2])
{
	uint64_t object = 3;

	return dsc_obj_list_obj(object, epochs, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL,
				NULL, &object);
}

/* The snapshots are 10, 20 and 21. A range can take several calls. */
bool
lists_an_epoch_twice(void)
{
	uint64_t ranges[][2] = {{0, 10}, {10, 20}, {20, 21}, {22, 30}};
	int      first[4];

	next_thread();
	for (int i = 0; i < 4; i++) {
		int again;

		first[i] = first_listed(ranges[i]);
		again    = first_listed(ranges[i]);
		assert(again == first[i]);
	}
	assert(first[0] == 0 && first[3] == 22);
	return first[1] != 11 || first[2] != 21;
}

static int      n_snapshots;
static uint64_t announced_epoch;

static void
fetch_snapshots(void)
{
	uint64_t  cache[9] = {[7] = 7}, uuids[4] = {7, 0, 8, 0};
	uint64_t *epochs;

	assert(ds_cont_fetch_snaps(cache, &uuids[2], &epochs, &n_snapshots) == 0);
	assert((epochs == NULL) == (n_snapshots == 0));
	free(epochs);
}

static void
announce_epoch(void)
{
	rebuilding_pool.local_epoch = announced_epoch;
}

/* The engine learns the rebuild's epoch only after it has asked. */
static int
count_snapshots(uint32_t version, uint64_t epoch)
{
	rebuilding_pool.local_version = version;
	announced_epoch               = epoch;
	run_threads(fetch_snapshots, announce_epoch);
	rebuilding_pool.local_version = 0;
	rebuilding_pool.local_epoch   = 0;
	return n_snapshots;
}

bool
reads_at_late_snapshots(void)
{
	assert(count_snapshots(0, 0) == 3 && count_snapshots(1, 30) == 3);
	return count_snapshots(1, 29) != 2 || count_snapshots(1, 9) != 0;
}
