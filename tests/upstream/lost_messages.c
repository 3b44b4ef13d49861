/*
 * Preloaded into upstream's engine. While the directory that LOST_MESSAGES names has a file
 * `VERSION`, the leader's messages about the rebuild for that version of the map reach no other
 * engine. While it has a file `maps`, no map does. Both also happen just after the death of a rank.
 * A file `commit` makes the next commit of a write fail, which removes it.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <dlfcn.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define TIMED_OUT (-1011) /* DER_TIMEDOUT */

void *rpt_lookup(void *pool, uint32_t operation, uint32_t version, uint32_t generation);
int   ds_pool_iv_map_update(void *pool, void *map, uint32_t version);
int   dtx_commit(void *container, void *entries, void *keys, int count, bool is_cached);

static bool
has_file(const char *name)
{
	char path[256];

	(void)snprintf(path, sizeof(path), "%s/%s", getenv("LOST_MESSAGES") ?: "", name);
	return access(path, F_OK) == 0;
}

/* Only the receiver of such a message asks for any operation of a given generation. */
void *
rpt_lookup(void *pool, uint32_t operation, uint32_t version, uint32_t generation)
{
	void *(*next)(void *, uint32_t, uint32_t, uint32_t);
	int (*get_own_term)(void *, uint64_t *); /* fails unless this engine leads the pool */
	char name[16];

	*(void **)&next         = dlsym(RTLD_NEXT, "rpt_lookup");
	*(void **)&get_own_term = dlsym(RTLD_DEFAULT, "ds_pool_svc_term_get");
	(void)snprintf(name, sizeof(name), "%u", version);
	if (operation == UINT32_MAX && generation != UINT32_MAX && has_file(name) &&
	    get_own_term(pool, &(uint64_t){0}) != 0)
		return NULL;
	return next(pool, operation, version, generation);
}

int
ds_pool_iv_map_update(void *pool, void *map, uint32_t version)
{
	int (*next)(void *, void *, uint32_t);

	*(void **)&next = dlsym(RTLD_NEXT, "ds_pool_iv_map_update");
	return has_file("maps") ? TIMED_OUT : next(pool, map, version);
}

int
dtx_commit(void *container, void *entries, void *keys, int count, bool is_cached)
{
	int (*next)(void *, void *, void *, int, bool);
	char path[256];

	*(void **)&next = dlsym(RTLD_NEXT, "dtx_commit");
	(void)snprintf(path, sizeof(path), "%s/commit", getenv("LOST_MESSAGES") ?: "");
	if (!is_cached && unlink(path) == 0)
		return TIMED_OUT;
	return next(container, entries, keys, count, is_cached);
}
