/* For dmg system maintenance plan: the leader groups hosts into steps. */
#pragma once

#include <daos_control/maintenance.h>

#include "control/request.h"

/*
 * hosts is a host list, or NULL for all. flags may have DAOSCTL_DRAIN, DAOSCTL_DEGRADE and
 * DAOSCTL_ALLOW_UNAVAILABLE. Nothing is changed. *ret is an admin.PlanStepsResp, for
 * ctl_reply_freep().
 */
int ctl_maintenance_plan(struct daosctl *c, const char *hosts, unsigned flags, uint32_t max_hosts,
			 ProtobufCMessage **ret, struct daosctl_error *e);
