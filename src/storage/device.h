/*
 * Real devices of the host: NVMe drives and persistent memory. Everything here asks the privileged
 * helper (room pbin), so nothing of it needs root or a hardware library in this process, and every
 * function is BLOCKING: call it through loop_job_submit().
 *
 * Answers are the helper's own messages and are released with pbin_fini() and their description.
 * Errors carry the helper's fault; without a helper that is fault 4.
 */
#pragma once

#include "pbin/messages.h"
#include "storage/storage.h"

/*
 * Drives with identity, health, link and namespaces: those of the engines that are set, fault 304 when
 * one of them is missing; with no engine set all of the host, which is not asked for when the bus has
 * none. Upstream's helper must first prepare the unused ones. The caller makes sure that no engine has
 * the drives. Release: PBIN_BDEV_SCAN_RESP.
 */
int stor_nvme_scan_engines(const struct stor_host *h, const bool engines[STOR_MAX_ENGINES],
			   struct pbin_bdev_scan_resp *ret, struct fault *f);
/*
 * The same for drives that these engines are using: only those that the kernel's driver has, which can
 * be asked at any time. One that is missing is left out. Nothing is asked if the engines use SPDK.
 */
int stor_nvme_scan_used(const struct stor_host *h, const bool engines[STOR_MAX_ENGINES],
			struct pbin_bdev_scan_resp *ret, struct fault *f);
/* No I/O. Whether a drive belongs to a tier, and its roles. One behind a VMD belongs with that. */
bool stor_drive_roles(const struct stor_host *h, const char *pci_addr, uint32_t *ret_roles);
/* No I/O. Some engine has class dcpm; has drives of class nvme. */
bool stor_uses_pmem(const struct stor_host *h);
bool stor_uses_nvme(const struct stor_host *h, unsigned idx);

/*
 * Makes storage ready for the engines. Those with SPDK get hugepages on their NUMA nodes, for emulated
 * drives too, and a driver for user space. Only configured drives are touched; without any that needs
 * something nothing is done.
 */
int stor_nvme_prepare(struct stor_host *h, struct fault *f);

/* StorageNvmeRebind: one drive, after it was plugged in, gets the driver the engines need. */
int stor_nvme_rebind(const struct stor_host *h, const char *pci_addr, struct fault *f);

/*
 * Firmware of drives and of memory modules. req.devices selects by PCI address or module UID, model
 * and revision by text; all empty: everything. An update needs req.path, and takes only configured drives unless it names others. Faults of the selection:
 * 209, 210, 305, 306. Releases: PBIN_NVME_FIRMWARE_RESP, PBIN_SCM_FIRMWARE_RESP.
 */
int stor_nvme_firmware_query(const struct stor_host *h, const struct pbin_firmware_req *req,
			     struct pbin_nvme_firmware_resp *ret, struct fault *f);
int stor_nvme_firmware_update(const struct stor_host *h, const struct pbin_firmware_req *req,
			      struct pbin_nvme_firmware_resp *ret, struct fault *f);
int stor_scm_firmware_query(const struct stor_host *h, const struct pbin_firmware_req *req,
			    struct pbin_scm_firmware_resp *ret, struct fault *f);
int stor_scm_firmware_update(const struct stor_host *h, const struct pbin_firmware_req *req,
			     struct pbin_scm_firmware_resp *ret, struct fault *f);

/* Modules and namespaces of persistent memory. Release: PBIN_SCM_SCAN_RESP. */
int stor_pmem_scan(const struct stor_host *h, struct pbin_scm_scan_resp *ret, struct fault *f);
