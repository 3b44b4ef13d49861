/* The advice for a replacement that cannot go on because a pool does not answer. No I/O. */
#pragma once

#include "common/fault.h"
#include "system/member.h"
#include "system/pool.h"

/* pool is NULL if it is not known. The rank that is replaced never counts as running. */
void srv_advise_on_silent_pool(struct fault *f, const struct sys_pool *pool,
			       const struct sys_members *members, uint32_t replaced);
