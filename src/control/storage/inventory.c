/* One scan serves both purposes, because a scan of drives without an engine is slow. */
#include "control/storage/inventory.h"

#include <string.h>

#include "control/control_private.h"
#include "ctl/ctl.pb-c.h"
#include "health/shared_drives.h"

#define NOTES_MAX 24

struct inventory {
	struct ctl_fold     *fold;
	struct health_drives drives; /* their texts are in the fold's memory */
	VEC(const char *) hosts;
	bool lacks_memory;
};

/* Hosts whose drives differ only in model or firmware can share a configuration. */
static void
take_host(const char *host, const struct rpc_status *status, const ProtobufCMessage *message,
	  void *arg)
{
	struct inventory           *inv = arg;
	struct ctl_arena           *a   = ctl_fold_memory(inv->fold);
	struct daosctl_storage      s;
	struct daosctl_nvme_device *basic;

	if (!ctl_take_scan(inv->fold, host, status, message, &s))
		return;
	basic = ctl_arena_alloc(a, s.n_nvme_devices, sizeof(*basic));
	for (size_t i = 0; basic != NULL && i < s.n_nvme_devices; i++) {
		const struct daosctl_nvme_device *d     = &s.nvme_devices[i];
		struct health_drive               drive = {.model  = d->model,
							   .serial = d->serial,
							   .slot   = d->pci_addr,
							   .host   = (uint32_t)inv->hosts.n};

		inv->lacks_memory |= vec_push(&inv->drives.list, drive) < 0;
		basic[i]       = *d;
		basic[i].model = basic[i].serial = basic[i].fw_rev = "";
		basic[i].n_smd_devices                             = 0;
	}
	inv->lacks_memory |= vec_push(&inv->hosts, ctl_arena_text(a, host)) < 0;
	s.nvme_devices = basic ?: s.nvme_devices;
	ctl_fold_storage(inv->fold, host, &s);
}

static int
compare_hosts(const void *left, const void *right, void *arg)
{
	const struct health_drive *a = left, *b = right;
	const struct inventory    *inv = arg;

	return strverscmp(inv->hosts.v[a->host], inv->hosts.v[b->host]);
}

static void
note_drive(struct inventory *inv, struct health_drive *uses, size_t n, struct strbuf *notes)
{
	qsort_r(uses, n, sizeof(*uses), compare_hosts, inv); /* they answer in any order */
	strbuf_addf(notes, "shared drive: several hosts see serial number %s:", uses->serial);
	for (size_t i = 0; i < n; i++)
		strbuf_addf(notes, "%s %s at %s", i > 0 ? "," : "", inv->hosts.v[uses[i].host],
			    uses[i].slot);
	strbuf_add(notes, "\n");
}

static int
note_shared_drives(struct inventory *inv, struct strbuf *notes)
{
	size_t count = 0;

	if (inv->lacks_memory || ctl_arena_error(ctl_fold_memory(inv->fold)) != 0 ||
	    health_keep_shared_drives(&inv->drives) < 0)
		return -ENOMEM;
	for (size_t first = 0, i = 1; i <= inv->drives.list.n; i++) {
		struct health_drive *v = inv->drives.list.v;

		if (i < inv->drives.list.n && health_is_same_drive(&v[first], &v[i]))
			continue;
		if (count++ < NOTES_MAX)
			note_drive(inv, &v[first], i - first, notes);
		first = i;
	}
	if (count > NOTES_MAX)
		strbuf_addf(notes, "shared drives: %zu in all\n", count);
	if (count > 0)
		strbuf_add(
		    notes,
		    "shared drives lose data if several hosts write to them. Keep each in the "
		    "bdev_list of only one host, unless each host has its own namespace on it\n");
	return strbuf_error(notes);
}

int
ctl_storage_inventory(struct daosctl *c, bool several_hosts, struct daosctl_storage_resp *ret,
		      struct strbuf *notes, struct daosctl_error *e)
{
	Ctl__StorageScanReq m    = CTL__STORAGE_SCAN_REQ__INIT;
	Ctl__ScanNvmeReq    nvme = CTL__SCAN_NVME_REQ__INIT;
	Ctl__ScanScmReq     scm  = CTL__SCAN_SCM_REQ__INIT;
	struct inventory    inv  = {0};
	int                 r    = ctl_fold_new(&inv.fold);

	if (r != 0)
		return ctl_error_set(e, r, "out of memory");
	nvme.basic = !several_hosts;
	m.nvme     = &nvme;
	m.scm      = &scm;
	r = ctl_hosts_sync(c, "StorageScan", &ctl__ctl_svc__descriptor, &m.base, NULL, 0, take_host,
			   &inv, e);
	if (r == 0) {
		r = note_shared_drives(&inv, notes) ?: ctl_fold_finish(inv.fold, ret);
		if (r != 0)
			(void)ctl_error_set(e, r, "unable to read the answers to StorageScan");
	}
	vec_fini(&inv.drives.list);
	vec_fini(&inv.hosts);
	(void)ctl_fold_free(inv.fold);
	return r;
}
