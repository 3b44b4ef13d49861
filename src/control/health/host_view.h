/* For dmg system hosts: the system by host. */
#pragma once

#include <daos_control/control.h>

#include "admin/reports.pb-c.h"
#include "control/request.h"

/*
 * Reads the health facts, and the storage usage of each host that runs a rank. `hosts` is a host list
 * whose hosts get details, or NULL for all hosts without details. A host that does not answer is no
 * error. *ret is an admin.HostView, for ctl_reply_freep(). Its texts are the servers'.
 *
 * -EHOSTUNREACH: no server answers. -ENODATA: none has the system database. -ENOENT: a host is unknown.
 */
int ctl_host_view_read(struct daosctl *c, const char *hosts, ProtobufCMessage **ret,
		       struct daosctl_error *e);
