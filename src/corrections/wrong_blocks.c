/* Rebuilds and snapshots damage erasure-coded data in several ways: spec/engine-defects.md. */
#include "corrections/aggregation_private.h"
#include "corrections/batch_private.h"
#include "corrections/wrong_blocks_private.h"

static struct import *const imports[] = {
    &merge_import,   &size_import,       &unpack_import,  &compare_import, &aggregation_import,
    &rebuild_import, &last_write_import, &iterate_import, &remove_import,  NULL,
};

const struct correction correction_wrong_blocks = {
    .fault   = ENGINE_FAULT_WRONG_BLOCKS,
    .imports = imports,
    .check   = merge_check,
};
