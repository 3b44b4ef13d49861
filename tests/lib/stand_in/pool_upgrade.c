/* The part of the stand-in's libpool.so that upgrades a pool. */
#include <assert.h>
#include <stddef.h>

#include "stand_in.h"

#define NO_MEMORY (-1009)

static uint32_t
read_number(struct table *pool, const char *key)
{
	uint32_t number = 0;
	int      rc     = rdb_tx_lookup(NULL, pool, key, &(struct blob_buffer){&number, 4, 4});

	assert(rc == 0);
	return number;
}

static int
store(struct table *pool, const char *key, uint32_t number)
{
	return rdb_tx_update(NULL, pool, key, &(struct blob_buffer){&number, 4, 4});
}

/* Whether it copies. The stored numbers must say where the objects are. */
static bool
upgrade(uint32_t from, uint32_t newest)
{
	struct table pool = {0}, container = {0};
	bool         copies;
	int          rc = store(&pool, &ds_pool_prop_obj_version, from);

	create_container(&container, from);
	copies = read_number(&pool, &ds_pool_prop_obj_version) < newest;
	rc     = rc ?: upgrade_container(&container, newest);
	rc     = rc ?: store(&pool, &ds_pool_prop_obj_version, newest);
	assert(rc == 0 && pool.layout == (copies ? newest : from));
	assert(container.layout == pool.layout);
	return copies;
}

static void
check_other_accesses(void)
{
	struct table       table    = {1};
	struct blob_buffer in_place = {0};
	int                rc = rdb_tx_lookup(NULL, &table, &ds_pool_prop_obj_version, &in_place);

	assert(rc == 0 && table.layout == 1 && read_number(&table, "another key") == 1);
	assert(store(&table, "another key", 2) == 0 && table.layout == 2);
}

bool
upgrade_copies(void)
{
	struct table unreadable = {1, NO_MEMORY};

	check_other_accesses();
	assert(!upgrade(2, 2) && upgrade(1, 3) && upgrade(2, 3));
	if (upgrade(1, 2))
		return true;
	assert(upgrade_container(&unreadable, 2) == NO_MEMORY);
	assert(store(&unreadable, &ds_pool_prop_obj_version, 2) == NO_MEMORY);
	assert(unreadable.layout == 1);
	return false;
}
