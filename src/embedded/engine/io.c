/*
 * Clients' values: each request names a container it has opened, by its handle, and a target of this
 * rank. The handle is checked, then the store does the work.
 */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "common/der.h"
#include "common/fs.h"
#include "engine/elog.h"
#include "engine/io.h"
#include "engine/io.pb-c.h"
#include "engine/opcodes.h"
#include "engine/pools.h"
#include "engine/ranks.h"

#define UNDER_WAY_MAX 512 /* requests, each with up to a part of a value */

static_assert((int)ENG_OP_IO == ENG__CLIENT_OPCODE__OPCODE_IO, "what clients send");
static_assert((int)ENG_OP_POOL_SERVICE == ENG__CLIENT_OPCODE__OPCODE_POOL, "what clients send");

struct io {
	struct engine      *e;
	struct fab_request *req;
	Eng__IoReq         *msg; /* holds what the store reads from */
	struct store_at     at;
	bool                values_lost; /* see struct eng_grant */
};

/* Whether the file system of the SCM mount has failed. Each failure is reported once. */
static bool
check_storage(struct engine *e)
{
	int  r = fs_check_failed(e->opts.storage);
	char msg[512];

	if (r < 0 && !e->storage_failed) {
		(void)snprintf(msg, sizeof(msg), "the file system of %s has failed: %s",
			       e->opts.storage, strerror(-r));
		/* This also logs it, whether it can be sent or not. */
		(void)eng_report_event(e, ENG_RAS_DEVICE_MEDIA_ERROR, ENG_RAS_INFO, ENG_RAS_ERROR,
				       msg, NULL);
	}
	e->storage_failed = r < 0;
	return r < 0;
}

static int32_t
status_of(const struct io *io, int err)
{
	/* -EIO may also come from a device, and -EBADMSG from LMDB after a failed commit. */
	if ((err == -EROFS || err == -EIO || err == -EBADMSG) &&
	    io->e->state < ENG_STATE_STOPPING && check_storage(io->e))
		return -DER_IO;
	switch (err) {
	case -EBADMSG:
		return -DER_CSUM;
	case -EIO:
		return -DER_NVME_IO;
	case -ESTALE:
		return -DER_TX_RESTART;
	case -ENODATA:
	case -ERANGE:
		return -DER_IO_INVAL;
	default:
		return der_from_errno(err);
	}
}

/* Whether what the store did not find may have existed. */
static bool
may_be_lost(const struct io *io)
{
	bool by_key = io->msg->op == ENG__IO_OP__IO_GET || io->msg->op == ENG__IO_OP__IO_DELETE;

	if (by_key && io->values_lost)
		return true;
	/* The store may be closing while the engine stops. */
	return io->e->state < ENG_STATE_STOPPING && !eng_has_shards(io->e, &io->at.pool);
}

static void
finish(struct io *io, Eng__IoResp *resp)
{
	if (resp->status == -DER_NONEXIST && may_be_lost(io))
		resp->status = -DER_DATA_LOSS;
	resp->incomplete = io->values_lost && io->msg->op == ENG__IO_OP__IO_LIST;
	eng_reply(io->req, &resp->base);
	eng__io_req__free_unpacked(io->msg, NULL);
	io->e->io_under_way--;
	free(io);
}

static void
finish_status(struct io *io, int32_t status)
{
	Eng__IoResp resp = ENG__IO_RESP__INIT;

	resp.status = status;
	finish(io, &resp);
}

/* ---- answers of the store ---- */

static void
done(int err, void *arg)
{
	finish_status(arg, status_of(arg, err));
}

static void
begun(int err, uint64_t version, void *arg)
{
	Eng__IoResp resp = ENG__IO_RESP__INIT;

	resp.status  = status_of(arg, err);
	resp.version = version;
	finish(arg, &resp);
}

static void
got(int err, const struct store_value *v, void *arg)
{
	Eng__IoResp resp = ENG__IO_RESP__INIT;

	resp.status = status_of(arg, err);
	if (err == 0) {
		resp.version   = v->version;
		resp.size      = v->size_bytes;
		resp.data.data = (uint8_t *)v->data; /* only read */
		resp.data.len  = v->len;
	}
	finish(arg, &resp);
}

