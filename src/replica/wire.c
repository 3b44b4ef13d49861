/*
 * A message is a row of little-endian 64-bit numbers, kind and version first; then, for those that have them, the bytes of
 * entries or of a snapshot, each padded to a multiple of 8, as libraft wants them.
 */
#include "replica/wire.h"

#include <endian.h>
#include <string.h>

#include "common/little_endian.h"
#include "replica/replica_private.h"

#define ENTRIES_MAX 65536

/* ---- writing ---- */

struct writer {
	struct jrn_bytes *b;
	int               err;
};

static void
put_bytes(struct writer *w, const void *data, size_t len)
{
	static const uint8_t zeros[8];
	size_t               rest = (8 - len % 8) % 8;

	if (w->err == 0)
		w->err = vec_reserve(w->b, w->b->n + len + rest);
	if (w->err < 0)
		return;
	if (len > 0)
		memcpy(w->b->v + w->b->n, data, len);
	memcpy(w->b->v + w->b->n + len, zeros, rest);
	w->b->n += len + rest;
}

static void
put(struct writer *w, uint64_t v)
{
	v = htole64(v);
	put_bytes(w, &v, sizeof(v));
}

static void
put_append(struct writer *w, const struct raft_append_entries *p)
{
	put(w, p->term);
	put(w, p->prev_log_index);
	put(w, p->prev_log_term);
	put(w, p->leader_commit);
	put(w, p->n_entries);
	for (unsigned i = 0; i < p->n_entries; i++) {
		put(w, p->entries[i].term);
		put(w, p->entries[i].type);
		put(w, p->entries[i].buf.len);
	}
	for (unsigned i = 0; i < p->n_entries; i++)
		put_bytes(w, p->entries[i].buf.base, p->entries[i].buf.len);
}

static void
put_snapshot(struct writer *w, const struct raft_install_snapshot *p)
{
	struct raft_buffer conf;

	if (raft_configuration_encode(&p->conf, &conf) != 0) {
		w->err = -ENOMEM;
		return;
	}
	put(w, p->term);
	put(w, p->last_index);
	put(w, p->last_term);
	put(w, p->conf_index);
	put(w, conf.len);
	put(w, p->data.len);
	put_bytes(w, conf.base, conf.len);
	put_bytes(w, p->data.base, p->data.len);
	raft_free(conf.base);
}

static void
put_vote(struct writer *w, const struct raft_request_vote *p)
{
	put(w, p->term);
	put(w, p->candidate_id);
	put(w, p->last_log_index);
	put(w, p->last_log_term);
	put(w, p->disrupt_leader);
	put(w, p->pre_vote);
}

int
wire_pack(const struct raft_message *m, struct jrn_bytes *b)
{
	struct writer w      = {.b = b};
	size_t        before = b->n;

	put(&w, m->type);
	put(&w, m->append_entries.version); /* the first field of all kinds */
	switch (m->type) {
	case RAFT_APPEND_ENTRIES:
		put_append(&w, &m->append_entries);
		break;
	case RAFT_APPEND_ENTRIES_RESULT:
		put(&w, m->append_entries_result.term);
		put(&w, m->append_entries_result.rejected);
		put(&w, m->append_entries_result.last_log_index);
		put(&w, m->append_entries_result.features);
		put(&w, m->append_entries_result.capacity);
		break;
	case RAFT_REQUEST_VOTE:
		put_vote(&w, &m->request_vote);
		break;
	case RAFT_REQUEST_VOTE_RESULT:
		put(&w, m->request_vote_result.term);
		put(&w, m->request_vote_result.vote_granted);
		put(&w, m->request_vote_result.pre_vote);
		put(&w, m->request_vote_result.features);
		put(&w, m->request_vote_result.capacity);
		break;
	case RAFT_INSTALL_SNAPSHOT:
		put_snapshot(&w, &m->install_snapshot);
		break;
	case RAFT_TIMEOUT_NOW:
		put(&w, m->timeout_now.term);
		put(&w, m->timeout_now.last_log_index);
		put(&w, m->timeout_now.last_log_term);
		break;
	default:
		w.err = -EINVAL;
	}
	if (w.err < 0)
		b->n = before;
	return w.err;
}

/* ---- reading ---- */

struct reader {
	const uint8_t *p, *end;
	bool           short_of; /* bytes */
};

/* Valid as long as the message; NULL when there are not so many. */
static const uint8_t *
get_bytes(struct reader *r, uint64_t len)
{
	const uint8_t *p    = r->p;
	uint64_t       left = (uint64_t)(r->end - r->p);

	if (r->short_of || len > left || (len + 7) / 8 * 8 > left) {
		r->short_of = true;
		return NULL;
	}
	r->p += (len + 7) / 8 * 8;
	return p;
}

static uint64_t
get(struct reader *r)
{
	const uint8_t *p = get_bytes(r, sizeof(uint64_t));
	uint64_t       v = 0;

	if (p != NULL)
		memcpy(&v, p, sizeof(v));
	return le64toh(v);
}

/*
 * Whether libraft can decode an encoded group: it does not look where the bytes end. A format number, the number of
 * servers, and for each its id, its address with a NUL, and its role.
 */
static bool
is_group(const uint8_t *p, size_t len)
{
	uint64_t n;
	size_t   at = 1 + sizeof(n);

	if (p == NULL || len < at)
		return false;
	memcpy(&n, p + 1, sizeof(n));
	for (n = le64toh(n); n > 0; n--) {
		const uint8_t *nul;

		if (len - at < sizeof(uint64_t) ||
		    le_get64(p + at) == 0) /* libraft aborts on id 0 */
			return false;
		at += sizeof(uint64_t);
		nul = memchr(p + at, 0, len - at);
		if (nul == NULL || nul + 1 == p + len)
			return false;
		at = (size_t)(nul - p) + 2;
	}
	return true;
}

