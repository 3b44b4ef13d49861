/* The stand-in's librebuild.so. */
#include "stand_in.h"

void
start_rebuild(uint64_t pool)
{
#ifndef WITHOUT_LOOKUP
	(void)ds_pool_child_lookup((uint64_t[2]){pool});
#endif
}
