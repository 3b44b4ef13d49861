/*
 * The PCI bus as sysfs shows it.
 *
 * A drive behind a volume management device (VMD) lives in a PCI domain of its own (10000 and up).
 * Configurations name it by the VMD's address: that is found in the real path of its directory.
 */
#include "pci.h"

#include <dirent.h>
#include <stdio.h>
#include <string.h>

#include "common/dir.h"
#include "common/fs.h"
#include "common/str.h"
#include "sysfs.h"

#define CLASS_NVME   0x010802
#define VENDOR_INTEL 0x8086

static const uint16_t vmd_devices[] = {0x201d, 0x28c0, 0x467f, 0x4c3d, 0x7d0b,
				       0x9a0b, 0xa77f, 0xad0b, 0xb06f};

/* ---- finding ---- */

/* "10000:01:00.0" behind 0000:5d:05.5 → 5d0505:01:00.0. */
static int
parse_behind_vmd(const struct dev_env *env, const char *kernel, struct pci_addr *ret)
{
	char            path[SYSFS_PATH_MAX], text[PCI_ADDR_TEXT_MAX], real[4096];
	const char     *domain;
	struct pci_addr vmd;

	(void)dev_sysfs_path(env, path, "/sys/bus/pci/devices/%s", kernel);
	if (realpath(path, real) == NULL)
		return -errno;
	domain = strstr(real, "/pci1"); /* pci10000:00: the VMD's own domain, below the VMD */
	if (domain == NULL || domain - real < 12)
		return -EINVAL;
	(void)snprintf(text, sizeof(text), "%.12s", domain - 12);
	if (pci_addr_parse(text, &vmd, NULL) < 0)
		return -EINVAL;
	(void)snprintf(text, sizeof(text), "%02x%02x%02x%s", vmd.bus, vmd.device, vmd.function,
		       strchr(kernel, ':'));
	return pci_addr_parse(text, ret, NULL);
}

static int
fill_drive(const struct dev_env *env, const char *kernel, struct dev_drive *d)
{
	char path[SYSFS_PATH_MAX];
	int  r = strcspn(kernel, ":") > 4 ? parse_behind_vmd(env, kernel, &d->addr)
					  : pci_addr_parse(kernel, &d->addr, NULL);

	if (r < 0)
		return r;
	(void)pci_addr_format(&d->addr, d->text);
	(void)snprintf(d->kernel, sizeof(d->kernel), "%s", kernel);
	dev_driver_read(env, kernel, d->driver, sizeof(d->driver));
	d->numa_node = (int)MAX(
	    dev_sysfs_read_i64(
		dev_sysfs_path(env, path, "/sys/bus/pci/devices/%s/numa_node", kernel), 10, 0),
	    0);
	dir_foreach (dev_sysfs_path(env, path, "/sys/bus/pci/devices/%s/nvme", kernel), e) {
		if (str_starts(e.name, "nvme"))
			(void)snprintf(d->ctrl, sizeof(d->ctrl), "%.31s", e.name);
	}
	return 0;
}

static int
compare_drives(const void *a, const void *b)
{
	return pci_addr_compare(&((const struct dev_drive *)a)->addr,
				&((const struct dev_drive *)b)->addr);
}

/* Calls fn for each device's directory name. A host without PCI has none. */
static int
each_device(const struct dev_env *env, int (*fn)(const struct dev_env *, const char *, void *),
	    void                 *arg)
{
	char           path[SYSFS_PATH_MAX];
	DIR           *dir = opendir(dev_sysfs_path(env, path, "/sys/bus/pci/devices"));
	struct dirent *e;
	int            r = 0;

	if (dir == NULL)
		return errno == ENOENT ? 0 : -errno;
	while (r == 0 && (e = readdir(dir)) != NULL) {
		if (e->d_name[0] != '.')
			r = fn(env, e->d_name, arg);
	}
	(void)closedir(dir); /* nothing is left to do when it fails */
	return r;
}

static int
add_drive(const struct dev_env *env, const char *kernel, void *arg)
{
	char             path[SYSFS_PATH_MAX];
	dev_drives      *drives = arg;
	struct dev_drive d      = {0};

	(void)dev_sysfs_path(env, path, "/sys/bus/pci/devices/%s/class", kernel);
	if (dev_sysfs_read_i64(path, 0, 0) != CLASS_NVME || fill_drive(env, kernel, &d) < 0)
		return 0;
	return vec_push(drives, d);
}

