/*
 * daos_nvme.conf → open descriptors with sizes. Entries that configure SPDK itself are of no use
 * here and skipped.
 */
#include "engine/devices.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include "common/fs.h"
#include "common/str.h"
#include "engine/elog.h"
#include "engine/json.h"
#include "hw/hw.h"

#define CONF_MAX_BYTES (4 * MIB)
#define DEVICES_MAX    256
#define MAX_IO_ERRORS  10 /* unless configured */
#define ROLES_ALL      (ENG_ROLE_DATA | ENG_ROLE_META | ENG_ROLE_WAL)

int
eng_device_roles(const char *name, unsigned *ret)
{
	const char *last = strrchr(name, '_');
	char        digits[8];
	size_t      len;
	uint32_t    roles;

	if (last == NULL)
		return -EINVAL;
	last++;
	len = strspn(last, "0123456789");
	if (len == 0 || len >= sizeof(digits))
		return -EINVAL;
	if (last[len] == 'n' && last[len + 1 + strspn(last + len + 1, "0123456789")] != '\0')
		return -EINVAL;
	if (last[len] != '\0' && last[len] != 'n')
		return -EINVAL;
	memcpy(digits, last, len);
	digits[len] = '\0';
	if (str_to_u32(digits, 10, &roles) < 0 || (roles & ~(uint32_t)ROLES_ALL) != 0)
		return -EINVAL;
	*ret = roles;
	return 0;
}

static int
device_size(int fd, uint64_t *ret)
{
	struct stat st;

	if (fstat(fd, &st) != 0)
		return -errno;
	if (S_ISREG(st.st_mode)) {
		*ret = (uint64_t)st.st_size;
		return 0;
	}
	if (!S_ISBLK(st.st_mode))
		return -ENOTBLK;
	return ioctl(fd, BLKGETSIZE64, ret) == 0 ? 0 : -errno;
}

