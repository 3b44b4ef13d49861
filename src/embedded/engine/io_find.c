/*
 * Where a pool's service is. Clients know a label or a UUID; the server of this host knows the ranks
 * when it has a replica of the management service.
 */
#include <assert.h>
#include <string.h>

#include "common/der.h"
#include "engine/io.h"
#include "engine/io.pb-c.h"
#include "engine/opcodes.h"
#include "engine/pools.h"
#include "engine/ranks.h"
#include "engine/server_query.h"
#include "srv/srv.pb-c.h"

#define FIND_MS 10000

static_assert((int)ENG_OP_FIND == ENG__CLIENT_OPCODE__OPCODE_FIND, "what clients send");

static void
reply_status(struct fab_request *req, int32_t status)
{
	Eng__PoolFindResp resp = ENG__POOL_FIND_RESP__INIT;

	resp.status = status;
	eng_reply(req, &resp.base);
}

struct find {
	struct fab_request *req;
	bool                by_label;
	struct uuid         pool;
};

static void
found_by_label(struct fab_request *req, const void *body, size_t len)
{
	Srv__PoolFindByLabelResp *m    = srv__pool_find_by_label_resp__unpack(NULL, len, body);
	Eng__PoolFindResp         resp = ENG__POOL_FIND_RESP__INIT;

	if (m == NULL) {
		reply_status(req, -DER_PROTO);
		return;
	}
	resp.status      = m->status;
	resp.uuid        = m->uuid;
	resp.svc_ranks   = m->svcreps;
	resp.n_svc_ranks = m->n_svcreps;
	eng_reply(req, &resp.base);
	srv__pool_find_by_label_resp__free_unpacked(m, NULL);
}

static void
found_by_uuid(struct fab_request *req, char *uuid, const void *body, size_t len)
{
	Srv__GetPoolSvcResp *m    = srv__get_pool_svc_resp__unpack(NULL, len, body);
	Eng__PoolFindResp    resp = ENG__POOL_FIND_RESP__INIT;

	if (m == NULL) {
		reply_status(req, -DER_PROTO);
		return;
	}
	resp.status      = m->status;
	resp.uuid        = uuid;
	resp.svc_ranks   = m->svcreps;
	resp.n_svc_ranks = m->n_svcreps;
	eng_reply(req, &resp.base);
	srv__get_pool_svc_resp__free_unpacked(m, NULL);
}

static void
found(int err, Drpc__Status status, const void *body, size_t len, void *arg)
{
	struct find f = *(struct find *)arg;

	free(arg);
	if (err < 0)
		reply_status(f.req, der_from_errno(err));
	else if (status != DRPC__STATUS__SUCCESS)
		reply_status(f.req, -DER_MISC);
	else if (f.by_label)
		found_by_label(f.req, body, len);
	else
		found_by_uuid(f.req, f.pool.s, body, len);
}

static int
ask_server(struct engine *e, char *id, struct find *f)
{
	Srv__GetPoolSvcReq      by_uuid  = SRV__GET_POOL_SVC_REQ__INIT;
	Srv__PoolFindByLabelReq by_label = SRV__POOL_FIND_BY_LABEL_REQ__INIT;
	struct drpc_call_opts   opts     = {
		  .path = e->server_path, .module = DRPC_MODULE_SRV, .timeout_ms = FIND_MS};

	f->by_label    = uuid_from_text(id, &f->pool) < 0;
	by_label.label = id;
	by_uuid.uuid   = f->pool.s;
	opts.method    = f->by_label ? DRPC_SRV_POOL_FIND_BY_LABEL : DRPC_SRV_GET_POOL_SVC;
	opts.body      = f->by_label ? &by_label.base : &by_uuid.base;
	return eng_query_server(e->loop, &opts, found, f);
}

static void
find_request(struct fab_request *req, const void *data, size_t len, void *arg)
{
	Eng__PoolFindReq *m = eng__pool_find_req__unpack(NULL, len, data);
	struct find      *f = calloc(1, sizeof(*f));
	int               r = f == NULL ? -ENOMEM : m == NULL ? -EINVAL : 0;

	/* Before the rank has joined, the server may not have replayed its database. */
	if (r == 0 && ((const struct engine *)arg)->state < ENG_STATE_SERVING)
		r = -EAGAIN;
	if (r == 0) {
		f->req = req;
		r      = ask_server(arg, m->id, f);
	}
	if (m != NULL)
		eng__pool_find_req__free_unpacked(m, NULL);
	if (r == 0)
		return;
	free(f);
	reply_status(req, der_from_errno(r));
}

int
eng_find_serve(struct engine *e)
{
	return fab_node_serve(e->fabric, ENG_OP_FIND, FAB_SERVE_ANY_VERSION, find_request, e);
}
