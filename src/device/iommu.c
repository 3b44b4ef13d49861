/* Reads the members of IOMMU groups. It never changes the driver of one. */
#include "device/iommu.h"

#include <glob.h>
#include <string.h>

#include "common/fs.h"
#include "common/log.h"
#include "common/str.h"
#include "sysfs.h"

#define NO_IOMMU_MODE "/sys/module/vfio/parameters/enable_unsafe_noiommu_mode"

bool
dev_vfio_is_usable(const struct dev_env *env)
{
	_cleanup_(globfree) glob_t units = {0};
	char                       path[SYSFS_PATH_MAX], mode[8];

	(void)dev_sysfs_read(dev_sysfs_path(env, path, NO_IOMMU_MODE), mode, sizeof(mode));
	return str_eq(mode, "Y") ||
	       fs_exists(dev_sysfs_path(env, path, "/sys/kernel/iommu_groups/0")) ||
	       glob(dev_sysfs_path(env, path, "/sys/class/iommu/*"), 0, NULL, &units) == 0;
}

int64_t
dev_iommu_group(const struct dev_env *env, const char *kernel)
{
	char    path[SYSFS_PATH_MAX], name[32];
	int64_t group;

	dev_sysfs_link(dev_sysfs_path(env, path, "/sys/bus/pci/devices/%s/iommu_group", kernel),
		       name, sizeof(name));
	return str_to_i64(name, 10, &group) < 0 ? -1 : group;
}

/* These drivers start no DMA of their own, so the kernel tolerates them in an open group. */
static bool
is_tolerated(const char *driver)
{
	return driver[0] == '\0' || str_eq(driver, DEV_DRIVER_VFIO) || str_eq(driver, "pci-stub") ||
	       str_eq(driver, "pcieport");
}

/* The devices behind a VMD, whose domains have five digits, leave the bus with the VMD's driver. */
static bool
will_be_taken(const char *member, const struct pci_set *taken)
{
	struct pci_addr addr;

	return strcspn(member, ":") > 4 ||
	       (taken != NULL && pci_addr_parse(member, &addr, NULL) == 0 &&
		pci_set_has(taken, &addr));
}

int
dev_iommu_check(const struct dev_env *env, const char *kernel, const struct pci_set *taken,
		struct fault *f)
{
	_cleanup_(globfree) glob_t members = {0};
	char                       path[SYSFS_PATH_MAX], driver[32];

	dev_driver_read(env, kernel, driver, sizeof(driver));
	if (taken == NULL && !str_eq(driver, DEV_DRIVER_VFIO))
		return 0;
	(void)dev_sysfs_path(env, path, "/sys/bus/pci/devices/%s/iommu_group/devices/*", kernel);
	if (glob(path, 0, NULL, &members) != 0)
		return 0;
	for (size_t i = 0; i < members.gl_pathc; i++) {
		const char *member = basename(members.gl_pathv[i]);

		dev_driver_read(env, member, driver, sizeof(driver));
		if (str_eq(member, kernel) || is_tolerated(driver) || will_be_taken(member, taken))
			continue;
		(void)fault_plain(
		    f, -EBUSY,
		    "SPDK cannot open %s: its IOMMU group %lld also holds %s, which has "
		    "the driver %s",
		    kernel, (long long)dev_iommu_group(env, kernel), member, driver);
		fault_resolve(f,
			      "move the drive to another slot, or enable ACS in the firmware; or, "
			      "if the host does not need %s, unbind that from its driver",
			      member);
		return -EBUSY;
	}
	return 0;
}

void
dev_iommu_warn(const struct dev_env *env, const char *list)
{
	_cleanup_(pci_set_fini) struct pci_set named   = PCI_SET_INIT;
	_cleanup_(pci_set_fini) struct pci_set devices = PCI_SET_INIT;
	dev_drives                             drives  = {0};
	char                                   text[PCI_ADDR_TEXT_MAX];
	int                                    r = pci_set_parse(&named, list, ' ', NULL);

	if (r == 0 && named.n > 0)
		r = pci_set_backing_to_vmd(&named, &devices);
	else if (r == 0)
		r = dev_vmds_read(env, &devices) ?: dev_drives_read(env, &drives);
	vec_foreach (&drives, d)
		r = r ?: pci_set_add(&devices, &d->addr);
	vec_fini(&drives);
	for (size_t i = 0; r == 0 && i < devices.n; i++) {
		struct fault f = FAULT_INIT;

		if (dev_iommu_check(env, pci_addr_format(&devices.v[i], text), NULL, &f) < 0)
			log_notice("%s; %s", f.description, f.resolution);
	}
}
