/* A site's own preloaded library, which wraps a function that a correction wraps too. */
#include <dlfcn.h>
#include <stdio.h>

#include "stand_in.h"

int
ds_cont_fetch_ec_agg_boundary(unsigned *requests, unsigned char *uuid)
{
	int (*next)(unsigned *, unsigned char *) = dlsym(RTLD_NEXT, __func__);

	(void)fputs("the site's library was called\n", stderr);
	return next(requests, uuid);
}
