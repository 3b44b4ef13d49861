/* The content of an encoded response. It never changes. */
#pragma once

#include <stdatomic.h>

#include "rpc/encoded.h"

struct rpc_encoded {
	atomic_uint                       refs;
	const ProtobufCMessageDescriptor *type;
	uint8_t                          *data; /* with gRPC's prefix */
	size_t                            len;
};
