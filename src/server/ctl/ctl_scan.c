/*
 * CtlSvc.StorageScan: SCM and memory from a worker, then the block devices from the engines that
 * use them.
 */
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "common/str.h"
#include "ctl/storage.pb-c.h"
#include "loop/job.h"
#include "server/ctl/bdev_scan.h"
#include "server/ctl/ctl_private.h"
#include "server/ctl/hw_scan.h"
#include "server/ctl/smd.h"

struct scan_op {
	struct srv_op            base;
	struct srv_ctl          *s;
	struct stor_scan_req     req;
	struct stor_scan_resp    scm;
	int                      scm_err;
	struct fault             scm_fault;
	struct hw_mem            mem;
	int                      mem_err;
	struct srv_bdev_scan_req bdev_req;
	struct srv_bdev_scan    *bdev; /* NULL: not looked for */
	struct srv_hw_scan_req   hw_req;
	struct srv_hw_scan       hw;
	char                     error[1200]; /* of some drives */
};

/* What pools can use of the SCM decides how much metadata the devices have to hold. */
static void
scan_usable(struct scan_op *op)
{
	struct stor_scan_req   req = op->req;
	struct stor_scan_resp  own = {0};
	struct stor_scan_resp *scm = op->req.usage ? &op->scm : &own;

	req.usage = true;
	if (scm == &own && stor_scan_scm(op->s->storage, &req, &own, NULL) < 0)
		return; /* nothing usable */
	vec_foreach (&scm->namespaces, n)
		op->bdev_req.scm_usable_bytes[n->engine_idx] = n->usable_bytes;
	stor_scan_resp_fini(&own);
}

static void
scan_host_job(void *arg)
{
	struct scan_op *op = arg;

	op->scm_err = stor_scan_scm(op->s->storage, &op->req, &op->scm, &op->scm_fault);
	op->mem_err = hw_mem_read(NULL, &op->mem, NULL);
	srv_hw_scan_read(op->s->storage, &op->hw_req, &op->hw);
	if (op->bdev_req.meta)
		scan_usable(op);
}

static int
scan_host(void *arg)
{
	struct scan_op *op = arg;

	return srv_op_wait(loop_job_submit(op->s->loop, scan_host_job, srv_op_on_done, op));
}

static int
scan_engines(void *arg)
{
	struct scan_op *op = arg;

	if (op->s->cfg->disable_hugepages)
		return SRV_STEP_NEXT;
	return srv_op_wait(
	    srv_bdev_scan_start(op->s, &op->bdev_req, srv_op_on_done, op, &op->bdev));
}

struct scm_rows {
	Ctl__ScmNamespace        *ns;
	Ctl__ScmNamespace__Mount *mounts;
	Ctl__ScmNamespace       **list;
};

static void
fill_scm(const struct scan_op *op, struct scm_rows *rows, Ctl__ScanScmResp *resp)
{
	for (size_t k = 0; k < op->scm.namespaces.n; k++) {
		const struct stor_scm_ns *n = &op->scm.namespaces.v[k];

		ctl__scm_namespace__init(&rows->ns[k]);
		ctl__scm_namespace__mount__init(&rows->mounts[k]);
		rows->mounts[k].path          = TEXT(n->mount);
		rows->mounts[k].class_        = TEXT(stor_class_name(n->scm_class));
		rows->mounts[k].rank          = n->rank;
		rows->mounts[k].total_bytes   = n->total_bytes;
		rows->mounts[k].avail_bytes   = n->avail_bytes;
		rows->mounts[k].usable_bytes  = n->usable_bytes;
		rows->mounts[k].device_list   = (char **)(uintptr_t)&n->device; /* of one */
		rows->mounts[k].n_device_list = n->device != NULL;
		rows->ns[k].blockdev          = TEXT(n->blockdev);
		rows->ns[k].dev               = TEXT(n->name);
		rows->ns[k].uuid              = TEXT(n->uuid);
		rows->ns[k].numa_node         = n->numa_node;
		rows->ns[k].size              = n->size_bytes;
		rows->ns[k].mount             = &rows->mounts[k];
		rows->list[k]                 = &rows->ns[k];
	}
	resp->n_namespaces = op->scm.namespaces.n;
	resp->namespaces   = rows->list;
}

