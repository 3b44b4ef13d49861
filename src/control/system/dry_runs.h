/* What dmg system drain and erase would do. Any server serves these functions. */
#pragma once

#include <daos_control/system.h>
#include <protobuf-c/protobuf-c.h>

/*
 * Fails if the drain would. *ret is a Admin__DrainDryRun, for ctl_reply_freep(). It is also set if only
 * some pools would fail. A command that waits accepts ranks that no pool uses.
 */
int ctl_drain_plan(struct daosctl *c, struct daosctl_rank_filter filter, bool waits,
		   ProtobufCMessage **ret, struct daosctl_error *e);
/* What an erase would destroy. *ret is a Admin__EraseDryRun, for ctl_reply_freep(). */
int ctl_erase_plan(struct daosctl *c, ProtobufCMessage **ret, struct daosctl_error *e);
