/* The stand-in's replicated database, and the properties of libdaos. */
#include <assert.h>
#include <stddef.h>

#include "stand_in.h"

const char ds_pool_prop_obj_version = 'p', ds_cont_prop_cont_obj_version = 'c';

/* A caller without a buffer gets the table's own memory. */
int
rdb_tx_lookup(void *tx, struct table *table, const char *key, struct blob_buffer *value)
{
	if (table->error != 0 || table->layout == 0)
		return table->error ?: NO_SUCH_KEY;
	if (value->words == NULL)
		value->words = &table->layout;
	*value->words = table->layout;
	value->length = sizeof(table->layout);
	return 0;
}

int
rdb_tx_update(void *tx, struct table *table, const char *key, struct blob_buffer *value)
{
	assert(value->length == sizeof(table->layout));
	table->layout = *value->words;
	return 0;
}

struct property *
daos_prop_entry_get(struct property *properties, uint32_t type)
{
	return properties->type == type ? properties : NULL;
}