static void
fill_mem(const struct hw_mem *m, Ctl__SysMemInfo *sys, Ctl__MemInfo *nodes, Ctl__MemInfo **list)
{
	sys->hugepages_total    = m->hugepages_total;
	sys->hugepages_free     = m->hugepages_free;
	sys->hugepages_reserved = m->hugepages_reserved;
	sys->hugepages_surplus  = m->hugepages_surplus;
	sys->hugepage_size_kb   = m->hugepage_size_kb;
	sys->mem_total_kb       = m->mem_total_kb;
	sys->mem_free_kb        = m->mem_free_kb;
	sys->mem_available_kb   = m->mem_available_kb;
	for (size_t k = 0; k < m->nodes.n; k++) {
		const struct hw_mem_node *n = &m->nodes.v[k];

		ctl__mem_info__init(&nodes[k]);
		nodes[k].numa_node_index   = n->node;
		nodes[k].hugepages_total   = n->hugepages_total;
		nodes[k].hugepages_free    = n->hugepages_free;
		nodes[k].hugepages_surplus = n->hugepages_surplus;
		nodes[k].mem_total_kb      = n->mem_total_kb;
		nodes[k].mem_free_kb       = n->mem_free_kb;
		nodes[k].mem_used_kb       = n->mem_used_kb;
		list[k]                    = &nodes[k];
	}
	sys->n_numa_nodes = m->nodes.n;
	sys->numa_nodes   = list;
}

/* Devices of running engines, then drives of the others. */
static int
fill_nvme(struct scan_op *op, Ctl__ScanNvmeResp *nvme, struct fault *f, int32_t *ret_status)
{
	int r = op->bdev ? srv_bdev_scan_fill(op->bdev, nvme, f, ret_status) : 0;

	if (r == 0 && op->hw.drives_err < 0 && !op->hw_req.several) {
		*f = op->hw.drives_fault;
		return op->hw.drives_err;
	}
	if (r == 0)
		r = srv_hw_scan_fill_nvme(&op->hw, op->s->storage, &op->hw_req, nvme);
	if (r == 0 && op->hw.drives_err < 0 &&
	    nvme->state->status == CTL__RESPONSE_STATUS__CTL_SUCCESS) {
		nvme->state->status = CTL__RESPONSE_STATUS__CTL_ERR_NVME;
		nvme->state->error =
		    fault_format(&op->hw.drives_fault, op->error, sizeof(op->error));
	}
	return r;
}

static int
scan_reply(void *arg)
{
	struct scan_op      *op    = arg;
	size_t               n     = op->scm.namespaces.n;
	Ctl__StorageScanResp resp  = CTL__STORAGE_SCAN_RESP__INIT;
	Ctl__ScanNvmeResp    nvme  = CTL__SCAN_NVME_RESP__INIT;
	Ctl__ScanScmResp     scm   = CTL__SCAN_SCM_RESP__INIT;
	Ctl__ResponseState   ok    = CTL__RESPONSE_STATE__INIT;
	Ctl__ResponseState   state = CTL__RESPONSE_STATE__INIT;
	Ctl__SysMemInfo      sys   = CTL__SYS_MEM_INFO__INIT;
	Ctl__MemInfo        *nodes = calloc(op->mem.nodes.n + 1, sizeof(*nodes));
	Ctl__MemInfo       **list  = calloc(op->mem.nodes.n + 1, sizeof(*list));
	struct scm_rows      rows  = {
		  .ns     = calloc(n + 1, sizeof(*rows.ns)),
		  .mounts = calloc(n + 1, sizeof(*rows.mounts)),
		  .list   = calloc(n + 1, sizeof(*rows.list)),
        };
	struct fault f      = FAULT_INIT;
	int32_t      status = 0; /* the DAOS error of an engine */
	char         error[1200];
	int          result = -EIO;

	nvme.state = &ok;
	scm.state  = &state;
	resp.nvme  = &nvme;
	resp.scm   = &scm;
	if (nodes == NULL || list == NULL || rows.ns == NULL || rows.mounts == NULL ||
	    rows.list == NULL) {
		fault_plain(&f, -ENOMEM, "out of memory");
	} else if (op->scm_err < 0 && op->req.usage) {
		f = op->scm_fault;
	} else if (op->scm_err < 0) {
		state.status = CTL__RESPONSE_STATUS__CTL_ERR_SCM;
		state.error  = fault_format(&op->scm_fault, error, sizeof(error));
	} else if (op->hw.pmem_err < 0) {
		state.status = CTL__RESPONSE_STATUS__CTL_ERR_SCM;
		state.error  = fault_format(&op->hw.pmem_fault, error, sizeof(error));
	} else if (op->req.usage) {
		fill_scm(op, &rows, &scm);
	} else if (srv_hw_scan_fill_scm(&op->hw, &scm) < 0) {
		fault_plain(&f, -ENOMEM, "out of memory");
	}
	if (!f.set) {
		int r = fill_nvme(op, &nvme, &f, &status);

		if (r < 0 && !f.set)
			fault_plain(&f, r, "%s", strerror(-r));
	}
	if (!f.set && op->mem_err == 0) {
		fill_mem(&op->mem, &sys, nodes, list);
		resp.sys_mem_info = &sys;
	}
	if (status != 0)
		rpc_status_from_daos(&op->base.status, status);
	else if (f.set)
		rpc_status_from_fault(&op->base.status, &f);
	else
		result = srv_op_reply(&op->base, &resp.base);
	free(nodes);
	free(list);
	free(rows.ns);
	free(rows.mounts);
	free(rows.list);
	return result;
}

