/* Rebuilds and snapshots damage erasure-coded data in several ways: spec/engine-defects.md. */
#include <stdio.h>

#include "common/corrections_report.h"
#include "corrections/wrong_blocks_private.h"

/* The server logs the engine's output. */
void
warn_of_layout(void)
{
	static PER_TARGET bool warned;

	if (!warned)
		(void)fputs(CORRECTIONS_LIBRARY ": a structure has an unknown layout, so snapshots "
						"and rebuilds can leave wrong blocks\n",
			    stderr);
	warned = true;
}

static struct import *const imports[] = {
    &merge_import,      &size_import,  &unpack_import, &compare_import, &open_import,
    &last_write_import, &pause_import, &pass_import,   &iterate_import, NULL,
};

static const struct dependency dependencies[] = {
    {"ds_cont_ec_timestamp_update", (void *)&engine.record_write},
    {"d_hlc_get", (void *)&engine.now},
    {"d_nsec2hlc", (void *)&engine.from_ns},
    {"vos_get_agg_gap", (void *)&engine.lag_s},
    {0},
};

const struct correction correction_wrong_blocks = {
    .fault        = ENGINE_FAULT_WRONG_BLOCKS,
    .imports      = imports,
    .dependencies = dependencies,
    .check        = merge_check,
};
