/*
 * What the copies of one change have in common, so that together they act once. No I/O.
 *
 * A label may name another pool by the time of a later copy. So each host is asked for the UUID just
 * before it gets the change. Once a host may have acted, its UUID stays in the request.
 */
#pragma once

#include "common/uuid.h"
#include "mgmt/pool.pb-c.h"
#include "rpc/rpc.h"

struct ctl_change {
	char      **id;    /* the request's field with a pool's label; NULL: it names none */
	char       *label; /* what that field held */
	struct uuid pool;  /* in the latest copy; empty: that had the label */
	bool        is_resolved;
	bool        has_container_label; /* which no request resolves */
	bool        may_have_acted;
	bool        was_repeated; /* a copy has followed one that may have acted */
};

/* Changes the request until ctl_change_fini(), which accepts a zeroed struct too. */
void ctl_change_init(struct ctl_change *c, ProtobufCMessage *req);
void ctl_change_fini(struct ctl_change *c);
/* Whether the next host must be asked for its pools first. */
bool ctl_change_needs_pool(const struct ctl_change *c);
/* False while a label would let another copy act on something else. */
bool ctl_change_is_exact(const struct ctl_change *c);
/* The pool that has the label in a host's list. Empty if none has, or if list is NULL. */
struct uuid ctl_change_find_pool(const struct ctl_change *c, const Mgmt__ListPoolsResp *list);
/* Prepares the request for the host where the label names `pool`. */
void ctl_change_prepare(struct ctl_change *c, const struct uuid *pool);
/* Takes the outcome of that copy. */
void ctl_change_note(struct ctl_change *c, const struct rpc_status *status);