static const struct srv_step scan_steps[] = {
    {"scan the host", .start = scan_host},
    {"ask the engines", .start = scan_engines},
    {"reply", .start = scan_reply},
};

static void
scan_fini(void *arg)
{
	struct scan_op *op = arg;

	stor_scan_resp_fini(&op->scm);
	hw_mem_fini(&op->mem);
	(void)srv_bdev_scan_free(op->bdev);
	srv_hw_scan_fini(&op->hw);
}

static const struct srv_op_type scan_type = {
    .name    = "storage scan",
    .size    = sizeof(struct scan_op),
    .steps   = scan_steps,
    .n_steps = ARRAY_SIZE(scan_steps),
    .fini    = scan_fini,
};

/*
 * Engines that run tell of their drives themselves; those of the others, or all when no engine has
 * any, are looked for.
 */
static void
choose_drives(const struct srv_ctl *s, struct srv_hw_scan_req *req)
{
	bool     any = false, some_ready = false;
	unsigned bdevs = 0; /* engines with such */

	for (unsigned k = 0; k < har_harness_count(s->harness); k++) {
		bool nvme  = stor_uses_nvme(s->storage, k);
		bool ready = har_instance_state(har_harness_get(s->harness, k)) == HAR_STATE_READY;

		bdevs += stor_has_bdevs(s->storage, k);
		some_ready      = some_ready || ready;
		req->engines[k] = nvme && !ready;
		req->running[k] = nvme && ready;
		any             = any || req->engines[k];
	}
	req->drives  = !s->cfg->disable_hugepages && (any || bdevs == 0);
	req->several = some_ready && bdevs > 1;
}

/* How much of block devices is used, only their engines know: 0 bytes would be a wrong answer. */
static int
check_usage(const struct srv_ctl *s, struct fault *f)
{
	bool bdevs = false, started = false;

	for (unsigned k = 0; k < har_harness_count(s->harness); k++) {
		enum har_state state = har_instance_state(har_harness_get(s->harness, k));

		bdevs   = bdevs || stor_has_bdevs(s->storage, k);
		started = started || har_state_has_process(state);
	}
	if (!bdevs || started || s->cfg->disable_hugepages)
		return 0;
	fault_plain(f, -ENODEV, "no engine runs that could tell the usage of its block devices");
	fault_resolve(
	    f, "see why: " CMD("dmg system health") ". " MARK_OR
						    "If the ranks are stopped, start them: " CMD(
							"dmg system start"));
	return -ENODEV;
}

void
srv_storage_scan(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Ctl__StorageScanReq *req = (const Ctl__StorageScanReq *)msg;
	struct srv_ctl            *s   = arg;
	struct scan_op            *op;
	struct fault               f = FAULT_INIT;

	if (req->nvme != NULL && req->nvme->meta && check_usage(s, &f) < 0) {
		rpc_call_fail_fault(call, &f);
		return;
	}
	op = srv_op_for_call(s->runner, &scan_type, call);
	if (op == NULL)
		return;
	op->s         = s;
	op->req.usage = req->scm != NULL && req->scm->usage;
	if (req->nvme != NULL)
		op->bdev_req = (struct srv_bdev_scan_req){
		    .health    = req->nvme->health,
		    .meta      = req->nvme->meta,
		    .basic     = req->nvme->basic,
		    .link      = req->nvme->linkstats,
		    .mem_ratio = req->nvme->memratio,
		};
	op->bdev_req.deadline_ms = srv_call_time_ms(call);
	op->hw_req.pmem          = !op->req.usage;
	op->hw_req.health        = op->bdev_req.health;
	op->hw_req.basic         = op->bdev_req.basic;
	choose_drives(s, &op->hw_req);
	op->bdev_req.several = op->hw_req.several;
	for (size_t k = 0; k < har_harness_count(s->harness); k++) {
		struct har_instance *i = har_harness_get(s->harness, k);

		op->req.ready[k] = har_instance_state(i) == HAR_STATE_READY;
		op->req.rank[k]  = har_instance_rank(i);
	}
	srv_op_start(&op->base);
}
