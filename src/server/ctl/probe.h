/*
 * A probe is work of the privileged helper on NVMe drives outside a format: a scan, a check, a change
 * of driver or a firmware request. Only one process can have a drive, so a host runs one probe at a
 * time, and neither a format nor the start of an engine beside it. boot.h has the rules.
 */
#pragma once

#include "server/ctl/ctl_private.h"

/* The first member of an operation that may probe. Its creator sets `s`. */
struct srv_probe_op {
	struct srv_op         base;
	struct srv_ctl       *s;
	struct srv_ctl_waiter waiter;
};

/* The step before the one that calls srv_probe_start(). `condition` is its only_if, or NULL. */
#define SRV_STEP_AWAIT_DRIVES(condition)                                                           \
	{"get the drives", SRV_NEEDS_SERVER | SRV_NEEDS_CALLER | SRV_NEEDS_TIME, srv_probe_await,  \
	 .only_if = (condition), .cancel = srv_probe_cancel_wait}

int  srv_probe_await(void *arg);
void srv_probe_cancel_wait(void *arg);

/* For a step; returns its result. Runs job(op) on a thread, and resumes op when the drives are free. */
int srv_probe_start(struct srv_ctl *s, loop_fn job, struct srv_op *op);

/* Sets an entry for each engine whose drives a probe must leave alone. */
void srv_probe_find_owners(const struct srv_ctl *s, bool owners[STOR_MAX_ENGINES]);
/* Whether the configuration names NVMe drives that their engine does not have now. */
bool srv_probe_has_idle_drives(const struct srv_ctl *s);
