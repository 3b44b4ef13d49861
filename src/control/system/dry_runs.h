/* The dry runs of dmg system drain and erase. They send only reads, so any server serves them. */
#pragma once

#include <daos_control/system.h>
#include <protobuf-c/protobuf-c.h>

/* *ret is a Admin__DrainDryRun, for ctl_reply_freep(). It fails if the leader would refuse the drain. */
int ctl_drain_plan(struct daosctl *c, struct daosctl_rank_filter filter, ProtobufCMessage **ret,
		   struct daosctl_error *e);
/* *ret is a Admin__EraseDryRun, for ctl_reply_freep(). */
int ctl_erase_plan(struct daosctl *c, ProtobufCMessage **ret, struct daosctl_error *e);
/* The check that precedes an erase: it fails while ranks run. */
int ctl_erase_check(struct daosctl *c, struct daosctl_error *e);
