/* The stand-in's libcont.so. */
#include <assert.h>
#include <stddef.h>

#include "stand_in.h"

static unsigned n_opens;
static int      overlaps;

static void
open_handle(unsigned char handle)
{
	int others = ds_cont_tgt_open(NULL, (unsigned char[16]){handle}, &n_opens, 0, 0, 0);

	overlaps += others;
}

static void
open_one(void)
{
	open_handle(1);
}

static void
open_another(void)
{
	open_handle(2);
}

bool
opens_overlap(void)
{
	run_threads(open_one, open_another);
	assert(overlaps == 1); /* other handles do not wait */
	run_threads(open_one, open_one);
	return overlaps > 1;
}
