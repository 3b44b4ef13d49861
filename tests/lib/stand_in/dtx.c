/* The stand-in's libdtx.so, which calls a function of its own through the loader. */
#include "stand_in.h"

int
dtx_resync(uint64_t pool, struct resyncs *container, uint32_t version, bool is_for_map)
{
	++*(is_for_map ? &container->of_older_maps : &container->of_all);
	return (int)(pool + version);
}

uint32_t dtx_batched_ult_max;

int
dtx_leader_begin(int a, int b, int c, int d, int e, int f, int g, int h, int i, int j,
		 uint32_t flags, int k, int l, uint32_t *ret_flags)
{
	*ret_flags = flags;
	return a + b + c + d + e + f + g + h + i + j + k + l;
}
