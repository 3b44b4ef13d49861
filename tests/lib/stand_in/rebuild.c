/* The stand-in's librebuild.so. */
#include <stddef.h>

#include "stand_in.h"

void
start_rebuild(void)
{
#ifndef WITHOUT_PAUSE
	ds_cont_child_wait_ec_agg_pause(NULL, 1);
#endif
}