int
dev_drives_read(const struct dev_env *env, dev_drives *ret)
{
	dev_drives d = {0};
	int        r = each_device(env, add_drive, &d);

	if (r < 0) {
		vec_fini(&d);
		return r;
	}
	if (d.n > 0)
		qsort(d.v, d.n, sizeof(*d.v), compare_drives);
	*ret = d;
	return 0;
}

static int
add_vmd(const struct dev_env *env, const char *kernel, void *arg)
{
	char            path[SYSFS_PATH_MAX];
	struct pci_addr addr;
	int64_t         vendor, device;

	vendor = dev_sysfs_read_i64(
	    dev_sysfs_path(env, path, "/sys/bus/pci/devices/%s/vendor", kernel), 0, 0);
	device = dev_sysfs_read_i64(
	    dev_sysfs_path(env, path, "/sys/bus/pci/devices/%s/device", kernel), 0, 0);
	for (size_t i = 0; vendor == VENDOR_INTEL && i < ARRAY_SIZE(vmd_devices); i++) {
		if (device == vmd_devices[i] && pci_addr_parse(kernel, &addr, NULL) == 0)
			return pci_set_add(arg, &addr);
	}
	return 0;
}

int
dev_vmds_read(const struct dev_env *env, struct pci_set *ret)
{
	return each_device(env, add_vmd, ret);
}

bool
dev_is_user_driver(const char *driver)
{
	return str_eq(driver, DEV_DRIVER_VFIO) || str_eq(driver, DEV_DRIVER_UIO);
}

bool
dev_set_covers(const struct pci_set *set, const struct pci_addr *a)
{
	struct pci_addr vmd;

	return pci_set_has(set, a) || (pci_addr_vmd(a, &vmd) && pci_set_has(set, &vmd));
}

/* ---- device files ---- */

bool
dev_vfio_file(const struct dev_env *env, const char *kernel, char *buf, size_t size)
{
	char path[SYSFS_PATH_MAX], group[32];

	dev_sysfs_link(dev_sysfs_path(env, path, "/sys/bus/pci/devices/%s/iommu_group", kernel),
		       group, sizeof(group));
	if (fs_exists(dev_sysfs_path(env, path, "/dev/vfio/noiommu-%s", group)))
		(void)snprintf(buf, size, "vfio/noiommu-%s", group);
	else
		(void)snprintf(buf, size, "vfio/%s", group);
	return group[0] != '\0';
}

/* "nvme0c1n1", one path of several, is used as "nvme0n1". */
static void
block_name(const char *entry, char *buf, size_t size)
{
	size_t head = strlen("nvme") + strspn(entry + strlen("nvme"), "0123456789");
	size_t skip = entry[head] == 'c' ? 1 + strspn(entry + head + 1, "0123456789") : 0;

	(void)snprintf(buf, size, "%.*s%s", (int)head, entry,
		       entry + head + skip); /* names are short */
}

int
dev_drive_blocks(const struct dev_env *env, const struct dev_drive *d, dev_block_fn fn, void *arg)
{
	char           path[SYSFS_PATH_MAX], name[64];
	DIR           *dir;
	struct dirent *e;
	int            r = 0;

	if (d->ctrl[0] == '\0')
		return 0;
	dir = opendir(dev_sysfs_path(env, path, "/sys/class/nvme/%s", d->ctrl));
	if (dir == NULL)
		return -errno;
	while (r == 0 && (e = readdir(dir)) != NULL) {
		if (!str_starts(e->d_name, "nvme"))
			continue;
		block_name(e->d_name, name, sizeof(name));
		r = fn(env, name, arg);
	}
	(void)closedir(dir); /* nothing is left to do when it fails */
	return r;
}

/* ---- drivers ---- */

void
dev_driver_read(const struct dev_env *env, const char *kernel, char *buf, size_t size)
{
	char path[SYSFS_PATH_MAX];

	dev_sysfs_link(dev_sysfs_path(env, path, "/sys/bus/pci/devices/%s/driver", kernel), buf,
		       size);
}
