/*
 * The engine skips the exclusion of a target that it is draining, so the rebuild and the clients wait
 * for a dead rank. The wrapper marks such a target as down, and keeps the failure sequence of its
 * drain. That sequence orders the choice of spare targets, so a new one would change the layouts.
 */
#include "corrections/correction_private.h"

#define EXCLUDE  0 /* MAP_EXCLUDE */
#define DOWN     (1 << 3)
#define DRAINING (1 << 5)

struct target { /* the start of struct pool_component */
	uint8_t  type, state, index, padding;
	uint32_t id;
};

struct target_ids {
	int       count;
	uint32_t *ids;
};

static int (*find_target)(void *map, uint32_t id, struct target **ret);
static uint32_t (*get_version)(void *map);
static int (*set_version)(void *map, uint32_t version);

/* The map is the caller's own copy. It commits it if the version has risen, and else discards it. */
static int
update_targets(void *pool, void *map, const struct target_ids *list, int operation, word whole_rank,
	       uint32_t *ret_rebuild_version, word prints)
{
	struct target *t;
	bool           changed = false;

	for (int i = 0; operation == EXCLUDE && i < list->count; i++) {
		if (find_target(map, list->ids[i], &t) != 1)
			break; /* the engine refuses the request */
		if (t->type != 0 || t->id != list->ids[i]) {
			correction_revoke(&exclusion_import);
		} else if (t->state == DRAINING) {
			t->state = DOWN;
			changed  = set_version(map, get_version(map) + 1) == 0;
		}
	}
	int rc = ORIGINAL(exclusion_import, update_targets)(pool, map, list, operation, whole_rank,
							    ret_rebuild_version, prints);

	if (changed && ret_rebuild_version != NULL)
		*ret_rebuild_version = get_version(map);
	return rc;
}

struct import exclusion_import = {
    "libpool.so", "ds_pool_map_tgts_update", update_targets,
    (const struct dependency[]){{"pool_map_find_target", (void *)&find_target},
				{"pool_map_get_version", (void *)&get_version},
				{"pool_map_set_version", (void *)&set_version},
				{0}}};
