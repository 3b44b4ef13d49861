/* The header's bytes. */
#include "fabric/message.h"

#include <assert.h>
#include <endian.h>
#include <string.h>

#define MAGIC   0x46534144u /* "DASF" */
#define VERSION 1
#define SIGNED  1 /* flag */

struct header {
	uint32_t magic;
	uint8_t  version, kind;
	uint16_t opcode;
	uint64_t sequence, instance;
	uint32_t group_version;
	uint32_t error, status;
	uint32_t remaining_ms;
	uint32_t data_len;
	uint16_t from_len, flags;
	char     group[FAB_GROUP_MAX + 1];
};
static_assert(sizeof(struct header) == FAB_HEADER_BYTES, "the header has no gaps");

size_t
fab_message_size(const struct fab_message *m)
{
	return FAB_HEADER_BYTES + m->from_len + m->len + (m->is_signed ? FAB_SIGNED_BYTES : 0);
}

void
fab_message_stamp(char *buf, size_t len, uint64_t nonce, uint64_t counter)
{
	const uint64_t stamp[] = {htole64(nonce), htole64(counter)};

	memcpy(buf + len - FAB_SIGNED_BYTES, stamp, sizeof(stamp));
}

void
fab_message_pack(const struct fab_message *m, char *buf)
{
	struct header h = {.magic         = htole32(MAGIC),
			   .version       = VERSION,
			   .kind          = (uint8_t)m->kind,
			   .opcode        = htole16(m->opcode),
			   .sequence      = htole64(m->sequence),
			   .instance      = htole64(m->instance),
			   .group_version = htole32(m->group_version),
			   .error         = htole32((uint32_t)m->error),
			   .status        = htole32((uint32_t)m->status),
			   .remaining_ms  = htole32(m->remaining_ms),
			   .data_len      = htole32((uint32_t)m->len),
			   .flags         = htole16(m->is_signed ? SIGNED : 0),
			   .from_len      = htole16((uint16_t)m->from_len)};

	strncpy(h.group, m->group, FAB_GROUP_MAX);
	memcpy(buf, &h, sizeof(h));
	memcpy(buf + sizeof(h), m->from, m->from_len);
	if (m->len > 0)
		memcpy(buf + sizeof(h) + m->from_len, m->data, m->len);
	if (m->is_signed)
		fab_message_stamp(buf, fab_message_size(m), m->nonce, m->counter);
	if (m->mac != NULL)
		memcpy(buf + fab_message_size(m) - FAB_MAC_BYTES, m->mac, FAB_MAC_BYTES);
}

/* Terminated, and nothing but zeros after it. */
static bool
is_padded(const char *name, size_t size)
{
	size_t len = strnlen(name, size);

	for (size_t i = len; i < size; i++)
		if (name[i] != '\0')
			return false;
	return len < size;
}

int
fab_message_unpack(const char *buf, size_t len, struct fab_message *ret)
{
	struct header h;

	if (len < sizeof(h))
		return -EBADMSG;
	memcpy(&h, buf, sizeof(h));
	if (le32toh(h.magic) != MAGIC || h.version != VERSION || h.kind < FAB_KIND_REQUEST ||
	    h.kind >= _FAB_KIND_MAX || le16toh(h.flags) > SIGNED)
		return -EBADMSG;
	*ret = (struct fab_message){.kind          = h.kind,
				    .opcode        = le16toh(h.opcode),
				    .sequence      = le64toh(h.sequence),
				    .instance      = le64toh(h.instance),
				    .group_version = le32toh(h.group_version),
				    .error         = (int32_t)le32toh(h.error),
				    .status        = (int32_t)le32toh(h.status),
				    .remaining_ms  = le32toh(h.remaining_ms),
				    .from          = buf + sizeof(h),
				    .from_len      = le16toh(h.from_len),
				    .group         = buf + offsetof(struct header, group),
				    .is_signed     = h.flags != 0,
				    .len           = le32toh(h.data_len)};
	if (ret->from_len == 0 || ret->from_len >= FAB_URI_MAX || ret->len > FAB_MAX_MESSAGE ||
	    len != fab_message_size(ret))
		return -EBADMSG;
	if (!is_padded(h.group, sizeof(h.group)) || ret->error > 0 ||
	    memchr(ret->from, '\0', ret->from_len) != NULL)
		return -EBADMSG;
	ret->data = ret->from + ret->from_len;
	if (ret->is_signed) {
		uint64_t stamp[2];

		memcpy(stamp, buf + len - FAB_SIGNED_BYTES, sizeof(stamp));
		ret->nonce   = le64toh(stamp[0]);
		ret->counter = le64toh(stamp[1]);
		ret->mac     = buf + len - FAB_MAC_BYTES;
	}
	return 0;
}
