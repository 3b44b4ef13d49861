/*
 * Maps a PCI device to the block devices and device files through which it can be in use. What
 * counts as use is decided by the blockdev module.
 */
#include "claim.h"

#include <dirent.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>

#include "common/fs.h"
#include "common/str.h"
#include "late.h"
#include "sysfs.h"

#define CONTROLLER_WAIT_MS 5000
#define SPDK_LOCK_FILE     "/var/tmp/spdk_pci_lock_%s"

struct namespace_walk {
	enum blk_protect  protect;
	struct dev_claim *claim;
	struct fault     *fault;
};

void
dev_claim_truncate(struct dev_claim *c, size_t n)
{
	while (c->blocks.n > n)
		closep(&c->blocks.v[--c->blocks.n].fd);
}

void
dev_claim_release(struct dev_claim *c)
{
	dev_claim_truncate(c, 0);
	vec_fini(&c->blocks);
}

int
dev_claim_block(const struct dev_env *env, const char *name, enum blk_protect protect,
		struct dev_claim *c, struct fault *f)
{
	struct dev_claimed_block block = {.fd = -EBADF};
	int                      r;

	vec_foreach (&c->blocks, b) {
		if (str_eq(b->name, name))
			return 0; /* another path to the same namespace */
	}
	(void)snprintf(block.name, sizeof(block.name), "%s", name);
	r = blk_claim(dev_root(env), name, protect, c->writable ? O_RDWR : O_RDONLY, &block.fd, f);
	if (r == 0 && vec_push(&c->blocks, block) < 0) {
		closep(&block.fd);
		r = fault_plain(f, -ENOMEM, "out of memory");
	}
	return r;
}

