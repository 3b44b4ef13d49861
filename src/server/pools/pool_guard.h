/*
 * What reservations forbid an administrator to do with pools. Only gRPC handlers ask: the leader's
 * own requests carry the reservations out.
 */
#pragma once

#include "system/reservation.h"

/* Each returns 0, -ENOMEM, or -EINVAL with the refusal in f. */
/* For upstream's engine, which waits for every rank of the pool. */
int srv_guard_destruction(const struct sys_db *db, const struct sys_pool *p, struct fault *f);
int srv_guard_self_heal(const struct sys_db *db, const struct uuid *pool, struct fault *f);
