/*
 * Marks a JoinReq of an engine that no command has started: its server has, when it came up. The
 * leader does not admit a held rank then. The mark is field 1011, a varint that DAOS 2.8 and release
 * 0.3.0 do not declare, and so ignore.
 */
#pragma once

#include <stdbool.h>

#include "mgmt/svc.pb-c.h"

/* Memory for the request's unknown fields. It must live until the request is packed. */
struct srv_boot_join_mark {
	ProtobufCMessageUnknownField fields[4];
};

void srv_boot_join_set(Mgmt__JoinReq *req, struct srv_boot_join_mark *mem);
bool srv_boot_join_is_set(const Mgmt__JoinReq *req);
