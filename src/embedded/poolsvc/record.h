/* Records of the state as messages and back. Inside the room only. */
#pragma once

#include "poolsvc/state.h"

/*
 * The message is a deep copy for its free_unpacked(). NULL on no memory.
 */
Pooldb__Pool      *ps_pool_to_pb(const struct ps_pool *p);
Pooldb__Handle    *ps_handle_to_pb(const struct ps_handle *h);
Pooldb__Container *ps_cont_to_pb(const struct ps_cont *c);
Pooldb__Opening   *ps_opening_to_pb(const struct ps_opening *o);
Pooldb__Growth    *ps_growth_to_pb(const struct ps_growing *ranks, size_t n);

/* Into uninitialised *ret. -EPROTO with f for values no release writes, -ENOMEM. */
int ps_pool_from_pb(const Pooldb__Pool *pb, struct ps_pool *ret, struct fault *f);
int ps_handle_from_pb(const Pooldb__Handle *pb, struct ps_handle *ret, struct fault *f);
int ps_cont_from_pb(const Pooldb__Container *pb, struct ps_cont *ret, struct fault *f);
int ps_opening_from_pb(const Pooldb__Opening *pb, struct ps_opening *ret, struct fault *f);
