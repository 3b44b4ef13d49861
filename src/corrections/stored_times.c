/*
 * After a pool's upgrade, and only until the engine's next start, each write stores its time in the
 * trees that it changes. Aggregation trusts such a time for ever, and so skips the later writes.
 * The wrappers erase it in the write's own transaction, which also cures what earlier runs stored.
 */
#include "corrections/correction_private.h"

#define HAS_TIME    (UINT64_C(1) << 62)
#define STORED_TIME (((UINT64_C(1) << 44) - 1) << 19) /* with its two flags */
#define HAS_BTREE   2
enum { BTREE = 1, EXTENT_TREE = 3 }; /* the words with the features, in the trees' roots */

struct key_record { /* like those roots, a part of the format on the drives */
	uint8_t  kind;
	uint64_t log[3], tree[4];
};

typedef int set_fn(void *tree, void *memory, uint64_t features);

static set_fn          *set_btree, *set_extent_tree;
static PER_TARGET void *memory; /* of the open transaction, which does not yield */

static word
begin(void *transaction, void *of_pool, word r3, word r4, word r5, word r6)
{
	word rc = ORIGINAL(transaction_import, begin)(transaction, of_pool, r3, r4, r5, r6);

	memory = of_pool; /* only now, because the call can yield */
	return rc;
}

static int
erase(set_fn *set, void *tree, uint64_t features)
{
	if ((features & HAS_TIME) != 0 && memory != NULL)
		return set(tree, memory, features & ~STORED_TIME);
	if ((features & STORED_TIME) != 0)
		correction_revoke(&transaction_import);
	return 0;
}

static int
mark_object(void *container, uint64_t *keys, uint64_t *objects, word epoch, word r5, word r6)
{
	int rc = ORIGINAL(object_time_import, mark_object)(container, keys, objects, epoch, r5, r6);

	rc = rc ?: erase(set_btree, keys, keys[BTREE]);
	return rc ?: erase(set_btree, objects, objects[BTREE]);
}

static int
mark_key(void *container, struct key_record *key, word epoch, word r4, word r5, word r6)
{
	int rc = ORIGINAL(key_time_import, mark_key)(container, key, epoch, r4, r5, r6);

	if ((key->kind & HAS_BTREE) != 0)
		return rc ?: erase(set_btree, key->tree, key->tree[BTREE]);
	return rc ?: erase(set_extent_tree, key->tree, key->tree[EXTENT_TREE]);
}

static const struct dependency setters[] = {
    {"dbtree_feats_set", (void *)&set_btree}, {"evt_feats_set", (void *)&set_extent_tree}, {0}};

struct import transaction_import = {"libvos_srv.so", "vos_tx_begin", begin};
struct import object_time_import = {"libvos_srv.so", "vos_mark_agg", mark_object, setters};
struct import key_time_import    = {"libvos_srv.so", "vos_key_mark_agg", mark_key, setters};
