/*
 * CtlSvc.StorageNvmeRebind and StorageNvmeAddDevice: a drive that was plugged in gets its driver, and joins an engine's
 * configuration. The privileged helper does it, asked by a worker.
 */
#include <stdlib.h>
#include <string.h>

#include "common/str.h"
#include "ctl/storage.pb-c.h"
#include "server/ctl/probe.h"
#include "storage/add_device.h"
#include "storage/device.h"

struct drive_op {
	struct srv_probe_op probe;
	bool                add; /* else: rebind */
	char               *pci_addr;
	uint32_t            engine;
	int32_t             tier;
	bool                owners[STOR_MAX_ENGINES];
	int                 err;
	bool                added;
};

static int
drive_check(void *arg)
{
	struct drive_op *op = arg;

	if (op->probe.s->cfg->disable_hugepages)
		return fault_set(
		    &op->probe.base.fault, FAULT_STORAGE_HUGEPAGES_DISABLED,
		    "hugepages are disabled in the configuration, which NVMe drives need");
	return op->pci_addr != NULL ? SRV_STEP_NEXT : -ENOMEM;
}

static void
drive_change_job(void *arg)
{
	struct drive_op  *op         = arg;
	struct stor_host *h          = op->probe.s->storage;
	struct fault     *f          = &op->probe.base.fault;
	bool              is_running = op->engine < STOR_MAX_ENGINES && op->owners[op->engine];

	if (op->add)
		op->err = stor_nvme_add_device(h, op->engine, is_running, op->tier, op->pci_addr,
					       &op->added, f);
	else
		op->err = stor_nvme_rebind(h, op->pci_addr, f);
}

static int
drive_change(void *arg)
{
	struct drive_op *op = arg;

	srv_probe_find_owners(op->probe.s, op->owners);
	return srv_probe_start(op->probe.s, drive_change_job, &op->probe.base);
}

static int
drive_reply(void *arg)
{
	struct drive_op       *op     = arg;
	struct fault          *f      = &op->probe.base.fault;
	Ctl__NvmeRebindResp    rebind = CTL__NVME_REBIND_RESP__INIT;
	Ctl__NvmeAddDeviceResp add    = CTL__NVME_ADD_DEVICE_RESP__INIT;
	Ctl__ResponseState     state  = CTL__RESPONSE_STATE__INIT;
	char                   error[1200];

	if (op->err < 0 && !f->set)
		fault_plain(f, op->err, "%s", strerror(-op->err));
	if (op->err < 0 && op->add && !op->added) /* the request itself was wrong */
		return op->err;
	if (op->err < 0) {
		state.status = CTL__RESPONSE_STATUS__CTL_ERR_NVME;
		state.error  = fault_format(f, error, sizeof(error));
	}
	rebind.state = add.state = &state;
	return srv_op_reply(&op->probe.base, op->add ? &add.base : &rebind.base);
}

static const struct srv_step drive_steps[] = {
    {"check the request", .start = drive_check},
    SRV_STEP_AWAIT_DRIVES(NULL),
    {"set up the drive", .start = drive_change},
    {"reply", .start = drive_reply},
};

static void
drive_fini(void *arg)
{
	struct drive_op *op = arg;

	free(op->pci_addr);
}

static const struct srv_op_type drive_type = {
    .name    = "drive set-up",
    .size    = sizeof(struct drive_op),
    .steps   = drive_steps,
    .n_steps = ARRAY_SIZE(drive_steps),
    .fini    = drive_fini,
};

static struct drive_op *
drive_op_new(struct srv_ctl *s, struct rpc_call *call, const char *pci_addr)
{
	struct drive_op *op = srv_op_for_call(s->runner, &drive_type, call);

	if (op == NULL)
		return NULL;
	op->probe.s  = s;
	op->pci_addr = strdup(pci_addr); /* The first step checks it. */
	return op;
}

void
srv_nvme_rebind(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct drive_op *op = drive_op_new(arg, call, ((const Ctl__NvmeRebindReq *)msg)->pci_addr);

	if (op != NULL)
		srv_op_start(&op->probe.base);
}

void
srv_nvme_add_device(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Ctl__NvmeAddDeviceReq *req = (const Ctl__NvmeAddDeviceReq *)msg;
	struct drive_op             *op  = drive_op_new(arg, call, req->pci_addr);

	if (op == NULL)
		return;
	op->add    = true;
	op->engine = req->engine_index;
	op->tier   = req->storage_tier_index;
	srv_op_start(&op->probe.base);
}
