/*
 * Making drives ready for user space, and giving them back (storage.md §6): which ones a request is
 * about, then hugepages, drivers and the rights of the user who runs the engines.
 */
#include "prepare.h"

#include <dirent.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "bind.h"
#include "claim.h"
#include "common/fs.h"
#include "common/str.h"
#include "iommu.h"
#include "late.h"
#include "module.h"
#include "nvme.h"
#include "owner.h"
#include "sysfs.h"

#define HUGE_DIR       "/dev/hugepages"
#define LOCK_DIR       "/var/tmp"
#define LOCK_PREFIX    "spdk_pci_lock_"
#define DEFAULT_PAGES  1024
#define HUGE_NODES_MAX 64

struct request {
	const struct dev_env               *env;
	const struct pbin_bdev_prepare_req *req;
	struct pbin_bdev_prepare_resp      *resp;
	struct pci_set                      named; /* the allow list as it was given */
	struct pci_set                      allow;
	struct pci_set                      block;
	bool                                vmd; /* the lists name VMDs */
	dev_drives                          drives;
	struct passwd                       user;
	/* One for all devices: two controllers can lead to the same namespace. */
	struct dev_claim claim;
	dev_bindings     bindings;
};

/* ---- what the request is about ---- */

static int
read_lists(struct request *q, struct fault *f)
{
	const char *allow = q->req->allow_list, *block = q->req->block_list;
	int         r = pci_set_parse(&q->allow, allow ? allow : "", ' ', f);

	if (r == 0)
		r = pci_set_parse(&q->block, block ? block : "", ' ', f);
	if (r == 0)
		r = pci_set_parse(&q->named, allow ? allow : "", ' ', f);
	if (r == 0 && q->req->enable_vmd && !q->req->keep_driver) {
		struct pci_set vmds = PCI_SET_INIT;

		r = dev_vmds_read(q->env, &vmds);
		if (r == 0 && vmds.n > 0)
			r = dev_vmd_filter(&vmds, &q->allow, &q->block, &q->vmd);
		pci_set_fini(&vmds);
	}
	return r;
}

static bool
is_wanted(const struct request *q, const struct pci_addr *a)
{
	return (q->allow.n == 0 || dev_set_covers(&q->allow, a)) && !dev_set_covers(&q->block, a);
}

/* ---- clean-up ---- */

/* Lockfiles carry the address of a drive; one behind a VMD belongs to that. */
static bool
lock_is_wanted(const struct request *q, const char *addr)
{
	struct pci_addr a, vmd;

	if (q->req->clean_lockfiles_any)
		return true;
	if (q->allow.n == 0 || pci_addr_parse(addr, &a, NULL) < 0)
		return false;
	if (pci_addr_vmd(&a, &vmd))
		a = vmd;
	return is_wanted(q, &a);
}

static int
clean_lockfiles(const struct request *q, struct pbin_bdev_prepare_resp *resp)
{
	char           path[SYSFS_PATH_MAX];
	DIR           *dir = opendir(dev_sysfs_path(q->env, path, LOCK_DIR));
	struct dirent *e;
	int            r = 0;

	if (dir == NULL)
		return errno == ENOENT ? 0 : -errno;
	while (r == 0 && (e = readdir(dir)) != NULL) {
		char *name;

		if (!str_starts(e->d_name, LOCK_PREFIX) ||
		    !lock_is_wanted(q, e->d_name + strlen(LOCK_PREFIX)) ||
		    dev_spdk_lock_held(q->env, e->d_name + strlen(LOCK_PREFIX)))
			continue;
		if (unlinkat(dirfd(dir), e->d_name, 0) != 0) {
			r = errno == ENOENT ? 0 : -errno; /* another clean-up was faster */
			continue;
		}
		name = str_format(LOCK_DIR "/%s", e->d_name);
		r    = vec_push_take(&resp->lockfiles_removed, name);
	}
	(void)closedir(dir); /* nothing is left to do when it fails */
	return r;
}

static int
clean(const struct request *q, struct pbin_bdev_prepare_resp *resp, struct fault *f)
{
	int r = 0;

	if (q->req->clean_hugepages)
		r = dev_huge_clean(q->env, &resp->hugepages_removed);
	if (r == 0 && q->req->clean_lockfiles)
		r = clean_lockfiles(q, resp);
	return r < 0 ? fault_plain(f, r, "cannot remove what SPDK left: %s", strerror(-r)) : 0;
}

/* ---- drivers ---- */

static int
add_binding(struct request *q, const char *kernel, const char *driver, bool is_vmd)
{
	struct dev_binding b = {.driver = driver, .is_vmd = is_vmd};

	(void)snprintf(b.kernel, sizeof(b.kernel), "%s", kernel);
	return vec_push(&q->bindings, b);
}

/*
 * Drives stay with the kernel's driver; one that has none, plugged in a moment ago, is given to it.
 * A reset does that behind its VMDs, where an interrupted prepare leaves such drives.
 */
