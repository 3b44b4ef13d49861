/*
 * What reservations forbid an administrator to do with pools. Only gRPC handlers ask: the leader's
 * own requests carry the reservations out.
 */
#pragma once

#include "system/reservation.h"

#define SRV_RETURNS_MAX 8

/*
 * dmg 0.3.0 ends a drain itself: it starts the ranks, reintegrates them, and then releases the
 * reservation. Its PoolReintegrate equals that of `dmg pool reintegrate`, except that the same
 * connection has started the rank. These are the latest such starts. All zeroes: none.
 */
struct srv_returns {
	struct {
		uint64_t        connection;
		struct rank_set ranks;
	} v[SRV_RETURNS_MAX];
	size_t next;
};

/* Records those of `ranks` that are drained. -EINVAL, -ENOMEM. */
int  srv_returns_note(struct srv_returns *returns, const struct sys_db *db, uint64_t connection,
		      const char *ranks);
bool srv_returns_has(const struct srv_returns *returns, uint64_t connection, uint32_t rank);
void srv_returns_fini(struct srv_returns *returns);

/* Each returns 0, -ENOMEM, or -EINVAL with the refusal in f. */
/* For upstream's engine, which waits for every rank of the pool. */
int srv_guard_destruction(const struct sys_db *db, const struct sys_pool *p, struct fault *f);
int srv_guard_self_heal(const struct sys_db *db, const struct uuid *pool, struct fault *f);
