/* Rebuilds and snapshots damage erasure-coded data in several ways: spec/engine-defects.md. */
#include <stdatomic.h>

#include "corrections/wrong_blocks_private.h"

void
warn_of_layout(void)
{
	static atomic_flag warned = ATOMIC_FLAG_INIT;

	if (!atomic_flag_test_and_set(&warned))
		correction_revoke(ENGINE_FAULT_WRONG_BLOCKS, "a structure has an unknown layout");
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
