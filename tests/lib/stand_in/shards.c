/* The discard of a shard, in the stand-in's library. A container has a single shard. */
#include "stand_in.h"

int
vos_discard(struct shard *s, void *object, const uint64_t epochs[2], void *yield, void *arg)
{
	if (s->failures > 0) {
		s->failures--;
		return s->error;
	}
	s->discarded_to = epochs[1];
	return 0;
}

bool
pl_obj_layout_contains(void *map, void *layout, uint32_t rank, uint32_t target, uint32_t shard,
		       bool after_failure)
{
	return false;
}

int
pool_map_find_target(struct pool_map *map, uint32_t id, struct pool_target **ret)
{
	if (id == UINT32_MAX) {
		*ret = map->targets;
		return 3;
	}
	if (id >= sizeof(map->targets) / sizeof(map->targets[0]))
		return 0;
	*ret = &map->targets[id];
	return 1;
}

int
pool_map_find_domain(struct pool_map *map, int type, uint32_t id, struct pool_domain **ret)
{
	map->root = (struct pool_domain){{.type = (uint8_t)type}, 3, .targets = map->targets};
	*ret      = &map->root;
	return 1;
}

uint32_t
pool_map_get_version(struct pool_map *map)
{
	return map->version;
}

int
pool_map_set_version(struct pool_map *map, uint32_t version)
{
	if (version < map->version)
		return -1;
	map->version = version;
	return 0;
}

int
map_ranks_failed(struct pool_map *map, struct rank_list *ret)
{
	*ret = (struct rank_list){0};
	return 0;
}