static int
plan_orphans(struct request *q)
{
	int r = 0;

	vec_foreach (&q->drives, d) {
		if (r == 0 && d->driver[0] == '\0' && is_wanted(q, &d->addr) &&
		    (q->req->keep_driver || d->addr.behind_vmd))
			r = add_binding(q, d->kernel, DEV_DRIVER_NVME, false);
	}
	return r;
}

/* Reports a device that is left as it is. The request goes on, as with SPDK's own script. */
static int
skip(const struct request *q, const char *kind, const char *addr, const char *driver,
     const struct fault *why)
{
	return vec_push_take(&q->resp->skipped, dev_claim_refusal(kind, addr, driver, why));
}

static int
owner_fault(const char *what, int r, struct fault *f)
{
	return r < 0 ? fault_plain(f, r, "cannot change the owner of %s: %s", what, strerror(-r))
		     : 0;
}

/* Gives a file below /dev to the target user, or back on a reset. */
static int
change_owner(const struct dev_env *env, const char *name, void *arg)
{
	const struct request *q = arg;

	if (q->req->reset)
		return dev_owner_restore(env, name);
	return q->user.pw_uid == 0 ? 0 : dev_owner_set(env, name, q->user.pw_uid, q->user.pw_gid);
}

/* Claims a drive, or a VMD (`d` NULL), and chooses its driver. */
static int
plan_one(struct request *q, const struct pci_addr *addr, const struct dev_drive *d, struct fault *f)
{
	struct fault     why       = FAULT_INIT;
	size_t           n_claimed = q->claim.blocks.n;
	char             text[PCI_ADDR_TEXT_MAX], now[32];
	enum blk_protect protect =
	    pci_set_has(&q->named, addr) ? BLK_PROTECT_VOLUMES : BLK_PROTECT_ALL;
	const char *driver =
	    q->req->disable_vfio || !dev_vfio_is_usable(q->env) ? DEV_DRIVER_UIO : DEV_DRIVER_VFIO;
	int r;

	if (q->req->reset)
		driver = d ? DEV_DRIVER_NVME : DEV_DRIVER_VMD;
	dev_driver_read(q->env, pci_addr_format(addr, text), now, sizeof(now));
	if (q->req->reset && str_eq(now, driver))
		return 0;
	r = d ? dev_claim_drive(q->env, d, protect, &q->claim, &why)
	      : dev_claim_vmd(q->env, addr, &q->named, &q->claim, &why);
	if (r < 0) {
		dev_claim_truncate(&q->claim, n_claimed);
		return str_eq(now, driver) ? 0 : skip(q, d ? "drive" : "VMD", text, now, &why);
	}
	r = q->req->reset ? 0 : dev_module_check(q->env, f);
	return r < 0 ? r : add_binding(q, text, driver, d == NULL);
}

/* VMDs, or drives that are not behind one, are given to a driver; drives behind a VMD go with it. */
static int
plan_all(struct request *q, struct fault *f)
{
	int r = q->req->reset ? plan_orphans(q) : 0;

	for (size_t i = 0; q->vmd && r == 0 && i < q->allow.n; i++)
		r = plan_one(q, &q->allow.v[i], NULL, f);
	vec_foreach (&q->drives, d) {
		if (r == 0 && !q->vmd && !d->addr.behind_vmd && is_wanted(q, &d->addr))
			r = plan_one(q, &d->addr, d, f);
	}
	return r;
}

/* Changes the drivers, and the owners of the VFIO groups. Each binding keeps its own result. */
static int
change_drivers(struct request *q, struct fault *f)
{
	char group[64];
	int  r = q->req->keep_driver ? plan_orphans(q) : plan_all(q, f);

	if (r == 0)
		r = dev_bind_all(q->env, &q->bindings, f);
	dev_claim_release(&q->claim);
	vec_foreach (&q->bindings, b) {
		if (r == 0 && b->err == 0 && !q->req->keep_driver &&
		    !str_eq(b->driver, DEV_DRIVER_UIO) &&
		    dev_vfio_file(q->env, b->kernel, group, sizeof(group)))
			b->err = owner_fault(group, change_owner(q->env, group, q), &b->fault);
	}
	return r;
}

/* One fault that names every device whose binding has failed. */
static int
report_failures(const struct request *q, struct fault *f)
{
	int r = 0;

	vec_foreach (&q->bindings, b) {
		if (b->err < 0 && r == 0)
			r = fault_plain(f, b->err, "%s", b->fault.description);
		else if (b->err < 0)
			fault_wrap(f, "%s", b->fault.description);
	}
	return r;
}

/* Reads the drives again, and waits for those that the kernel's driver has just taken. */
static int
settle(struct request *q)
{
	dev_drives now;
	int        r = dev_drives_read(q->env, &now);

	if (r < 0)
		return r;
	vec_foreach (&now, d) {
		bool is_new = d->ctrl[0] != '\0';

		vec_foreach (&q->drives, old)
			is_new = is_new && !str_eq(old->ctrl, d->ctrl);
		if (is_new)
			dev_drive_await_blocks(q->env, d);
	}
	vec_fini(&q->drives);
	q->drives = now;
	return 0;
}

