/* Which storage the other servers of this machine use, also while their engines are stopped. */
#pragma once

#include "storage_private.h"

/* For stor_host.claim_fd. Negative if it cannot be opened; nothing is claimed or refused then. */
int stor_claim_open(void);
/* Blocks. Refuses if a format of this engine would destroy what another running server has claimed. */
int stor_claim_check(const struct stor_host *h, const struct stor_engine *e, struct fault *f);
