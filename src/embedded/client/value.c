/*
 * Values. Up to one part they travel whole; larger ones in parts, several at a time.
 */
#include <string.h>

#include "client/client_private.h"
#include "client/slow_rank.h"
#include "common/crc.h"
#include "common/marks.h"
#include "common/str.h"

#define PART     MIB
#define WINDOW   8 /* parts under way */
#define PAUSE_MS 50
#define RESTARTS                                                                                   \
	5 /* of a large value that was replaced, or forgotten by an engine that restarted */

/* Numbers of mgmt.PoolQueryTargetInfo.TargetState in which a target has its data. */
enum { TARGET_UP_IN = 4, TARGET_DRAIN = 6 };

size_t
dae_place(const void *key, size_t len, size_t n)
{
	return crc32c(0, key, len) % n;
}

/* ---- one request ---- */

static void
address(const struct daos_kv_cont *c, size_t place, Eng__IoReq *req)
{
	req->pool        = c->pool->uuid.s;
	req->cont_handle = (char *)c->handle.s; /* only read */
	req->svc_ranks   = c->pool->svc_ranks.v;
	req->n_svc_ranks = c->pool->svc_ranks.n;
	req->target      = c->opened->targets[place]->index;
}

static int
start(struct daos_kv_cont *c, size_t place, const Eng__IoReq *req, uint64_t timeout_ms,
      struct dae_answer **ret)
{
	dae_look_up_rank(c->pool->system, c->opened->targets[place]->rank);
	return dae_start(c->pool->system, c->opened->targets[place]->rank,
			 ENG__CLIENT_OPCODE__OPCODE_IO, &req->base, timeout_ms, ret);
}

/* The response, or NULL when the request is worth repeating. */
static Eng__IoResp *
take(const struct dae_answer *a)
{
	Eng__IoResp *m =
	    a->err == 0 && a->status == 0 ? eng__io_resp__unpack(NULL, a->len, a->data) : NULL;

	if (m == NULL || (m->status != -DER_AGAIN && m->status != -DER_OVERLOAD_RETRY &&
			  m->status != -DER_CANCELED && m->status != -DER_NO_SERVICE))
		return m;
	eng__io_resp__free_unpacked(m, NULL);
	return NULL;
}

static int
io_failed(const struct daos_kv_cont *c, size_t place, struct daos_kv_error *e)
{
	return dae_refused(e, -DER_IO,
			   "rank %u reports an I/O error (see `" CMD_NAME("dmg system health") "`)",
			   c->opened->targets[place]->rank);
}

static int
ask_until_answered(struct daos_kv_cont *c, size_t place, Eng__IoReq *req, Eng__IoResp **ret,
		   struct daos_kv_error *e)
{
	const Eng__Target     *t   = c->opened->targets[place];
	struct daos_kv_system *s   = c->pool->system;
	uint64_t               end = loop_now_ms(s->loop) + s->timeout_ms, now;
	struct dae_answer     *a;
	int                    r;

	if (t->state != TARGET_UP_IN && t->state != TARGET_DRAIN)
		return dae_refused(e, -DER_UNREACH,
				   "target %u of rank %u is out of the pool; its values are "
				   "unavailable (see `" CMD_NAME("dmg pool query") "`)",
				   t->index, t->rank);
	address(c, place, req);
	while ((now = loop_now_ms(s->loop)) < end) {
		r = start(c, place, req, end - now, &a);
		if (r < 0)
			return dae_error(e, r, "rank %u cannot be asked: %s", t->rank,
					 strerror(-r));
		dae_wait(s, a);
		*ret = take(a);
		dae_answer_free(a);
		if (*ret != NULL && (*ret)->status == -DER_IO) {
			eng__io_resp__free_unpacked(TAKE_PTR(*ret), NULL);
			return io_failed(c, place, e);
		}
		if (*ret != NULL)
			return 0;
		dae_pause(s, PAUSE_MS);
	}
	return dae_error(e, -ETIMEDOUT, "rank %u does not answer within %llu s", t->rank,
			 (unsigned long long)s->timeout_ms / 1000);
}

#define SLOW_MS 5000

struct waiting {
	struct daos_kv_system *system;
	uint32_t               rank;
};

void
dae_on_slow_rank(struct daos_kv_system *s, void (*cb)(uint32_t rank))
{
	s->on_slow_rank = cb;
}

static void
on_slow(struct loop_timer *t, void *arg)
{
	const struct waiting *w = arg;

	w->system->on_slow_rank(w->rank);
}

