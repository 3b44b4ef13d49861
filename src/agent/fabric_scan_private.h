/*
 * This host's fabric interfaces and their present state: from fabric_ifaces, or else scanned when a
 * client first asks, and again when a new link comes up.
 */
#pragma once

#include "agent/fabric_table_private.h"
#include "agent/waiters_private.h"
#include "loop/loop.h"
#include "mgmt/svc.pb-c.h"

struct agent_fabric;

/* `cached` false: every client causes a scan, or shares the one that is running. */
int agent_fabric_new(struct loop *loop, const struct cfg_agent *cfg, bool cached,
		     struct agent_fabric **ret);
/* Wakes all waiters with AGENT_FAILURE. */
struct agent_fabric *agent_fabric_free(struct agent_fabric *f);
/* Wakes the waiter when there is a table for the system's network; at once if there is one. */
void agent_fabric_get(struct agent_fabric *f, const Mgmt__ClientNetHint *hint,
		      const struct hw_ips *ranks, struct agent_waiter *w);
/* Scans again now, if there was a scan. */
void agent_fabric_refresh(struct agent_fabric *f);

/* These are for a waiter that was woken with status 0. Results are borrowed until it returns. */
const struct agent_fabric_table *agent_fabric_table(const struct agent_fabric *f);
/* See agent_fabric_table_pick(). */
const struct agent_iface *agent_fabric_pick(struct agent_fabric *f, uint32_t node);
/* Whether the scan found this interface, but not with the system's provider. */
bool agent_fabric_lacks_provider(const struct agent_fabric *f, const char *name);
