/*
 * The space and the drives of each host. The request is that of storage query usage, so upstream's
 * server answers it too. A host that the facts show as unreachable is not waited for.
 */
#include "control/health/host_view_private.h"
#include "ctl/ctl.pb-c.h"

/* For the whole scan. The second part is for the connections of a large system. */
#define LIMIT_MS      10000
#define HOST_LIMIT_MS 20

struct scan {
	struct ctl_host_view *view;
	const char          **addresses;
	Admin__HostSummary  **rows; /* like the addresses */
	size_t                n, n_taken;
};

static char *
copy_text(struct ctl_host_view *v, const char *text)
{
	return TEXT(ctl_arena_text(v->memory, text));
}

static bool
has_succeeded(struct ctl_host_view *v, Admin__HostSummary *row, const Ctl__ResponseState *state)
{
	if (state == NULL || state->status == CTL__RESPONSE_STATUS__CTL_SUCCESS)
		return true;
	row->storage_error = copy_text(v, str_empty(state->error) ? "unknown error" : state->error);
	return false;
}

static void
take_scm(struct ctl_host_view *v, Admin__HostSummary *row, const Ctl__ScanScmResp *scm)
{
	if (scm == NULL || !has_succeeded(v, row, scm->state))
		return;
	row->scm = ctl_host_view_message(v, &admin__host_space__descriptor);
	for (size_t i = 0; row->scm != NULL && i < scm->n_namespaces; i++) {
		const Ctl__ScmNamespace__Mount *mount = scm->namespaces[i]->mount;

		row->scm->total_bytes += mount != NULL ? mount->total_bytes : 0;
		row->scm->free_bytes += mount != NULL ? mount->avail_bytes : 0;
	}
}

static void
take_nvme(struct ctl_host_view *v, Admin__HostSummary *row, const Ctl__ScanNvmeResp *nvme)
{
	if (nvme == NULL || !has_succeeded(v, row, nvme->state))
		return;
	row->nvme = ctl_host_view_message(v, &admin__host_space__descriptor);
	for (size_t i = 0; row->nvme != NULL && i < nvme->n_ctrlrs; i++)
		for (size_t k = 0; k < nvme->ctrlrs[i]->n_smd_devices; k++) {
			const Ctl__SmdDevice *device = nvme->ctrlrs[i]->smd_devices[k];

			if (device->role_bits != 0 && (device->role_bits & DAOSCTL_ROLE_DATA) == 0)
				continue;
			row->nvme->total_bytes += device->total_bytes;
			row->nvme->free_bytes += device->avail_bytes;
		}
}

/* ---- drives ---- */

/* A host has few drives, so each gets a new array. NULL without memory. */
static Admin__HostDrive *
append_drive(struct ctl_host_view *v, Admin__HostDetails *details)
{
	Admin__HostDrive  *drive = ctl_host_view_message(v, &admin__host_drive__descriptor);
	Admin__HostDrive **list =
	    ctl_arena_alloc(v->memory, details->n_drives + 1, sizeof(Admin__HostDrive *));

	if (drive == NULL || list == NULL)
		return NULL;
	for (size_t i = 0; i < details->n_drives; i++)
		list[i] = details->drives[i];
	list[details->n_drives++] = drive;
	details->drives           = list;
	return drive;
}

static void
list_drive(struct ctl_host_view *v, Admin__HostDetails *details, const Ctl__NvmeController *ctrlr,
	   const Ctl__SmdDevice *device)
{
	const ProtobufCEnumValue *state = protobuf_c_enum_descriptor_get_value(
	    &ctl__nvme_dev_state__descriptor, (int)ctrlr->dev_state);
	Admin__HostDrive *drive = append_drive(v, details);

	if (drive == NULL)
		return;
	drive->rank        = device->rank;
	drive->uuid        = copy_text(v, device->uuid);
	drive->pci_addr    = copy_text(v, ctrlr->pci_addr);
	drive->model       = copy_text(v, ctrlr->model);
	drive->serial      = copy_text(v, ctrlr->serial);
	drive->state       = TEXT(state != NULL ? state->name : "UNKNOWN");
	drive->role_bits   = device->role_bits;
	drive->total_bytes = device->total_bytes;
	drive->free_bytes  = device->avail_bytes;
	if (ctrlr->health_stats != NULL)
		drive->percentage_used = ctrlr->health_stats->percentage_used;
}

static bool
is_listed(const Admin__HostDetails *details, const char *uuid)
{
	for (size_t i = 0; i < details->n_drives; i++)
		if (str_eq(details->drives[i]->uuid, uuid))
			return true;
	return false;
}

