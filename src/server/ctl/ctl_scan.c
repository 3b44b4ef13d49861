/*
 * CtlSvc.StorageScan: SCM and memory from a worker, then the block devices from the engines that
 * use them. The helper reads the drives of stopped engines, but never for a scan of the usage.
 */
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "common/str.h"
#include "ctl/storage.pb-c.h"
#include "loop/job.h"
#include "rpc/routine.h"
#include "server/ctl/bdev_scan.h"
#include "server/ctl/ctl_private.h"
#include "server/ctl/hw_scan.h"
#include "server/ctl/probe.h"
#include "server/ctl/smd.h"
#include "storage/drivers.h"

/* How long a scan waits for engines that are starting or stopping, at most. */
#define ENGINES_WAIT_MS 60000ULL

struct scan_op {
	struct srv_probe_op      probe;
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
	struct loop_timer       *wait_limit;
};

static bool
scan_is_for_usage(const struct scan_op *op)
{
	return op->req.usage || op->bdev_req.meta;
}

/* ---- who has the drives ---- */

static bool
scan_host_uses_nvme(const void *arg)
{
	const struct scan_op *op = arg;

	for (unsigned k = 0; k < har_harness_count(op->probe.s->harness); k++)
		if (stor_uses_nvme(op->probe.s->storage, k))
			return true;
	return false;
}

static void
scan_await_engines_limit_cb(struct loop_timer *timer, void *arg)
{
	srv_probe_cancel_wait(arg);
	srv_op_on_done(arg);
}

static int
scan_await_engines(void *arg)
{
	struct scan_op       *op      = arg;
	enum srv_boot_request request = scan_is_for_usage(op) ? SRV_BOOT_READ_USAGE : SRV_BOOT_SCAN;
	int                   r;

	if (srv_startup_admit(op->probe.s, request) != SRV_BOOT_WAIT)
		return SRV_STEP_NEXT;
	r = loop_timer_new(op->probe.s->loop, scan_await_engines_limit_cb, op, &op->wait_limit);
	if (r < 0)
		return r;
	loop_timer_start(op->wait_limit,
			 MIN(srv_op_time_left_ms(&op->probe.base) / 2, ENGINES_WAIT_MS), 0);
	return srv_ctl_await(op->probe.s, &op->probe.waiter, request, &op->probe.base);
}

static int
scan_await_engines_done(void *arg, const struct srv_outcome *outcome)
{
	struct scan_op *op = arg;

	op->wait_limit = loop_timer_free(op->wait_limit);
	return SRV_STEP_NEXT;
}

/* How much of block devices is used, only their engines know: 0 bytes would be a wrong answer. */
static int
scan_check_usage(void *arg)
{
	struct scan_op       *op    = arg;
	const struct srv_ctl *s     = op->probe.s;
	struct fault         *f     = &op->probe.base.fault;
	bool                  bdevs = false, started = false;

	for (unsigned k = 0; k < har_harness_count(s->harness); k++) {
		enum har_state state = har_instance_state(har_harness_get(s->harness, k));

		bdevs   = bdevs || stor_has_bdevs(s->storage, k);
		started = started || har_state_has_process(state);
	}
	if (!op->bdev_req.meta || !bdevs || started || s->cfg->disable_hugepages)
		return SRV_STEP_NEXT;
	fault_plain(f, -ENODEV,
		    "the usage of the block devices is unknown, because no engine is running");
	fault_resolve(
	    f, "see why: " CMD("dmg system health") ". " MARK_OR
						    "If the ranks are stopped, start them: " CMD(
							"dmg system start"));
	return -ENODEV;
}

static unsigned
count_engines_with_bdevs(const struct srv_ctl *s)
{
	unsigned n = 0;

	for (unsigned k = 0; k < har_harness_count(s->harness); k++)
		n += stor_has_bdevs(s->storage, k);
	return n;
}

/* The helper looks for the drives of stopped engines, or for all drives if no engine has any. */
static bool
scan_probes_drives(const void *arg)
{
	const struct scan_op *op = arg;

	if (op->probe.s->cfg->disable_hugepages || scan_is_for_usage(op))
		return false;
	return srv_probe_has_idle_drives(op->probe.s) || count_engines_with_bdevs(op->probe.s) == 0;
}

static void
scan_choose_drives(struct scan_op *op)
{
	const struct srv_ctl *s          = op->probe.s;
	bool                  some_ready = false;

	for (unsigned k = 0; k < har_harness_count(s->harness); k++) {
		const struct har_instance *i     = har_harness_get(s->harness, k);
		enum har_state             state = har_instance_state(i);
		bool                       nvme  = stor_uses_nvme(s->storage, k);

		op->req.ready[k]      = state == HAR_STATE_READY;
		op->req.rank[k]       = har_instance_rank(i);
		op->hw_req.engines[k] = nvme && !srv_boot_engine_owns_drives(state);
		op->hw_req.running[k] = nvme && op->req.ready[k];
		some_ready            = some_ready || op->req.ready[k];
	}
	op->hw_req.drives    = scan_probes_drives(op);
	op->hw_req.several   = some_ready && count_engines_with_bdevs(s) > 1;
	op->bdev_req.several = op->hw_req.several;
}

