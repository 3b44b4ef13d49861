/*
 * The reading calls that one pool has at the engine. Upstream's engine repeats a call for five
 * minutes, whether or not anybody waits, and each try can leave a late reply. So the number of
 * calls must not depend on the number of requests:
 * See DEFECT_LATE_REPLIES.
 *
 * - One call of each kind runs at a time. Equal requests that have arrived meanwhile share the next
 *   one, so no answer is older than its request.
 * - A call may be lost on its way, so a few others may overtake it, at growing intervals.
 * - A call counts until the engine ends it, a later one is answered, or the epoch changes.
 */
#pragma once

#include "server/poolquery/request.h"

/* Such a call gives up its place. The time until the next call of its kind doubles with each. */
#define SRV_CALL_OVERDUE_MS 4000ULL

struct srv_shared_calls;
struct srv_call_waiter;

int srv_shared_calls_new(struct loop *loop, struct har_harness *harness,
			 struct srv_shared_calls **ret);
/* Only without waiters, and not from a callback. Accepts NULL. */
struct srv_shared_calls *srv_shared_calls_free(struct srv_shared_calls *s);
bool                     srv_shared_calls_are_idle(const struct srv_shared_calls *s);
/* The epoch is any number that changes when ranks come or go. */
void srv_shared_calls_set_epoch(struct srv_shared_calls *s, uint64_t epoch);
/* For how long calls of this kind have had no answer in this epoch. */
uint64_t srv_shared_calls_silent_ms(const struct srv_shared_calls *s, enum srv_call_kind kind);

/* Copies req. cb runs once, later, and *ret is valid until then. If this fails cb never runs. */
int srv_shared_calls_join(struct srv_shared_calls *s, const ProtobufCMessage *req, har_reply_cb cb,
			  void *arg, struct srv_call_waiter **ret);
/* Ends the wait without the callback. Accepts NULL. */
void srv_shared_calls_leave(struct srv_shared_calls *s, struct srv_call_waiter *w);
