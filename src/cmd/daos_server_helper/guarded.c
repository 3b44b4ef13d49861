/*
 * Each method checks the paths of its request, then passes on a copy of the request that holds the
 * checked paths. The rules are in storage/guard.h.
 */
#include "guarded.h"

#include <pwd.h>

#include "common/safe_path.h"
#include "common/str.h"
#include "device/device.h"
#include "storage/guard.h"
#include "storage/serve.h"

int
helper_scm_mount(const void *req, void *resp, void *arg, struct fault *f)
{
	struct pbin_scm_mount_req own = *(const struct pbin_scm_mount_req *)req;
	struct stor_guard         g;
	int r = stor_guard_begin(&g, arg, STOR_GUARD_MOUNT, own.target, own.device);

	own.target = g.dir;
	own.device = g.device;
	if (r == 0)
		r = stor_serve_scm_mount(&g.ops, &own, resp, f);
	return stor_guard_end(&g, r, f);
}

int
helper_scm_unmount(const void *req, void *resp, void *arg, struct fault *f)
{
	struct pbin_scm_mount_req own = *(const struct pbin_scm_mount_req *)req;
	struct stor_guard         g;
	int                       r = stor_guard_begin(&g, arg, STOR_GUARD_MOUNT, own.target, NULL);

	own.target = g.dir;
	if (r == 0)
		r = stor_serve_scm_unmount(&g.ops, &own, resp, f);
	return stor_guard_end(&g, r, f);
}

int
helper_scm_format(const void *req, void *resp, void *arg, struct fault *f)
{
	struct pbin_scm_format_req own = *(const struct pbin_scm_format_req *)req;
	struct stor_guard          g;
	struct pbin_dcpm           dcpm = {.device = g.device};
	int                        r = stor_guard_begin(&g, arg, STOR_GUARD_FORMAT, own.mountpoint,
                                 own.dcpm ? own.dcpm->device : NULL);

	own.mountpoint = g.dir;
	own.dcpm       = own.dcpm ? &dcpm : NULL;
	if (r == 0)
		r = stor_serve_scm_format(&g.ops, &own, resp, f);
	return stor_guard_end(&g, r, f);
}

int
helper_scm_check(const void *req, void *resp, void *arg, struct fault *f)
{
	struct pbin_scm_format_req own = *(const struct pbin_scm_format_req *)req;
	struct stor_guard          g;
	struct pbin_dcpm           dcpm = {.device = g.device};
	int                        r = stor_guard_begin(&g, arg, STOR_GUARD_FILES, own.mountpoint,
                                 own.dcpm ? own.dcpm->device : NULL);

	own.mountpoint = g.dir;
	own.dcpm       = own.dcpm ? &dcpm : NULL;
	if (r == 0)
		r = stor_serve_scm_check(&g.ops, &own, resp, f);
	return stor_guard_end(&g, r, f);
}

/* Control metadata without a device of its own is a plain directory. */
static enum stor_guard_use
meta_use(const char *device, enum stor_guard_use with_device)
{
	return str_empty(device) ? STOR_GUARD_FILES : with_device;
}

int
helper_meta_mount(const void *req, void *resp, void *arg, struct fault *f)
{
	struct pbin_meta_mount_req own = *(const struct pbin_meta_mount_req *)req;
	struct stor_guard          g;
	int r = stor_guard_begin(&g, arg, meta_use(own.device, STOR_GUARD_MOUNT), own.root_path,
				 own.device);

	own.root_path = g.dir;
	own.device    = g.device;
	if (r == 0)
		r = stor_serve_meta_mount(&g.ops, &own, resp, f);
	return stor_guard_end(&g, r, f);
}

int
helper_meta_unmount(const void *req, void *resp, void *arg, struct fault *f)
{
	struct pbin_meta_mount_req own = *(const struct pbin_meta_mount_req *)req;
	struct stor_guard          g;
	int r = stor_guard_begin(&g, arg, STOR_GUARD_MOUNT, own.root_path, NULL);

	own.root_path = g.dir;
	if (r == 0)
		r = stor_serve_meta_unmount(&g.ops, &own, resp, f);
	return stor_guard_end(&g, r, f);
}

