/*
 * Firmware of devices on all hosts. Every host has an entry of its own: its devices are unlike those of others.
 */
#include <daos_control/firmware.h>
#include <string.h>

#include "control/control_private.h"
#include "ctl/ctl.pb-c.h"

#define DEVICES_MAX     1024
#define UPDATE_LIMIT_MS (60 * 60 * 1000ULL) /* unless the caller has set a timeout */

/* ---- answers ---- */

/* What a host leaves out of its answer has empty texts, not none. */
static void
take_module(struct ctl_arena *a, const Ctl__ScmModule *m, struct daosctl_scm_module *ret)
{
	static const Ctl__ScmModule nothing = CTL__SCM_MODULE__INIT;

	ctl_take_scm_module(a, m != NULL ? m : &nothing, ret);
}

static void
take_drive(struct ctl_arena *a, const Ctl__NvmeController *m, struct daosctl_nvme_device *ret)
{
	static const Ctl__NvmeController nothing = CTL__NVME_CONTROLLER__INIT;

	ctl_take_nvme_device(a, m != NULL ? m : &nothing, ret);
}

static void
take_query(struct ctl_arena *a, const Ctl__FirmwareQueryResp *m, struct daosctl_host_firmware *h)
{
	struct daosctl_firmware *modules = ctl_arena_alloc(a, m->n_scmresults, sizeof(*modules));
	struct daosctl_firmware *drives  = ctl_arena_alloc(a, m->n_nvmeresults, sizeof(*drives));

	h->modules   = modules;
	h->n_modules = modules ? m->n_scmresults : 0;
	h->drives    = drives;
	h->n_drives  = drives ? m->n_nvmeresults : 0;
	for (size_t i = 0; i < h->n_modules; i++) {
		const Ctl__ScmFirmwareQueryResp *from = m->scmresults[i];

		take_module(a, from->module, &modules[i].module);
		modules[i].error           = ctl_arena_text(a, from->error);
		modules[i].active          = ctl_arena_text(a, from->activeversion);
		modules[i].staged          = ctl_arena_text(a, from->stagedversion);
		modules[i].image_max_bytes = from->imagemaxsizebytes;
		modules[i].update_status   = from->updatestatus;
	}
	for (size_t i = 0; i < h->n_drives; i++) {
		take_drive(a, m->nvmeresults[i]->device, &drives[i].drive);
		drives[i].error = "";
	}
}

static void
take_update(struct ctl_arena *a, const Ctl__FirmwareUpdateResp *m, struct daosctl_host_firmware *h)
{
	struct daosctl_firmware *modules = ctl_arena_alloc(a, m->n_scmresults, sizeof(*modules));
	struct daosctl_firmware *drives  = ctl_arena_alloc(a, m->n_nvmeresults, sizeof(*drives));

	h->modules   = modules;
	h->n_modules = modules ? m->n_scmresults : 0;
	h->drives    = drives;
	h->n_drives  = drives ? m->n_nvmeresults : 0;
	for (size_t i = 0; i < h->n_modules; i++) {
		take_module(a, m->scmresults[i]->module, &modules[i].module);
		modules[i].error = ctl_arena_text(a, m->scmresults[i]->error);
	}
	for (size_t i = 0; i < h->n_drives; i++) {
		drives[i].drive.pci_addr = ctl_arena_text(a, m->nvmeresults[i]->pciaddr);
		drives[i].error          = ctl_arena_text(a, m->nvmeresults[i]->error);
	}
}

static void
take_host(const char *host, const struct rpc_status *status, const ProtobufCMessage *message,
	  void *arg)
{
	struct ctl_fold             *fold = arg;
	struct ctl_arena            *a    = ctl_fold_memory(fold);
	struct daosctl_host_firmware h    = {.host = ctl_arena_text(a, host)};
	struct strbuf                key  = STRBUF_INIT;

	if (status->code != RPC_OK) {
		ctl_fold_status(fold, host, status);
		return;
	}
	if (message->descriptor == &ctl__firmware_query_resp__descriptor)
		take_query(a, (const Ctl__FirmwareQueryResp *)message, &h);
	else
		take_update(a, (const Ctl__FirmwareUpdateResp *)message, &h);
	strbuf_add(&key, host);
	ctl_fold_value(fold, host, &key, &h, sizeof(h));
}

