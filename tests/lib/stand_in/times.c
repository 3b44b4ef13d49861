/*
 * The part of the stand-in's libvos_srv.so that stores the times of writes in the roots of trees.
 * The wrapped functions are weak, or clang would bind the calls below directly.
 */
#include <assert.h>
#include <stddef.h>

#include "stand_in.h"

#define TIME           ((UINT64_C(3) << 61) | (UINT64_C(0x123456789) << 19))
#define OTHER_FEATURES ((UINT64_C(1) << 63) | 5)
#define NO_SPACE       (-1007)

enum { BTREE = 1, EXTENT_TREE = 3, KEY_TREE = 4, KEY_WORDS = 8 }; /* offsets in words */
enum { HAS_EXTENT_TREE = 1, HAS_BTREE = 2 };

struct vos_pool {
	bool     is_upgraded; /* since the engine's start */
	int      error;
	unsigned n_changes;
};

int vos_tx_begin(struct vos_pool *other, struct vos_pool *pool);
int vos_mark_agg(struct vos_pool *pool, uint64_t *keys, uint64_t *objects, uint64_t time);
int vos_key_mark_agg(struct vos_pool *pool, uint64_t *key, uint64_t time);
int dbtree_feats_set(uint64_t *tree, struct vos_pool *pool, uint64_t features);
int evt_feats_set(uint64_t *tree, struct vos_pool *pool, uint64_t features);

static int
change(uint64_t *word, struct vos_pool *pool, uint64_t features)
{
	pool->n_changes++;
	*word = pool->error == 0 ? features : *word;
	return pool->error;
}

int
dbtree_feats_set(uint64_t *tree, struct vos_pool *pool, uint64_t features)
{
	return change(&tree[BTREE], pool, features);
}

int
evt_feats_set(uint64_t *tree, struct vos_pool *pool, uint64_t features)
{
	return change(&tree[EXTENT_TREE], pool, features);
}

/* It yields to a write to the other pool. */
__attribute__((weak)) int
vos_tx_begin(struct vos_pool *other, struct vos_pool *pool)
{
	return other != NULL ? vos_tx_begin(NULL, other) : 0;
}

__attribute__((weak)) int
vos_mark_agg(struct vos_pool *pool, uint64_t *keys, uint64_t *objects, uint64_t time)
{
	keys[BTREE] |= pool->is_upgraded ? time : 0;
	objects[BTREE] |= pool->is_upgraded ? time : 0;
	return 0;
}

__attribute__((weak)) int
vos_key_mark_agg(struct vos_pool *pool, uint64_t *key, uint64_t time)
{
	key[KEY_TREE + (key[0] == HAS_BTREE ? BTREE : EXTENT_TREE)] |= pool->is_upgraded ? time : 0;
	return 0;
}

/* Returns how many of its four trees have a time afterwards, or an error. */
static int
write_to(struct vos_pool *pool, uint64_t stored)
{
	const uint64_t  before  = OTHER_FEATURES | stored;
	uint64_t        keys[2] = {[BTREE] = before}, objects[2] = {[BTREE] = before};
	uint64_t        dkey[KEY_WORDS] = {HAS_BTREE, [KEY_TREE + BTREE] = before};
	uint64_t        akey[KEY_WORDS] = {HAS_EXTENT_TREE, [KEY_TREE + EXTENT_TREE] = before};
	const uint64_t *after[]         = {&keys[BTREE], &objects[BTREE], &dkey[KEY_TREE + BTREE],
					   &akey[KEY_TREE + EXTENT_TREE]};
	struct vos_pool other           = {0};
	int             n_times         = 0;
	int             rc              = vos_tx_begin(&other, pool);

	rc = rc ?: vos_key_mark_agg(pool, akey, TIME);
	rc = rc ?: vos_key_mark_agg(pool, dkey, TIME);
	rc = rc ?: vos_mark_agg(pool, keys, objects, TIME);
	for (size_t i = 0; i < 4; i++) {
		assert((*after[i] & ~TIME) == OTHER_FEATURES);
		n_times += *after[i] != OTHER_FEATURES;
	}
	assert(other.n_changes == 0);
	return rc ?: n_times;
}

bool
stores_times(void)
{
	struct vos_pool ordinary = {0};
	int             n_new    = write_to(&(struct vos_pool){.is_upgraded = true}, 0);
	int             n_old    = write_to(&(struct vos_pool){0}, TIME);

	assert(write_to(&ordinary, 0) == 0 && ordinary.n_changes == 0);
	assert(n_new == n_old && (n_new == 0 || n_new == 4));
	assert(write_to(&(struct vos_pool){.error = NO_SPACE}, TIME) == (n_old ?: NO_SPACE));
	return n_new != 0;
}
