/*
 * Preloaded into upstream's engine. Each of its threads fills 100 MiB of timestamp cache at start,
 * which is most of the time that a start takes. A smaller cache only evicts earlier.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdint.h>

#define MAX_ENTRIES (16 << 10)

int lrua_array_alloc(void *ret, uint32_t entries, uint32_t arrays, uint16_t size, uint32_t flags,
		     const void *callbacks, void *arg);

int
lrua_array_alloc(void *ret, uint32_t entries, uint32_t arrays, uint16_t size, uint32_t flags,
		 const void *callbacks, void *arg)
{
	int (*next)(void *, uint32_t, uint32_t, uint16_t, uint32_t, const void *, void *);

	*(void **)&next = dlsym(RTLD_NEXT, "lrua_array_alloc");
	if (arrays == 1 &&
	    entries > MAX_ENTRIES) /* The table of transactions has several arrays. */
		entries = MAX_ENTRIES;
	return next(ret, entries, arrays, size, flags, callbacks, arg);
}