static int
get_entries(struct reader *r, struct raft_append_entries *p)
{
	size_t   size = 0;
	uint8_t *batch;

	for (unsigned i = 0; i < p->n_entries; i++) {
		uint64_t term = get(r), type = get(r), len = get(r);

		if (r->short_of || len > (uint64_t)(r->end - r->p) || len % 8 != 0 ||
		    (type != RAFT_COMMAND && type != RAFT_BARRIER && type != RAFT_CHANGE))
			return -EPROTO;
		p->entries[i] = (struct raft_entry){
		    .term = term, .type = (enum raft_entry_type)type, .buf.len = len};
		size += len;
	}
	if (size != (size_t)(r->end - r->p))
		return -EPROTO;
	batch = raft_malloc(MAX(size, 8UL));
	if (batch == NULL)
		return -ENOMEM;
	memcpy(batch, r->p, size);
	r->p = r->end;
	size = 0;
	for (unsigned i = 0; i < p->n_entries; i++) {
		p->entries[i].batch    = batch;
		p->entries[i].buf.base = batch + size;
		size += p->entries[i].buf.len;
		if (p->entries[i].type == RAFT_CHANGE &&
		    !is_group(p->entries[i].buf.base, p->entries[i].buf.len)) {
			raft_free(batch);
			return -EPROTO;
		}
	}
	return 0;
}

static int
get_append(struct reader *r, struct raft_append_entries *p)
{
	uint64_t n;
	int      err;

	p->term           = get(r);
	p->prev_log_index = get(r);
	p->prev_log_term  = get(r);
	p->leader_commit  = get(r);
	n                 = get(r);
	if (r->short_of || n > ENTRIES_MAX)
		return -EPROTO;
	if (n == 0)
		return 0;
	p->n_entries = (unsigned)n;
	p->entries   = raft_calloc(n, sizeof(*p->entries));
	err          = p->entries != NULL ? get_entries(r, p) : -ENOMEM;
	if (err < 0)
		raft_free(p->entries);
	return err;
}

static int
get_snapshot(struct reader *r, struct raft_install_snapshot *p)
{
	uint64_t           conf_len, data_len;
	const uint8_t     *conf, *data;
	struct raft_buffer buf;

	p->term       = get(r);
	p->last_index = get(r);
	p->last_term  = get(r);
	p->conf_index = get(r);
	conf_len      = get(r);
	data_len      = get(r);
	conf          = get_bytes(r, conf_len);
	data          = get_bytes(r, data_len);
	if (r->short_of || !is_group(conf, conf_len))
		return -EPROTO;
	buf = (struct raft_buffer){.base = (void *)(uintptr_t)conf, .len = conf_len};
	raft_configuration_init(&p->conf);
	if (raft_configuration_decode(&buf, &p->conf) != 0)
		return -EPROTO;
	p->data = (struct raft_buffer){.base = raft_malloc(MAX(data_len, 1UL)), .len = data_len};
	if (p->data.base == NULL) {
		raft_configuration_close(&p->conf);
		return -ENOMEM;
	}
	memcpy(p->data.base, data, data_len);
	return 0;
}

static void
get_vote(struct reader *r, struct raft_request_vote *p)
{
	p->term           = get(r);
	p->candidate_id   = get(r);
	p->last_log_index = get(r);
	p->last_log_term  = get(r);
	p->disrupt_leader = get(r) != 0;
	p->pre_vote       = get(r) != 0;
}

int
wire_unpack(const void *data, size_t len, struct raft_message *ret)
{
	struct reader       r   = {.p = data, .end = (const uint8_t *)data + len};
	struct raft_message m   = {.type = (enum raft_message_type)get(&r)};
	int                 err = 0;

	m.append_entries.version = (unsigned char)get(&r);
	switch (m.type) {
	case RAFT_APPEND_ENTRIES:
		err = get_append(&r, &m.append_entries);
		break;
	case RAFT_APPEND_ENTRIES_RESULT:
		m.append_entries_result.term           = get(&r);
		m.append_entries_result.rejected       = get(&r);
		m.append_entries_result.last_log_index = get(&r);
		m.append_entries_result.features       = (unsigned short)get(&r);
		m.append_entries_result.capacity       = (unsigned short)get(&r);
		break;
	case RAFT_REQUEST_VOTE:
		get_vote(&r, &m.request_vote);
		break;
	case RAFT_REQUEST_VOTE_RESULT:
		m.request_vote_result.term         = get(&r);
		m.request_vote_result.vote_granted = get(&r) != 0;
		m.request_vote_result.pre_vote     = get(&r) != 0;
		m.request_vote_result.features     = (unsigned short)get(&r);
		m.request_vote_result.capacity     = (unsigned short)get(&r);
		break;
	case RAFT_INSTALL_SNAPSHOT:
		err = get_snapshot(&r, &m.install_snapshot);
		break;
	case RAFT_TIMEOUT_NOW:
		m.timeout_now.term           = get(&r);
		m.timeout_now.last_log_index = get(&r);
		m.timeout_now.last_log_term  = get(&r);
		break;
	default:
		return -EPROTO;
	}
	if (err == 0 && r.short_of)
		err = -EPROTO;
	if (err == 0)
		*ret = m;
	return err;
}
