/* Keeps the calls that wait for another host from taking all sessions of a dRPC server. */
#pragma once

#include "drpc/drpc.h"

/*
 * A handler calls this before it makes a call wait for another host. False when three quarters of the
 * sessions wait already: the handler must then answer without that host. The answer ends the hold.
 */
bool drpc_call_hold(struct drpc_call *c);
/* The same for a call that can only fail without that host. These may wait up to seven eighths. */
bool drpc_call_hold_essential(struct drpc_call *c);
