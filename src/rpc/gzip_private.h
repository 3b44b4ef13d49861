/* Compression of responses. */
#pragma once

#include <stddef.h>
#include <stdint.h>

struct rpc_body;

/* Both messages have gRPC's prefix. NULL without memory, or if it would not get smaller. */
uint8_t *rpc_gzip_message(const uint8_t *message, size_t len, size_t *ret_len);
/* Replaces a complete body by its content. -EMSGSIZE above max_bytes, -EBADMSG or -ENOMEM. */
int rpc_gunzip_body(struct rpc_body *b, size_t max_bytes);