bool
dev_spdk_lock_held(const struct dev_env *env, const char *addr)
{
	struct flock          lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	char                  path[SYSFS_PATH_MAX];
	_cleanup_(closep) int fd = open(dev_sysfs_path(env, path, SPDK_LOCK_FILE, addr),
					O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	return fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

void
dev_spdk_lock_remove_stale(const struct dev_env *env, const char *addr)
{
	char path[SYSFS_PATH_MAX];

	if (!dev_spdk_lock_held(env, addr))
		(void)unlink(dev_sysfs_path(env, path, SPDK_LOCK_FILE, addr)); /* usually absent */
}

/* An engine or a virtual machine uses a device through one of its VFIO or UIO files. */
static int
check_device_files(const struct dev_env *env, const char *kernel, struct fault *f)
{
	static const struct {
		const char *sysfs, *dev;
	} kinds[] = {{"uio", ""}, {"vfio-dev", "vfio/devices/"}};
	char path[SYSFS_PATH_MAX], name[64];
	int  r = 0;

	if (dev_vfio_file(env, kernel, name, sizeof(name)))
		r = blk_check_writers(dev_root(env), name, f);
	for (size_t i = 0; r == 0 && i < ARRAY_SIZE(kinds); i++) {
		glob_t found = {0};

		(void)dev_sysfs_path(env, path, "/sys/bus/pci/devices/%s/%s/*", kernel,
				     kinds[i].sysfs);
		if (glob(path, 0, NULL, &found) == 0) {
			(void)snprintf(name, sizeof(name), "%s%s", kinds[i].dev,
				       basename(found.gl_pathv[0]));
			r = blk_check_writers(dev_root(env), name, f);
		}
		globfree(&found);
	}
	return r;
}

/* A device that the kernel's storage driver does not have. */
static int
check_other_driver(const struct dev_env *env, const char *kernel, const char *driver,
		   struct fault *f)
{
	if (driver[0] == '\0' || str_eq(driver, "pci-stub"))
		return 0;
	if (!dev_is_user_driver(driver) && !str_eq(driver, "igb_uio"))
		return fault_plain(f, -EBUSY, "it is in use by driver %s", driver);
	if (dev_spdk_lock_held(env, kernel))
		return fault_plain(f, -EBUSY, "it is in use by an engine or another SPDK program");
	return check_device_files(env, kernel, f);
}

static int
claim_namespace(const struct dev_env *env, const char *block, void *arg)
{
	const struct namespace_walk *w = arg;

	return dev_claim_block(env, block, w->protect, w->claim, w->fault);
}

struct controller {
	const struct dev_env   *env;
	const struct dev_drive *drive;
};

static bool
has_started(void *arg)
{
	const struct controller *c = arg;

	return !dev_drive_is_late(c->env, c->drive);
}

/* A controller that is still starting does not show its namespaces. */
static int
check_started(const struct dev_env *env, const struct dev_drive *d, bool has_waited,
	      struct fault *f)
{
	unsigned limit_ms = has_waited || d->ctrl[0] == '\0' ? 0 : CONTROLLER_WAIT_MS;

	if (dev_sysfs_wait(has_started, &(struct controller){env, d}, limit_ms))
		return 0;
	(void)fault_plain(f, -EBUSY,
			  "%s counts as in use because it cannot be checked: its controller is not "
			  "ready",
			  d->text);
	fault_resolve(
	    f,
	    "see why in the kernel's log, and try again when the drive is ready. The next "
	    "start of its engine prepares it, and so does " CMD(
		"dmg storage nvme-rebind -l HOST -a " OPT_ARG),
	    d->text);
	return -EBUSY;
}

int
dev_claim_drive(const struct dev_env *env, const struct dev_drive *d, enum blk_protect protect,
		struct dev_claim *c, struct fault *f)
{
	struct namespace_walk w = {protect, c, f};
	int                   r;

	if (!str_eq(d->driver, DEV_DRIVER_NVME))
		return check_other_driver(env, d->kernel, d->driver, f);
	r = check_started(env, d, c->has_waited, f);
	if (r < 0)
		return r;
	r = dev_drive_blocks(env, d, claim_namespace, &w);
	return r == 0 || r == -EBUSY ? r : blk_use_unknown(d->text, "its namespaces", r, f);
}

/* Whether a sysfs link leads below the VMD. A link that cannot be resolved may do so. */
static bool
is_below(const char *link, const char *vmd)
{
	char real[PATH_MAX], part[PCI_ADDR_TEXT_MAX + 2];

	(void)snprintf(part, sizeof(part), "/%s/", vmd);
	return realpath(link, real) == NULL ? errno != ENOENT : strstr(real, part) != NULL;
}

/* A VMD can also hide a SATA controller. */
static int
claim_other_disks(const struct dev_env *env, const char *vmd, struct dev_claim *c, struct fault *f)
{
	char                 path[SYSFS_PATH_MAX];
	DIR                 *dir = opendir(dev_sysfs_path(env, path, "/sys/block"));
	const struct dirent *e;
	int                  r = 0;

	if (dir == NULL)
		return errno == ENOENT ? 0 : blk_use_unknown(vmd, path, -errno, f);
	while (r == 0 && (e = readdir(dir)) != NULL) {
		if (!str_starts(e->d_name, "nvme") &&
		    is_below(dev_sysfs_path(env, path, "/sys/block/%s", e->d_name), vmd))
			r = dev_claim_block(env, e->d_name, BLK_PROTECT_ALL, c, f);
	}
	(void)closedir(dir);
	return r;
}

int
dev_claim_vmd(const struct dev_env *env, const struct pci_addr *vmd, const struct pci_set *named,
	      struct dev_claim *c, struct fault *f)
{
	char       path[SYSFS_PATH_MAX], text[PCI_ADDR_TEXT_MAX], driver[32];
	dev_drives drives = {0};
	int        r;

	dev_driver_read(env, pci_addr_format(vmd, text), driver, sizeof(driver));
	if (!str_eq(driver, DEV_DRIVER_VMD))
		return check_other_driver(env, text, driver, f);
	r = dev_drives_read(env, &drives);
	if (r < 0)
		return blk_use_unknown(text, "/sys/bus/pci/devices", r, f);
	vec_foreach (&drives, d) {
		if (r == 0 &&
		    is_below(dev_sysfs_path(env, path, "/sys/bus/pci/devices/%s", d->kernel), text))
			r = dev_claim_drive(env, d,
					    dev_set_covers(named, &d->addr) ? BLK_PROTECT_VOLUMES
									    : BLK_PROTECT_ALL,
					    c, f);
	}
	vec_fini(&drives);
	return r < 0 ? r : claim_other_disks(env, text, c, f);
}

int
dev_check_dax(const struct dev_env *env, const char *name, struct fault *f)
{
	char path[SYSFS_PATH_MAX];

	if (access(dev_sysfs_path(env, path, "/sys/bus/dax/drivers/kmem/%s", name), F_OK) == 0)
		return fault_plain(f, -EBUSY, "%s is in use as system memory", name);
	return blk_check_writers(dev_root(env), name, f);
}

char *
dev_claim_refusal(const char *kind, const char *addr, const char *driver, const struct fault *why)
{
	return str_format("%s %s stays with %s: %s%s%s", kind, addr,
			  dev_is_user_driver(driver) ? driver : "the kernel", why->description,
			  why->resolution[0] ? "; " MARK_FIX : "", why->resolution);
}
