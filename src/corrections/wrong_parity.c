/*
 * Erasure-code aggregation skips a container that had no write since its last pass, and a restart
 * loses the time of the last write. So the start of a container's aggregation counts as a write.
 */
#include "corrections/aggregation_private.h"

const struct correction correction_wrong_parity = {
    .fault   = ENGINE_FAULT_WRONG_PARITY,
    .imports = (struct import *const[]){&aggregation_import, NULL},
};
