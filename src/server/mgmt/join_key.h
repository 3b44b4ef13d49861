/*
 * The leader's side of the rank key (drpc/rank_key.h). The key is created when the first embedded
 * engine joins, and is kept in the system database under a name that no request can read.
 */
#pragma once

#include "drpc/rank_key.h"
#include "mgmt/svc.pb-c.h"

struct srv_mgmt;

/* Called before a join is submitted. Submits a key if the join asks for one and there is none. */
int srv_join_key_ensure(struct srv_mgmt *s, const Mgmt__JoinReq *req);
/* The key for an accepted join; empty if it did not ask. -EAGAIN: storing the key has failed. */
int srv_join_key_get(const struct srv_mgmt *s, const Mgmt__JoinReq *req, struct rank_key *ret);
/* For an embedded engine: the incarnation with which it joined last. 0 for any other request. */
uint64_t srv_join_last_start(const struct srv_mgmt *s, const Mgmt__JoinReq *req);
