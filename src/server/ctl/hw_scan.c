/*
 * From the helper's answers to messages of the wire. What is allocated for these is kept in a list
 * and freed with the scan.
 */
#include "server/ctl/hw_scan.h"

#include <string.h>

#include "common/log.h"
#include "common/str.h"
#include "hw/hw.h"
#include "server/host/helper_health.h"

#define RANK_NIL UINT32_MAX

/* A block that lives as long as the scan. */
static void *
keep(struct srv_hw_scan *scan, size_t n, size_t size)
{
	void **block = calloc(1, sizeof(void *) + MAX(n, 1) * size);

	if (block == NULL)
		return NULL;
	*block       = scan->memory;
	scan->memory = block;
	return block + 1;
}

void
srv_hw_scan_fini(struct srv_hw_scan *scan)
{
	while (scan->memory != NULL) {
		void *next = *(void **)scan->memory;

		free(scan->memory);
		scan->memory = next;
	}
	pbin_fini(&PBIN_SCM_SCAN_RESP, &scan->pmem);
	pbin_fini(&PBIN_BDEV_SCAN_RESP, &scan->drives);
	pbin_fini(&PBIN_BDEV_SCAN_RESP, &scan->used);
}

static bool
uses_drives(const struct stor_host *h)
{
	for (unsigned i = 0; i < stor_host_n_engines(h); i++) {
		if (stor_uses_nvme(h, i))
			return true;
	}
	return false;
}

/* A host whose engines need no helper may do without one. */
static bool
no_helper(const struct fault *f)
{
	return f->code == FAULT_PRIVILEGED_HELPER_NOT_AVAILABLE ||
	       f->code == FAULT_PRIVILEGED_HELPER_NOT_PRIVILEGED;
}

static void
read_used(const struct stor_host *h, const struct srv_hw_scan_req *req, struct srv_hw_scan *ret)
{
	struct fault f = FAULT_INIT;

	if (req->health && stor_nvme_scan_used(h, req->running, &ret->used, &f) < 0)
		log_notice("health of drives in use is not shown: %s", f.description);
}

/* Adds the drives of one engine; the first failure is kept. */
static void
read_engine(const struct stor_host *h, unsigned idx, struct srv_hw_scan *ret)
{
	bool                       engines[STOR_MAX_ENGINES] = {false};
	struct pbin_bdev_scan_resp own;
	struct fault               f = FAULT_INIT;
	int                        r;

	engines[idx] = true;
	r            = stor_nvme_scan_engines(h, engines, &own, &f);
	if (r == 0)
		r = vec_reserve(&ret->drives.ctrlrs, ret->drives.ctrlrs.n + own.ctrlrs.n);
	if (r == 0) {
		vec_foreach (&own.ctrlrs, c)
			ret->drives.ctrlrs.v[ret->drives.ctrlrs.n++] = *c;
		own.ctrlrs.n = 0; /* they have moved */
	}
	pbin_fini(&PBIN_BDEV_SCAN_RESP, &own);
	if (r == 0 || ret->drives_err < 0)
		return;
	if (!f.set)
		fault_plain(&f, r, "%s", strerror(-r));
	fault_wrap(&f, "engine %u", idx);
	ret->drives_err   = r;
	ret->drives_fault = f;
}

static void
read_drives(const struct stor_host *h, const struct srv_hw_scan_req *req, struct srv_hw_scan *ret)
{
	if (!req->several)
		ret->drives_err =
		    stor_nvme_scan_engines(h, req->engines, &ret->drives, &ret->drives_fault);
	for (unsigned i = 0; req->several && i < stor_host_n_engines(h); i++) {
		if (req->engines[i])
			read_engine(h, i, ret);
	}
}

void
srv_hw_scan_read(const struct stor_host *h, const struct srv_hw_scan_req *req,
		 struct srv_hw_scan *ret)
{
	if (req->pmem && (stor_uses_pmem(h) || hw_has_pmem(NULL)))
		ret->pmem_err = stor_pmem_scan(h, &ret->pmem, &ret->pmem_fault);
	if (ret->pmem_err < 0 && !stor_uses_pmem(h)) {
		log_debug("no persistent memory is used, its scan failed: %s",
			  ret->pmem_fault.description);
		ret->pmem_err = 0;
	}
	if (req->drives)
		read_drives(h, req, ret);
	if (ret->drives_err < 0 && !uses_drives(h) && no_helper(&ret->drives_fault)) {
		log_notice("NVMe drives of this host are not shown: %s",
			   ret->drives_fault.description);
		ret->drives_err = 0;
	}
	read_used(h, req, ret);
}

