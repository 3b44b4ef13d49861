/* The stand-in's libvos_srv.so, which calls a function of its own through the loader. */
#include "stand_in.h"

/* Weak, or clang would bind the call below directly. */
__attribute__((weak)) void
vos_ilog_last_update(const uint64_t *key, uint32_t type, uint64_t *ret, bool standalone)
{
	*ret = *key;
}

uint64_t
last_write_of(uint64_t key)
{
	uint64_t epoch;

	vos_ilog_last_update(&key, 0, &epoch, false);
	return epoch;
}