/* ---- rights ---- */

static int
change_drive_owner(struct request *q, const struct dev_drive *d, struct fault *f)
{
	int r = change_owner(q->env, d->ctrl, q);

	return owner_fault(d->text, r < 0 ? r : dev_drive_blocks(q->env, d, change_owner, q), f);
}

/* The contents are not checked: a value that an engine has stored can look like any signature. */
static int
give_drive(struct request *q, const struct dev_drive *d, struct fault *f)
{
	_cleanup_(dev_claim_release) struct dev_claim claim = {.has_waited = true};
	struct fault                                  why   = FAULT_INIT;

	if (dev_claim_drive(q->env, d, BLK_PROTECT_NOTHING, &claim, &why) < 0)
		return skip(q, "drive", d->text, d->driver, &why);
	return change_drive_owner(q, d, f);
}

/* Drives that keep the kernel's driver go to the user only when they are named. */
static int
give_named_drives(struct request *q, struct fault *f)
{
	int r = 0;

	vec_foreach (&q->drives, d) {
		if (r == 0 && d->ctrl[0] != '\0' && q->named.n > 0 && is_wanted(q, &d->addr))
			r = give_drive(q, d, f);
	}
	return r;
}

static int
give_all(struct request *q, struct fault *f)
{
	char path[SYSFS_PATH_MAX];

	if (chmod(dev_sysfs_path(q->env, path, "/dev/vfio/vfio"), 0666) != 0 && errno != ENOENT)
		return fault_plain(f, -errno, "cannot change the mode of %s: %s", path,
				   strerror(errno));
	if (q->user.pw_uid == 0)
		return 0;
	if (lchown(dev_sysfs_path(q->env, path, HUGE_DIR), q->user.pw_uid, q->user.pw_gid) != 0 &&
	    errno != ENOENT)
		return owner_fault(HUGE_DIR, -errno, f);
	return q->req->keep_driver ? give_named_drives(q, f) : 0;
}

static int
restore_owners(struct request *q, struct fault *f)
{
	int r = 0;

	vec_foreach (&q->drives, d) {
		if (r == 0 && d->ctrl[0] != '\0' && is_wanted(q, &d->addr))
			r = change_drive_owner(q, d, f);
	}
	return r;
}

/* ---- the request ---- */

static int
allocate(const struct request *q, struct fault *f)
{
	struct huge_node nodes[HUGE_NODES_MAX] = {
	    {0, q->req->hugepage_count > 0 ? (uint64_t)q->req->hugepage_count : DEFAULT_PAGES}};
	size_t n = 1;

	if (!str_empty(q->req->huge_nodes) &&
	    dev_huge_nodes_parse(q->req->huge_nodes, nodes, ARRAY_SIZE(nodes), &n) < 0)
		return fault_plain(f, -EINVAL, "HugeNodes \"%s\" is not understood",
				   q->req->huge_nodes);
	return dev_huge_allocate(q->env, nodes, n, f);
}

static int
find_user(struct request *q, char *buf, size_t size, struct fault *f)
{
	struct passwd *found = NULL;

	if (str_empty(q->req->target_user))
		return 0;                                                   /* root */
	(void)getpwnam_r(q->req->target_user, &q->user, buf, size, &found); /* found tells */
	return found ? 0 : fault_plain(f, -ENOENT, "there is no user %s", q->req->target_user);
}

static int
run(struct request *q, struct pbin_bdev_prepare_resp *resp, struct fault *f)
{
	char buf[4096];
	int  r = read_lists(q, f);

	if (r < 0)
		return r;
	if (q->req->clean_hugepages || q->req->clean_lockfiles)
		return clean(q, resp, f);
	resp->vmd_prepared = q->vmd;
	r                  = find_user(q, buf, sizeof(buf), f);
	if (r == 0 && !q->req->reset)
		r = dev_await_late_drives(q->env, &q->allow, &q->block);
	if (r == 0)
		r = dev_drives_read(q->env, &q->drives);
	if (r == 0 && q->req->reset)
		r = restore_owners(q, f);
	if (r == 0)
		r = change_drivers(q, f);
	if (r == 0)
		r = settle(q);
	if (r < 0)
		return r;
	if (q->req->reset)
		return report_failures(q, f) ?: dev_huge_release(q->env, f);
	r = allocate(q, f) ?: give_all(q, f);
	return r < 0 ? r : report_failures(q, f);
}

int
dev_nvme_prepare(const struct dev_env *env, const struct pbin_bdev_prepare_req *req,
		 struct pbin_bdev_prepare_resp *resp, struct fault *f)
{
	struct request q = {.env = env, .req = req, .resp = resp, .claim.has_waited = true};
	int            r = run(&q, resp, f);

	pci_set_fini(&q.named);
	pci_set_fini(&q.allow);
	pci_set_fini(&q.block);
	vec_fini(&q.drives);
	vec_fini(&q.bindings);
	return r;
}