/* A scan leaves out a drive that was pulled, and the drives of an engine that has stopped. */
static void
list_faulty_drives(struct ctl_host_view *v, Admin__HostDetails *details,
		   const Health__HostFacts *facts)
{
	for (size_t i = 0; facts != NULL && i < facts->n_faulty_devices; i++) {
		const Health__FaultyDevice *faulty = facts->faulty_devices[i];
		Admin__HostDrive           *drive;

		if (!str_empty(faulty->uuid) && is_listed(details, faulty->uuid))
			continue;
		drive = append_drive(v, details);
		if (drive == NULL)
			return;
		drive->rank      = faulty->rank;
		drive->uuid      = faulty->uuid;
		drive->serial    = faulty->serial;
		drive->state     = TEXT(faulty->unplugged ? "UNPLUGGED" : "EVICTED");
		drive->role_bits = faulty->roles;
		if (faulty->kind == HEALTH__FAULTY_DEVICE__KIND__NVME)
			drive->pci_addr = faulty->slot;
	}
}

/* ---- the scan ---- */

static void
take_scan(const char *host, const struct rpc_status *status, const ProtobufCMessage *message,
	  void *arg)
{
	const Ctl__StorageScanResp *reply = (const Ctl__StorageScanResp *)message;
	struct scan                *scan  = arg;
	Admin__HostSummary         *row   = scan->rows[scan->n_taken++];
	struct daosctl_error        e;

	if (status->code != RPC_OK) {
		ctl_error_from_status(&e, status);
		row->storage_error = copy_text(scan->view, e.brief);
		return;
	}
	take_scm(scan->view, row, reply->scm);
	take_nvme(scan->view, row, reply->nvme);
	/* A scan has zeros for an engine that is stopped, which would read as a full host. */
	if (row->scm != NULL && row->scm->total_bytes == 0 && row->scm->free_bytes == 0) {
		row->scm = row->nvme = NULL;
		row->storage_error   = TEXT("no engine is running");
	}
	for (size_t i = 0; row->details != NULL && reply->nvme != NULL && i < reply->nvme->n_ctrlrs;
	     i++)
		for (size_t k = 0; k < reply->nvme->ctrlrs[i]->n_smd_devices; k++)
			list_drive(scan->view, row->details, reply->nvme->ctrlrs[i],
				   reply->nvme->ctrlrs[i]->smd_devices[k]);
}

static void
choose_hosts(struct scan *scan)
{
	const Health__SystemFacts *facts = scan->view->facts;

	for (size_t i = 0; i < facts->n_hosts; i++) {
		Admin__HostSummary *row = scan->view->rows[i];

		if (row == NULL)
			continue;
		if (row->n_ranks == 0) {
			row->storage_error = TEXT("the host has no rank");
		} else if (facts->hosts[i]->contact == HEALTH__HOST__CONTACT__UNREACHABLE) {
			row->storage_error = TEXT("its server does not answer");
		} else {
			scan->addresses[scan->n] = row->address;
			scan->rows[scan->n++]    = row;
		}
	}
}

int
ctl_host_view_add_storage(struct daosctl *c, struct ctl_host_view *v, struct daosctl_error *e)
{
	Ctl__StorageScanReq req  = CTL__STORAGE_SCAN_REQ__INIT;
	Ctl__ScanNvmeReq    nvme = CTL__SCAN_NVME_REQ__INIT;
	Ctl__ScanScmReq     scm  = CTL__SCAN_SCM_REQ__INIT;
	size_t              size = v->facts->n_hosts + 1;
	struct scan         scan = {.view = v};
	int                 r    = 0;

	scan.addresses = ctl_arena_alloc(v->memory, size, sizeof(const char *));
	scan.rows      = ctl_arena_alloc(v->memory, size, sizeof(Admin__HostSummary *));
	if (scan.addresses == NULL || scan.rows == NULL)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	choose_hosts(&scan);
	nvme.health = nvme.meta = scm.usage = true;
	req.nvme                            = &nvme;
	req.scm                             = &scm;
	if (scan.n > 0)
		r = ctl_hosts_sync_within(c, LIMIT_MS + HOST_LIMIT_MS * scan.n, "StorageScan",
					  &ctl__ctl_svc__descriptor, &req.base, scan.addresses,
					  scan.n, take_scan, &scan, e);
	for (size_t i = 0; r == 0 && i < v->facts->n_hosts; i++)
		if (v->rows[i] != NULL && v->rows[i]->details != NULL)
			list_faulty_drives(v, v->rows[i]->details, v->facts->hosts[i]->facts);
	return r;
}