static int
finish(struct ctl_fold *fold, struct daosctl_firmware_resp *ret)
{
	struct daosctl_host_firmware *hosts;
	struct ctl_group             *groups;
	int r = ctl_fold_take(fold, &ret->errors, &groups, &ret->n_hosts, &ret->memory);

	if (r != 0)
		return r;
	hosts = ctl_arena_alloc(ret->memory, ret->n_hosts, sizeof(*hosts));
	if (hosts == NULL && ret->n_hosts > 0) {
		daosctl_firmware_resp_fini(ret);
		return -ENOMEM;
	}
	for (size_t i = 0; i < ret->n_hosts; i++)
		hosts[i] = *(const struct daosctl_host_firmware *)groups[i].value;
	ret->hosts = hosts;
	return 0;
}

/* ---- requests ---- */

static int
ask(struct daosctl *c, const struct daosctl_firmware_req *req, char **devices, size_t n,
    struct ctl_fold *fold, struct daosctl_error *e)
{
	Ctl__FirmwareQueryReq  query  = CTL__FIRMWARE_QUERY_REQ__INIT;
	Ctl__FirmwareUpdateReq update = CTL__FIRMWARE_UPDATE_REQ__INIT;
	int                    r;

	query.queryscm      = req->scm;
	query.querynvme     = req->nvme;
	update.firmwarepath = ctl_readonly(req->path);
	update.type         = req->nvme ? CTL__FIRMWARE_UPDATE_REQ__DEVICE_TYPE__NVMe
					: CTL__FIRMWARE_UPDATE_REQ__DEVICE_TYPE__SCM;
	query.deviceids = update.deviceids = devices;
	query.n_deviceids = update.n_deviceids = n;
	query.modelid = update.modelid = ctl_readonly(req->model);
	query.firmwarerev = update.firmwarerev = ctl_readonly(req->revision);
	if (req->path == NULL)
		return ctl_hosts_sync(c, "FirmwareQuery", &ctl__ctl_svc__descriptor, &query.base,
				      NULL, 0, take_host, fold, e);
	c->slow_cause = "the update has not ended; the server's log on each host shows its progress";
	r = ctl_hosts_sync_within(c, c->timeout_ms ?: UPDATE_LIMIT_MS, "FirmwareUpdate",
				  &ctl__ctl_svc__descriptor, &update.base, NULL, 0, take_host, fold, e);
	c->slow_cause = NULL;
	return r;
}

int
daosctl_firmware(struct daosctl *c, const struct daosctl_firmware_req *req,
		 struct daosctl_firmware_resp *ret, struct daosctl_error *e)
{
	char                  *devices[DEVICES_MAX];
	_cleanup_(freep) char *copy = strdup(ctl_readonly(req->devices));
	char                  *save = copy;
	size_t                 n    = 0;
	struct ctl_fold       *fold = NULL;
	int                    r    = copy == NULL ? -ENOMEM : ctl_fold_new(&fold);

	if (r != 0)
		return ctl_error_set(e, r, "out of memory");
	for (char *word; (word = strsep(&save, ",")) != NULL;) {
		if (*word != '\0' && n < DEVICES_MAX)
			devices[n] = word;
		n += *word != '\0';
	}
	r = n > DEVICES_MAX
		? ctl_error_set(e, -E2BIG, "at most %d devices may be named", DEVICES_MAX)
		: ask(c, req, devices, n, fold, e);
	if (r == 0) {
		*ret = (struct daosctl_firmware_resp){
		    .scm = req->scm, .nvme = req->nvme, .update = req->path != NULL};
		r = finish(fold, ret);
		if (r != 0)
			(void)ctl_error_set(e, r, "unable to read the answers about firmware");
	}
	(void)ctl_fold_free(fold);
	return r;
}

void
daosctl_firmware_resp_fini(struct daosctl_firmware_resp *r)
{
	(void)ctl_arena_free(r->memory);
	*r = (struct daosctl_firmware_resp){0};
}
