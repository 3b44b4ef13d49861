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

enum { IN_USE = 1 << 2, DOWN = 1 << 3, DRAINING = 1 << 5 };
enum { EXCLUDE, DRAIN };

/* Weak, or clang would bind the calls below directly. */
__attribute__((weak)) int
ds_pool_map_tgts_update(void *pool, struct pool_map *map, const struct target_list *list,
			int operation, bool whole_rank, uint32_t *ret_version, bool prints)
{
	struct pool_target *t;

	assert(prints && !whole_rank);
	*ret_version = 0;
	for (int i = 0; i < list->count; i++) {
		if (pool_map_find_target(map, list->ids[i], &t) != 1)
			return NO_SUCH_TARGET;
		if (t->state != IN_USE)
			continue;
		t->state     = operation == EXCLUDE ? DOWN : DRAINING;
		*ret_version = t->failure_sequence = ++map->version;
	}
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
