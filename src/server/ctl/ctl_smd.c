/*
 * CtlSvc.SmdQuery: the device and pool tables of the ready engines. What an engine cannot tell of the health of its
 * drives is asked of the drives.
 */
#include <stdlib.h>
#include <string.h>

#include "common/str.h"
#include "ctl/smd.pb-c.h"
#include "loop/job.h"
#include "rpc/routine.h"
#include "server/ctl/ctl_private.h"
#include "server/ctl/hw_scan.h"
#include "server/ctl/smd.h"

struct query_op {
	struct srv_op           base;
	struct srv_ctl         *s;
	const Ctl__SmdQueryReq *req; /* only until the first wait */
	struct srv_smd         *smd;
	bool                    devices, pools;
	char                   *uuid; /* of a device or a pool; empty: all */
	struct srv_hw_scan_req  hw_req;
	struct srv_hw_scan      hw;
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

static int
fill_rows(struct rank_rows *rows, const struct query_op *op)
{
	int r;

	for (unsigned k = 0; op->devices && k < HAR_INSTANCES_MAX; k++) {
		if (!srv_smd_engine(op->smd, k)->asked)
			continue;
		r = fill_devices(rows, op, k, srv_smd_engine(op->smd, k)->devices);
		if (r < 0)
			return r;
	}
	for (unsigned k = 0; op->pools && k < HAR_INSTANCES_MAX; k++) {
		if (!srv_smd_engine(op->smd, k)->asked)
			continue;
		r = fill_pools(rows, op, k, srv_smd_engine(op->smd, k)->pools);
		if (r < 0)
			return r;
	}
	return 0;
}

static void
rank_rows_fini(struct rank_rows *rows)
{
	for (size_t k = 0; k < HAR_INSTANCES_MAX; k++) {
		free(rows->device_lists[k]);
		free(rows->pools[k]);
		free(rows->pool_lists[k]);
	}
}

/* ---- the steps ---- */

static int
query_engines(void *arg)
{
	struct query_op        *op   = arg;
	const Ctl__SmdQueryReq *req  = TAKE_PTR(op->req);
	struct srv_smd_req      want = {.link = true};
	int                     r;

	op->devices = !req->omit_devices;
	op->pools   = !req->omit_pools;
	op->uuid    = strdup(req->uuid);
	if (op->uuid == NULL)
		return -ENOMEM;
	r = srv_smd_ready_engines(op->s, req->rank, want.engines, &op->base.fault);
	if (r < 0)
		return r;
	if (!str_empty(op->uuid) && op->devices && op->pools)
		return fault_plain(&op->base.fault, -EINVAL,
				   "UUID is ambiguous when querying both pools and devices");
	want.devices     = op->devices;
	want.pools       = op->pools;
	want.health      = req->include_bio_health && op->devices;
	want.routine     = rpc_call_is_routine(op->base.call);
	want.uuid        = op->uuid;
	want.deadline_ms = srv_op_time_left_ms(&op->base);
	return srv_op_wait(srv_smd_start(op->s, &want, srv_op_on_done, op, &op->smd));
}

static int
query_engines_done(void *arg, const struct srv_outcome *outcome)
{
	struct query_op *op = arg;

	for (unsigned k = 0; k < HAR_INSTANCES_MAX; k++)
		if (srv_smd_engine(op->smd, k)->f.set)
			return srv_smd_fail(op->smd, k, &op->base);
	return SRV_STEP_NEXT;
}

/* Engines with a drive whose health they do not tell. */
static bool
find_lacking(struct query_op *op)
{
	bool any = false;

	for (unsigned k = 0; k < HAR_INSTANCES_MAX; k++) {
		const struct srv_smd_engine *e = srv_smd_engine(op->smd, k);

		if (e->devices == NULL || !stor_uses_nvme(op->s->storage, k))
			continue;
		for (size_t i = 0; i < e->devices->n_devices; i++)
			op->hw_req.running[k] |= srv_lacks_health(e->devices->devices[i]->ctrlr);
		any = any || op->hw_req.running[k];
	}
	return any;
}

static void
query_drives_job(void *arg)
{
	struct query_op *op = arg;

	srv_hw_scan_read(op->s->storage, &op->hw_req, &op->hw);
}

static int
query_drives(void *arg)
{
	struct query_op *op        = arg;
	bool             is_needed = find_lacking(op);
	int              r;

	if (!is_needed)
		return SRV_STEP_NEXT;
	op->hw_req.health = true;
	r                 = loop_job_submit(op->s->loop, query_drives_job, srv_op_on_done, op);
	if (r < 0)
		return SRV_STEP_NEXT; /* without what only the drives know */
	return SRV_STEP_WAIT;
}

static int
query_reply(void *arg)
{
	struct query_op                           *op   = arg;
	_cleanup_(rank_rows_fini) struct rank_rows rows = {0};
	Ctl__SmdQueryResp                          resp = CTL__SMD_QUERY_RESP__INIT;
	int                                        r;

	r = fill_rows(&rows, op);
	if (r < 0)
		return r;
	resp.n_ranks = rows.n;
	resp.ranks   = rows.list;
	return srv_op_reply(&op->base, &resp.base);
}

static const struct srv_step query_steps[] = {
    {"ask the engines", .start = query_engines, .done = query_engines_done},
    {"ask the drives", .start = query_drives},
    {"reply", .start = query_reply},
};

static void
query_fini(void *arg)
{
	struct query_op *op = arg;

	op->smd = srv_smd_free(op->smd);
	srv_hw_scan_fini(&op->hw);
	free(op->uuid);
}

static const struct srv_op_type query_type = {
    .name    = "device query",
    .size    = sizeof(struct query_op),
    .steps   = query_steps,
    .n_steps = ARRAY_SIZE(query_steps),
    .fini    = query_fini,
};

void
srv_smd_query(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct srv_ctl  *s  = arg;
	struct query_op *op = srv_op_for_call(s->runner, &query_type, call);

	if (op == NULL)
		return;
	op->s   = s;
	op->req = (const Ctl__SmdQueryReq *)msg;
	srv_op_start(&op->base);
}
