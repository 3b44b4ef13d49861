/*
 * Predicts what a format without force would refuse, if the leader agrees. The functions block and only
 * read: they mount nothing and leave NVMe drives alone. Storage that needs no format passes.
 */
#pragma once

#include "storage/storage.h"

/* A fault that is set is a refusal. */
struct stor_prediction {
	struct fault host;
	struct fault engines[STOR_MAX_ENGINES];
};

/* Control metadata on a device of its own is not examined, because that takes a mount. */
void stor_predict(const struct stor_host *h, struct stor_prediction *ret);
/* Whether the file system that will hold stor_raft_dir() is mounted already. */
bool stor_raft_dir_is_in_place(const struct stor_host *h);
