/*
 * Erasure-code aggregation skips a container that had no write since its last pass, and a restart
 * loses the time of the last write. So the start of a container's aggregation counts as a write.
 */
#include "corrections/correction_private.h"

static void aggregate(void *container, void *pass, void *arg);

static struct import aggregation = {OBJECT_MODULE, "cont_aggregate_interval", aggregate};
static void (*record_write)(void *container);

/* Runs until the container stops on this target. */
static void
aggregate(void *container, void *pass, void *arg)
{
	record_write(container);
	ORIGINAL(aggregation, aggregate)(container, pass, arg);
}

const struct correction correction_wrong_parity = {
    .fault   = ENGINE_FAULT_WRONG_PARITY,
    .imports = (struct import *const[]){&aggregation, NULL},
    .dependencies =
	(const struct dependency[]){{"ds_cont_ec_timestamp_update", (void *)&record_write}, {0}},
};
