/* Keeps an older engine without its corrections off the pools that a newer one has written. */
#pragma once

#include "common/fault.h"

struct har_instance;

/*
 * For a process that has reported ready, and so has its corrections and no pool yet. Updates the
 * instance's superblock, which the caller writes before the join. -EPERM: the engine must not run.
 */
int har_write_times_admit(struct har_instance *i, struct fault *f);
