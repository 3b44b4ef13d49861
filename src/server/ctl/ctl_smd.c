/*
 * CtlSvc.SmdQuery: the device and pool tables of the ready engines. What an engine cannot tell of the health of its
 * drives is asked of the drives.
 */
#include <stdlib.h>
#include <string.h>

#include "common/str.h"
#include "ctl/smd.pb-c.h"
#include "loop/job.h"
#include "server/ctl/ctl_private.h"
#include "server/ctl/hw_scan.h"
#include "server/ctl/smd.h"

struct query_op {
	struct srv_ctl        *s;
	struct rpc_call       *call;
	struct srv_smd        *smd;
	bool                   devices, pools;
	char                  *uuid;   /* of a device or a pool; empty: all */
	int32_t                status; /* the DAOS error of the engine that failed, or 0 */
	struct srv_hw_scan_req hw_req;
	struct srv_hw_scan     hw;
};

int
srv_smd_ready_engines(struct srv_ctl *s, uint32_t rank, bool engines[HAR_INSTANCES_MAX],
		      struct fault *f)
{
	bool any = false;

	if (srv_boot_is_booting(&s->boot))
		return fault_set(f, FAULT_SERVER_HARNESS_NOT_STARTED,
				 "DAOS I/O Engine harness not started");
	for (size_t k = 0; k < har_harness_count(s->harness); k++) {
		struct har_instance *i = har_harness_get(s->harness, k);

		engines[k] = har_instance_state(i) == HAR_STATE_READY;
		any        = any || engines[k];
		if (rank != DAOS_RANK_NIL && rank != har_instance_rank(i))
			engines[k] = false;
	}
	return any ? 0
		   : fault_set(f, FAULT_SERVER_DATA_PLANE_NOT_STARTED,
			       "DAOS I/O Engine instance not started or not responding on dRPC");
}

struct rank_rows {
	Ctl__SmdQueryResp__RankResp  rows[2 * HAR_INSTANCES_MAX];
	Ctl__SmdQueryResp__RankResp *list[2 * HAR_INSTANCES_MAX];
	size_t                       n;
	Ctl__SmdDevice             **device_lists[HAR_INSTANCES_MAX];
	Ctl__SmdQueryResp__Pool     *pools[HAR_INSTANCES_MAX];
	Ctl__SmdQueryResp__Pool    **pool_lists[HAR_INSTANCES_MAX];
};

static Ctl__SmdQueryResp__RankResp *
new_row(struct rank_rows *r, const struct query_op *op, unsigned engine)
{
	Ctl__SmdQueryResp__RankResp *row = &r->rows[r->n];

	ctl__smd_query_resp__rank_resp__init(row);
	row->rank       = har_instance_rank(har_harness_get(op->s->harness, engine));
	r->list[r->n++] = row;
	return row;
}

static int
fill_devices(struct rank_rows *r, const struct query_op *op, unsigned engine,
	     const Ctl__SmdDevResp *from)
{
	Ctl__SmdQueryResp__RankResp *row = new_row(r, op, engine);

	row->devices = r->device_lists[engine] = calloc(from->n_devices + 1, sizeof(*row->devices));
	if (row->devices == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < from->n_devices; i++) {
		Ctl__SmdDevice *d = from->devices[i];

		if (!str_empty(op->uuid) && !str_eq(op->uuid, d->uuid))
			continue;
		if (!str_empty(d->ctrlr->pci_cfg))
			d->ctrlr->pci_cfg[0] = '\0'; /* its figures are in the health */
		srv_hw_scan_add_health(&op->hw, d->ctrlr);
		row->devices[row->n_devices++] = d;
	}
	return 0;
}

static int
fill_pools(struct rank_rows *r, const struct query_op *op, unsigned engine,
	   const Ctl__SmdPoolResp *from)
{
	Ctl__SmdQueryResp__RankResp *row = new_row(r, op, engine);
	size_t                       n   = 0;

	r->pools[engine]      = calloc(from->n_pools + 1, sizeof(*r->pools[engine]));
	r->pool_lists[engine] = calloc(from->n_pools + 1, sizeof(*r->pool_lists[engine]));
	if (r->pools[engine] == NULL || r->pool_lists[engine] == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < from->n_pools; i++) {
		Ctl__SmdQueryResp__Pool *p = &r->pools[engine][n];

		if (!str_empty(op->uuid) && !str_eq(op->uuid, from->pools[i]->uuid))
			continue;
		ctl__smd_query_resp__pool__init(p);
		p->uuid                    = from->pools[i]->uuid;
		p->n_tgt_ids               = from->pools[i]->n_tgt_ids;
		p->tgt_ids                 = from->pools[i]->tgt_ids;
		p->n_blobs                 = from->pools[i]->n_blobs;
		p->blobs                   = from->pools[i]->blobs;
		r->pool_lists[engine][n++] = p;
	}
	row->pools   = r->pool_lists[engine];
	row->n_pools = n;
	return 0;
}

