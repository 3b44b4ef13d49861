/* The content of an encoded response. Its data never changes. */
#pragma once

#include <stdatomic.h>

#include "rpc/encoded.h"

struct rpc_encoded {
	atomic_uint                       refs;
	const ProtobufCMessageDescriptor *type;
	uint8_t                          *data; /* with gRPC's prefix */
	size_t                            len;
	bool                              gzip_tried; /* state loop */
	struct rpc_encoded               *gzip;       /* may be NULL */
};

/* For one call. A shared response has no marks. */
struct rpc_encoded *rpc_encoded_pack(const ProtobufCMessage *msg, bool keep_marks);
/* The gzip form of e, made at the first call, or e if that does not pay. Borrowed. State loop. */
struct rpc_encoded *rpc_encoded_compressed(struct rpc_encoded *e);
