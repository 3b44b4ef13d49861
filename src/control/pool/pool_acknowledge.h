/* dmg pool acknowledge, for several pools. */
#pragma once

#include <daos_control/control.h>
#include <protobuf-c/protobuf-c.h>

/*
 * Acknowledges these pools in turn, or all pools if `ids` is NULL. It stops at the first failure.
 * *ret is an Admin__AcknowledgedPools for ctl_reply_freep(); after a failure it is set if any pool has succeeded.
 */
int ctl_pools_acknowledge(struct daosctl *c, const char *const *ids, size_t n,
			  ProtobufCMessage **ret, struct daosctl_error *e);
