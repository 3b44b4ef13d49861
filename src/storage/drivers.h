/* What sysfs says about the drivers of NVMe drives and VMDs. No function needs root. */
#pragma once

#include "common/pci.h"
#include "storage/storage.h"

/* Whether the address is that of a VMD, or of a drive behind one. */
bool stor_is_on_vmd(const struct stor_host *h, const char *pci_addr);
/* Whether SPDK can open the drive: it has a user-space driver, or its VMD has. */
bool stor_has_user_driver(const struct stor_host *h, const char *pci_addr);
/* Whether the drive is present, but an engine could not open it until it is prepared. */
bool stor_drive_is_unprepared(const struct stor_host *h, const char *pci_addr);
/* BLOCKING, before an engine starts: has the helper prepare those of its drives. See device.c. */
int stor_engine_prepare_drives(const struct stor_host *h, unsigned idx, struct fault *f);
/* Fault 304 if the PCI bus lacks a drive or a VMD of the engine. */
int stor_check_drives_present(const struct stor_host *h, unsigned idx, struct fault *f);
/* Logs a notice for each IOMMU group with drives of two engines. Only one process can open it. */
void stor_warn_of_shared_groups(const struct stor_host *h);
/* Logs one for each drive of the engine whose group will be closed by a device that is not configured. */
void stor_warn_of_foreign_members(const struct stor_host *h, unsigned idx);
/* Adds the VMDs of the host to the set. */
int stor_find_vmds(const struct stor_host *h, struct pci_set *out);
