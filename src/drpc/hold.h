/* Keeps the calls that wait for another host from taking all sessions of a dRPC server. */
#pragma once

#include "drpc/drpc.h"

/*
 * A handler calls this before it makes a call wait for another host. False when three quarters of the
 * sessions wait already: the handler must then answer without that host. The answer ends the hold.
 */
bool drpc_call_hold(struct drpc_call *c);
