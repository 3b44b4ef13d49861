/* Refuses a join whose storage is not the one that its rank needs, before anything is recorded. */
#pragma once

#include "common/fault.h"
#include "mgmt/svc.pb-c.h"

struct srv_mgmt;

/* addr is the host's control address. 0, -ENOMEM, or -EPERM with the reason. */
int srv_join_check_storage(const struct srv_mgmt *s, const Mgmt__JoinReq *req, const char *addr,
			   struct fault *f);
