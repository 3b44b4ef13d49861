/*
 * The kernel shuts a drive down when it is unbound, which takes a large one about 14 s, so each
 * drive has a thread. A VMD would shut its drives down one after another, so those are unbound
 * first. The VMDs themselves then follow in turn: only NVMe's driver is known to bear parallel unbinds.
 */
#include "bind.h"

#include <stdio.h>
#include <string.h>

#include "common/fs.h"
#include "common/str.h"
#include "parallel.h"
#include "sysfs.h"

#define PROBE_TRIES   20
#define PROBE_WAIT_MS 500
#define BIND_WAIT_MS  10000

struct device {
	const struct dev_env *env;
	const char           *kernel;
	const char           *driver;
};

/* ---- one device ---- */

static bool
is_bound(void *arg)
{
	const struct device *d = arg;
	char                 now[32];

	dev_driver_read(d->env, d->kernel, now, sizeof(now));
	return str_eq(now, d->driver);
}

static int
write_address(const char *path, const char *kernel)
{
	char line[40];

	(void)snprintf(line, sizeof(line), "%s\n", kernel);
	return dev_sysfs_write(path, line);
}

static int
unbind(const struct dev_env *env, const char *kernel)
{
	char path[SYSFS_PATH_MAX];

	(void)dev_sysfs_path(env, path, "/sys/bus/pci/devices/%s/driver/unbind", kernel);
	return fs_exists(path) ? write_address(path, kernel) : 0;
}

/* Asks the kernel to find a driver for the device. */
static int
probe(const struct dev_env *env, const char *kernel)
{
	char path[SYSFS_PATH_MAX];

	return write_address(dev_sysfs_path(env, path, "/sys/bus/pci/drivers_probe"), kernel);
}

/* NULL clears it. */
static int
set_override(const struct dev_env *env, const char *kernel, const char *driver)
{
	char path[SYSFS_PATH_MAX];

	(void)dev_sysfs_path(env, path, "/sys/bus/pci/devices/%s/driver_override", kernel);
	return dev_sysfs_write(path, driver != NULL ? driver : "\n");
}

/*
 * The write fails while VFIO is still releasing the device of a process that has just ended, so it is
 * repeated. One that the kernel has accepted is not: the probe of a dead drive can take two minutes.
 */
static int
probe_until_bound(struct device *d)
{
	int r = 0;

	for (unsigned i = 0; i < PROBE_TRIES && r != -ENOENT && r != -EROFS; i++) {
		r = probe(d->env, d->kernel);
		if (dev_sysfs_wait(is_bound, d, r == 0 ? BIND_WAIT_MS : PROBE_WAIT_MS))
			return 0;
		if (r == 0)
			return -ETIMEDOUT;
	}
	return r;
}

static void
bind_one(const struct dev_env *env, struct dev_binding *b)
{
	struct device d = {env, b->kernel, b->driver};
	int           r;

	if (is_bound(&d))
		return;
	r = unbind(env, b->kernel);
	if (r == 0) {
		r = set_override(env, b->kernel, b->driver) ?: probe_until_bound(&d);
		/* An override that stays would keep other tools from binding the device. */
		if (set_override(env, b->kernel, NULL) == 0 && r < 0 &&
		    dev_is_user_driver(b->driver))
			(void)probe(env, b->kernel); /* r is the error that matters */
	}
	if (r < 0)
		b->err = fault_plain(
		    &b->fault, r, "cannot give PCI device %s to driver %s: %s", b->kernel,
		    b->driver,
		    r == -ETIMEDOUT ? "the driver has not taken it; see why in the kernel's log"
				    : strerror(-r));
}

/* ---- kernel modules ---- */

/* Whether the path exists afterwards. */
static bool
load_module(const struct dev_env *env, const char *name, const char *path)
{
	char *argv[] = {(char *)(uintptr_t)"modprobe", (char *)(uintptr_t)name, NULL};

	if (!fs_exists(path))
		(void)dev_run(env, argv, NULL); /* the path tells */
	return fs_exists(path);
}

