/*
 * Lets an administrator's client read servers of DAOS 2.6, and keeps it from changing them.
 * Callers send and get the messages of DAOS 2.8. Everything runs on the state loop.
 */
#pragma once

#include "rpc/rpc.h"

struct daos26;

/* Translates all later calls on the channels of io. Free it after the channels. */
int            daos26_new(struct rpc_io *io, struct daos26 **ret);
struct daos26 *daos26_free(struct daos26 *d);

/*
 * The version, such as "2.6.5", if the server at `host:port` ran DAOS 2.6 when it last answered a
 * call of upstream's services; otherwise NULL. A NULL address stands for any server. Borrowed until
 * the next call.
 */
const char *daos26_version(const struct daos26 *d, const char *address);
/* Raises the fault with which a change is refused. */
int daos26_change_fault(struct fault *f, const char *version);
