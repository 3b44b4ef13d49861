/* Keeps a command that destroys or stops from going to a system or a database that chance has picked. */
#pragma once

#include <daos_control/control.h>

#include "rpc/system_id.h"

/*
 * Asks all hosts of the context, unless there is only one. -EXDEV if they are of two systems, or hold or
 * follow two databases. The identity on the storage of a host counts also while nothing runs there.
 * *ret is what they agree on; zero if none has said. It runs the loop.
 */
int ctl_check_one_system(struct daosctl *c, struct rpc_system_id *ret, struct daosctl_error *e);

/* Until it is called with NULL, servers of another system or database refuse the context's requests. */
void ctl_pin_system(struct daosctl *c, const struct rpc_system_id *id);
