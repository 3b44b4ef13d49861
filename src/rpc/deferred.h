/* For gates that defer a call at most once. */
#pragma once

#include <stdbool.h>

struct rpc_call;

/* Whether rpc_call_defer() has been called for it. */
bool rpc_call_was_deferred(const struct rpc_call *c);
