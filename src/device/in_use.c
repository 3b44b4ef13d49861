/*
 * Finds the devices that a request would touch and claims each for a moment, with the protection
 * that our own prepare, format and reset give it.
 */
#include "device/in_use.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/sysmacros.h>

#include "blockdev/identity.h"
#include "claim.h"
#include "common/advice.h"
#include "common/str.h"
#include "late.h"
#include "prepare.h"
#include "sysfs.h"

struct bus {
	dev_drives     drives;
	struct pci_set vmds;
};

static void
bus_fini(struct bus *b)
{
	vec_fini(&b->drives);
	pci_set_fini(&b->vmds);
}

static int
bus_read(const struct dev_env *env, struct bus *b, struct fault *f)
{
	int r = dev_drives_read(env, &b->drives);

	if (r == 0)
		r = dev_vmds_read(env, &b->vmds);
	return r < 0 ? blk_use_unknown("every drive", "/sys/bus/pci/devices", r, f) : 0;
}

/* Checks a drive, or a VMD if `d` is NULL. */
static int
check_one(const struct dev_env *env, const struct pci_addr *addr, const struct dev_drive *d,
	  const struct pci_set *named, bool has_waited, struct fault *f)
{
	_cleanup_(dev_claim_release) struct dev_claim claim = {.has_waited = has_waited};

	if (d == NULL)
		return dev_claim_vmd(env, addr, named, &claim, f);
	return dev_claim_drive(
	    env, d, pci_set_has(named, addr) ? BLK_PROTECT_VOLUMES : BLK_PROTECT_ALL, &claim, f);
}

/* ---- a change of drivers ---- */

struct sorting {
	const struct dev_env               *env;
	const struct pbin_bdev_prepare_req *req;
	struct pbin_in_use_resp            *resp;
	struct pci_set                      named, allow, block, unused, used;
};

static void
sorting_fini(struct sorting *s)
{
	pci_set_fini(&s->named);
	pci_set_fini(&s->allow);
	pci_set_fini(&s->block);
	pci_set_fini(&s->unused);
	pci_set_fini(&s->used);
}

/* A device in use is reported only if it lacks the kind of driver that the request is for. */
static int
sort_one(struct sorting *s, const struct pci_addr *addr, const struct dev_drive *d)
{
	struct fault why = FAULT_INIT;
	char         text[PCI_ADDR_TEXT_MAX], driver[32];
	char        *sentence;

	if (check_one(s->env, addr, d, &s->named, !s->req->reset, &why) == 0)
		return pci_set_add(&s->unused, addr);
	dev_driver_read(s->env, pci_addr_format(addr, text), driver, sizeof(driver));
	if (dev_is_user_driver(driver) == s->req->reset) {
		sentence = dev_claim_refusal(d ? "drive" : "VMD", text, driver, &why);
		if (vec_push_take(&s->resp->skipped, sentence) < 0)
			return -ENOMEM;
	}
	return pci_set_add(&s->used, addr);
}

static int
sort_drives(const struct dev_env *env, const struct pbin_bdev_prepare_req *req,
	    struct pbin_in_use_resp *resp, struct fault *f)
{
	_cleanup_(sorting_fini) struct sorting s     = {.env = env, .req = req, .resp = resp};
	_cleanup_(bus_fini) struct bus         bus   = {0};
	const char                            *allow = req->allow_list ?: "";
	int                                    r     = pci_set_parse(&s.named, allow, ' ', f);

