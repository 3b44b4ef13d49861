/* Who has made a call. */
#pragma once

#include "rpc/rpc.h"
#include "security/identity.h"

/* The client's certificate. It lives as long as the call. In plaintext all its texts are empty. */
const struct sec_identity *rpc_call_identity(const struct rpc_call *c);