static void
listed(int err, const struct store_item *items, size_t n, void *arg)
{
	Eng__IoResp   resp = ENG__IO_RESP__INIT;
	Eng__IoItem  *v    = calloc(MAX(n, 1UL), sizeof(*v));
	Eng__IoItem **list = calloc(MAX(n, 1UL), sizeof(*list));

	resp.status = status_of(arg, err);
	if (v == NULL || list == NULL) {
		resp.status = -DER_NOMEM;
		n           = 0;
	}
	for (size_t i = 0; i < n; i++) {
		eng__io_item__init(&v[i]);
		v[i].key.data = (uint8_t *)items[i].key; /* only read */
		v[i].key.len  = items[i].key_len;
		v[i].size     = items[i].size_bytes;
		list[i]       = &v[i];
	}
	resp.items   = list;
	resp.n_items = n;
	finish(arg, &resp);
	free(v);
	free(list);
}

/* ---- requests ---- */

/* 0 or a negative errno; then nothing calls back. */
static int
start(struct io *io)
{
	const Eng__IoReq *m = io->msg;
	struct store     *s = io->e->store;

	switch (m->op) {
	case ENG__IO_OP__IO_PUT:
		return store_put(s, &io->at, m->data.data, m->data.len, done, io);
	case ENG__IO_OP__IO_PUT_BEGIN:
		return store_put_begin(s, &io->at, m->size, begun, io);
	case ENG__IO_OP__IO_PUT_PART:
		return store_put_part(s, &io->at, m->version, m->part, m->data.data, m->data.len,
				      done, io);
	case ENG__IO_OP__IO_PUT_END:
		return store_put_end(s, &io->at, m->version, done, io);
	case ENG__IO_OP__IO_GET:
		return store_get(s, &io->at, m->version, m->part, got, io);
	case ENG__IO_OP__IO_DELETE:
		return store_delete(s, &io->at, done, io);
	case ENG__IO_OP__IO_LIST:
		return store_list(s, &io->at, m->max, listed, io);
	default:
		return -EOPNOTSUPP;
	}
}

static bool
only_reads(Eng__IoOp op)
{
	return op == ENG__IO_OP__IO_GET || op == ENG__IO_OP__IO_LIST;
}

static void
checked(int32_t status, const struct eng_grant *g, void *arg)
{
	struct io *io = arg;
	int        r;

	if (status == 0 && !g->may_write && !only_reads(io->msg->op))
		status = -DER_NO_PERM;
	if (status != 0) {
		finish_status(io, status);
		return;
	}
	io->values_lost = g->values_lost;
	io->at.cont = g->cont;
	r           = start(io);
	if (r < 0)
		finish_status(io, r == -EOPNOTSUPP ? -DER_NOSYS : status_of(io, r));
}

static int32_t
refusal(const struct engine *e, const Eng__IoReq *m)
{
	if (e->state < ENG_STATE_SERVING)
		return -DER_AGAIN;
	if (e->io_under_way >= UNDER_WAY_MAX)
		return -DER_OVERLOAD_RETRY;
	return m->target < e->opts.targets ? 0 : -DER_BAD_TARGET;
}

static void
io_request(struct fab_request *req, const void *data, size_t len, void *arg)
{
	struct engine *e      = arg;
	Eng__IoReq    *m      = eng__io_req__unpack(NULL, len, data);
	struct io     *io     = m != NULL ? calloc(1, sizeof(*io)) : NULL;
	int32_t        status = m == NULL ? -DER_PROTO : io == NULL ? -DER_NOMEM : refusal(e, m);
	Eng__IoResp    resp   = ENG__IO_RESP__INIT;

	if (status == 0 && uuid_from_text(m->pool, &io->at.pool) < 0)
		status = -DER_INVAL;
	if (status != 0) {
		resp.status = status;
		eng_reply(req, &resp.base);
		if (m != NULL)
			eng__io_req__free_unpacked(m, NULL);
		free(io);
		return;
	}
	io->e          = e;
	io->req        = req;
	io->msg        = m;
	io->at.target  = m->target;
	io->at.key     = m->key.data;
	io->at.key_len = m->key.len;
	e->io_under_way++;
	eng_handle_check(e, io->at.pool.s, m->cont_handle, m->svc_ranks, m->n_svc_ranks, checked,
			 io);
}

int
eng_io_serve(struct engine *e)
{
	return fab_node_serve(e->fabric, ENG_OP_IO, FAB_SERVE_ANY_VERSION, io_request, e);
}