	if (r == 0)
		r = pci_set_parse(&s.allow, allow, ' ', f);
	if (r == 0)
		r = pci_set_parse(&s.block, req->block_list ?: "", ' ', f);
	if (r == 0)
		r = bus_read(env, &bus, f);
	if (r == 0 && req->enable_vmd && bus.vmds.n > 0)
		r = dev_vmd_filter(&bus.vmds, &s.allow, &s.block, &resp->vmd);
	if (r == 0 && !req->reset) {
		vec_fini(&bus.drives); /* their controllers and drivers may change */
		r = dev_await_late_drives(env, &s.allow, &s.block)
			?: dev_drives_read(env, &bus.drives);
	}
	for (size_t i = 0; r == 0 && resp->vmd && i < s.allow.n; i++)
		r = sort_one(&s, &s.allow.v[i], NULL);
	vec_foreach (&bus.drives, d) {
		if (r == 0 && !resp->vmd && !d->addr.behind_vmd &&
		    (s.allow.n == 0 || pci_set_has(&s.allow, &d->addr)) &&
		    !pci_set_has(&s.block, &d->addr))
			r = sort_one(&s, &d->addr, d);
	}
	if (r < 0)
		return r;
	resp->unused = pci_set_text(&s.unused, ' ');
	resp->used   = pci_set_text(&s.used, ' ');
	return resp->unused && resp->used ? 0 : -ENOMEM;
}

/* ---- after a change of drivers ---- */

/* SPDK's setup script leaves a drive with any signature or partition table alone, and reports success. */
static int
report_if_unbound(const struct dev_env *env, const struct pci_addr *addr, const struct dev_drive *d,
		  struct pbin_in_use_resp *resp)
{
	const struct pci_set   none     = PCI_SET_INIT;
	struct fault           why      = FAULT_INIT;
	_cleanup_(freep) char *refusal  = NULL;
	char                  *sentence = NULL;
	char                   text[PCI_ADDR_TEXT_MAX], driver[32];

	dev_driver_read(env, pci_addr_format(addr, text), driver, sizeof(driver));
	if (dev_is_user_driver(driver) || str_eq(driver, "igb_uio"))
		return 0;
	if (check_one(env, addr, d, &none, false, &why) == 0) {
		(void)fault_plain(&why, -EBUSY, "SPDK has not given it a user-space driver");
		fault_advise(
		    &why, ADVICE(INSPECT),
		    "SPDK takes no drive with a signature, so look for one: " CMD("lsblk --fs"));
		fault_advise(&why, ADVICE(ERASE_DEVICE, .hosts = ADVICE_THIS_HOST),
			     "Only if it has one, and its data is not needed, run " CMD_HARM(
				 ERASE_DEVICE, "wipefs --all DEVICE"));
	}
	refusal = dev_claim_refusal(d ? "drive" : "VMD", text, driver, &why);
	if (refusal != NULL)
		sentence = str_format("%s; then, if the server runs: " CMD(
					  "dmg storage nvme-rebind -l HOST -a " OPT_ARG),
				      refusal, text);
	if (vec_push_take(&resp->skipped, sentence) < 0)
		return -ENOMEM;
	return 0;
}

static int
report_unbound(const struct dev_env *env, const char *list, struct pbin_in_use_resp *resp,
	       struct fault *f)
{
	_cleanup_(bus_fini) struct bus         bus       = {0};
	_cleanup_(pci_set_fini) struct pci_set named     = PCI_SET_INIT;
	_cleanup_(pci_set_fini) struct pci_set endpoints = PCI_SET_INIT;
	int                                    r         = pci_set_parse(&named, list, ' ', f);

	if (r == 0)
		r = pci_set_backing_to_vmd(&named, &endpoints);
	if (r == 0)
		r = bus_read(env, &bus, f);
	vec_foreach (&bus.vmds, vmd)
		if (r == 0 && pci_set_has(&endpoints, vmd))
			r = report_if_unbound(env, vmd, NULL, resp);
	vec_foreach (&bus.drives, d)
		if (r == 0 && pci_set_has(&endpoints, &d->addr))
			r = report_if_unbound(env, &d->addr, d, resp);
	return r;
}

/* ---- erasing ---- */

