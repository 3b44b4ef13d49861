/*
 * Records as bytes, little endian. Each begins with a CRC32C over its key and the rest of it, so
 * that a record which changed, or lies below another key, is never taken for a good one.
 */
#include <endian.h>
#include <string.h>

#include "common/crc.h"
#include "common/little_endian.h"
#include "store/store_private.h"

/* The checksum of a record, whose first four bytes are its place. */
static uint32_t
checksum(const void *key, size_t key_len, const uint8_t *record, size_t len)
{
	return crc32c(crc32c(0, key, key_len), record + 4, len - 4);
}

/* ---- entries: checksum, four zeroes, version, size, value ---- */

size_t
rec_entry_len(uint64_t size_bytes)
{
	return REC_ENTRY_HEAD + (size_bytes <= REC_INLINE_MAX ? (size_t)size_bytes : 0);
}

void
rec_entry_pack(void *dst, const MDB_val *key, const struct rec_entry *e)
{
	uint8_t *p   = dst;
	size_t   len = rec_entry_len(e->size_bytes);

	le_put32(p + 4, 0);
	le_put64(p + 8, e->version);
	le_put64(p + 16, e->size_bytes);
	if (len > REC_ENTRY_HEAD)
		memcpy(p + REC_ENTRY_HEAD, e->value, len - REC_ENTRY_HEAD);
	le_put32(p, checksum(key->mv_data, key->mv_size, p, len));
}

int
rec_entry_unpack(const MDB_val *key, const MDB_val *data, struct rec_entry *ret)
{
	const uint8_t *p = data->mv_data;

	if (data->mv_size < REC_ENTRY_HEAD ||
	    le_get32(p) != checksum(key->mv_data, key->mv_size, p, data->mv_size) ||
	    le_get32(p + 4) != 0)
		return -EBADMSG;
	ret->version    = le_get64(p + 8);
	ret->size_bytes = le_get64(p + 16);
	ret->value      = p + REC_ENTRY_HEAD;
	if (ret->size_bytes == 0 || ret->size_bytes > STORE_VALUE_MAX ||
	    data->mv_size != rec_entry_len(ret->size_bytes))
		return -EBADMSG;
	return 0;
}

/* ---- pieces: checksum, length, then bytes or, ON_DEVICE, block, checksum of the bytes, four zeroes ---- */

#define ON_DEVICE 0x80000000U

void
rec_piece_key(uint8_t dst[REC_PIECE_KEY], uint64_t version, uint32_t part, uint32_t piece)
{
	/* big endian, so that keys are in the order of the bytes of the value */
	version = htobe64(version);
	part    = htobe32(part);
	piece   = htobe32(piece);
	memcpy(dst, &version, sizeof(version));
	memcpy(dst + 8, &part, sizeof(part));
	memcpy(dst + 12, &piece, sizeof(piece));
}

void
rec_piece_pack(void *dst, const uint8_t key[REC_PIECE_KEY], const void *data, size_t len)
{
	uint8_t *p = dst;

	le_put32(p + 4, (uint32_t)len);
	memcpy(p + REC_PIECE_HEAD, data, len);
	le_put32(p, checksum(key, REC_PIECE_KEY, p, REC_PIECE_HEAD + len));
}

void
rec_bulk_pack(void *dst, const uint8_t key[REC_PIECE_KEY], const struct rec_bulk *b)
{
	uint8_t *p = dst;

	le_put32(p + 4, b->len | ON_DEVICE);
	le_put64(p + 8, b->start);
	le_put32(p + 16, b->crc);
	le_put32(p + 20, 0);
	le_put32(p, checksum(key, REC_PIECE_KEY, p, REC_BULK_LEN));
}

int
rec_piece_unpack(const uint8_t key[REC_PIECE_KEY], const MDB_val *data, struct rec_piece *ret)
{
	const uint8_t *p = data->mv_data;
	uint32_t       len;

	if (data->mv_size <= REC_PIECE_HEAD ||
	    le_get32(p) != checksum(key, REC_PIECE_KEY, p, data->mv_size))
		return -EBADMSG;
	len = le_get32(p + 4);
	if ((len & ON_DEVICE) == 0) {
		*ret = (struct rec_piece){.len = len, .data = p + REC_PIECE_HEAD};
		return len == data->mv_size - REC_PIECE_HEAD ? 0 : -EBADMSG;
	}
	len &= ~ON_DEVICE;
	if (data->mv_size != REC_BULK_LEN || len == 0 || len > STORE_PART_BYTES)
		return -EBADMSG;
	*ret = (struct rec_piece){
	    .len = len, .bulk = {.start = le_get64(p + 8), .len = len, .crc = le_get32(p + 16)}};
	return 0;
}
