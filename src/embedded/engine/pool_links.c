/*
 * Messages between replicas of pools' services.
 *
 * All that is for one rank goes over one line, whatever pools it is of: bytes in order, one call after the other, so that what a
 * hundred services have to say at a time is one request. Whatever goes wrong, the line begins anew and what was on it is lost;
 * libraft sends again what matters.
 *
 * On a line are frames: length of the message (32 bits, little endian), the pool's UUID as text, the message.
 */
#include <endian.h>
#include <string.h>

#include "common/der.h"
#include "common/message_bytes.h"
#include "common/str.h"
#include "engine/elog.h"
#include "engine/opcodes.h"
#include "engine/pools.h"
#include "engine/ranks.h"

#define CHUNK_BYTES     (512 * KIB)
#define WAITING_MAX     (8 * MIB) /* with more, messages are lost */
#define MESSAGE_MAX     (256 * MIB)
#define LINE_TIMEOUT_MS 5000
#define KEPT_BYTES      (64 * KIB)
#define HEAD_BYTES      (sizeof(uint32_t) + UUID_TEXT_LEN)

struct eng_line {
	struct engine *e;
	uint32_t       rank;
	bool           incoming;
	uint64_t       id, sequence; /* of the next chunk */
	bool           calling;      /* out: a chunk is under way */
	VEC(uint8_t) bytes;          /* out: not sent yet; in: the beginning of a frame */
};

static struct eng_line *
find_line(struct engine *e, uint32_t rank, bool incoming)
{
	struct eng_line *l;

	vec_foreach (&e->pools->lines, p)
		if ((*p)->rank == rank && (*p)->incoming == incoming)
			return *p;
	l = calloc(1, sizeof(*l));
	if (vec_push_take(&e->pools->lines, l) < 0)
		return NULL;
	l->e        = e;
	l->rank     = rank;
	l->incoming = incoming;
	return l;
}

/* Takes n bytes off the front. */
static void
drop(struct eng_line *l, size_t n)
{
	l->bytes.n -= n;
	if (l->bytes.n > 0)
		memmove(l->bytes.v, l->bytes.v + n, l->bytes.n);
	else if (l->bytes.cap > KEPT_BYTES)
		vec_fini(&l->bytes);
}

/* ---- the side that sends ---- */

static void
begin_anew(struct eng_line *l)
{
	l->sequence = 0;
	drop(l, l->bytes.n);
}

static void
chunk_answered(int err, int32_t status, const void *data, size_t len, void *arg)
{
	struct eng_line *l = arg;

	l->calling = false;
	if (err < 0 || status != 0)
		begin_anew(l);
	if (l->bytes.n > 0)
		loop_timer_start(l->e->pools->line_timer, 0, 0);
}

static void
send_chunk(struct eng_line *l)
{
	struct engine         *e   = l->e;
	const char            *uri = eng_group_uri(&e->group, l->rank);
	Eng__LinkData          m   = ENG__LINK_DATA__INIT;
	_cleanup_(freep) void *buf = NULL;
	size_t                 size;

	if (l->sequence == 0)
		l->id = e->incarnation + ++e->pools->next_line;
	m.link      = l->id;
	m.sequence  = l->sequence++;
	m.from_rank = e->group.rank;
	m.data.data = l->bytes.v;
	m.data.len  = MIN(l->bytes.n, CHUNK_BYTES);
	buf         = uri != NULL ? message_pack(&m.base, &size) : NULL;
	if (buf == NULL || fab_call(e->fabric, uri, ENG_OP_RAFT_LINK, buf, size, LINE_TIMEOUT_MS,
				    chunk_answered, l) < 0) {
		begin_anew(l);
		return;
	}
	l->calling = true;
	drop(l, m.data.len);
}

static void
send_chunks(struct loop_timer *t, void *arg)
{
	struct engine *e = arg;

	vec_foreach (&e->pools->lines, l)
		if (!(*l)->incoming && !(*l)->calling && (*l)->bytes.n > 0)
			send_chunk(*l);
}

