/*
 * Persistent memory and drives as the privileged helper finds them, for StorageScan: what no running
 * engine can tell.
 */
#pragma once

#include "ctl/storage_nvme.pb-c.h"
#include "ctl/storage_scm.pb-c.h"
#include "storage/device.h"

struct srv_hw_scan {
	struct pbin_scm_scan_resp  pmem;
	int                        pmem_err;
	struct fault               pmem_fault;
	struct pbin_bdev_scan_resp drives;
	int                        drives_err;
	struct fault               drives_fault;
	struct pbin_bdev_scan_resp used;   /* drives of running engines */
	void                      *memory; /* of the messages that were filled */
};

struct srv_hw_scan_req {
	bool pmem; /* look for persistent memory */
	bool drives;
	/* others tell of theirs: engines are asked about one by one, and one that fails hides none */
	bool several;
	bool engines[STOR_MAX_ENGINES]; /* whose drives; none: all of the host */
	bool running
	    [STOR_MAX_ENGINES]; /* engines that tell of their drives, without the drives' health */
	bool health;
	bool basic; /* without model, serial, firmware and device tables */
};

/*
 * BLOCKING. Asks the helper only when the host has such hardware or the configuration names some. An
 * error of persistent memory counts only when an engine uses it.
 */
void srv_hw_scan_read(const struct stor_host *h, const struct srv_hw_scan_req *req,
		      struct srv_hw_scan *ret);
/* Namespaces, or modules when there are none. Messages borrow from the scan. 0 or -ENOMEM. */
int srv_hw_scan_fill_scm(struct srv_hw_scan *scan, Ctl__ScanScmResp *resp);
/*
 * Adds the drives to what resp holds: its list is replaced by one that the scan owns. Drives that it
 * holds get the health that their engine could not tell.
 */
int srv_hw_scan_fill_nvme(struct srv_hw_scan *scan, const struct stor_host *h,
			  const struct srv_hw_scan_req *req, Ctl__ScanNvmeResp *resp);
/*
 * An engine that uses the kernel's driver knows nothing of the state of its drive: it tells no temperature. The second
 * function adds to its figures what the scan found of drives in use.
 */
bool srv_lacks_health(const Ctl__NvmeController *c);
void srv_hw_scan_add_health(const struct srv_hw_scan *scan, Ctl__NvmeController *c);
/* A memory module as a message, which borrows from it. */
void srv_module_message(const struct pbin_scm_module *from, Ctl__ScmModule *m);
void srv_hw_scan_fini(struct srv_hw_scan *scan);
