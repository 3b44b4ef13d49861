/*
 * libraft's I/O for a replica on a host: the log in its journal, messages by its transport.
 */
#include "replica/host.h"

#include <assert.h>
#include <endian.h>
#include <string.h>

#include "common/fs.h"
#include "common/little_endian.h"
#include "common/log.h"
#include "replica/replica_private.h"
#include "replica/wire.h"

static int
add_record(struct write *w, struct jrn_record r)
{
	r.batch = w->batch;
	return jrn_add(&w->records, &r);
}

/* ---- the journal ---- */

static int
io_init(struct raft_io *io, raft_id id, const char *address)
{
	(void)io;
	(void)id;
	(void)address;
	return 0;
}

static int
load_snapshot(const struct jrn_record *r, struct raft_snapshot **ret)
{
	struct raft_snapshot *s = raft_calloc(1, sizeof(*s));
	const uint8_t        *p = r->data;
	struct raft_buffer    conf;
	size_t                rest;

	if (s == NULL)
		return RAFT_NOMEM;
	s->index               = r->index;
	s->term                = r->term;
	s->configuration_index = le_get64(p);
	conf    = (struct raft_buffer){.base = (void *)(uintptr_t)(p + 16), .len = le_get64(p + 8)};
	rest    = r->len - 16 - conf.len;
	s->bufs = raft_calloc(1, sizeof(*s->bufs));
	if (s->bufs == NULL || raft_configuration_decode(&conf, &s->configuration) != 0) {
		raft_free(s->bufs);
		raft_free(s);
		return RAFT_NOMEM;
	}
	s->n_bufs       = 1;
	s->bufs[0].len  = rest;
	s->bufs[0].base = raft_malloc(MAX(rest, 1UL));
	if (s->bufs[0].base == NULL) {
		raft_configuration_close(&s->configuration);
		raft_free(s->bufs);
		raft_free(s);
		return RAFT_NOMEM;
	}
	memcpy(s->bufs[0].base, p + 16 + conf.len, rest);
	*ret = s;
	return 0;
}

static int
load_entries(const struct jrn_content *c, struct raft_entry **ret)
{
	struct raft_entry *entries = raft_calloc(MAX(c->entries.n, 1UL), sizeof(*entries));

	if (entries == NULL)
		return RAFT_NOMEM;
	for (size_t i = 0; i < c->entries.n; i++) {
		const struct jrn_record *r     = &c->entries.v[i];
		void                    *batch = raft_malloc(MAX(r->len, 1UL));

		if (batch == NULL) {
			while (i-- > 0)
				raft_free(entries[i].batch);
			raft_free(entries);
			return RAFT_NOMEM;
		}
		if (r->len > 0)
			memcpy(batch, r->data, r->len);
		entries[i] = (struct raft_entry){.term  = r->term,
						 .type  = (enum raft_entry_type)r->type,
						 .buf   = {.base = batch, .len = r->len},
						 .batch = batch};
	}
	*ret = entries;
	return 0;
}

static int
io_load(struct raft_io *io, raft_term *term, raft_id *voted_for, struct raft_snapshot **snapshot,
	raft_index *start_index, struct raft_entry *entries[], size_t *n_entries)
{
	struct rep_seat *s = io->impl;
	int              r = 0;

	*term        = s->content.term;
	*voted_for   = s->content.vote;
	*snapshot    = NULL;
	*entries     = NULL;
	*n_entries   = s->content.entries.n;
	*start_index = s->content.first;
	if (s->content.snapshot.kind != 0)
		r = load_snapshot(&s->content.snapshot, snapshot);
	if (r == 0 && *n_entries > 0)
		r = load_entries(&s->content, entries);
	if (r != 0 && *snapshot != NULL) {
		raft_configuration_close(&(*snapshot)->configuration);
		raft_free((*snapshot)->bufs[0].base);
		raft_free((*snapshot)->bufs);
		raft_free(*snapshot);
	}
	s->next_index = s->content.first + s->content.entries.n;
	jrn_content_fini(&s->content);
	free(s->content_buf);
	s->content_buf = NULL;
	return r;
}

static int
store_vote(struct rep_seat *s, raft_id vote)
{
	struct write *w = rep_seat_open_write(s);

	if (w == NULL || add_record(w, (struct jrn_record){
					   .kind = JRN_VOTE, .term = s->term, .index = vote}) < 0)
		return RAFT_NOMEM;
	s->votes += !w->has_vote;
	w->has_vote = true;
	return 0;
}

static int
io_set_term(struct raft_io *io, raft_term term)
{
	struct rep_seat *s = io->impl;

	s->term = term;
	return store_vote(s, 0);
}

static int
io_set_vote(struct raft_io *io, raft_id id)
{
	return store_vote(io->impl, id);
}

