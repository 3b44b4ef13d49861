/* What the corrections of wrong parity and wrong blocks share: aggregation.c. */
#pragma once

#include "corrections/correction_private.h"

/* The other two need the first. */
extern struct import aggregation_import, rebuild_import, last_write_import;

/* The epoch from which all shards are right, for the stripe that a pass is working on. */
uint64_t earliest_safe_epoch(const void *stripe);
