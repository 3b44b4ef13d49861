/*
 * A pool's upgrade copies the objects of layout 1, which damages them, and then marks every container
 * as having layout 2. The engine serves both layouts. So the pool's layout reads as 2, which skips the
 * copy, and all stored numbers stay. An engine whose newest layout is not 2 upgrades as it would.
 */
#include "corrections/correction_private.h"

enum { NEWEST = 2, LAYOUT_PROPERTY = 0x1019 }; /* DAOS_PROP_CO_OBJ_VERSION */
enum { INVALID = -1003 };                      /* DER_INVAL */

struct entry { /* of the public daos_prop_t */
	uint32_t type, flags;
	uint64_t value;
};

static int (*look_up)(void *tx, void *table, const void *key, struct buffer *value);
static const void              *pool_key, *container_key;
static PER_TARGET struct entry *last_entry;

/* Without a buffer of the caller, the value would be the database's own memory. */
static int
read_pool(void *tx, void *table, const void *key, struct buffer *value, word r5, word r6)
{
	uint32_t *layout = key == pool_key ? value->words : NULL;
	int       rc     = ORIGINAL(pool_read_import, read_pool)(tx, table, key, value, r5, r6);

	if (rc == 0 && layout != NULL && value->length == 4 && *layout < NEWEST)
		*layout = NEWEST;
	return rc;
}

/* A creation finds no stored number. After an error, the upgrade must not go on. */
static int
keep_stored(void *tx, void *table, const void *key, const struct buffer *value)
{
	if (value->length != 4 || *value->words != NEWEST)
		return NOT_FOUND;
	return look_up(tx, table, key, &(struct buffer){value->words, 4, 4});
}

static int
write_pool(void *tx, void *table, const void *key, struct buffer *value, word r5, word r6)
{
	int rc = key == pool_key ? keep_stored(tx, table, key, value) : NOT_FOUND;

	if (rc != 0 && rc != NOT_FOUND)
		return rc;
	return ORIGINAL(pool_write_import, write_pool)(tx, table, key, value, r5, r6);
}

static struct entry *
find_entry(void *properties, word type, word r3, word r4, word r5, word r6)
{
	return last_entry = ORIGINAL(entry_import, find_entry)(properties, type, r3, r4, r5, r6);
}

/* Without a yield since, the upgrade has changed the entry that it will send to all engines. */
static int
write_container(void *tx, void *table, const void *key, struct buffer *value, word r5, word r6)
{
	struct entry *entry = last_entry;
	int           rc    = key == container_key ? keep_stored(tx, table, key, value) : NOT_FOUND;

	if (rc == 0 && (entry == NULL || entry->type != LAYOUT_PROPERTY)) {
		correction_revoke(&entry_import);
		return INVALID; /* nothing was copied, so layout 2 would hide the objects */
	}
	if (rc == 0)
		entry->value = *value->words;
	else if (rc != NOT_FOUND)
		return rc;
	return ORIGINAL(container_write_import, write_container)(tx, table, key, value, r5, r6);
}

static const struct dependency dependencies[] = {
    {"rdb_tx_lookup", (void *)&look_up},
    {"ds_pool_prop_obj_version", (void *)&pool_key},
    {"ds_cont_prop_cont_obj_version", (void *)&container_key},
    {0}};

struct import pool_read_import       = {"libpool.so", "rdb_tx_lookup", read_pool, dependencies};
struct import pool_write_import      = {"libpool.so", "rdb_tx_update", write_pool};
struct import entry_import           = {"libcont.so", "daos_prop_entry_get", find_entry};
struct import container_write_import = {"libcont.so", "rdb_tx_update", write_container};