static int
io_append(struct raft_io *io, struct raft_io_append *req, const struct raft_entry entries[],
	  unsigned n, raft_io_append_cb cb)
{
	struct rep_seat *s = io->impl;
	struct write    *w = rep_seat_open_write(s);
	size_t           before;
	int              r = w != NULL ? vec_reserve(&w->waiters, w->waiters.n + 1) : -ENOMEM;

	if (r < 0)
		return RAFT_NOMEM;
	before = w->records.n;
	for (unsigned i = 0; i < n && r == 0; i++)
		r = add_record(w, (struct jrn_record){.kind  = JRN_ENTRY,
						      .type  = (uint8_t)entries[i].type,
						      .index = s->next_index + i,
						      .term  = entries[i].term,
						      .data  = entries[i].buf.base,
						      .len   = entries[i].buf.len});
	if (r < 0) {
		w->records.n = before;
		return RAFT_NOMEM;
	}
	s->next_index += n;
	req->cb                      = cb;
	w->waiters.v[w->waiters.n++] = (struct waiter){.append = req};
	return 0;
}

/* What follows is stored with these indexes again, which makes void what is there. */
static int
io_truncate(struct raft_io *io, raft_index index)
{
	((struct rep_seat *)io->impl)->next_index = index;
	return 0;
}

static int
pack_snapshot(const struct raft_snapshot *snap, uint16_t batch, struct jrn_bytes *to)
{
	struct raft_buffer conf;
	struct jrn_bytes   data = {0};
	uint64_t           head[2];
	int                r;

	if (raft_configuration_encode(&snap->configuration, &conf) != 0)
		return -ENOMEM;
	head[0] = htole64(snap->configuration_index);
	head[1] = htole64(conf.len);
	r       = vec_reserve(&data, sizeof(head) + conf.len + snap->bufs[0].len + 1);
	if (r == 0) {
		memcpy(data.v, head, sizeof(head));
		memcpy(data.v + sizeof(head), conf.base, conf.len);
		data.n = sizeof(head) + conf.len;
		if (snap->bufs[0].len > 0)
			memcpy(data.v + data.n, snap->bufs[0].base, snap->bufs[0].len);
		data.n += snap->bufs[0].len;
		r = jrn_add(to, &(struct jrn_record){.kind  = JRN_SNAPSHOT,
						     .batch = batch,
						     .index = snap->index,
						     .term  = snap->term,
						     .data  = data.v,
						     .len   = data.n});
	}
	vec_fini(&data);
	raft_free(conf.base);
	return r;
}

/* trailing 0: the snapshot came from the leader, and the log with its entries is void. */
static int
io_snapshot_put(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *req,
		const struct raft_snapshot *snap, raft_io_snapshot_put_cb cb)
{
	struct rep_seat *s = io->impl;
	struct write    *w;
	struct jrn_bytes head = {0};

	assert(snap->n_bufs == 1);
	if (pack_snapshot(snap, (uint16_t)(s->batch + 1), &head) < 0)
		return RAFT_NOMEM;
	w = rep_seat_new_write(s);
	if (w == NULL || vec_push(&w->waiters, (struct waiter){.put = req}) < 0) {
		vec_fini(&head);
		return RAFT_NOMEM;
	}
	req->cb     = cb;
	w->head     = head;
	w->replaces = true;
	if (trailing == 0) {
		w->keep       = UINT64_MAX;
		s->next_index = snap->index + 1;
	} else {
		w->keep = snap->index + 1 > trailing ? snap->index + 1 - trailing : 1;
	}
	return 0;
}

/* libraft asks only for a snapshot that is stored. */
static int
io_snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *req, raft_io_snapshot_get_cb cb)
{
	struct rep_seat       *s    = io->impl;
	struct raft_snapshot  *snap = NULL;
	struct jrn_file        file = {.fd = -EBADF};
	struct jrn_content     c    = {0};
	_cleanup_(freep) void *buf  = NULL;
	struct fault           f    = FAULT_INIT;
	int                    r    = jrn_open(s->file.dir, &file, &c, &buf, &f);

	if (r == 0) {
		r = c.snapshot.kind != 0 ? load_snapshot(&c.snapshot, &snap) : RAFT_IOERR;
		jrn_content_fini(&c);
		jrn_close(&file);
	} else {
		log_debug("no snapshot for another replica: %s", f.description);
		r = RAFT_IOERR;
	}
	if (r == 0)
		cb(req, snap, 0);
	return r;
}

/* A replica on a host begins with rep_host_found(). */
static int
io_refuse(struct raft_io *io, const struct raft_configuration *conf)
{
	(void)io;
	(void)conf;
	return RAFT_INVALID;
}

/* ---- time and messages ---- */