/* A drive behind a VMD is reached through that VMD, so all of it must be unused. */
static int
check_drive(const struct dev_env *env, const struct bus *bus, const struct pci_set *named,
	    const struct pci_addr *addr, struct fault *f)
{
	struct pci_addr vmd;

	if (pci_addr_vmd(addr, &vmd))
		return check_one(env, &vmd, NULL, named, false, f);
	if (pci_set_has(&bus->vmds, addr))
		return check_one(env, addr, NULL, named, false, f);
	vec_foreach (&bus->drives, d) {
		if (pci_addr_compare(&d->addr, addr) == 0)
			return check_one(env, addr, d, named, false, f);
	}
	return 0; /* the helper that gets the request reports a missing drive */
}

static int
check_drives(const struct dev_env *env, char *const *addrs, size_t n, struct fault *f)
{
	_cleanup_(bus_fini) struct bus         bus   = {0};
	_cleanup_(pci_set_fini) struct pci_set named = PCI_SET_INIT;
	struct pci_addr                        addr;
	char                                   text[PCI_ADDR_TEXT_MAX];
	int                                    r = bus_read(env, &bus, f);

	for (size_t i = 0; r == 0 && i < n; i++) {
		r = pci_addr_parse(addrs[i], &addr, f);
		if (r == 0)
			r = pci_set_add(&named, &addr);
	}
	for (size_t i = 0; r == 0 && i < named.n; i++) {
		r = check_drive(env, &bus, &named, &named.v[i], f);
		if (r < 0)
			fault_wrap(f, "drive %s", pci_addr_format(&named.v[i], text));
	}
	return r;
}

static int
check_block(const struct dev_env *env, const char *name, enum blk_protect protect, struct fault *f)
{
	_cleanup_(dev_claim_release) struct dev_claim claim = {0};

	return dev_claim_block(env, name, protect, &claim, f);
}

static int
find_name(const struct dev_env *env, dev_t device, char *name, size_t size, struct fault *f)
{
	char path[SYSFS_PATH_MAX];

	dev_sysfs_link(
	    dev_sysfs_path(env, path, "/sys/dev/block/%u:%u", major(device), minor(device)), name,
	    size);
	return name[0] == '\0' ? blk_use_unknown("the device", path, -ENOENT, f) : 0;
}

static int
check_device(const struct dev_env *env, dev_t device, struct fault *f)
{
	char name[64];

	return find_name(env, device, name, sizeof(name), f)
		   ?: check_block(env, name, BLK_PROTECT_VOLUMES, f);
}

/* ---- contents ---- */

struct reading {
	const char              *name;
	struct pbin_in_use_resp *resp;
};

/* A device that cannot be read is left out. The claim before its erasure fails then. */
static int
read_block(const struct dev_env *env, const char *block, void *arg)
{
	const struct reading *x = arg;
	struct pbin_contents *row;
	struct blk_contents   found;
	struct stat           st;
	char                  path[SYSFS_PATH_MAX];

	if (blk_identify(dev_sysfs_path(env, path, "/dev/%s", block), &found) < 0 ||
	    stat(path, &st) != 0)
		return 0;
	if (vec_push(&x->resp->contents, (struct pbin_contents){0}) < 0)
		return -ENOMEM;
	row  = &x->resp->contents.v[x->resp->contents.n - 1];
	*row = (struct pbin_contents){
	    .name          = strdup(x->name),
	    .drive_uuid    = strdup(found.drive.s),
	    .foreign       = strdup(found.foreign),
	    .is_ext4       = found.is_ext4,
	    .is_unused     = found.is_unused,
	    .caches_writes = blk_caches_writes(dev_root(env), path, st.st_rdev),
	};
	return row->name != NULL && row->drive_uuid != NULL && row->foreign != NULL ? 0 : -ENOMEM;
}

static int
read_drives(const struct dev_env *env, const char *list, struct pbin_in_use_resp *resp,
	    struct fault *f)
{
	_cleanup_(bus_fini) struct bus         bus   = {0};
	_cleanup_(pci_set_fini) struct pci_set named = PCI_SET_INIT;
	int r = pci_set_parse(&named, list, ' ', f) ?: bus_read(env, &bus, f);

