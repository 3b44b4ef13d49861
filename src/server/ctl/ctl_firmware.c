/*
 * CtlSvc.FirmwareQuery and FirmwareUpdate: firmware of drives and memory modules, through the privileged helper.
 */
#include <stdlib.h>
#include <string.h>

#include "common/advice.h"
#include "common/str.h"
#include "ctl/firmware.pb-c.h"
#include "server/ctl/hw_scan.h"
#include "server/ctl/probe.h"
#include "storage/device.h"

struct firmware_op {
	struct srv_probe_op            probe;
	bool                           update, nvme, scm;
	struct pbin_firmware_req       req;
	struct pbin_nvme_firmware_resp drives;
	struct pbin_scm_firmware_resp  modules;
	int                            err;
};

static char *
text(char *s)
{
	return s ? s : (char *)protobuf_c_empty_string;
}

static void
firmware_work(void *arg)
{
	struct firmware_op     *op = arg;
	const struct stor_host *h  = op->probe.s->storage;
	struct fault           *f  = &op->probe.base.fault;

	if (op->scm)
		op->err = op->update ? stor_scm_firmware_update(h, &op->req, &op->modules, f)
				     : stor_scm_firmware_query(h, &op->req, &op->modules, f);
	if (op->err == 0 && op->nvme)
		op->err = op->update ? stor_nvme_firmware_update(h, &op->req, &op->drives, f)
				     : stor_nvme_firmware_query(h, &op->req, &op->drives, f);
}

/* ---- answers ---- */

static int
reply_query(struct firmware_op *op)
{
	size_t                 n_scm = op->modules.results.n, n_nvme = op->drives.results.n;
	Ctl__FirmwareQueryResp resp                      = CTL__FIRMWARE_QUERY_RESP__INIT;
	_cleanup_(freep) Ctl__ScmFirmwareQueryResp  *scm = calloc(n_scm + 1, sizeof(*scm));
	_cleanup_(freep) Ctl__ScmFirmwareQueryResp **scm_list =
	    calloc(n_scm + 1, sizeof(*scm_list));
	_cleanup_(freep) Ctl__ScmModule              *modules = calloc(n_scm + 1, sizeof(*modules));
	_cleanup_(freep) Ctl__NvmeFirmwareQueryResp  *nvme    = calloc(n_nvme + 1, sizeof(*nvme));
	_cleanup_(freep) Ctl__NvmeFirmwareQueryResp **nvme_list =
	    calloc(n_nvme + 1, sizeof(*nvme_list));
	_cleanup_(freep) Ctl__NvmeController *drives = calloc(n_nvme + 1, sizeof(*drives));

	if (!scm || !scm_list || !modules || !nvme || !nvme_list || !drives)
		return -ENOMEM;
	for (size_t i = 0; i < n_scm; i++) {
		const struct pbin_scm_firmware_result *from = &op->modules.results.v[i];

		ctl__scm_firmware_query_resp__init(&scm[i]);
		srv_module_message(&from->module, &modules[i]);
		scm[i].module = &modules[i];
		scm[i].error  = text(from->error);
		if (from->info != NULL) {
			scm[i].activeversion     = text(from->info->active_version);
			scm[i].stagedversion     = text(from->info->staged_version);
			scm[i].imagemaxsizebytes = (uint32_t)from->info->image_max_size;
			scm[i].updatestatus      = (uint32_t)from->info->update_status;
		}
		scm_list[i] = &scm[i];
	}
	for (size_t i = 0; i < n_nvme; i++) {
		const struct pbin_nvme_ctrlr *from = &op->drives.results.v[i].device;

		ctl__nvme_firmware_query_resp__init(&nvme[i]);
		ctl__nvme_controller__init(&drives[i]);
		drives[i].model        = text(from->model);
		drives[i].serial       = text(from->serial);
		drives[i].pci_addr     = text(from->pci_addr);
		drives[i].fw_rev       = text(from->fw_rev);
		drives[i].vendor_id    = text(from->vendor_id);
		drives[i].pci_dev_type = text(from->pci_type);
		drives[i].socket_id    = (int32_t)from->socket_id;
		nvme[i].device         = &drives[i];
		nvme_list[i]           = &nvme[i];
	}
	resp.n_scmresults  = n_scm;
	resp.scmresults    = scm_list;
	resp.n_nvmeresults = n_nvme;
	resp.nvmeresults   = nvme_list;
	return srv_op_reply(&op->probe.base, &resp.base);
}