/* ---- persistent memory ---- */

static char *
text(char *s)
{
	return s ? s : (char *)protobuf_c_empty_string;
}

void
srv_module_message(const struct pbin_scm_module *from, Ctl__ScmModule *m)
{
	ctl__scm_module__init(m);
	m->channelid        = (uint32_t)from->channel_id;
	m->channelposition  = (uint32_t)from->channel_position;
	m->controllerid     = (uint32_t)from->controller_id;
	m->socketid         = (uint32_t)from->socket_id;
	m->physicalid       = (uint32_t)from->physical_id;
	m->capacity         = (uint64_t)from->capacity;
	m->uid              = text(from->uid);
	m->partnumber       = text(from->part_number);
	m->firmwarerevision = text(from->firmware_revision);
	m->healthstate      = text(from->health_state);
}

static int
fill_modules(struct srv_hw_scan *scan, Ctl__ScanScmResp *resp)
{
	size_t           n    = scan->pmem.modules.n;
	Ctl__ScmModule  *m    = keep(scan, n, sizeof(*m));
	Ctl__ScmModule **list = keep(scan, n, sizeof(*list));

	if (m == NULL || list == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		srv_module_message(&scan->pmem.modules.v[i], &m[i]);
		list[i] = &m[i];
	}
	resp->n_modules = n;
	resp->modules   = list;
	return 0;
}

int
srv_hw_scan_fill_scm(struct srv_hw_scan *scan, Ctl__ScanScmResp *resp)
{
	size_t              n    = scan->pmem.namespaces.n;
	Ctl__ScmNamespace  *ns   = keep(scan, n, sizeof(*ns));
	Ctl__ScmNamespace **list = keep(scan, n, sizeof(*list));

	if (ns == NULL || list == NULL)
		return -ENOMEM;
	if (n == 0)
		return fill_modules(scan, resp);
	for (size_t i = 0; i < n; i++) {
		const struct pbin_scm_namespace *from = &scan->pmem.namespaces.v[i];

		ctl__scm_namespace__init(&ns[i]);
		ns[i].uuid      = text(from->uuid);
		ns[i].blockdev  = text(from->blockdev);
		ns[i].dev       = text(from->name);
		ns[i].numa_node = (uint32_t)from->numa_node;
		ns[i].size      = (uint64_t)from->size;
		list[i]         = &ns[i];
	}
	resp->n_namespaces = n;
	resp->namespaces   = list;
	return 0;
}

/* ---- drives ---- */

static Ctl__BioHealthResp *
fill_health(struct srv_hw_scan *scan, const struct pbin_nvme_health *from)
{
	Ctl__BioHealthResp *h = keep(scan, 1, sizeof(*h));

	if (h == NULL)
		return NULL;
	ctl__bio_health_resp__init(h);
	srv_put_helper_health(from, h);
	return h;
}

/* An engine that uses the kernel's driver knows nothing of the state of its drive: it has no temperature. */
bool
srv_lacks_health(const Ctl__NvmeController *c)
{
	return c->health_stats != NULL && c->health_stats->temperature == 0;
}

void
srv_hw_scan_add_health(const struct srv_hw_scan *scan, Ctl__NvmeController *c)
{
	if (!srv_lacks_health(c))
		return;
	vec_foreach (&scan->used.ctrlrs, drive) {
		if (drive->health != NULL && str_eq(drive->pci_addr, c->pci_addr))
			srv_put_helper_health(drive->health, c->health_stats);
	}
}

static int
fill_namespaces(struct srv_hw_scan *scan, const struct pbin_nvme_ctrlr *from,
		Ctl__NvmeController *c)
{
	size_t                           n    = from->namespaces.n;
	Ctl__NvmeController__Namespace  *ns   = keep(scan, n, sizeof(*ns));
	Ctl__NvmeController__Namespace **list = keep(scan, n, sizeof(*list));

	if (ns == NULL || list == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		ctl__nvme_controller__namespace__init(&ns[i]);
		ns[i].id   = (uint32_t)from->namespaces.v[i].id;
		ns[i].size = (uint64_t)from->namespaces.v[i].size;
		list[i]    = &ns[i];
	}
	c->n_namespaces = n;
	c->namespaces   = list;
	return 0;
}

