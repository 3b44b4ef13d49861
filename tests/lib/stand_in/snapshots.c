/* Listings, merges and thread-local values, in the stand-in's library. */
#include <assert.h>
#include <stdlib.h>

#include "stand_in.h"

static uint64_t thread_value;

int
ABT_key_create(void *destructor, uint64_t **ret)
{
	*ret = &thread_value;
	return 0;
}

int
ABT_key_get(const uint64_t *key, uint64_t *ret)
{
	*ret = *key;
	return 0;
}

int
ABT_key_set(uint64_t *key, uint64_t value)
{
	*key = value;
	return 0;
}

void
next_thread(void)
{
	thread_value = 0;
}

/* The snapshots have the epochs 10, 20 and 30. */
int
ds_cont_fetch_snaps(void *cache, void *container, uint64_t **ret, int *ret_count)
{
	*ret_count = 3;
	*ret       = calloc(3, sizeof(**ret));
	assert(*ret != NULL);
	for (uint64_t i = 0; i < 3; i++)
		(*ret)[i] = 10 * (i + 1);
	return 0;
}

/* Returns the first epoch. */
int
dsc_obj_list_obj(uint64_t object, const uint64_t epochs[2], void *dkey, void *akey, void *size,
		 void *count, void *keys, void *data, void *anchor, void *dkey_anchor,
		 void *akey_anchor, const uint64_t *checksums)
{
	assert(*checksums == object);
	return (int)epochs[0];
}

int
vos_aggregate(uint64_t container, const uint64_t epochs[2], void *yield, void *arg, uint32_t flags)
{
	return 0;
}
