/*
 * The one function through which a pool's leader changes the states of targets. The map is the
 * caller's own copy. It commits it if the version has risen, and may still discard it.
 */
#include "corrections/pool_map_private.h"

#define ROOT 255 /* PO_COMP_TP_ROOT */

static int change(void *uuid, void *map, const struct target_ids *list, int operation,
		  word whole_rank, uint32_t *ret_rebuild_version, word prints);

struct map_functions pool_map;

struct domain *
root_of(void *map)
{
	struct domain    *root;
	struct component *first;

	if (pool_map.find_domain(map, ROOT, UINT32_MAX, &root) == 1 && root->c.type == ROOT &&
	    pool_map.find_target(map, UINT32_MAX, &first) == (int)root->n_targets &&
	    root->targets == first)
		return root;
	correction_revoke(&change_import);
	return NULL;
}

int
change_target(void *uuid, void *map, const struct component *t, int operation, bool whole_rank)
{
	struct target_ids one = {1, (uint32_t[]){t->id}};

	return ORIGINAL(change_import, change)(uuid, map, &one, operation, whole_rank, NULL, true);
}

/* For an exclusion, and for the revert of a rebuild that the engine gives up. */
static int
withdraw(void *uuid, void *map, struct component *t, int operation, bool whole_rank)
{
	int rc = 0;

	/*
	 * The engine would skip it, so the rebuild and the clients would wait for a dead rank. It keeps
	 * the failure sequence of its drain, because that orders the choice of spare targets.
	 */
	if (t->state == DRAINING && operation == EXCLUDE && corrects(DEFECT_DRAINING_TARGETS)) {
		t->state = DOWN;
		rc       = pool_map.set_version(map, pool_map.get_version(map) + 1);
	}
	if (t->state == UP && corrects(DEFECT_FAILED_ADDITION))
		rc = take_back(uuid, map, t);
	if (t->state == NEW && corrects(DEFECT_FAILED_ADDITION))
		return rc; /* the engine would refuse it, and all others of the request */
	return rc ?: change_target(uuid, map, t, operation, whole_rank);
}

/*
 * A rebuild copies for every target of its map, but the engine finishes only those of its task. If one
 * that failed earlier stays down, placement aborts each engine and client that meets both.
 */
static int
finish_all(void *uuid, void *map, const struct domain *root)
{
	int rc = 0;

	if (led_task(uuid)->version != pool_map.get_version(map)) { /* the caller has its lock */
		led_task(uuid)->error = STALE;
		return 0;
	}
	for (uint32_t i = 0; rc == 0 && i < root->n_targets; i++)
		if ((root->targets[i].state & (UNSETTLED | OUT)) != 0) /* OUT, for its rank */
			rc = change_target(uuid, map, &root->targets[i], FINISH, true);
	return rc;
}

static int
change(void *uuid, void *map, const struct target_ids *list, int operation, word whole_rank,
       uint32_t *ret_rebuild_version, word prints)
{
	struct domain *root     = root_of(map);
	uint32_t       version  = pool_map.get_version(map);
	bool           finishes = operation == FINISH && corrects(DEFECT_OUTDATED_REBUILD);
	bool is_known = root != NULL && (finishes || operation == EXCLUDE || operation == REVERT);
	bool has_work = finishes || !corrects(DEFECT_OLD_VERSION);
	int  rc       = 0;
	struct component *t;

	if (root != NULL && corrects(DEFECT_REVIVED_SHARDS) &&
	    count_change(uuid, map, list, operation))
		return 0;
	if (root != NULL)
		root->c.padding = operation == EXTEND; /* for store_map(), which omits the root */
	for (int i = 0; is_known && i < list->count; i++)
		is_known = pool_map.find_target(map, list->ids[i], &t) == 1;
	if (!is_known) /* the engine refuses an unknown target */
		return ORIGINAL(change_import, change)(uuid, map, list, operation, whole_rank,
						       ret_rebuild_version, prints);
	if (finishes && led_task(uuid) != NULL) /* without one, the next leader repeats it */
		rc = finish_all(uuid, map, root);
	for (int i = 0; !finishes && rc == 0 && i < list->count; i++) {
		uint8_t before = pool_map.find_target(map, list->ids[i], &t) == 1 ? t->state : 0;

		rc = withdraw(uuid, map, t, operation, (uint8_t)whole_rank != 0);
		has_work |= t->state != before; /* the death of an unused rank needs no task */
	}
	if (corrects(DEFECT_FAILED_ADDITION))
		mark_failed_domains(root, pool_map.get_version(map));
	if (ret_rebuild_version != NULL)
		*ret_rebuild_version = has_work && pool_map.get_version(map) != version
					   ? pool_map.get_version(map)
					   : 0;
	return rc;
}

struct import change_import = {
    "libpool.so", "ds_pool_map_tgts_update", change,
    (const struct dependency[]){{"pool_map_find_target", (void *)&pool_map.find_target},
				{"pool_map_find_domain", (void *)&pool_map.find_domain},
				{"pool_map_get_version", (void *)&pool_map.get_version},
				{"pool_map_set_version", (void *)&pool_map.set_version},
				{0}}};
