/* The part of the stand-in's libcont.so that stores a container's object layout. */
#include <assert.h>
#include <stddef.h>

#include "stand_in.h"

#define LAYOUT_PROPERTY 0x1019

static int
store(struct table *container, uint32_t layout)
{
	return rdb_tx_update(NULL, container, &ds_cont_prop_cont_obj_version,
			     &(struct blob_buffer){&layout, 4, 4});
}

void
create_container(struct table *container, uint32_t layout)
{
	int rc = store(container, layout);

	assert(rc == 0 && container->layout == layout);
}

int
upgrade_container(struct table *container, uint32_t newest)
{
	struct property sent = {LAYOUT_PROPERTY, .value = container->layout};
	int             rc;

	daos_prop_entry_get(&sent, LAYOUT_PROPERTY)->value = newest;
	rc                                                 = store(container, newest);
	assert(rc != 0 || sent.value == container->layout); /* what all engines then use */
	return rc;
}
