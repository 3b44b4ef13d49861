/*
 * Whether there are NVMe drives and persistent memory, and the block devices of a drive that the
 * kernel's driver has.
 */
#include <dirent.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/dir.h"
#include "common/str.h"
#include "hw_private.h"

#define PREFIX        "nvme"
#define CLASS_NVME 0x010802 /* of PCI */
#define CLASS_RAID 0x0104   /* its first bytes for RAID controllers, which VMDs call themselves */

/*
 * "nvme0n1", or "nvme0c1n1" for one path of several, whose data is reached through "nvme0n1". False
 * for other names.
 */
static bool
parse_name(const char *name, unsigned *ret_ctrl, unsigned *ret_ns)
{
	unsigned path;
	int      end = 0;

	if (sscanf(name, PREFIX "%un%u%n", ret_ctrl, ret_ns, &end) == 2 && name[end] == '\0')
		return true;
	end = 0;
	return sscanf(name, PREFIX "%uc%un%u%n", ret_ctrl, &path, ret_ns, &end) == 3 &&
	       name[end] == '\0';
}

static int
each_block(const char *dir_path, hw_nvme_fn fn, void *arg)
{
	DIR           *dir = opendir(dir_path);
	struct dirent *e;
	unsigned       ctrl, ns;
	int            r = 0;

	if (dir == NULL)
		return -errno;
	while (r == 0 && (e = readdir(dir)) != NULL) {
		char path[64];

		if (!parse_name(e->d_name, &ctrl, &ns))
			continue;
		(void)snprintf(path, sizeof(path), "/dev/" PREFIX "%un%u", ctrl, ns); /* fits */
		r = fn(path, ns, arg);
	}
	(void)closedir(dir); /* nothing is left to do when it fails */
	return r;
}

/*
 * The kernel's name of a configured address. The kernel gives each VMD a PCI domain of its own, so
 * 5d0505:01:00.0 is the device <domain>:01:00.0 below 0000:5d:05.5.
 */
static const char *
kernel_name(const struct hw_env *env, const char *pci_addr, char buf[PCI_ADDR_TEXT_MAX])
{
	char            pattern[HW_PATH_MAX], real[PATH_MAX], parent[PCI_ADDR_TEXT_MAX];
	struct pci_addr a, vmd;
	glob_t          found = {0};

	if (pci_addr_parse(pci_addr, &a, NULL) < 0)
		return pci_addr;
	(void)pci_addr_format(&a, buf);
	if (!pci_addr_vmd(&a, &vmd) ||
	    hw_path(env, pattern, sizeof(pattern), "/sys/bus/pci/devices/?????%s",
		    strchr(buf, ':')) < 0)
		return buf;
	(void)snprintf(parent, sizeof(parent), ":%02x:%02x.%x/pci", vmd.bus, vmd.device,
		       vmd.function);
	(void)glob(pattern, 0, NULL, &found); /* without a match the caller finds no device */
	for (size_t i = 0; i < found.gl_pathc; i++) {
		if (realpath(found.gl_pathv[i], real) != NULL && strstr(real, parent) != NULL)
			(void)snprintf(buf, PCI_ADDR_TEXT_MAX, "%s", basename(real));
	}
	globfree(&found);
	return buf;
}

/* Directory of the drive's controller in sysfs. */
static int
find_ctrl(const struct hw_env *env, const char *pci_addr, char path[HW_PATH_MAX])
{
	char parent[HW_PATH_MAX];
	int  r = hw_path(env, parent, sizeof(parent), "/sys/bus/pci/devices/%s/nvme", pci_addr);

	if (r < 0)
		return r;
	dir_foreach (parent, e) {
		if (str_starts(e.name, PREFIX))
			return hw_path(env, path, HW_PATH_MAX, "/sys/bus/pci/devices/%s/nvme/%s",
				       pci_addr, e.name);
	}
	return -ENODEV;
}

int
hw_nvme_each_block(const struct hw_env *env, const char *pci_addr, hw_nvme_fn fn, void *arg)
{
	char path[HW_PATH_MAX], name[PCI_ADDR_TEXT_MAX];
	int  r = find_ctrl(env, kernel_name(env, pci_addr, name), path);

	return r < 0 ? r : each_block(path, fn, arg);
}

/* An unreadable file gives an empty text. */
static void
read_member(const char *dir, const char *name, char *buf, size_t size)
{
	_cleanup_(freep) char *path = str_format("%s/%s", dir, name);
	_cleanup_(freep) char *text = NULL;

	buf[0] = '\0';
	if (path != NULL && hw_read_text(path, &text) == 0)
		(void)snprintf(buf, size, "%s", text); /* the standard's sizes fit */
}

int
hw_nvme_read(const struct hw_env *env, const char *pci_addr, struct hw_nvme *ret)
{
	char        path[HW_PATH_MAX], device[HW_PATH_MAX], name[PCI_ADDR_TEXT_MAX];
	const char *kernel = kernel_name(env, pci_addr, name);
	int64_t     node   = 0;
	int         r      = find_ctrl(env, kernel, path);

	if (r == 0)
		r = hw_path(env, device, sizeof(device), "/sys/bus/pci/devices/%s", kernel);
	if (r < 0)
		return r;
	*ret = (struct hw_nvme){0};
	(void)snprintf(ret->pci_addr, sizeof(ret->pci_addr), "%s", pci_addr); /* fits */
	read_member(path, "model", ret->model, sizeof(ret->model));
	read_member(path, "serial", ret->serial, sizeof(ret->serial));
	read_member(path, "firmware_rev", ret->firmware, sizeof(ret->firmware));
	read_member(device, "vendor", ret->vendor_id, sizeof(ret->vendor_id));
	if (hw_path(env, path, sizeof(path), "/sys/bus/pci/devices/%s/numa_node", kernel) == 0 &&
	    hw_read_i64(path, &node) == 0)
		ret->numa_node = (uint32_t)MAX(node, 0);
	return 0;
}

/* 0: there is no such device. */
static uint64_t
read_class(const struct hw_env *env, const char *pci_addr)
{
	char path[HW_PATH_MAX];
	uint64_t class = 0;

	if (hw_path(env, path, sizeof(path), "/sys/bus/pci/devices/%s/class", pci_addr) < 0 ||
	    hw_read_u64(path, 0, &class) < 0)
		return 0;
	return class;
}

bool
hw_has_drive_at(const struct hw_env *env, const struct pci_addr *addr)
{
	struct pci_addr vmd;
	char            text[PCI_ADDR_TEXT_MAX];
	uint64_t class;

	(void)pci_addr_format(pci_addr_vmd(addr, &vmd) ? &vmd : addr, text);
	class = read_class(env, text);
	return class == CLASS_NVME || class >> 8 == CLASS_RAID;
}

size_t
hw_count_nvme(const struct hw_env *env)
{
	char   path[HW_PATH_MAX];
	size_t n = 0;

	if (hw_path(env, path, sizeof(path), "/sys/bus/pci/devices") < 0)
		return 0;
	dir_foreach (path, e)
		n += e.name[0] != '.' && read_class(env, e.name) == CLASS_NVME;
	return n;
}

bool
hw_has_pmem(const struct hw_env *env)
{
	char path[HW_PATH_MAX];

	if (hw_path(env, path, sizeof(path), "/sys/bus/nd/devices") < 0)
		return false;
	dir_foreach (path, e)
		if (str_starts(e.name, "nmem"))
			return true;
	return false;
}