/* A drive of the configuration shows the roles of its tier, as a device without a rank. */
static int
fill_tier(struct srv_hw_scan *scan, uint32_t roles, Ctl__NvmeController *c)
{
	Ctl__SmdDevice  *d    = keep(scan, 1, sizeof(*d));
	Ctl__SmdDevice **list = keep(scan, 1, sizeof(*list));

	if (d == NULL || list == NULL)
		return -ENOMEM;
	ctl__smd_device__init(d);
	d->role_bits     = roles;
	d->rank          = RANK_NIL;
	list[0]          = d;
	c->n_smd_devices = 1;
	c->smd_devices   = list;
	return 0;
}

static int
fill_drive(struct srv_hw_scan *scan, const struct stor_host *h, const struct srv_hw_scan_req *req,
	   const struct pbin_nvme_ctrlr *from, Ctl__NvmeController *c)
{
	uint32_t roles;
	int      r;

	ctl__nvme_controller__init(c);
	c->pci_addr  = text(from->pci_addr);
	c->socket_id = (int32_t)from->socket_id;
	c->dev_state =
	    pbin_nvme_failed(from) ? CTL__NVME_DEV_STATE__UNKNOWN : CTL__NVME_DEV_STATE__NORMAL;
	c->pci_dev_type = text(from->pci_type);
	c->vendor_id    = text(from->vendor_id);
	if (!req->basic) {
		c->model  = text(from->model);
		c->serial = text(from->serial);
		c->fw_rev = text(from->fw_rev);
	}
	r = fill_namespaces(scan, from, c);
	if (r == 0 && req->health && from->health != NULL) {
		c->health_stats = fill_health(scan, from->health);
		r               = c->health_stats ? 0 : -ENOMEM;
	}
	if (r == 0 && !req->basic && stor_drive_roles(h, from->pci_addr, &roles))
		r = fill_tier(scan, roles, c);
	return r;
}

/* A controller has no error field on the wire, so the errors of drives go into the state. */
static int
report_failed_drives(struct srv_hw_scan *scan, Ctl__ResponseState *state)
{
	_cleanup_(strbuf_fini) struct strbuf errors = STRBUF_INIT;
	char                                *copy;

	vec_foreach (&scan->drives.ctrlrs, c) {
		if (pbin_nvme_failed(c))
			strbuf_addf(&errors, "%s%s", errors.len > 0 ? "; " : "", c->info);
	}
	if (errors.len == 0)
		return strbuf_error(&errors);
	if (!str_empty(state->error))
		strbuf_addf(&errors, "; %s", state->error);
	if (scan->drives_err < 0)
		strbuf_addf(&errors, "; %s", scan->drives_fault.description);
	copy = keep(scan, errors.len + 1, 1);
	if (copy == NULL)
		return -ENOMEM;
	state->status = CTL__RESPONSE_STATUS__CTL_ERR_NVME;
	state->error  = memcpy(copy, errors.s, errors.len);
	return 0;
}

int
srv_hw_scan_fill_nvme(struct srv_hw_scan *scan, const struct stor_host *h,
		      const struct srv_hw_scan_req *req, Ctl__ScanNvmeResp *resp)
{
	size_t                n = scan->drives.ctrlrs.n, old = resp->n_ctrlrs;
	Ctl__NvmeController  *c    = keep(scan, n, sizeof(*c));
	Ctl__NvmeController **list = keep(scan, n + old, sizeof(*list));
	int                   r    = c && list ? 0 : -ENOMEM;

	for (size_t i = 0; i < old; i++)
		srv_hw_scan_add_health(scan, resp->ctrlrs[i]);
	if (n == 0)
		return r;
	if (r == 0 && old > 0)
		memcpy(list, resp->ctrlrs, old * sizeof(*list));
	for (size_t i = 0; r == 0 && i < n; i++) {
		r             = fill_drive(scan, h, req, &scan->drives.ctrlrs.v[i], &c[i]);
		list[old + i] = &c[i];
	}
	if (r == 0) {
		resp->ctrlrs   = list;
		resp->n_ctrlrs = old + n;
	}
	return r < 0 ? r : report_failed_drives(scan, resp->state);
}
