/*
 * Predicts what a format without force would refuse. The functions block and only read: they mount
 * nothing and leave NVMe drives alone. Storage that needs no format passes.
 */
#pragma once

#include "common/fault.h"

struct stor_host;

/* Control metadata on a device of its own is not examined, because that takes a mount. */
int stor_predict_metadata(const struct stor_host *h, struct fault *f);
int stor_predict_engine(const struct stor_host *h, unsigned idx, struct fault *f);
/* Whether the file system that will hold stor_raft_dir() is mounted already. */
bool stor_raft_dir_is_in_place(const struct stor_host *h);
