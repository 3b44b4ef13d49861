/* Which storage the other servers of this machine use, also while their engines are stopped. */
#pragma once

#include "storage_private.h"

/* For stor_host.claim_fd. Negative if it cannot be opened; nothing is claimed or refused then. */
int stor_claim_open(void);
/* These block. -EBUSY if another running server has claimed the path, or the engine's directory. */
int stor_claim_check(const struct stor_host *h, const char *path, struct fault *f);
int stor_claim_check_scm(const struct stor_host *h, const struct stor_engine *e, struct fault *f);
/* -EBUSY if an embedded engine runs on this storage. */
int stor_check_unlocked(const struct stor_engine *e, struct fault *f);
