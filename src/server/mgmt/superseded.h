/* Ranks whose storage was formatted again, and whose engine has joined under another rank. */
#pragma once

#include "server/mgmt/mgmt_private.h"

/*
 * Excludes the members that have the control address and fabric URI of a new rank of this batch. The
 * engines would never declare them dead, because the new engine answers their probes.
 */
void srv_exclude_superseded(struct srv_mgmt *s, const struct sys_join_outcome *outcomes, size_t n);
