/*
 * IOMMU groups, from sysfs. VFIO opens a group only if no member has a driver of the kernel, and
 * only in one process. No function needs root.
 */
#pragma once

#include "pci.h"

/* Whether vfio-pci can take devices: the host has an IOMMU, or VFIO is in its no-IOMMU mode. */
bool dev_vfio_is_usable(const struct dev_env *env);
/* The number of a PCI device's group; -1 if it has none. */
int64_t dev_iommu_group(const struct dev_env *env, const char *kernel);
/*
 * -EBUSY, with a fault that names the member, if another device keeps VFIO from opening the group.
 * The devices in `taken` (may be NULL) will get vfio-pci too, so they do not count.
 */
int dev_iommu_check(const struct dev_env *env, const char *kernel, const struct pci_set *taken,
		    struct fault *f);
/* Logs that fault as a notice for each drive and VMD in the list (empty: all) that has vfio-pci. */
void dev_iommu_warn(const struct dev_env *env, const char *list);
