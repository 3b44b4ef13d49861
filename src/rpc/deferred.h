/* For gates that defer a call at most once. */
#pragma once

#include <stdbool.h>

struct rpc_call;

/* Whether rpc_call_defer() has been called for it. */
bool rpc_call_was_deferred(const struct rpc_call *c);
/* Like rpc_call_defer(), but rpc_call_was_deferred() does not count it. */
void rpc_call_postpone(struct rpc_call *c);
/* The call has waited for a leader in vain. Its reply tells the client that it may be stale. */
void rpc_call_set_unconfirmed(struct rpc_call *c);
