/*
 * A message's bytes, little-endian: kind u8, number of updates u8, 2 bytes zero, from u32, to u32, subject
 * u32, sequence u64, 8 bytes zero; each update: rank u32, state u32, incarnation u64.
 */
#include <assert.h>
#include <endian.h>
#include <string.h>

#include "swim/swim.h"

struct head {
	uint8_t  kind, n_updates;
	uint16_t zero;
	uint32_t from, to, subject;
	uint64_t sequence, reserved;
};

struct item {
	uint32_t rank, state;
	uint64_t incarnation;
};
static_assert(sizeof(struct head) + SWIM_UPDATES_MAX * sizeof(struct item) == SWIM_MESSAGE_BYTES,
	      "no gaps");

size_t
swim_message_pack(const struct swim_message *m, void *buf)
{
	struct head h = {.kind      = (uint8_t)m->kind,
			 .n_updates = (uint8_t)m->n_updates,
			 .from      = htole32(m->from),
			 .to        = htole32(m->to),
			 .subject   = htole32(m->subject),
			 .sequence  = htole64(m->sequence)};
	char       *p = buf;

	memcpy(p, &h, sizeof(h));
	p += sizeof(h);
	for (unsigned i = 0; i < m->n_updates; i++, p += sizeof(struct item)) {
		struct item it = {.rank        = htole32(m->updates[i].rank),
				  .state       = htole32(m->updates[i].state),
				  .incarnation = htole64(m->updates[i].incarnation)};

		memcpy(p, &it, sizeof(it));
	}
	return (size_t)(p - (char *)buf);
}

int
swim_message_unpack(const void *buf, size_t len, struct swim_message *ret)
{
	struct swim_message m = {0};
	struct head         h;
	const char         *p = (const char *)buf + sizeof(h);

	if (len < sizeof(h))
		return -EBADMSG;
	memcpy(&h, buf, sizeof(h));
	if (h.kind < SWIM_PING || h.kind >= _SWIM_KIND_MAX || h.n_updates > SWIM_UPDATES_MAX ||
	    h.zero != 0 || h.reserved != 0 || len != sizeof(h) + h.n_updates * sizeof(struct item))
		return -EBADMSG;
	m.kind      = h.kind;
	m.n_updates = h.n_updates;
	m.from      = le32toh(h.from);
	m.to        = le32toh(h.to);
	m.subject   = le32toh(h.subject);
	m.sequence  = le64toh(h.sequence);
	for (unsigned i = 0; i < m.n_updates; i++, p += sizeof(struct item)) {
		struct item it;

		memcpy(&it, p, sizeof(it));
		if (le32toh(it.state) >= _SWIM_STATE_MAX)
			return -EBADMSG;
		m.updates[i] = (struct swim_update){.rank        = le32toh(it.rank),
						    .incarnation = le64toh(it.incarnation),
						    .state       = le32toh(it.state)};
	}
	*ret = m;
	return 0;
}
