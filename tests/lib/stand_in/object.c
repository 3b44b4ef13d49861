/* The stand-in's libobj.so. Its assertions are what must hold with and without corrections. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/util.h"
#include "stand_in.h"

#define PIECES      UINT64_C(50)
#define STRIPE      UINT64_C(100)
#define VALUE(size) (&(struct value){.record_size = (size), .ranges = (uint64_t[]){0, 1}})

#ifdef WITH_POINTER /* a call that goes through no slot */
static int (*volatile fetch)(unsigned *, unsigned char *) = ds_cont_fetch_ec_agg_boundary;
#else
#define fetch ds_cont_fetch_ec_agg_boundary
#endif

static bool
skips_objects(void)
{
	unsigned char returning = RETURNING;
	unsigned char cached    = CACHED;
	unsigned char destroyed = DESTROYED;
	unsigned      requests  = 0;
	int           rc        = ds_cont_fetch_ec_agg_boundary(&requests, &cached);

	assert(rc == 0 && requests == 1);
	rc = ds_cont_fetch_ec_agg_boundary(&requests, &destroyed);
	assert(rc == NO_SUCH_CONTAINER && requests <= 3);
	return fetch(&requests, &returning) != 0;
}

static unsigned n_missed;

static void
find_handle(void)
{
	unsigned n_calls = 0;

	n_missed += ds_cont_find_hdl(NULL, (unsigned char[16]){1}, &n_calls) != 0;
}

static bool
misses_reopened_handle(void)
{
	run_threads(find_handle, find_handle);
	assert(n_missed == 2); /* without an open, the handle is really closed */
	run_threads(find_handle, open_one);
	return n_missed > 2;
}

/* After skips_after_rebuild(). */
static bool
skips_keys(void)
{
	assert(last_write_of(UINT64_MAX) == UINT64_MAX);
	return last_write_of(1) == 1;
}

__attribute__((noinline)) static uint64_t
rebuilt_size(uint64_t extents, bool is_coded)
{
	uint64_t size = daos_iods_len(VALUE(extents), extents > 0);

	return size + daos_iods_len(is_coded ? VALUE(extents) : NULL, 0);
}

__attribute__((noinline)) static uint64_t
single_size(uint64_t extents)
{
	return daos_iods_len(VALUE(extents), extents > 0);
}

static bool
flattens_small_extents(void)
{
	assert(rebuilt_size(100, false) == 100 && rebuilt_size(5000, true) == 5000);
	assert(daos_iods_len(VALUE(100), 1) == 100); /* another caller */
	assert(rebuilt_size(0, false) == 0 && rebuilt_size(0, true) == 0);
	assert(single_size(100) == 100);
	next_turn(); /* another thread gets the same stack */
	assert(single_size(0) == 0);
	return rebuilt_size(100, true) < 2048;
}

static uint64_t
fetched_size(uint32_t flags, struct parity_extents *parity)
{
	struct value value = {.type = 2};
	void        *handle;

	(void)vos_fetch_begin(0, (struct object_id){0}, 0, NULL, 1, &value, flags, parity, &handle,
			      NULL);
	return value.record_size;
}

static bool
misses_record_in_parity(void)
{
	struct parity_extents none = {0};
	struct parity_extents one  = {1, 8, 0, (uint64_t[]){9, 1, 5, (UINT64_C(2) << 32) + 4}};

	assert(fetched_size(SIZE_ONLY, NULL) == 0 && fetched_size(SIZE_ONLY, &none) == 0);
	assert(fetched_size(0, &one) == 0);
	return fetched_size(SIZE_ONLY, &one) != 4;
}

static uint64_t
epoch_in(uint64_t stripe)
{
	return 2 + (stripe * 31 % PIECES);
}