int
dae_ask_target(struct daos_kv_cont *c, size_t place, Eng__IoReq *req, Eng__IoResp **ret,
	       struct daos_kv_error *e)
{
	struct waiting     w     = {c->pool->system, c->opened->targets[place]->rank};
	struct loop_timer *timer = NULL;
	int                r;

	if (w.system->on_slow_rank == NULL ||
	    loop_timer_new(w.system->loop, on_slow, &w, &timer) < 0)
		return ask_until_answered(c, place, req, ret, e);
	loop_timer_start(timer, SLOW_MS, 0);
	r = ask_until_answered(c, place, req, ret, e);
	loop_timer_free(timer);
	return r;
}

/* The same, of which only the status counts. */
static int
ask_status(struct daos_kv_cont *c, size_t place, Eng__IoReq *req, struct daos_kv_error *e)
{
	Eng__IoResp *resp;
	int32_t      status;
	int          r = dae_ask_target(c, place, req, &resp, e);

	if (r < 0)
		return r;
	status = resp->status;
	eng__io_resp__free_unpacked(resp, NULL);
	return status != 0
		   ? dae_refused(e, status, "%.*s", (int)req->key.len, (const char *)req->key.data)
		   : 0;
}

static int
check_key(const void *key, size_t len, struct daos_kv_error *e)
{
	return key == NULL || len == 0 || len > DAOS_KV_KEY_MAX
		   ? dae_error(e, -EINVAL, "a key has 1 to %d bytes, not %zu", DAOS_KV_KEY_MAX, len)
		   : 0;
}

/* ---- parts ---- */

/* A value on its way, in either direction. */
struct transfer {
	struct daos_kv_cont *cont;
	size_t               place;
	Eng__IoReq           req; /* of each part, but for its number and bytes */
	uint8_t             *value;
	uint64_t             size;
};

static size_t
part_len(const struct transfer *t, uint32_t part)
{
	return MIN(t->size - part * PART, PART);
}

static void
name_part(struct transfer *t, uint32_t part)
{
	t->req.part = part;
	if (t->req.op != ENG__IO_OP__IO_PUT_PART)
		return;
	t->req.data.data = t->value + part * PART;
	t->req.data.len  = part_len(t, part);
}

static int
end_part(struct transfer *t, uint32_t part, const Eng__IoResp *resp, struct daos_kv_error *e)
{
	if (resp->status == -DER_IO)
		return io_failed(t->cont, t->place, e);
	if (resp->status != 0)
		return dae_refused(e, resp->status, "part %u of %.*s", part, (int)t->req.key.len,
				   (const char *)t->req.key.data);
	if (t->req.op != ENG__IO_OP__IO_GET)
		return 0;
	if (resp->data.len != part_len(t, part))
		return dae_refused(e, -DER_PROTO, "part %u of %.*s", part, (int)t->req.key.len,
				   (const char *)t->req.key.data);
	memcpy(t->value + part * PART, resp->data.data, resp->data.len);
	return 0;
}

/* Waits for a part; asks again when its answer was none. */
static int
wait_part(struct transfer *t, uint32_t part, struct dae_answer *a, struct daos_kv_error *e)
{
	Eng__IoResp *resp = NULL;
	int          r    = 0;

	if (a != NULL) {
		dae_wait(t->cont->pool->system, a);
		resp = take(a);
		dae_answer_free(a);
	}
	if (resp == NULL) {
		name_part(t, part);
		r = dae_ask_target(t->cont, t->place, &t->req, &resp, e);
	}
	if (r < 0)
		return r;
	r = end_part(t, part, resp, e);
	eng__io_resp__free_unpacked(resp, NULL);
	return r;
}

static int
move_parts(struct transfer *t, uint32_t first, struct daos_kv_error *e)
{
	struct dae_answer *under_way[WINDOW] = {0};
	uint32_t           n = (uint32_t)((t->size + PART - 1) / PART), next = first;
	uint64_t           ms = t->cont->pool->system->timeout_ms;
	int                r  = 0;

	address(t->cont, t->place, &t->req);
	for (uint32_t part = first; part < n && r == 0; part++) {
		for (; next < n && next < part + WINDOW; next++) {
			name_part(t, next);
			if (start(t->cont, t->place, &t->req, ms, &under_way[next % WINDOW]) < 0)
				under_way[next % WINDOW] = NULL; /* asked again when it is due */
		}
		r = wait_part(t, part, TAKE_PTR(under_way[part % WINDOW]), e);
	}
	for (size_t i = 0; i < WINDOW; i++)
		dae_answer_free(under_way[i]);
	return r;
}

/* ---- put ---- */

