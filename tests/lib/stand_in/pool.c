/* The stand-in's libpool.so. */
#include <assert.h>
#include <limits.h>
#include <stddef.h>

#include "stand_in.h"

#define IO_ERROR       (-2001)
#define NO_SUCH_EXTENT (-2003)

static int
discard(int error, int failures)
{
	struct shard s = {error, failures};

	return vos_discard(&s, NULL, (uint64_t[2]){0, UINT64_MAX}, NULL, NULL);
}

bool
discard_gives_up(void)
{
	int other = discard(IO_ERROR, 1), endless = discard(NO_SUCH_EXTENT, INT_MAX);

	assert(other == IO_ERROR && endless == NO_SUCH_EXTENT);
	return discard(NO_SUCH_EXTENT, 3) != 0;
}
