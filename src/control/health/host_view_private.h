/* The view by host while it is built. Its messages are in one arena, and borrow texts of the facts. */
#pragma once

#include "admin/reports.pb-c.h"
#include "control/health/health_collect.h"
#include "health/conditions.h"

struct ctl_host_view {
	struct ctl_arena               *memory;
	const Health__SystemFacts      *facts;
	const struct health_conditions *conditions;
	Admin__HostSummary            **rows; /* by index in facts->hosts; NULL: left out */
};

/* A new message in the arena, or NULL. */
void *ctl_host_view_message(struct ctl_host_view *v, const ProtobufCMessageDescriptor *type);

/* Counts the pools of each row, and lists them in its details. 0, -ENOMEM or -EBADMSG. */
int ctl_host_view_add_pools(struct ctl_host_view *v);
/* Asks the hosts for their space, and lists their drives in their details. */
int ctl_host_view_add_storage(struct daosctl *c, struct ctl_host_view *v, struct daosctl_error *e);
