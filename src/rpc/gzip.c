/* gRPC's message encoding "gzip", on zlib. */
#include "gzip_private.h"

#include <errno.h>

#define ZLIB_CONST
#include <zlib.h>

#include "h2_private.h"

#define GZIP_WINDOW_BITS (MAX_WBITS + 16) /* 16 selects the gzip format */
#define MEMORY_LEVEL     8
#define TRAILER_BYTES    8 /* checksum and length */

uint8_t *
rpc_gzip_message(const uint8_t *message, size_t len, size_t *ret_len)
{
	z_stream z = {.next_in  = message + RPC_FRAME_PREFIX,
		      .avail_in = (uInt)(len - RPC_FRAME_PREFIX)};
	uint8_t *out, *shrunk;
	int      r = Z_MEM_ERROR;

	if (deflateInit2(&z, Z_BEST_SPEED, Z_DEFLATED, GZIP_WINDOW_BITS, MEMORY_LEVEL,
			 Z_DEFAULT_STRATEGY) != Z_OK)
		return NULL;
	out = malloc(len);
	if (out != NULL) {
		z.next_out  = out + RPC_FRAME_PREFIX;
		z.avail_out = z.avail_in;
		r           = deflate(&z, Z_FINISH);
	}
	(void)deflateEnd(&z); /* only reports an unfinished stream */
	if (r != Z_STREAM_END) {
		free(out);
		return NULL;
	}
	rpc_message_set_prefix(out, true, z.total_out);
	*ret_len = RPC_FRAME_PREFIX + z.total_out;
	shrunk   = realloc(out, *ret_len);
	return shrunk != NULL ? shrunk : out;
}

static size_t
announced_length(const uint8_t *data, size_t len)
{
	const uint8_t *p = data + len - 4;

	return (size_t)p[3] << 24 | (size_t)p[2] << 16 | (size_t)p[1] << 8 | p[0];
}

int
rpc_gunzip_body(struct rpc_body *b, size_t max_bytes)
{
	z_stream z = {.next_in = b->data, .avail_in = (uInt)b->len};
	uint8_t *out;
	size_t   len;
	int      r;

	if (b->len < TRAILER_BYTES)
		return -EBADMSG;
	len = announced_length(b->data, b->len);
	if (len > max_bytes)
		return -EMSGSIZE;
	out = malloc(len + 1);
	if (out == NULL || inflateInit2(&z, GZIP_WINDOW_BITS) != Z_OK) {
		free(out);
		return -ENOMEM;
	}
	z.next_out  = out;
	z.avail_out = (uInt)len;
	r           = inflate(&z, Z_FINISH);
	(void)inflateEnd(&z); /* the stream is valid */
	if (r != Z_STREAM_END || z.avail_in > 0) {
		free(out);
		return r == Z_MEM_ERROR ? -ENOMEM : -EBADMSG;
	}
	rpc_body_fini(b);
	b->data = out;
	b->len = b->cap = b->expected = len;
	return 0;
}