static void
finish(struct query_op *op, int err, struct fault *f, const ProtobufCMessage *resp)
{
	if (err < 0)
		srv_smd_fail(op->call, op->status, err, f);
	else
		rpc_call_reply(op->call, resp);
	(void)srv_smd_free(op->smd);
	srv_hw_scan_fini(&op->hw);
	free(op->uuid);
	free(op);
}

static void
reply(void *arg)
{
	struct query_op  *op   = arg;
	struct rank_rows  r    = {0};
	Ctl__SmdQueryResp resp = CTL__SMD_QUERY_RESP__INIT;
	struct fault      f    = FAULT_INIT;
	int               err  = 0;

	for (unsigned k = 0; k < HAR_INSTANCES_MAX && err == 0; k++) {
		struct srv_smd_engine *e = srv_smd_engine(op->smd, k);

		if (!e->f.set)
			continue;
		f          = e->f;
		op->status = e->status;
		err        = -EIO;
		fault_wrap(&f, "rank %u", har_instance_rank(har_harness_get(op->s->harness, k)));
	}
	for (unsigned k = 0; k < HAR_INSTANCES_MAX && err == 0 && op->devices; k++)
		if (srv_smd_engine(op->smd, k)->asked)
			err = fill_devices(&r, op, k, srv_smd_engine(op->smd, k)->devices);
	for (unsigned k = 0; k < HAR_INSTANCES_MAX && err == 0 && op->pools; k++)
		if (srv_smd_engine(op->smd, k)->asked)
			err = fill_pools(&r, op, k, srv_smd_engine(op->smd, k)->pools);
	resp.n_ranks = r.n;
	resp.ranks   = r.list;
	finish(op, err, &f, &resp.base);
	for (size_t k = 0; k < HAR_INSTANCES_MAX; k++) {
		free(r.device_lists[k]);
		free(r.pools[k]);
		free(r.pool_lists[k]);
	}
}

/* Engines with a drive whose health they do not tell. */
static bool
find_lacking(struct query_op *op)
{
	bool any = false;

	for (unsigned k = 0; k < HAR_INSTANCES_MAX; k++) {
		const struct srv_smd_engine *e = srv_smd_engine(op->smd, k);

		if (e->f.set || e->devices == NULL || !stor_uses_nvme(op->s->storage, k))
			continue;
		for (size_t i = 0; i < e->devices->n_devices; i++)
			op->hw_req.running[k] |= srv_lacks_health(e->devices->devices[i]->ctrlr);
		any = any || op->hw_req.running[k];
	}
	return any;
}

static void
ask_drives(void *arg)
{
	struct query_op *op = arg;

	srv_hw_scan_read(op->s->storage, &op->hw_req, &op->hw);
}

static void
answered(void *arg)
{
	struct query_op *op = arg;

	op->hw_req.health = true;
	if (!find_lacking(op) || loop_job_submit(op->s->loop, ask_drives, reply, op) < 0)
		reply(op); /* without what only the drives know */
}

void
srv_smd_query(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Ctl__SmdQueryReq *req  = (const Ctl__SmdQueryReq *)msg;
	struct srv_ctl         *s    = arg;
	struct query_op        *op   = NULL;
	struct fault            f    = FAULT_INIT;
	struct srv_smd_req      want = {
		 .devices     = !req->omit_devices,
		 .pools       = !req->omit_pools,
		 .health      = req->include_bio_health && !req->omit_devices,
		 .link        = true,
		 .deadline_ms = srv_call_time_ms(call),
        };
	int r = srv_smd_ready_engines(s, req->rank, want.engines, &f);

	if (r == 0 && !str_empty(req->uuid) && want.devices && want.pools)
		r = fault_plain(&f, -EINVAL,
				"UUID is ambiguous when querying both pools and devices");
	if (r == 0) {
		op = calloc(1, sizeof(*op));
		r  = op == NULL ? -ENOMEM : 0;
	}
	if (r == 0) {
		*op       = (struct query_op){.s       = s,
					      .call    = call,
					      .devices = want.devices,
					      .pools   = want.pools,
					      .uuid    = strdup(req->uuid)};
		want.uuid = op->uuid;
		r = op->uuid == NULL ? -ENOMEM : srv_smd_start(s, &want, answered, op, &op->smd);
	}
	if (r == 0)
		return;
	srv_call_fail(call, r, &f);
	if (op != NULL)
		free(op->uuid);
	free(op);
}