static int
io_start(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick, raft_io_recv_cb recv)
{
	struct rep_seat *s = io->impl;
	struct rep_host *h = s->host;

	s->tick        = tick;
	s->recv        = recv;
	s->interval_ms = msecs;
	s->tick_ms     = loop_now_ms(h->l) + msecs;
	if (h->interval_ms == 0 || msecs < h->interval_ms) {
		h->interval_ms = msecs;
		loop_timer_start(h->ticks, msecs, msecs);
	}
	rep_seat_touch(s); /* it may lead already */
	return 0;
}

static raft_time
io_time(struct raft_io *io)
{
	return loop_now_ms(((struct rep_seat *)io->impl)->host->l);
}

/* Asked once for a seed, which the replica sets itself. */
static int
io_random(struct raft_io *io, int min, int max)
{
	(void)io;
	(void)max;
	return min;
}

void
rep_seat_send_held(struct rep_seat *s)
{
	vec_foreach (&s->held, m) {
		s->transport->send(s->transport->arg, m->id, m->address, m->data.v, m->data.n);
		vec_fini(&m->data);
		free(m->address);
	}
	s->held.n = 0;
}

static int
hold(struct rep_seat *s, const struct raft_message *m, struct jrn_bytes *data_take)
{
	char *address = strdup(m->server_address);

	if (address != NULL &&
	    vec_push(&s->held, (struct held){m->server_id, address, *data_take}) == 0)
		return 0;
	free(address);
	vec_fini(data_take);
	return RAFT_NOMEM;
}

/* A message may get lost; libraft sends it again. */
static int
io_send(struct raft_io *io, struct raft_io_send *req, const struct raft_message *m,
	raft_io_send_cb cb)
{
	struct rep_seat *s    = io->impl;
	struct jrn_bytes data = {0};

	if (s->transport != NULL && wire_pack(m, &data) < 0)
		return RAFT_NOMEM;
	if (s->transport != NULL && s->votes > 0) {
		if (hold(s, m, &data) != 0)
			return RAFT_NOMEM;
	} else if (s->transport != NULL) {
		s->transport->send(s->transport->arg, m->server_id, m->server_address, data.v,
				   data.n);
		vec_fini(&data);
	}
	cb(req, 0);
	return 0;
}

int
rep_seat_receive(struct raft_io *io, uint64_t id, const char *address, const void *data, size_t len)
{
	struct rep_seat    *s = io->impl;
	struct raft_message m;
	int                 r;

	if (s->recv == NULL || s->closed != NULL)
		return -ESHUTDOWN;
	r = wire_unpack(data, len, &m);
	if (r < 0)
		return r;
	m.server_id      = id;
	m.server_address = address;
	s->recv(io, &m);
	rep_seat_touch(s);
	return 0;
}

static void
io_close(struct raft_io *io, raft_io_close_cb cb)
{
	struct rep_seat *s = io->impl;

	s->closed = cb;
	rep_host_wake(s->host);
}

void
rep_seat_finish_requests(struct raft *r)
{
	void **head = r->legacy.requests; /* a ring: next, previous */

	while (head[0] != head) {
		void             **node = head[0], **next = node[0], **previous = node[1];
		struct raft_apply *q = container_of(node, struct raft_apply, queue);

		next[1]     = previous;
		previous[0] = next;
		if (q->type == RAFT_COMMAND)
			q->cb(q, q->status, q->result);
		else if (q->type == RAFT_BARRIER)
			((struct raft_barrier *)q)->cb((struct raft_barrier *)q, q->status);
		else if (q->type == RAFT_CHANGE)
			((struct raft_change *)q)->cb((struct raft_change *)q, q->status);
		else
			((struct raft_transfer *)q)->cb((struct raft_transfer *)q);
	}
}

/* ---- life of a seat ---- */

static int
check_records(const struct rep_seat *s, const struct rep_fsm *fsm, struct fault *f)
{
	const struct jrn_record *snap = &s->content.snapshot;
	int                      r    = 0;

	if (snap->kind != 0) {
		size_t conf = snap->len >= 16 ? le_get64((const uint8_t *)snap->data + 8) : 0;

		if (conf == 0 || conf > snap->len - 16)
			return fault_plain(f, -EPROTO, "its snapshot is none");
		if (fsm->check != NULL)
			r = fsm->check(fsm->arg, true, (const uint8_t *)snap->data + 16 + conf,
				       snap->len - 16 - conf, f);
	}
	vec_foreach (&s->content.entries, e) {
		const void *cmd;
		size_t      len;

		if (r < 0 || e->type != RAFT_COMMAND)
			continue;
		r = rep_command_unpack(e->data, e->len, &cmd, &len);
		if (r < 0)
			(void)fault_plain(f, r, "entry %lu is no command", e->index);
		else if (fsm->check != NULL)
			r = fsm->check(fsm->arg, false, cmd, len, f);
	}
	return r;
}

