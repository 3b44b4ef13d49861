/* The differences of the calls that take one step. */
#include "common/version.h"
#include "daos26_private.h"

#define OLD_LINK_STATS         6   /* the field of ScanNvmeReq that is MemRatio now */
#define OLD_HUGEPAGES_DISABLED 619 /* up to 2.6.4; no read can get another fault that has moved */
#define ROLE_DATA              0x1U

void
daos26_translate_request(struct rpc_step *step, struct daos26_request *memory)
{
	static const uint8_t       yes  = 1;
	const Ctl__StorageScanReq *scan = (const Ctl__StorageScanReq *)step->req;

	if (step->req->descriptor != &ctl__storage_scan_req__descriptor || scan->nvme == NULL)
		return;
	memory->scan      = *scan;
	memory->nvme      = *scan->nvme;
	memory->scan.nvme = &memory->nvme;
	memory->link_stats =
	    (ProtobufCMessageUnknownField){.tag       = OLD_LINK_STATS,
					   .wire_type = PROTOBUF_C_WIRE_TYPE_VARINT,
					   .len       = sizeof(yes),
					   .data      = (uint8_t *)(uintptr_t)&yes};
	memory->nvme.base.unknown_fields   = &memory->link_stats;
	memory->nvme.base.n_unknown_fields = scan->nvme->linkstats ? 1 : 0;
	memory->nvme.memratio              = 0;
	memory->nvme.linkstats             = false;
	step->req                          = &memory->scan.base;
}

/* 2.6 clears the sizes of a drive that holds no data, but leaves them in the drive's health. */
static void
restore_sizes(const Ctl__NvmeController *drive)
{
	for (size_t i = 0; drive->health_stats != NULL && i < drive->n_smd_devices; i++) {
		Ctl__SmdDevice *device = drive->smd_devices[i];

		if (device->role_bits == 0 || (device->role_bits & ROLE_DATA) != 0 ||
		    device->cluster_size == 0 || device->total_bytes > 0)
			continue;
		device->total_bytes = drive->health_stats->total_bytes;
		device->avail_bytes = drive->health_stats->avail_bytes;
	}
}

void
daos26_translate_answer(struct rpc_status *status, ProtobufCMessage *resp)
{
	if (rpc_status_has_fault(status, OLD_HUGEPAGES_DISABLED))
		status->fault.code = FAULT_STORAGE_HUGEPAGES_DISABLED;
	if (resp != NULL && resp->descriptor == &mgmt__check_query_resp__descriptor)
		((Mgmt__CheckQueryResp *)resp)->leader = DAOS_RANK_NIL; /* not reported */
	if (resp != NULL && resp->descriptor == &ctl__storage_scan_resp__descriptor) {
		const Ctl__ScanNvmeResp *nvme = ((const Ctl__StorageScanResp *)resp)->nvme;

		for (size_t i = 0; nvme != NULL && i < nvme->n_ctrlrs; i++)
			restore_sizes(nvme->ctrlrs[i]);
	}
}