/* Each stripe gets a piece, in a mixed order, and then an older one that touches it. */
static bool
changes_epochs(void)
{
	struct node list    = {&list, &list};
	bool        changed = false;
	uint64_t    n       = 0;

	for (uint64_t i = 0; i < 2 * PIECES; i++) {
		uint64_t s = i * 17 % PIECES;

		(void)merge_recx(&list, (s * STRIPE) + (i < PIECES ? 10 : 20), 10,
				 i < PIECES ? epoch_in(s) : 1, STRIPE);
	}
	for (struct node *at = list.next; at != &list; n++) {
		struct piece *p = container_of(at, struct piece, node);

		assert(at->next->prev == at);
		changed |=
		    p->start != (n * STRIPE) + 10 || p->length != 20 || p->epoch != epoch_in(n);
		at = at->next;
		free(p);
	}
	return changed || n != PIECES;
}

/* A site's batches must stay as they are. Without them, only the flag may make a commit synchronous. */
static bool
forgets_failed_commits(void)
{
	uint32_t flags;

	dtx_batched_ult_max = 5;
	assert(dtx_leader_begin(1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, &flags) == 12);
	assert(flags == 1 && dtx_batched_ult_max == 5);
	dtx_batched_ult_max = 0;
	for (int i = 0; i < 2; i++) {
		(void)dtx_leader_begin(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, &flags);
		assert(flags == (dtx_batched_ult_max == 0 ? 1 : 3));
	}
	return dtx_batched_ult_max == 0;
}

void
print_faults(void)
{
	(void)printf("faults:%s", skips_objects() ? " objects" : "");
	(void)printf("%s", shows_in_aggregation(skips_after_restart) ? " restart" : "");
	(void)printf("%s", changes_epochs() ? " epochs" : "");
	(void)printf("%s", shows_in_aggregation(skips_after_rebuild) ? " rebuild" : "");
	(void)printf("%s", skips_keys() ? " keys" : "");
	(void)printf("%s", flattens_small_extents() ? " small" : "");
	(void)printf("%s", shows_in_aggregation(encodes_before_rebuild) ? " encoding" : "");
	(void)printf("%s", shows_in_aggregation(stops_at_snapshot) ? " snapshot" : "");
	(void)printf("%s", shows_in_aggregation(removes_needed_parity) ? " parity" : "");
	(void)printf("%s", changes_holes() ? " holes" : "");
	(void)printf("%s", shows_in_aggregation(aggregates_early) ? " early" : "");
	(void)printf("%s", misses_record_in_parity() ? " zeroed" : "");
	(void)printf("%s", fails_at_punch() ? " failing" : "");
	(void)printf("%s", drops_punch() ? " undone" : "");
	(void)printf("%s", lists_an_epoch_twice() ? " twice" : "");
	(void)printf("%s", merges_stale_parity() ? " merged" : "");
	(void)printf("%s", shows_in_aggregation(trusts_old_reports) ? " lagging" : "");
	(void)printf("%s", shows_in_aggregation(fails_in_a_crowd) ? " crowd" : "");
	(void)printf("%s", opens_overlap() || misses_reopened_handle() ? " opens" : "");
	(void)printf("%s", discard_gives_up() ? " discard" : "");
	(void)printf("%s", keeps_moved_writes() ? " moved" : "");
	(void)printf("%s", refuses_old_headers() ? " headers" : "");
	(void)printf("%s", keeps_draining_targets() ? " drains" : "");
	(void)printf("%s", leaves_transactions() ? " unsettled" : "");
	(void)printf("%s", upgrade_copies() ? " copies" : "");
	(void)printf("%s", stores_times() ? " times" : "");
	(void)printf("%s", starts_for_old_version() ? " version" : "");
	(void)printf("%s", continues_outdated_rebuild() || finishes_outdated_rebuild() ? " outdated"
										       : "");
	(void)printf("%s", excludes_added_targets() || waits_for_new_ranks() ? " added" : "");
	(void)printf("%s", keeps_orphaned_reclaim() ? " orphaned" : "");
	if (getenv("STAND_IN_2_8_1") != NULL) { /* what 2.8.0 lacks */
		(void)printf("%s", meets_unprepared_task() ? " unprepared" : "");
		(void)printf("%s", reads_at_late_snapshots() ? " late" : "");
		(void)printf("%s", forgets_failed_commits() ? " commits" : "");
	}
	(void)printf(".\n");
	(void)fflush(stdout);
}
