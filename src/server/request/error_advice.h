/* Applies the rule of common/advice.h to the errors of the management service. */
#pragma once

#include "rpc/rpc.h"

/*
 * For a replica whose database may not be the system's. If the error advises something that needs the
 * current database, it returns true, and *ret has what to check in its place.
 */
bool srv_withhold_advice(const struct rpc_status *status, struct rpc_status *ret);