static int
put_parts(struct transfer *t, struct daos_kv_error *e)
{
	Eng__IoResp *resp;
	int          r;

	t->req.op   = ENG__IO_OP__IO_PUT_BEGIN;
	t->req.size = t->size;
	t->req.data = (ProtobufCBinaryData){0};
	r           = dae_ask_target(t->cont, t->place, &t->req, &resp, e);
	if (r < 0)
		return r;
	if (resp->status != 0)
		r = dae_refused(e, resp->status, "%.*s", (int)t->req.key.len,
				(const char *)t->req.key.data);
	t->req.version = resp->version;
	eng__io_resp__free_unpacked(resp, NULL);
	t->req.op = ENG__IO_OP__IO_PUT_PART;
	if (r == 0)
		r = move_parts(t, 0, e);
	t->req.op   = ENG__IO_OP__IO_PUT_END;
	t->req.data = (ProtobufCBinaryData){0};
	return r < 0 ? r : ask_status(t->cont, t->place, &t->req, e);
}

static struct transfer
new_transfer(struct daos_kv_cont *c, const void *key, size_t key_len)
{
	struct transfer t = {.cont  = c,
			     .place = dae_place(key, key_len, c->opened->n_targets),
			     .req   = ENG__IO_REQ__INIT};

	t.req.key.data = (uint8_t *)key; /* only read */
	t.req.key.len  = key_len;
	return t;
}

int
daos_kv_put(struct daos_kv_cont *c, const void *key, size_t key_len, const void *value, size_t len,
	    struct daos_kv_error *e)
{
	struct transfer t;
	int             r = check_key(key, key_len, e);

	if (r < 0)
		return r;
	if (len == 0 || len > DAOS_KV_VALUE_MAX)
		return dae_error(e, -EINVAL, "a value has 1 byte to 1 GiB, not %zu bytes", len);
	t       = new_transfer(c, key, key_len);
	t.value = (uint8_t *)value; /* only read */
	t.size  = len;
	if (len <= PART) {
		t.req.op        = ENG__IO_OP__IO_PUT;
		t.req.data.data = t.value;
		t.req.data.len  = len;
		return ask_status(c, t.place, &t.req, e);
	}
	r = put_parts(&t, e);
	for (unsigned i = 0; r == -ENOENT && i < RESTARTS; i++) /* an engine restarted meanwhile */
		r = put_parts(&t, e);
	return r;
}

/* ---- get ---- */

static int
get_parts(struct transfer *t, struct daos_kv_error *e)
{
	Eng__IoResp *resp;
	int          r;

	t->req.op      = ENG__IO_OP__IO_GET;
	t->req.version = 0;
	t->req.part    = 0;
	r              = dae_ask_target(t->cont, t->place, &t->req, &resp, e);
	if (r < 0)
		return r;
	t->size        = resp->size;
	t->req.version = resp->version;
	if (resp->status != 0)
		r = dae_refused(e, resp->status, "%.*s", (int)t->req.key.len,
				(const char *)t->req.key.data);
	else if (t->size == 0 || t->size > DAOS_KV_VALUE_MAX)
		r = dae_refused(e, -DER_PROTO, "a value of %llu bytes",
				(unsigned long long)t->size);
	if (r == 0) {
		t->value = malloc(t->size);
		r        = t->value != NULL ? end_part(t, 0, resp, e)
					    : dae_error(e, -ENOMEM, "no memory for %llu bytes",
							(unsigned long long)t->size);
	}
	eng__io_resp__free_unpacked(resp, NULL);
	if (r == 0)
		r = move_parts(t, 1, e);
	if (r < 0) {
		free(t->value);
		t->value = NULL;
	}
	return r;
}

int
daos_kv_get(struct daos_kv_cont *c, const void *key, size_t key_len, void **ret, size_t *ret_len,
	    struct daos_kv_error *e)
{
	struct daos_kv_error own;
	struct transfer      t;
	int                  r = check_key(key, key_len, e);

	if (r < 0)
		return r;
	if (e == NULL)
		e = &own;
	t = new_transfer(c, key, key_len);
	r = get_parts(&t, e);
	for (unsigned i = 0; r < 0 && e->status == -DER_TX_RESTART && i < RESTARTS; i++)
		r = get_parts(&t, e); /* replaced meanwhile: the new one then */
	if (r < 0)
		return r;
	*ret     = t.value;
	*ret_len = t.size;
	return 0;
}

int
daos_kv_delete(struct daos_kv_cont *c, const void *key, size_t key_len, struct daos_kv_error *e)
{
	struct transfer t;
	int             r = check_key(key, key_len, e);

	if (r < 0)
		return r;
	t        = new_transfer(c, key, key_len);
	t.req.op = ENG__IO_OP__IO_DELETE;
	return ask_status(c, t.place, &t.req, e);
}