int
helper_meta_format(const void *req, void *resp, void *arg, struct fault *f)
{
	struct pbin_meta_format_req own = *(const struct pbin_meta_format_req *)req;
	struct stor_guard           g;
	int r = stor_guard_begin(&g, arg, meta_use(own.device, STOR_GUARD_FORMAT), own.root_path,
				 own.device);

	own.root_path = g.dir;
	own.device    = g.device;
	if (r == 0)
		r = stor_serve_meta_format(&g.ops, &own, f);
	return stor_guard_end(&g, r, f);
}

int
helper_meta_check(const void *req, void *resp, void *arg, struct fault *f)
{
	struct pbin_meta_format_req own = *(const struct pbin_meta_format_req *)req;
	struct stor_guard           g;
	int r = stor_guard_begin(&g, arg, meta_use(own.device, STOR_GUARD_MOUNT), own.root_path,
				 own.device);

	own.root_path = g.dir;
	own.device    = g.device;
	if (r == 0)
		r = stor_serve_meta_check(&g.ops, &own, resp, f);
	return stor_guard_end(&g, r, f);
}

int
helper_bdev_prepare(const void *req, void *resp, void *arg, struct fault *f)
{
	const struct pbin_user *user   = arg;
	const char             *name   = ((const struct pbin_bdev_prepare_req *)req)->target_user;
	const struct passwd    *target = str_empty(name) ? NULL : getpwnam(name);

	if (user->uid != 0 && target != NULL && target->pw_uid != user->uid && target->pw_uid != 0)
		return fault_plain(f, -EPERM,
				   "only root may prepare devices for another user: run the "
				   "command as root or as %s",
				   name);
	return dev_nvme_prepare(NULL, req, resp, f);
}

int
helper_bdev_format(const void *req, void *resp, void *arg, struct fault *f)
{
	const struct pbin_bdev_tier *tier = &((const struct pbin_bdev_format_req *)req)->properties;
	struct stor_guard            g;
	int                          r;

	if (str_eq(tier->class, "nvme"))
		return dev_nvme_format(NULL, tier, resp, f);
	r = stor_guard_begin(&g, arg, STOR_GUARD_FILES, NULL, NULL);
	if (r == 0)
		r = stor_serve_bdev_format(&g.ops, req, resp, f);
	return stor_guard_end(&g, r, f);
}

int
helper_write_config(const void *req, void *resp, void *arg, struct fault *f)
{
	struct stor_guard g;
	int               r = stor_guard_begin(&g, arg, STOR_GUARD_FILES, NULL, NULL);

	if (r == 0)
		r = stor_serve_write_config(&g.ops, req, f);
	return stor_guard_end(&g, r, f);
}

int
helper_read_config(const void *req, void *resp, void *arg, struct fault *f)
{
	struct stor_guard g;
	int               r = stor_guard_begin(&g, arg, STOR_GUARD_FILES, NULL, NULL);

	if (r == 0)
		r = stor_serve_read_config(&g.ops, req, f);
	return stor_guard_end(&g, r, f);
}

/* Opens a firmware image with the user's rights. Returns the descriptor or a negative errno. */
static int
open_image(const struct pbin_user *user, const char *path, struct fault *f)
{
	int fd;

	if (str_empty(path))
		return fault_plain(f, -EINVAL, "missing path to firmware file");
	pbin_act_as_user(user);
	fd = path_open_regular(path, PATH_NO_LINKS);
	pbin_act_as_root();
	return fd < 0 ? fault_plain(f, fd, "firmware file %s: %s", path, path_strerror(fd)) : fd;
}

static int
update_firmware(const struct pbin_firmware_req *req, bool nvme, void *resp,
		const struct pbin_user *user, struct fault *f)
{
	_cleanup_(closep) int    fd  = open_image(user, req->path, f);
	struct pbin_firmware_req own = *req;
	char                     path[PATH_OF_FD_MAX];
	int                      r;

	if (fd < 0)
		return fd;
	(void)alarm(0); /* an update that is cut short can leave a device unusable */
	own.path = path_of_fd(fd, path);
	r        = nvme ? dev_nvme_firmware_update(NULL, &own, resp, f)
			: dev_pmem_firmware_update(NULL, &own, resp, f);
	if (r < 0 && strstr(f->description, path) != NULL)
		fault_wrap(f, "%s", req->path); /* the name that the administrator knows */
	return r;
}

int
helper_nvme_update(const void *req, void *resp, void *arg, struct fault *f)
{
	return update_firmware(req, true, resp, arg, f);
}

int
helper_scm_update(const void *req, void *resp, void *arg, struct fault *f)
{
	return update_firmware(req, false, resp, arg, f);
}