	vec_foreach (&bus.drives, d)
		if (r == 0 && dev_set_covers(&named, &d->addr) &&
		    dev_drive_blocks(env, d, read_block, &(struct reading){d->text, resp}) ==
			-ENOMEM)
			r = -ENOMEM;
	return r;
}

static int
read_device(const struct dev_env *env, dev_t device, struct pbin_in_use_resp *resp, struct fault *f)
{
	char name[64];

	return find_name(env, device, name, sizeof(name), f)
		   ?: read_block(env, name, &(struct reading){name, resp});
}

/* ---- persistent memory ---- */

static int
check_region(const struct dev_env *env, const char *region, struct fault *f)
{
	_cleanup_(globfree) glob_t blocks = {0}, dax = {0};
	char                       path[SYSFS_PATH_MAX];
	int                        r = 0;

	(void)snprintf(path, sizeof(path), "%s/*/block/*", region);
	if (glob(path, 0, NULL, &blocks) == GLOB_NOSPACE)
		return -ENOMEM;
	(void)snprintf(path, sizeof(path), "%s/dax*/dax*.*", region);
	if (glob(path, 0, NULL, &dax) == GLOB_NOSPACE)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && i < blocks.gl_pathc; i++)
		r = check_block(env, basename(blocks.gl_pathv[i]), BLK_PROTECT_NOTHING, f);
	for (size_t i = 0; r == 0 && i < dax.gl_pathc; i++)
		r = dev_check_dax(env, basename(dax.gl_pathv[i]), f);
	return r;
}

/* As dev_pmem_region_socket() decides it; -1 if the region's first module does not tell. */
static int64_t
socket_of(const struct dev_env *env, const char *region)
{
	char    path[SYSFS_PATH_MAX], mapping[128];
	int64_t handle;

	(void)snprintf(path, sizeof(path), "%s/mapping0", region);
	(void)dev_sysfs_read(path, mapping, sizeof(mapping));
	(void)dev_sysfs_path(env, path, "/sys/bus/nd/devices/%.*s/nfit/handle",
			     (int)strcspn(mapping, ","), mapping);
	handle = dev_sysfs_read_i64(path, 16, -1);
	return handle < 0 ? -1 : handle >> 12 & 0xf;
}

static int
check_pmem(const struct dev_env *env, const struct pbin_opt_int *socket, struct fault *f)
{
	_cleanup_(globfree) glob_t regions = {0};
	char                       path[SYSFS_PATH_MAX];
	int                        r = 0;

	if (glob(dev_sysfs_path(env, path, "/sys/bus/nd/devices/region*"), 0, NULL, &regions) ==
	    GLOB_NOSPACE)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && i < regions.gl_pathc; i++) {
		int64_t on = socket_of(env, regions.gl_pathv[i]);

		if (!socket->set || on < 0 || on == socket->value)
			r = check_region(env, regions.gl_pathv[i], f);
	}
	if (r < 0)
		fault_wrap(f, "nothing was changed");
	return r;
}

int
dev_in_use(const struct dev_env *env, const struct pbin_in_use_req *req,
	   struct pbin_in_use_resp *resp, struct fault *f)
{
	int r = req->prepare ? sort_drives(env, req->prepare, resp, f) : 0;

	if (r == 0 && req->drives.n > 0)
		r = check_drives(env, req->drives.v, req->drives.n, f);
	if (r == 0 && !str_empty(req->for_spdk))
		r = report_unbound(env, req->for_spdk, resp, f);
	if (r == 0 && req->device.set)
		r = check_device(env, (dev_t)req->device.value, f);
	if (r == 0 && req->pmem_reset != NULL)
		r = check_pmem(env, &req->pmem_reset->socket_id, f);
	if (r == 0 && !str_empty(req->read_drives))
		r = read_drives(env, req->read_drives, resp, f);
	if (r == 0 && req->read_device.set)
		r = read_device(env, (dev_t)req->read_device.value, resp, f);
	return r;
}