static int
open_device(struct eng_device *d, struct fault *f)
{
	struct stat st;
	int         excl = 0, r;

	if (stat(d->path, &st) != 0)
		return fault_plain(f, -errno, "block device %s (%s): %s", d->path, d->name,
				   strerror(errno));
	if (S_ISBLK(st.st_mode))
		excl = O_EXCL; /* refuses one that is mounted */
	d->fd = open(d->path, O_RDWR | O_CLOEXEC | excl);
	if (d->fd < 0)
		return fault_plain(f, -errno, "block device %s (%s): %s", d->path, d->name,
				   strerror(errno));
	if (S_ISREG(st.st_mode) && flock(d->fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
		return fault_plain(f, -EBUSY,
				   "block device %s (%s) is in use by another engine or entry",
				   d->path, d->name);
	(void)snprintf(d->fd_path, sizeof(d->fd_path), "/proc/self/fd/%d", d->fd);
	r = device_size(d->fd, &d->size_bytes);
	if (r == -ENOTBLK)
		return fault_plain(f, r,
				   "block device %s (%s) is neither a file nor a block device",
				   d->path, d->name);
	if (r < 0)
		return fault_plain(f, r, "size of block device %s (%s): %s", d->path, d->name,
				   strerror(-r));
	if (d->size_bytes == 0)
		return fault_plain(f, -ENOSPC, "block device %s (%s) has no size", d->path,
				   d->name);
	return 0;
}

static int
add_device(struct eng_devices *list, const char *name, const char *path, struct fault *f)
{
	struct eng_device d = {.fd = -EBADF};
	int               r;

	if (list->list.n == DEVICES_MAX)
		return fault_plain(f, -EINVAL, "more than %d block devices", DEVICES_MAX);
	if (eng_device_roles(name, &d.roles) < 0)
		return fault_plain(
		    f, -EINVAL,
		    "block device %s: the name \"%s\" does not end in role bits 0 to %d", path,
		    name, ROLES_ALL);
	vec_foreach (&list->list, known)
		if (str_eq(known->path, path) || str_eq(known->name, name))
			return fault_plain(f, -EINVAL, "block device %s (%s) is listed twice", path,
					   name);
	d.name = strdup(name);
	d.path = strdup(path);
	r      = d.name != NULL && d.path != NULL ? open_device(&d, f) : -ENOMEM;
	if (r == 0)
		r = vec_push(&list->list, d);
	if (r < 0)
		eng_device_close(&d);
	return r;
}

struct drive {
	struct eng_devices *list;
	const char         *name; /* of the controller */
	struct fault       *f;
	struct hw_nvme      drive;
};

/* Each namespace is a device, named as SPDK names it. */
static int
add_namespace(const char *path, unsigned namespace_id, void *arg)
{
	const struct drive    *d    = arg;
	_cleanup_(freep) char *name = str_format("%sn%u", d->name, namespace_id);
	int                    r    = name ? add_device(d->list, name, path, d->f) : -ENOMEM;

	if (r == 0) {
		struct eng_device *added = &d->list->list.v[d->list->list.n - 1];

		added->drive        = d->drive;
		added->namespace_id = namespace_id;
	}
	return r;
}

/* A drive is used through the block devices of the kernel's driver. */
static int
add_drive(struct eng_devices *list, const char *name, const char *addr, struct fault *f)
{
	struct drive d = {.list = list, .name = name, .f = f};
	int          r = hw_nvme_read(NULL, addr, &d.drive);

	if (r == 0)
		r = hw_nvme_each_block(NULL, addr, add_namespace, &d);
	if (r != -ENODEV)
		return r;
	r = fault_plain(
	    f, r,
	    "the kernel's driver does not have NVMe drive %s, and this engine has no other way "
	    "to it",
	    addr);
	fault_resolve(
	    f, "run " CMD("daos_server nvme reset " ARG) ", or name another engine in engine_path",
	    addr);
	return r;
}

static int
read_entry(struct eng_devices *list, json_t *entry, const char *conf_path, struct fault *f)
{
	const char *method = json_string_value(json_object_get(entry, "method"));
	json_t     *params = json_object_get(entry, "params");
	const char *name   = json_string_value(json_object_get(params, "name"));
	const char *path   = json_string_value(json_object_get(params, "filename"));

	if (method == NULL)
		return fault_plain(f, -EINVAL, "%s: an entry has no method", conf_path);
	if (str_eq(method, "bdev_nvme_attach_controller")) {
		path = json_string_value(json_object_get(params, "traddr"));
		if (name == NULL || path == NULL)
			return fault_plain(
			    f, -EINVAL,
			    "%s: a bdev_nvme_attach_controller entry has no name or traddr",
			    conf_path);
		return add_drive(list, name, path, f);
	}
	if (!str_eq(method, "bdev_aio_create"))
		return 0;
	if (name == NULL || path == NULL)
		return fault_plain(
		    f, -EINVAL, "%s: a bdev_aio_create entry has no name or filename", conf_path);
	return add_device(list, name, path, f);
}

static int
read_entry_if_present(struct eng_devices *list, json_t *entry, const char *conf_path,
		      struct fault *f)
{
	struct fault why = FAULT_INIT;
	char        *name;
	int          r = read_entry(list, entry, conf_path, &why);

	if (r != -ENOENT && r != -ENODEV && r != -ENXIO && r != -ENOMEDIUM && r != -ENOSPC) {
		if (r < 0 && f != NULL)
			*f = why;
		return r;
	}
	eng_log(bio, CRIT, "%s", why.description);
	name = strdup(json_string_value(json_object_get(json_object_get(entry, "params"), "name")));
	r    = vec_push_take(&list->absent, name);
	return r;
}

/* The limit that the server configuration sets by bdev_auto_faulty. */
static void
read_limits(struct eng_devices *list, json_t *root)
{
	json_t *config = json_object_get(json_object_get(root, "daos_data"), "config"), *entry;
	size_t  i;

	list->max_io_errors = MAX_IO_ERRORS;
	json_array_foreach(config, i, entry)
	{
		json_t *max = json_object_get(json_object_get(entry, "params"), "max_io_errs");

		if (str_eq(json_string_value(json_object_get(entry, "method")), "auto_faulty") &&
		    json_integer_value(max) > 0)
			list->max_io_errors =
			    (uint32_t)MIN(json_integer_value(max), (json_int_t)UINT32_MAX);
	}
}

static int
open_all(const char *conf_path, bool skip_absent, struct eng_devices *ret, struct fault *f)
{
	_cleanup_(freep) char *text = NULL;
	struct eng_devices     list = {0};
	size_t                 len;
	json_error_t           error;
	json_t                *root, *subsystem, *entry;
	size_t                 i, j;
	int                    r = fs_read_file(conf_path, CONF_MAX_BYTES, &text, &len);

	if (r < 0)
		return fault_plain(f, r, "%s: %s", conf_path, strerror(-r));
	root = eng_json_parse(text, len, &error);
	if (root == NULL)
		return fault_plain(f, eng_json_no_memory() ? -ENOMEM : -EINVAL, "%s:%d:%d: %s",
				   conf_path, error.line, error.column, error.text);
	if (!json_is_array(json_object_get(root, "subsystems")))
		r = fault_plain(f, -EINVAL, "%s: no list \"subsystems\"", conf_path);
	json_array_foreach(json_object_get(root, "subsystems"), i, subsystem)
	{
		if (!str_eq(json_string_value(json_object_get(subsystem, "subsystem")), "bdev"))
			continue;
		json_array_foreach(json_object_get(subsystem, "config"), j, entry) if (r == 0) r =
		    (skip_absent ? read_entry_if_present : read_entry)(&list, entry, conf_path, f);
	}
	read_limits(&list, root);
	json_decref(root);
	if (r < 0) {
		eng_devices_close(&list);
		return r;
	}
	*ret = list;
	return 0;
}

int
eng_devices_open(const char *conf_path, struct eng_devices *ret, struct fault *f)
{
	return open_all(conf_path, false, ret, f);
}

int
eng_devices_open_present(const char *conf_path, struct eng_devices *ret, struct fault *f)
{
	return open_all(conf_path, true, ret, f);
}

void
eng_device_close(struct eng_device *d)
{
	closep(&d->fd);
	free(d->name);
	free(d->path);
}

void
eng_devices_close(struct eng_devices *list)
{
	vec_foreach (&list->list, d)
		eng_device_close(d);
	vec_free_all(&list->absent);
	vec_fini(&list->missing);
	vec_fini(&list->list);
}

bool
eng_device_holds_data(const struct eng_device *d)
{
	return d->roles == 0 || (d->roles & ENG_ROLE_DATA) != 0;
}

unsigned
eng_devices_targets(const struct eng_devices *list, size_t i, unsigned targets, int32_t *ret)
{
	unsigned n_data = 0, mine = 0, n = 0;

	if (!eng_device_holds_data(&list->list.v[i]))
		return 0;
	for (size_t k = 0; k < list->list.n; k++) {
		if (k == i)
			mine = n_data;
		n_data += eng_device_holds_data(&list->list.v[k]);
	}
	for (unsigned t = mine; t < targets; t += n_data)
		ret[n++] = (int32_t)t;
	return n;
}