static int
load_driver(const struct dev_env *env, const struct dev_binding *b, struct fault *f)
{
	char path[SYSFS_PATH_MAX];

	if (load_module(env, b->driver,
			dev_sysfs_path(env, path, "/sys/bus/pci/drivers/%s", b->driver)))
		return 0;
	(void)fault_plain(f, -ENODEV, "the kernel has no driver %s for %s", b->driver, b->kernel);
	fault_resolve(f, "load the kernel module %s (modprobe %s)", b->driver, b->driver);
	return -ENODEV;
}

static int
load_drivers(const struct dev_env *env, const dev_bindings *bindings, struct fault *f)
{
	char path[SYSFS_PATH_MAX];
	bool uses_vfio = false;
	int  r         = 0;

	vec_foreach (bindings, b) {
		r         = r ?: load_driver(env, b, f);
		uses_vfio = uses_vfio || str_eq(b->driver, DEV_DRIVER_VFIO);
	}
	/* DPDK needs it, and vfio-pci does not always pull it in. Some platforms have none. */
	if (r == 0 && uses_vfio)
		(void)load_module(env, "vfio_iommu_type1",
				  dev_sysfs_path(env, path, "/sys/module/vfio_iommu_type1"));
	return r;
}

/* ---- all devices ---- */

/* Either a drive of the request, or a drive that must leave before its VMD. */
struct move {
	struct dev_binding     *binding;
	const struct dev_drive *behind;
};

struct plan {
	const struct dev_env *env;
	VEC(struct move) moves;
};

static bool
is_behind(const struct dev_drive *d, const struct dev_binding *vmd)
{
	struct pci_addr addr;
	char            text[PCI_ADDR_TEXT_MAX];

	return pci_addr_vmd(&d->addr, &addr) && str_eq(pci_addr_format(&addr, text), vmd->kernel);
}

static int
add_moves(struct plan *p, struct dev_binding *b, const dev_drives *drives)
{
	int r = 0;

	if (!b->is_vmd)
		return vec_push(&p->moves, ((struct move){.binding = b}));
	vec_foreach (drives, d) {
		if (r == 0 && !str_eq(b->driver, DEV_DRIVER_VMD) && is_behind(d, b))
			r = vec_push(&p->moves, ((struct move){.binding = b, .behind = d}));
	}
	return r;
}

static void
run_move(size_t index, void *arg)
{
	const struct plan *p = arg;
	const struct move *m = &p->moves.v[index];

	if (m->behind != NULL)
		(void)unbind(p->env, m->behind->kernel); /* otherwise its VMD does it */
	else
		bind_one(p->env, m->binding);
}

static const char *
name_move(size_t index, void *arg)
{
	const struct move *m = &((const struct plan *)arg)->moves.v[index];

	return m->behind != NULL ? m->behind->text : m->binding->kernel;
}

int
dev_bind_all(const struct dev_env *env, dev_bindings *bindings, struct fault *f)
{
	struct plan p      = {.env = env};
	dev_drives  drives = {0};
	int         r      = load_drivers(env, bindings, f) ?: dev_drives_read(env, &drives);

	vec_foreach (bindings, b)
		r = r ?: add_moves(&p, b, &drives);
	if (r == 0)
		dev_parallel("changing drivers", p.moves.n, run_move, name_move, &p);
	vec_foreach (bindings, b) {
		if (r == 0 && b->is_vmd)
			bind_one(env, b);
	}
	vec_foreach (&p.moves, m) {
		if (r == 0 && m->behind != NULL && m->binding->err < 0)
			(void)probe(env, m->behind->kernel); /* the VMD's fault is the result */
	}
	vec_fini(&p.moves);
	vec_fini(&drives);
	return r;
}
