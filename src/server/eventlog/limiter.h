/*
 * Limits the rate of similar events. Those above the rate are folded into one summary, which has
 * their number, ranks and hosts. No I/O; the caller passes the time.
 *
 * Events are similar if they have the same id. An administrator's changes must also have the same
 * arguments, pool, caller and error.
 */
#pragma once

#include "common/vec.h"
#include "server/eventlog/record.h"

#define SRV_SUMMARY_MS 5000 /* from the first event of a summary until it is due */

struct srv_bucket;

struct srv_limiter {
	unsigned burst;       /* similar events that pass at once */
	uint64_t interval_ms; /* then one in this time */
	VEC(struct srv_bucket *) buckets;
};

/* Returns false if the event became part of a summary. */
bool srv_limiter_admit(struct srv_limiter *l, const Admin__Event *e, uint64_t now_ms);
/* A summary that is due, for the caller to free; NULL when there is none. */
Admin__Event *srv_limiter_take(struct srv_limiter *l, uint64_t now_ms);
bool          srv_limiter_has_summary(const struct srv_limiter *l);
void          srv_limiter_fini(struct srv_limiter *l);
