/* The advice for a replacement that cannot go on because a pool does not answer. No I/O. */
#pragma once

#include "common/fault.h"
#include "system/evidence.h"
#include "system/pool.h"

/*
 * pool is NULL if it is not known, and hosts if they could not be polled. The rank that is replaced
 * never counts as running.
 */
void srv_advise_on_silent_pool(struct fault *f, const struct sys_pool *pool,
			       const struct sys_host_view *hosts, size_t n_hosts,
			       uint32_t replaced);
