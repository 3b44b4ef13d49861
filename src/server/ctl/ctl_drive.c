/*
 * CtlSvc.StorageNvmeRebind and StorageNvmeAddDevice: a drive that was plugged in gets its driver, and joins an engine's
 * configuration. The privileged helper does it, asked by a worker.
 */
#include <stdlib.h>
#include <string.h>

#include "common/str.h"
#include "ctl/storage.pb-c.h"
#include "loop/job.h"
#include "server/ctl/ctl_private.h"
#include "storage/add_device.h"
#include "storage/device.h"

struct drive_op {
	struct srv_ctl *s;
	struct rpc_call   *call;
	bool               add; /* else: rebind */
	char              *pci_addr;
	uint32_t           engine;
	int32_t            tier;
	int                err;
	bool               added;
	struct fault       f;
};

/* Two of these at once would write the same file. */
static bool busy;

static void
drive_work(void *arg)
{
	struct drive_op *op = arg;

	op->err = op->add ? stor_nvme_add_device(op->s->storage, op->engine, false, op->tier, op->pci_addr,
						 &op->added, &op->f)
			  : stor_nvme_rebind(op->s->storage, op->pci_addr, &op->f);
}

static void
drive_done(void *arg)
{
	struct drive_op       *op     = arg;
	Ctl__NvmeRebindResp    rebind = CTL__NVME_REBIND_RESP__INIT;
	Ctl__NvmeAddDeviceResp add    = CTL__NVME_ADD_DEVICE_RESP__INIT;
	Ctl__ResponseState     state  = CTL__RESPONSE_STATE__INIT;
	char                   error[1200];

	busy = false;
	if (op->err < 0 && !op->f.set)
		fault_plain(&op->f, op->err, "%s", strerror(-op->err));
	if (op->err < 0) {
		state.status = CTL__RESPONSE_STATUS__CTL_ERR_NVME;
		state.error  = fault_format(&op->f, error, sizeof(error));
	}
	rebind.state = add.state = &state;
	if (op->err < 0 && op->add && !op->added) /* the request itself was wrong */
		srv_call_fail(op->call, op->err, &op->f);
	else
		rpc_call_reply(op->call, op->add ? &add.base : &rebind.base);
	free(op->pci_addr);
	free(op);
}

static void
start(struct srv_ctl *s, struct rpc_call *call, const struct drive_op *from,
      const char *pci_addr)
{
	struct drive_op *op = calloc(1, sizeof(*op));
	struct fault     f  = FAULT_INIT;
	int              r  = op == NULL ? -ENOMEM : 0;

	if (r == 0 && s->cfg->disable_hugepages)
		r = fault_set(
		    &f, FAULT_STORAGE_HUGEPAGES_DISABLED,
		    "hugepages are disabled in the configuration, which NVMe drives need");
	if (r == 0 && busy)
		r = fault_plain(&f, -EBUSY, "another drive is being set up: try again");
	if (r == 0) {
		*op          = *from;
		op->s        = s;
		op->call     = call;
		op->pci_addr = strdup(pci_addr);
		r            = op->pci_addr == NULL ? -ENOMEM
						    : loop_job_submit(s->loop, drive_work, drive_done, op);
	}
	if (r == 0) {
		busy = true;
		return;
	}
	if (op != NULL)
		free(op->pci_addr);
	free(op);
	srv_call_fail(call, r, &f);
}

void
srv_nvme_rebind(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	start(arg, call, &(struct drive_op){0}, ((const Ctl__NvmeRebindReq *)msg)->pci_addr);
}

void
srv_nvme_add_device(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Ctl__NvmeAddDeviceReq *req = (const Ctl__NvmeAddDeviceReq *)msg;

	start(arg, call,
	      &(struct drive_op){
		  .add = true, .engine = req->engine_index, .tier = req->storage_tier_index},
	      req->pci_addr);
}