/* Drives that neither the helper nor their engine has shown must not pass for missing ones. */
static void
scan_report_unread_drives(struct scan_op *op)
{
	const struct srv_ctl *s = op->probe.s;

	for (unsigned k = 0; op->hw.drives_err == 0 && k < har_harness_count(s->harness); k++) {
		enum har_state state = har_instance_state(har_harness_get(s->harness, k));

		if (!stor_uses_nvme(s->storage, k) || op->hw_req.engines[k] ||
		    state == HAR_STATE_READY)
			continue;
		op->hw_req.several = true; /* the rest is shown */
		op->hw.drives_err =
		    fault_plain(&op->hw.drives_fault, -EBUSY,
				"the drives of engine %u are not shown, because it is %s; " MARK_FIX
				"repeat the scan, or see " CMD("dmg system health"),
				k, har_state_name(state));
	}
}

/* ---- reading ---- */

/* What pools can use of the SCM decides how much metadata the devices have to hold. */
static void
scan_usable(struct scan_op *op)
{
	struct stor_scan_req   req = op->req;
	struct stor_scan_resp  own = {0};
	struct stor_scan_resp *scm = op->req.usage ? &op->scm : &own;

	req.usage = true;
	if (scm == &own && stor_scan_scm(op->probe.s->storage, &req, &own, NULL) < 0)
		return; /* nothing usable */
	vec_foreach (&scm->namespaces, n)
		op->bdev_req.scm_usable_bytes[n->engine_idx] = n->usable_bytes;
	stor_scan_resp_fini(&own);
}

/* What sysfs alone tells about the drives of stopped engines. */
static void
scan_report_missing_drives(struct scan_op *op)
{
	for (unsigned k = 0; op->hw.drives_err == 0 && k < STOR_MAX_ENGINES; k++) {
		if (!op->hw_req.engines[k])
			continue;
		op->hw.drives_err =
		    stor_check_drives_present(op->probe.s->storage, k, &op->hw.drives_fault);
		if (op->hw.drives_err < 0)
			fault_wrap(&op->hw.drives_fault, "engine %u", k);
	}
}

static void
scan_host_job(void *arg)
{
	struct scan_op *op = arg;

	op->scm_err = stor_scan_scm(op->probe.s->storage, &op->req, &op->scm, &op->scm_fault);
	op->mem_err = hw_mem_read(NULL, &op->mem, NULL);
	srv_hw_scan_read(op->probe.s->storage, &op->hw_req, &op->hw);
	if (scan_is_for_usage(op) && !op->probe.s->cfg->disable_hugepages)
		scan_report_missing_drives(op);
	if (op->bdev_req.meta)
		scan_usable(op);
}

static int
scan_host(void *arg)
{
	struct scan_op *op = arg;

	scan_choose_drives(op);
	if (op->hw_req.drives)
		return srv_probe_start(op->probe.s, scan_host_job, &op->probe.base);
	return srv_op_wait(loop_job_submit(op->probe.s->loop, scan_host_job, srv_op_on_done, op));
}

static int
scan_engines(void *arg)
{
	struct scan_op *op = arg;

	if (op->probe.s->cfg->disable_hugepages)
		return SRV_STEP_NEXT;
	if (!scan_is_for_usage(op))
		scan_report_unread_drives(op);
	op->bdev_req.deadline_ms = srv_op_time_left_ms(&op->probe.base);
	return srv_op_wait(
	    srv_bdev_scan_start(op->probe.s, &op->bdev_req, srv_op_on_done, op, &op->bdev));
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
		r = srv_hw_scan_fill_nvme(&op->hw, op->probe.s->storage, &op->hw_req, nvme);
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
		rpc_status_from_daos(&op->probe.base.status, status);
	else if (f.set)
		rpc_status_from_fault(&op->probe.base.status, &f);
	else
		result = srv_op_reply(&op->probe.base, &resp.base);
	free(nodes);
	free(list);
	free(rows.ns);
	free(rows.mounts);
	free(rows.list);
	return result;
}

static const struct srv_step scan_steps[] = {
    {"see the engines start or stop", SRV_NEEDS_SERVER | SRV_NEEDS_CALLER, scan_await_engines,
     .done = scan_await_engines_done, .only_if = scan_host_uses_nvme,
     .cancel = srv_probe_cancel_wait},
    {"find an engine", .start = scan_check_usage},
    SRV_STEP_AWAIT_DRIVES(scan_probes_drives),
    {"scan the host", .start = scan_host},
    {"ask the engines", .start = scan_engines},
    {"reply", .start = scan_reply},
};

static void
scan_fini(void *arg)
{
	struct scan_op *op = arg;

	op->wait_limit = loop_timer_free(op->wait_limit);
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

void
srv_storage_scan(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Ctl__StorageScanReq *req = (const Ctl__StorageScanReq *)msg;
	struct srv_ctl            *s   = arg;
	struct scan_op            *op;

	op = srv_op_for_call(s->runner, &scan_type, call);
	if (op == NULL)
		return;
	op->probe.s   = s;
	op->req.usage = req->scm != NULL && req->scm->usage;
	if (req->nvme != NULL)
		op->bdev_req = (struct srv_bdev_scan_req){
		    .health    = req->nvme->health,
		    .meta      = req->nvme->meta,
		    .basic     = req->nvme->basic,
		    .link      = req->nvme->linkstats,
		    .mem_ratio = req->nvme->memratio,
		};
	op->bdev_req.routine = rpc_call_is_routine(call);
	op->hw_req.pmem      = !op->req.usage;
	op->hw_req.health    = op->bdev_req.health;
	op->hw_req.basic     = op->bdev_req.basic;
	srv_op_start(&op->probe.base);
}