void
eng_links_send(void *replica, uint64_t id, const char *address, const void *data, size_t len)
{
	struct eng_replica *r    = replica;
	uint32_t            size = htole32((uint32_t)len), rank;
	struct eng_line    *l;

	if (str_to_u32(address, 10, &rank) < 0 || len > MESSAGE_MAX)
		return;
	l = find_line(r->e, rank, false);
	if (l == NULL || l->bytes.n > WAITING_MAX ||
	    vec_reserve(&l->bytes, l->bytes.n + HEAD_BYTES + len) < 0)
		return;
	memcpy(l->bytes.v + l->bytes.n, &size, sizeof(size));
	memcpy(l->bytes.v + l->bytes.n + sizeof(size), r->pool.s, UUID_TEXT_LEN);
	memcpy(l->bytes.v + l->bytes.n + HEAD_BYTES, data, len);
	l->bytes.n += HEAD_BYTES + len;
	if (!l->calling) /* with what others have to say in this round */
		loop_timer_start(r->e->pools->line_timer, 0, 0);
}

/* ---- the side that receives ---- */

static void
deliver(struct eng_line *l, const uint8_t *frame, size_t len)
{
	char                pool[UUID_TEXT_LEN + 1] = "", address[ENG_ADDRESS_MAX];
	struct eng_replica *r;

	memcpy(pool, frame + sizeof(uint32_t), UUID_TEXT_LEN);
	r = eng_replica_find(l->e, pool);
	if (r == NULL || r->svc == NULL)
		return;
	(void)eng_replica_address(l->rank, address);
	if (rep_node_receive(ps_svc_node(r->svc), rep_id(address), address, frame + HEAD_BYTES,
			     len) == -EPROTO)
		eng_log(mgmt, WARN, "pool %s: rank %u sent what is no message", pool, l->rank);
}

/* All whole frames. */
static int32_t
take_frames(struct eng_line *l)
{
	size_t at = 0;

	while (l->bytes.n - at >= HEAD_BYTES) {
		uint32_t len;

		memcpy(&len, l->bytes.v + at, sizeof(len));
		len = le32toh(len);
		if (len > MESSAGE_MAX)
			return -DER_PROTO;
		if (l->bytes.n - at - HEAD_BYTES < len)
			break;
		deliver(l, l->bytes.v + at, len);
		at += HEAD_BYTES + len;
	}
	drop(l, at);
	return 0;
}

static int32_t
take_chunk(struct engine *e, const Eng__LinkData *m)
{
	struct eng_line *l = find_line(e, m->from_rank, true);

	if (l == NULL)
		return -DER_NOMEM;
	if (l->id == m->link && m->sequence < l->sequence)
		return 0; /* sent again */
	if (m->sequence == 0) {
		begin_anew(l);
		l->id = m->link;
	}
	if (l->id != m->link || m->sequence != l->sequence)
		return -DER_MISMATCH;
	if (vec_reserve(&l->bytes, l->bytes.n + m->data.len) < 0)
		return -DER_NOMEM;
	if (m->data.len > 0)
		memcpy(l->bytes.v + l->bytes.n, m->data.data, m->data.len);
	l->bytes.n += m->data.len;
	l->sequence++;
	return take_frames(l);
}

static void
chunk_arrived(struct fab_request *req, const void *data, size_t len, void *arg)
{
	struct engine *e      = arg;
	Eng__LinkData *m      = eng__link_data__unpack(NULL, len, data);
	int32_t        status = m != NULL ? eng_check_asker(e, req) : -DER_PROTO;

	/* ranks that are not in the group have no lines, or anybody could have this one keep thousands */
	if (status == 0)
		status = eng_group_uri(&e->group, m->from_rank) != NULL ? take_chunk(e, m)
									: -DER_NONEXIST;
	(void)fab_request_reply(req, status, NULL, 0); /* a peer that has gone needs none */
	if (m != NULL)
		eng__link_data__free_unpacked(m, NULL);
}

/* ---- life ---- */

int
eng_links_serve(struct engine *e)
{
	int r = loop_timer_new(e->loop, send_chunks, e, &e->pools->line_timer);

	return r < 0 ? r
		     : fab_node_serve(e->fabric, ENG_OP_RAFT_LINK, FAB_SERVE_ANY_VERSION,
				      chunk_arrived, e);
}

void
eng_links_free(struct engine *e)
{
	struct eng_pools *p = e->pools;

	vec_foreach (&p->lines, l) {
		vec_fini(&(*l)->bytes);
		free(*l);
	}
	vec_fini(&p->lines);
	p->line_timer = loop_timer_free(p->line_timer);
}
