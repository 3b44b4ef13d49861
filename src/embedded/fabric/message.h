/*
 * What nodes send each other: a header, the sender's URI, data. Pure.
 *
 * Little-endian: magic u32, version u8, kind u8, opcode u16, sequence u64, instance u64, group version
 * u32, error i32, status i32, remaining time u32, data length u32, URI length u16, flags u16, name
 * of the group (16 bytes, padded with zeros).
 * With flag 1 the message is signed (auth.h) and ends with: nonce u64, counter u64, MAC.
 */
#pragma once

#include "common/util.h"
#include "fabric/fabric.h"

#define FAB_HEADER_BYTES 64
#define FAB_MAC_BYTES    32
#define FAB_SIGNED_BYTES (16 + FAB_MAC_BYTES)
#define FAB_PACKET_MAX   (FAB_HEADER_BYTES + FAB_URI_MAX + FAB_MAX_MESSAGE + FAB_SIGNED_BYTES)

enum fab_kind {
	FAB_KIND_REQUEST = 1, /* do this */
	FAB_KIND_REPLY,       /* it is done */
	FAB_KIND_ASK,         /* did the request arrive? */
	FAB_KIND_UNKNOWN,     /* no, or it is forgotten: send it again */
	_FAB_KIND_MAX
};

struct fab_message {
	enum fab_kind kind;
	uint16_t      opcode;
	uint64_t      sequence;      /* chosen by the caller, the same in all four kinds */
	uint64_t      instance;      /* of the caller's process, likewise */
	uint32_t      group_version; /* the sender's */
	int32_t       error;         /* replies: 0 or a negative errno of this layer */
	int32_t       status;        /* replies: the handler's */
	uint32_t      remaining_ms;  /* requests */
	const char   *from;          /* URI; not terminated in a decoded message */
	size_t        from_len;
	const char   *group; /* terminated */
	const void   *data;
	size_t        len;
	bool          is_signed;
	uint64_t      nonce, counter; /* of a signed message */
	const void   *mac;            /* likewise; NULL: not computed yet */
};

/* Bytes that fab_message_pack() writes. */
size_t fab_message_size(const struct fab_message *m);
void   fab_message_pack(const struct fab_message *m, char *buf);
/* Replaces nonce and counter of a packed, signed message. */
void fab_message_stamp(char *buf, size_t len, uint64_t nonce, uint64_t counter);
/* Texts and data point into buf. -EBADMSG for anything that fab_message_pack() does not write. */
int fab_message_unpack(const char *buf, size_t len, struct fab_message *ret);
