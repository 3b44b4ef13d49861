/* Lets a rank of upstream's engine rejoin at another fabric address. */
#pragma once

#include "server/mgmt/mgmt_private.h"

/*
 * Returns 0 if the join may be judged now. -EBUSY: the rank is being taken out of the group map, and
 * its server must repeat the request. addr is the control address of the request.
 */
int srv_join_await_removal(struct srv_mgmt *s, const Mgmt__JoinReq *req, const char *addr);
