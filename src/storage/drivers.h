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
/* Fault 304 if the PCI bus lacks a drive or a VMD of the engine. */
int stor_check_drives_present(const struct stor_host *h, unsigned idx, struct fault *f);
/* Adds the VMDs of the host to the set. */
int stor_find_vmds(const struct stor_host *h, struct pci_set *out);
