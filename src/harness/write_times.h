/* Keeps an older engine without its corrections off the pools that a newer one has written. */
#pragma once

#include "common/fault.h"

struct cfg_server;
struct har_instance;

/*
 * For a process that has reported ready, and so has its corrections and no pool yet. Updates the
 * instance's superblock, which the caller writes before the join. -EPERM: the engine must not run.
 */
int har_write_times_admit(struct har_instance *i, struct fault *f);

/* Whether a release that stores the times of writes has run on the engine's storage. */
bool har_instance_has_write_times(const struct har_instance *i);
/* For such storage: fails if the configuration alone shows that this program would be refused. */
int har_write_times_predict(const struct cfg_server *cfg, const char *binary, struct fault *f);
