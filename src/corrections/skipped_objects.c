/*
 * A rebuild asks the pool's leader for an epoch of each container. The leader caches it, and then
 * fails if a returning target of its own lacks the container; the rebuild takes that for a
 * destroyed container. A second request is answered from the cache. For a container that was
 * really destroyed nothing is cached, so it fails again.
 */
#include "corrections/correction_private.h"

#define NO_SUCH_CONTAINER (-2050) /* DER_CONT_NONEXIST */

static int
fetch_boundary(void *cache, unsigned char *container, word r3, word r4, word r5, word r6)
{
	__typeof__(fetch_boundary) *fetch = boundary_import.original;
	int                         rc    = fetch(cache, container, r3, r4, r5, r6);

	return rc == NO_SUCH_CONTAINER ? fetch(cache, container, r3, r4, r5, r6) : rc;
}

struct import boundary_import = {OBJECT_MODULE, "ds_cont_fetch_ec_agg_boundary", fetch_boundary,
				 .error = NO_SUCH_CONTAINER, "DER_CONT_NONEXIST"};
