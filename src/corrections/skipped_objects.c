/*
 * A rebuild asks the pool's leader for an epoch of each container. The leader caches it, and then
 * fails if a returning target of its own lacks the container; the rebuild takes that for a
 * destroyed container. A second request is answered from the cache. For a container that was
 * really destroyed nothing is cached, so it fails again.
 */
#include <string.h>

#include "corrections/correction_private.h"

#define NO_SUCH_CONTAINER (-2050) /* DER_CONT_NONEXIST */

static int fetch_boundary(void *cache, unsigned char *container);

static const char *(*error_name)(int error);
static struct import fetch = {OBJECT_MODULE, "ds_cont_fetch_ec_agg_boundary", fetch_boundary,
			      (const struct dependency[]){{"d_errstr", (void *)&error_name}, {0}}};

static int
fetch_boundary(void *cache, unsigned char *container)
{
	int rc = ORIGINAL(fetch, fetch_boundary)(cache, container);

	return rc == NO_SUCH_CONTAINER ? ORIGINAL(fetch, fetch_boundary)(cache, container) : rc;
}

static const char *
check(void)
{
	if (strcmp(error_name(NO_SUCH_CONTAINER), "DER_CONT_NONEXIST") != 0)
		return "the engine has other error numbers";
	return NULL;
}

const struct correction correction_skipped_objects = {
    .fault   = ENGINE_FAULT_SKIPPED_OBJECTS,
    .imports = (struct import *const[]){&fetch, NULL},
    .check   = check,
};
