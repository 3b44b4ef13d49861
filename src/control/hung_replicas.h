/* Decides whether a request to all replicas should stop waiting for some of them. */
#pragma once

#include "control/control_private.h"

/*
 * Probes the replicas, for at most patience_ms or until *done. Returns true if each one that has
 * not answered ignores the probe and has also been silent towards the leader. Runs the loop.
 */
bool ctl_replicas_are_hung(struct daosctl *c, const char *const *hosts, const bool *answered,
			   size_t n, uint64_t patience_ms, const bool *done);
