/*
 * All commands find a host by the same names: those that this host resolves, those that a replica
 * resolves, and those that the servers report.
 */
#pragma once

#include "control/control_private.h"

/*
 * ctl_ms_sync() for a request whose field `hosts`, to which *hosts belongs, selects ranks. If the server
 * does not know one of them, the request is repeated once with the addresses that this host finds.
 */
int ctl_ms_sync_named(struct daosctl *c, const struct ctl_sync_opts *opts, char **hosts,
		      struct daosctl_error *e);
/*
 * The address of the one server that this host finds by the name; of a replica, the address that it
 * has as one. NULL if there is no such server, or several.
 */
const char *ctl_server_address(struct daosctl *c, struct ctl_arena *memory, const char *host);
/* Whether this host finds no address for a name of the list. True when in doubt. */
bool ctl_has_unresolved_host(const char *hosts);

struct daosctl_system_query_req;
struct daosctl_system_query_resp;
/* daosctl_system_query() without the repetition, which asks the hosts for their names. */
int ctl_system_query_once(struct daosctl *c, const struct daosctl_system_query_req *req,
			  struct daosctl_system_query_resp *ret, struct daosctl_error *e);
