/* Ends open connections that may no longer be trusted. Both functions run on the state loop. */
#pragma once

#include "rpc/rpc.h"

/* After a change of the denylist: closes all connections whose peer is on it, with their calls. */
void rpc_io_close_revoked(struct rpc_io *io);
/*
 * After a reload of certificates: closes the raft links that this side has opened. Channels notice
 * a reload themselves, and rpc_server_retire_peers() ends what a server has accepted.
 */
void rpc_io_close_outgoing_links(struct rpc_io *io);