int
rep_seat_new(struct rep_host *h, const struct rep_seat_opts *o, struct raft_io *io, struct fault *f)
{
	struct rep_seat *s = calloc(1, sizeof(*s));
	int              r = s != NULL ? vec_reserve(&h->seats, h->seats.n + 1) : -ENOMEM;

	if (r < 0) {
		free(s);
		return fault_plain(f, r, "out of memory");
	}
	s->file.fd = -EBADF;
	r          = jrn_open(o->dir, &s->file, &s->content, &s->content_buf, f);
	if (r == 0 &&
	    s->file.fd <
		0) { /* until the first write, the directory tells that there is a replica */
		r = fs_mkdir_all(o->dir, REP_DIR_MODE);
		if (r < 0)
			(void)fault_plain(f, r, "%s: %s", o->dir, strerror(-r));
	}
	if (r == 0) {
		r = check_records(s, &o->fsm, f);
		if (r < 0 && f != NULL)
			fault_wrap(f, "%s/journal", o->dir);
	}
	*io     = (struct raft_io){.version      = 2,
				   .capacity     = UINT16_MAX,
				   .data         = io->data,
				   .impl         = s,
				   .init         = io_init,
				   .close        = io_close,
				   .load         = io_load,
				   .start        = io_start,
				   .bootstrap    = io_refuse,
				   .recover      = io_refuse,
				   .set_term     = io_set_term,
				   .set_vote     = io_set_vote,
				   .send         = io_send,
				   .append       = io_append,
				   .truncate     = io_truncate,
				   .snapshot_put = io_snapshot_put,
				   .snapshot_get = io_snapshot_get,
				   .time         = io_time,
				   .random       = io_random};
	s->io   = io;
	s->host = h;
	if (r < 0) {
		rep_seat_free(io);
		return r;
	}
	s->transport             = o->transport;
	s->look                  = o->look;
	s->arg                   = o->arg;
	s->term                  = s->content.term;
	s->batch                 = s->content.batch;
	s->is_new                = s->file.fd < 0 || s->content.torn;
	h->seats.v[h->seats.n++] = s;
	return 0;
}

void
rep_seat_free(struct raft_io *io)
{
	struct rep_seat *s = io->impl;

	if (s == NULL)
		return;
	io->impl = NULL;
	if (s->is_touched) {
		struct rep_seat **p = &s->host->touched;

		while (*p != s)
			p = &(*p)->next_touched;
		*p = s->next_touched;
	}
	for (size_t i = 0; i < s->host->seats.n; i++) {
		if (s->host->seats.v[i] == s) {
			vec_remove(&s->host->seats, i);
			break;
		}
	}
	vec_foreach (&s->held, m) {
		vec_fini(&m->data);
		free(m->address);
	}
	vec_fini(&s->held);
	vec_fini(&s->writes);
	jrn_content_fini(&s->content);
	free(s->content_buf);
	jrn_close(&s->file);
	free(s);
}

int
rep_host_found(const char *dir, uint64_t id, const char *address, struct fault *f)
{
	struct raft_configuration conf;
	struct raft_buffer        encoded = {0};
	struct jrn_file           file    = {.fd = -EBADF};
	struct jrn_content        c       = {0};
	struct jrn_bytes          records = {0};
	_cleanup_(freep) void    *buf     = NULL;
	int                       r       = jrn_open(dir, &file, &c, &buf, f);

	if (r < 0)
		return r;
	if (file.fd >= 0) {
		jrn_content_fini(&c);
		jrn_close(&file);
		return fault_plain(f, -EEXIST, "%s holds a replica", dir);
	}
	raft_configuration_init(&conf);
	if (raft_configuration_add(&conf, id, address, RAFT_VOTER) != 0 ||
	    raft_configuration_encode(&conf, &encoded) != 0)
		r = -ENOMEM;
	if (r == 0)
		r = jrn_add(&records, &(struct jrn_record){.kind = JRN_VOTE, .term = 1});
	if (r == 0)
		r = jrn_add(&records, &(struct jrn_record){.kind  = JRN_ENTRY,
							   .type  = RAFT_CHANGE,
							   .index = 1,
							   .term  = 1,
							   .data  = encoded.base,
							   .len   = encoded.len});
	if (r == 0)
		r = jrn_replace(&file, 0, &(struct jrn_bytes){0}, 0, &records);
	raft_configuration_close(&conf);
	raft_free(encoded.base);
	vec_fini(&records);
	jrn_close(&file);
	return r < 0 ? fault_plain(f, r, "%s: %s", dir, strerror(-r)) : 0;
}