static int
reply_update(struct firmware_op *op)
{
	size_t                  n_scm = op->modules.results.n, n_nvme = op->drives.results.n;
	Ctl__FirmwareUpdateResp resp                      = CTL__FIRMWARE_UPDATE_RESP__INIT;
	_cleanup_(freep) Ctl__ScmFirmwareUpdateResp  *scm = calloc(n_scm + 1, sizeof(*scm));
	_cleanup_(freep) Ctl__ScmFirmwareUpdateResp **scm_list =
	    calloc(n_scm + 1, sizeof(*scm_list));
	_cleanup_(freep) Ctl__ScmModule              *modules = calloc(n_scm + 1, sizeof(*modules));
	_cleanup_(freep) Ctl__NvmeFirmwareUpdateResp *nvme    = calloc(n_nvme + 1, sizeof(*nvme));
	_cleanup_(freep) Ctl__NvmeFirmwareUpdateResp **nvme_list =
	    calloc(n_nvme + 1, sizeof(*nvme_list));

	if (!scm || !scm_list || !modules || !nvme || !nvme_list)
		return -ENOMEM;
	for (size_t i = 0; i < n_scm; i++) {
		ctl__scm_firmware_update_resp__init(&scm[i]);
		srv_module_message(&op->modules.results.v[i].module, &modules[i]);
		scm[i].module = &modules[i];
		scm[i].error  = text(op->modules.results.v[i].error);
		scm_list[i]   = &scm[i];
	}
	for (size_t i = 0; i < n_nvme; i++) {
		ctl__nvme_firmware_update_resp__init(&nvme[i]);
		nvme[i].pciaddr = text(op->drives.results.v[i].device.pci_addr);
		nvme[i].error   = text(op->drives.results.v[i].error);
		nvme_list[i]    = &nvme[i];
	}
	resp.n_scmresults  = n_scm;
	resp.scmresults    = scm_list;
	resp.n_nvmeresults = n_nvme;
	resp.nvmeresults   = nvme_list;
	return srv_op_reply(&op->probe.base, &resp.base);
}

/* ---- the steps ---- */

/* An update is checked again after the wait, because an engine may have started meanwhile. */
static int
firmware_check(void *arg)
{
	struct firmware_op   *op = arg;
	const struct srv_ctl *s  = op->probe.s;
	struct fault         *f  = &op->probe.base.fault;

	for (size_t k = 0; op->update && k < har_harness_count(s->harness); k++) {
		struct har_instance *i = har_harness_get(s->harness, k);
		char                 rank[16];

		if (!har_state_has_process(har_instance_state(i)))
			continue;
		fault_set(f, FAULT_SERVER_INSTANCES_NOT_STOPPED,
			  "firmware update not supported when rank %u is running",
			  har_instance_rank(i));
		(void)marks_snprintf(rank, sizeof(rank), "%u", har_instance_rank(i));
		fault_advise(
		    f, ADVICE(STOP_RANKS, .ranks = rank),
		    "stop the rank, which makes its data unavailable: " CMD_HARM(
			STOP_RANKS, "dmg system stop --ranks " OPT_ARG) "; then repeat the command",
		    rank);
		return -EBUSY;
	}
	return op->err;
}

static int
firmware_ask_helper(void *arg)
{
	struct firmware_op *op = arg;

	return srv_probe_start(op->probe.s, firmware_work, &op->probe.base);
}

static int
firmware_reply(void *arg)
{
	struct firmware_op *op = arg;

	if (op->err < 0)
		return op->err;
	return op->update ? reply_update(op) : reply_query(op);
}

static const struct srv_step firmware_steps[] = {
    {"check the engines", .start = firmware_check},
    SRV_STEP_AWAIT_DRIVES(NULL),
    {"check the engines again", .start = firmware_check},
    {"ask the helper", .start = firmware_ask_helper},
    {"reply", .start = firmware_reply},
};

static void
firmware_fini(void *arg)
{
	struct firmware_op *op = arg;

	pbin_fini(&PBIN_NVME_FIRMWARE_REQ, &op->req);
	pbin_fini(&PBIN_NVME_FIRMWARE_RESP, &op->drives);
	pbin_fini(&PBIN_SCM_FIRMWARE_RESP, &op->modules);
}

static const struct srv_op_type firmware_type = {
    .name    = "firmware request",
    .size    = sizeof(struct firmware_op),
    .steps   = firmware_steps,
    .n_steps = ARRAY_SIZE(firmware_steps),
    .fini    = firmware_fini,
};

/* ---- requests ---- */

static void
start(struct srv_ctl *s, struct rpc_call *call, const struct firmware_op *from,
      char *const *devices, size_t n_devices, const char *path, const char *model,
      const char *revision)
{
	struct firmware_op *op = srv_op_for_call(s->runner, &firmware_type, call);
	int                 r  = 0;

	if (op == NULL)
		return;
	op->probe.s      = s;
	op->update       = from->update;
	op->nvme         = from->nvme;
	op->scm          = from->scm;
	op->req.path     = strdup(path);
	op->req.model    = strdup(model);
	op->req.revision = strdup(revision);
	if (op->req.path == NULL || op->req.model == NULL || op->req.revision == NULL)
		r = -ENOMEM;
	for (size_t i = 0; r == 0 && i < n_devices; i++) {
		char *copy = strdup(devices[i]);

		r = vec_push_take(&op->req.devices, copy);
	}
	op->err = r; /* The first step checks it. */
	srv_op_start(&op->probe.base);
}

void
srv_firmware_query(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Ctl__FirmwareQueryReq *req = (const Ctl__FirmwareQueryReq *)msg;

	start(arg, call, &(struct firmware_op){.nvme = req->querynvme, .scm = req->queryscm},
	      req->deviceids, req->n_deviceids, "", req->modelid, req->firmwarerev);
}

void
srv_firmware_update(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Ctl__FirmwareUpdateReq *req = (const Ctl__FirmwareUpdateReq *)msg;
	struct srv_ctl               *s   = arg;
	bool nvme = req->type == CTL__FIRMWARE_UPDATE_REQ__DEVICE_TYPE__NVMe;

	start(s, call, &(struct firmware_op){.update = true, .nvme = nvme, .scm = !nvme},
	      req->deviceids, req->n_deviceids, req->firmwarepath, req->modelid, req->firmwarerev);
}
