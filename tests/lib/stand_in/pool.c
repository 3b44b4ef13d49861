/* The stand-in's libpool.so. */
#include <assert.h>
#include <limits.h>
#include <stddef.h>

#include "stand_in.h"

#define NO_SUCH_TARGET (-1005)
#define IO_ERROR       (-2001)
#define NO_SUCH_EXTENT (-2003)

static int
discard(int error, int failures)
{
	struct shard s = {error, failures};

	return vos_discard(&s, NULL, (uint64_t[2]){0, UINT64_MAX}, NULL, NULL);
}

bool
discard_gives_up(void)
{
	int other = discard(IO_ERROR, 1), endless = discard(NO_SUCH_EXTENT, INT_MAX);

	assert(other == IO_ERROR && endless == NO_SUCH_EXTENT);
	return discard(NO_SUCH_EXTENT, 3) != 0;
}

enum { EXCLUDE = 0, DRAIN = 1, FINISH = 6 };

/* Weak, or clang would bind the calls below directly. */
__attribute__((weak)) int
ds_pool_map_tgts_update(void *pool, struct pool_map *map, const struct target_list *list,
			int operation, bool whole_rank, uint32_t *ret_version, bool prints)
{
	struct pool_target *t;
	uint32_t            before = map->version;

	assert(prints && (!whole_rank || operation == FINISH));
	for (int i = 0; i < list->count; i++) {
		if (pool_map_find_target(map, list->ids[i], &t) != 1)
			return NO_SUCH_TARGET;
		if (operation <= DRAIN && (t->state & (IN_USE | ADDING)) != 0) {
			t->state            = operation == EXCLUDE ? DOWN : DRAINING;
			t->failure_sequence = ++map->version;
		} else if (operation != EXCLUDE &&
			   t->state == (operation == FINISH ? DOWN : ADDING)) {
			t->state = OUT;
			map->version++;
		}
	}
	if (ret_version != NULL)
		*ret_version = map->version != before ? map->version : 0;
	return 0;
}

/* Returns the version of the rebuild that follows, 0 for none, or an error. */
static int
update(struct pool_map *map, int operation, uint32_t id)
{
	uint32_t version;

	return ds_pool_map_tgts_update(NULL, map, &(struct target_list){1, &id}, operation, false,
				       &version, true)
		   ?: (int)version;
}

bool
keeps_draining_targets(void)
{
	struct pool_map map = {1,
			       {{0, IN_USE, .id = 0}, {0, IN_USE, .id = 1}, {0, IN_USE, .id = 2}}};
	int             rebuild;

	assert(update(&map, DRAIN, 0) == 2 && update(&map, DRAIN, 1) == 3);
	assert(update(&map, DRAIN, 0) == 0 && update(&map, EXCLUDE, 2) == 4);
	assert(update(&map, EXCLUDE, 3) == NO_SUCH_TARGET);
	rebuild = update(&map, EXCLUDE, 0);
	assert(map.targets[0].failure_sequence == 2 && map.targets[1].state == DRAINING);
	assert(rebuild == (map.targets[0].state == DOWN ? 5 : 0));
	assert(update(&map, EXCLUDE, 0) == 0);
	return rebuild == 0;
}

bool
excludes_added_targets(void)
{
	struct pool_map map = {9,
			       {{0, IN_USE, .id = 0},
				{0, ADDING, .id = 1, .failure_sequence = 3},
				{0, ADDING, .id = 2, .failure_sequence = 1}}};

	assert(update(&map, EXCLUDE, 1) == 10 && update(&map, EXCLUDE, 2) == 11);
	assert(pool_buf_extract(&map, NULL) == STALE);
	if (map.targets[1].state == DOWN)
		return true;
	assert(map.targets[1].state == OUT && map.targets[1].failure_sequence == 3);
	assert(map.targets[2].state == NEW && update(&map, EXCLUDE, 2) == 0);
	return false;
}

/* Weak, so that it is not inlined. */
__attribute__((weak)) void
ds_pool_tgt_discard_handler(bool *ret_has_discarded)
{
	struct rebuilding_pool *pool;

	*ret_has_discarded =
	    ds_pool_lookup(rebuilding_pool.uuid, &pool) == 0 && pool->local_version == 0;
}

static bool has_discarded;

static void
discard_beside_orphan(void)
{
	ds_pool_tgt_discard_handler(&has_discarded);
}

static void
idle(void)
{
}

bool
finishes_outdated_rebuild(void)
{
	struct pool_map map = {5, {{0, IN_USE, .id = 0}, {0, DOWN, .id = 1}, {0, DOWN, .id = 2}}};

	rebuilding_pool.led           = (struct rebuild_status){0};
	rebuilding_pool.local_version = 4;
	run_threads(discard_beside_orphan, idle);
	rebuilding_pool.led.version = 4;
	if (update(&map, FINISH, 1) != 0)
		return true;
	assert(rebuilding_pool.led.error == STALE && has_discarded);
	rebuilding_pool.led = (struct rebuild_status){5};
	assert(update(&map, FINISH, 1) == 7 && map.targets[2].state == OUT);
	return false;
}
