/*
 * A request becomes the description of a host with one engine, borrowing from the request; the
 * providers do the rest as they do in a server that runs as root.
 */
#include "storage/serve.h"

#include <stdio.h>
#include <string.h>

#include "common/fs.h"
#include "common/pci.h"
#include "common/str.h"
#include "inventory.h"
#include "storage_private.h"

static struct stor_host
host_of(const struct stor_ops *ops, int64_t uid, int64_t gid)
{
	return (struct stor_host){
	    .ops = ops ? ops : &stor_ops_system, .uid = (uid_t)uid, .gid = (gid_t)gid};
}

/* ---- SCM ---- */

/* Mount points are taken as they stand: absolute, and nothing that leads elsewhere. */
static int
check_path(const char *path, struct fault *f)
{
	if (str_empty(path))
		return fault_set(f, FAULT_SCM_FORMAT_MISSING_MOUNTPOINT,
				 "format request must specify mountpoint");
	if (path[0] != '/' || path[1] == '\0' || strstr(path, "/../") || str_ends(path, "/.."))
		return fault_plain(f, -EINVAL, "mount point %s is not an absolute path", path);
	return 0;
}

static struct stor_engine
engine_of(enum stor_class class, const char *mount, const char *device,
	  const struct pbin_ramdisk *ram)
{
	return (struct stor_engine){
	    .scm_class      = class,
	    .scm_mount      = TEXT(mount),
	    .scm_device     = str_empty(device) ? NULL : TEXT(device),
	    .scm_size_bytes = ram ? (uint64_t)MAX(ram->size_gib, 0) * GIB : 0,
	    .scm_huge       = ram && !ram->disable_hugepages,
	    .numa_node      = ram ? (unsigned)MAX(ram->numa_node, 0) : 0,
	};
}

int
stor_serve_scm_mount(const struct stor_ops *ops, const struct pbin_scm_mount_req *req,
		     struct pbin_mount_resp *resp, struct fault *f)
{
	struct stor_host   h    = host_of(ops, 0, 0);
	bool               dcpm = str_eq(req->class, stor_class_name(STOR_CLASS_DCPM));
	struct stor_engine e;
	struct stor_mount  m;
	int                r = check_path(req->target, f);

	if (r < 0)
		return r;
	if (!dcpm && !str_eq(req->class, stor_class_name(STOR_CLASS_RAM)))
		return fault_plain(f, -EINVAL, "operation unsupported on PMem class");
	e = engine_of(dcpm ? STOR_CLASS_DCPM : STOR_CLASS_RAM, req->target, req->device,
		      req->ramdisk);
	r = stor_find_mount(&h, e.scm_mount, &m);
	if (r == 0) {
		r = fault_set(f, FAULT_STORAGE_TARGET_ALREADY_MOUNTED, "%s is already mounted",
			      e.scm_mount);
		fault_resolve(f, "unmount %s and try again", e.scm_mount);
		return r;
	}
	r = stor_scm_provider(e.scm_class)->mount(&h, &e, f);
	if (r < 0)
		return r;
	resp->mounted = true;
	resp->target  = strdup(req->target);
	return resp->target ? 0 : -ENOMEM;
}

int
stor_serve_scm_unmount(const struct stor_ops *ops, const struct pbin_scm_mount_req *req,
		       struct pbin_mount_resp *resp, struct fault *f)
{
	struct stor_host   h = host_of(ops, 0, 0);
	struct stor_engine e = engine_of(STOR_CLASS_RAM, req->target, NULL, NULL);
	int                r = check_path(req->target, f);

	if (r == 0)
		r = stor_scm_unmount(&h, &e, f);
	if (r < 0)
		return r;
	resp->target = strdup(req->target);
	return resp->target ? 0 : -ENOMEM;
}

static int
check_format_request(const struct pbin_scm_format_req *req, struct fault *f)
{
	int r = check_path(req->mountpoint, f);

	if (r < 0)
		return r;
	if (req->ramdisk != NULL && req->dcpm != NULL)
		return fault_set(f, FAULT_SCM_FORMAT_CONFLICTING_PARAM,
				 "format request must not have both ramdisk and dcpm parameters");
	if (req->ramdisk == NULL && req->dcpm == NULL)
		return fault_set(f, FAULT_SCM_FORMAT_MISSING_PARAM,
				 "format request must have ramdisk or dcpm parameter");
	if (req->ramdisk != NULL && req->ramdisk->size_gib <= 0)
		return fault_set(f, FAULT_SCM_FORMAT_INVALID_SIZE,
				 "format request must specify a size greater than 0");
	if (req->dcpm != NULL && str_empty(req->dcpm->device))
		return fault_set(f, FAULT_SCM_FORMAT_INVALID_DEVICE_COUNT,
				 "format request must have exactly 1 dcpm device");
	return 0;
}

/* Validates, describes and looks. */
static int
look(const struct stor_host *h, const struct pbin_scm_format_req *req, struct stor_engine *ret_e,
     struct stor_scm_state *ret, struct fault *f)
{
	int r = check_format_request(req, f);

	if (r < 0)
		return r;
	*ret_e        = engine_of(req->dcpm ? STOR_CLASS_DCPM : STOR_CLASS_RAM, req->mountpoint,
                           req->dcpm ? req->dcpm->device : NULL, req->ramdisk);
	ret_e->marker = str_format("%s/" STOR_MARKER, req->mountpoint);
	if (ret_e->marker == NULL)
		return -ENOMEM;
	r = stor_scm_provider(ret_e->scm_class)->look(h, ret_e, ret, f);
	if (r < 0)
		free(TAKE_PTR(ret_e->marker));
	return r;
}

int
stor_serve_scm_check(const struct stor_ops *ops, const struct pbin_scm_format_req *req,
		     struct pbin_scm_format_resp *resp, struct fault *f)
{
	struct stor_host      h = host_of(ops, req->owner_uid, req->owner_gid);
	struct stor_engine    e;
	struct stor_scm_state s;
	int                   r = look(&h, req, &e, &s, f);

	if (r < 0)
		return r;
	free(e.marker);
	resp->mounted    = s.mounted;
	resp->mountable  = !s.mounted && s.mountable;
	resp->formatted  = s.mounted || s.mountable || s.other_data;
	resp->mountpoint = strdup(req->mountpoint);
	return resp->mountpoint ? 0 : -ENOMEM;
}

/* The provider's plan without the marker: that is the server's, who owns the directory by then. */
static int
execute(const struct stor_host *h, const struct stor_plan *p, struct fault *f)
{
	struct stor_exec x = {.host = h};

	vec_foreach (&p->steps, s) {
		int r = s->kind == STOR_STEP_SCM_MARK ? 0 : stor_exec_step(&x, s, f);

		if (r < 0)
			return r;
	}
	return 0;
}

int
stor_serve_scm_format(const struct stor_ops *ops, const struct pbin_scm_format_req *req,
		      struct pbin_scm_format_resp *resp, struct fault *f)
{
	struct stor_host      h = host_of(ops, req->owner_uid, req->owner_gid);
	struct stor_plan      p = {0};
	struct fault          why = FAULT_INIT;
	struct stor_engine    e;
	struct stor_scm_state s;
	int                   r = look(&h, req, &e, &s, f);

	if (r < 0)
		return r;
	p.proof = stor_gate(stor_inventory_mount(&e, &s, &why),
			    &(struct stor_format_req){.reformat = req->force});
	if (s.foreign) {
		r = stor_scm_refuse_foreign(&e, &s, f);
	} else if (p.proof == STOR_PROOF_NONE) {
		*f = why;
		r  = -EEXIST;
	} else {
		r = stor_scm_provider(e.scm_class)->plan(&h, &e, &s, &p, f);
	}
	if (r == 0)
		r = execute(&h, &p, f);
	stor_plan_fini(&p);
	free(e.marker);
	if (r < 0)
		return r;
	resp->formatted = resp->mounted = true;
	resp->mountpoint                = strdup(req->mountpoint);
	return resp->mountpoint ? 0 : -ENOMEM;
}

/* ---- control metadata ---- */

/* Paths that follow from the data path; release with free_paths(). */
static int
meta_host(const struct stor_ops *ops, const struct pbin_meta_format_req *req, struct stor_host *h,
	  struct fault *f)
{
	_cleanup_(freep) char *given = fs_join("", req->data_path ? req->data_path : "");

	*h = host_of(ops, req->owner_uid, req->owner_gid);
	if (str_empty(req->root_path))
		return fault_plain(f, -EINVAL, "no control metadata root path specified");
	h->meta_dir = fs_join(req->root_path, "daos_control");
	if (given == NULL || h->meta_dir == NULL)
		return -ENOMEM;
	if (!str_eq(given, h->meta_dir))
		return fault_plain(f, -EINVAL,
				   "control metadata data path is not a subdirectory of the "
				   "metadata root named daos_control");
	for (size_t i = 0; i < req->engine_idxs.n; i++) {
		if (req->engine_idxs.v[i] < 0 || req->engine_idxs.v[i] >= STOR_MAX_ENGINES)
			return fault_plain(f, -EINVAL, "there is no engine %lld",
					   (long long)req->engine_idxs.v[i]);
		h->n_engines = MAX(h->n_engines, (unsigned)req->engine_idxs.v[i] + 1);
	}
	h->meta_path    = req->root_path;
	h->meta_device  = str_empty(req->device) ? NULL : req->device;
	h->meta_staging = str_format("%s.staging", h->meta_dir);
	h->meta_retired = str_format("%s.old", h->meta_dir);
	return h->meta_staging && h->meta_retired ? 0 : -ENOMEM;
}

static void
free_paths(struct stor_host *h)
{
	free(h->meta_dir);
	free(h->meta_staging);
	free(h->meta_retired);
}

static int
unmount_meta(const struct stor_host *h, struct fault *f)
{
	struct stor_engine e = {.scm_mount = h->meta_path};

	return h->meta_device ? stor_scm_unmount(h, &e, f) : 0;
}

int
stor_serve_meta_format(const struct stor_ops *ops, const struct pbin_meta_format_req *req,
		       struct fault *f)
{
	struct stor_plan p = {.proof = STOR_PROOF_ORDERED}; /* the server has decided */
	struct stor_host h;
	int              r = meta_host(ops, req, &h, f);

	if (r == 0)
		r = stor_meta_plan(&h, &p, f);
	if (r == 0)
		r = execute(&h, &p, f);
	if (r == 0)
		r = unmount_meta(&h, f);
	stor_plan_fini(&p);
	free_paths(&h);
	return r;
}

int
stor_serve_meta_check(const struct stor_ops *ops, const struct pbin_meta_format_req *req,
		      struct pbin_bool *resp, struct fault *f)
{
	struct stor_host  h;
	struct stor_mount m;
	char              why[256];
	bool              was_mounted = false;
	int               r           = meta_host(ops, req, &h, f);

	if (r == 0) {
		was_mounted = stor_find_mount(&h, h.meta_path, &m) == 0;
		r           = stor_meta_needs_format(&h, &resp->value, why, sizeof(why), f);
	}
	if (r == 0 && !was_mounted)
		r = unmount_meta(&h, f);
	free_paths(&h);
	return r;
}

int
stor_serve_meta_mount(const struct stor_ops *ops, const struct pbin_meta_mount_req *req,
		      struct pbin_mount_resp *resp, struct fault *f)
{
	struct stor_host h = host_of(ops, 0, 0);
	int              r;

	if (str_empty(req->root_path))
		return fault_plain(f, -EINVAL, "no control metadata root path specified");
	h.meta_path   = req->root_path;
	h.meta_device = str_empty(req->device) ? NULL : req->device;
	r             = stor_meta_mount(&h, f);
	if (r < 0)
		return r;
	resp->mounted = h.meta_device != NULL;
	resp->target  = strdup(req->root_path);
	return resp->target ? 0 : -ENOMEM;
}

int
stor_serve_meta_unmount(const struct stor_ops *ops, const struct pbin_meta_mount_req *req,
			struct pbin_mount_resp *resp, struct fault *f)
{
	struct pbin_scm_mount_req own = {.target = req->root_path};

	if (str_empty(req->root_path))
		return fault_plain(f, -EINVAL, "no control metadata root path specified");
	return stor_serve_scm_unmount(ops, &own, resp, f);
}

/* ---- block devices ---- */

static enum stor_class
bdev_class(const char *name)
{
	for (enum stor_class c = STOR_CLASS_NVME; c <= STOR_CLASS_KDEV; c++) {
		if (str_eq(stor_class_name(c), name))
			return c;
	}
	return STOR_CLASS_NONE;
}

static struct stor_tier
tier_of(const struct pbin_bdev_tier *t)
{
	return (struct stor_tier){
	    .class      = bdev_class(t->class),
	    .number     = (unsigned)t->tier,
	    .role_bits  = t->roles,
	    .size_bytes = (uint64_t)MAX(t->file_size, 0),
	    .devices    = t->devices.v,
	    .n_devices  = t->devices.n,
	};
}

/* The vector has room. */
static int
add_result(struct pbin_bdev_format_resp *resp, const char *device, const struct fault *f)
{
	struct pbin_bdev_format_result *row = &resp->devices.v[resp->devices.n++];

	*row = (struct pbin_bdev_format_result){.device = strdup(device)};
	if (row->device == NULL)
		return -ENOMEM;
	return f->set ? pbin_fault_new(f, &row->error) : 0;
}

int
stor_serve_bdev_format(const struct stor_ops *ops, const struct pbin_bdev_format_req *req,
		       struct pbin_bdev_format_resp *resp, struct fault *f)
{
	struct stor_host h = host_of(ops, req->owner_uid, req->owner_gid);
	struct stor_tier t = tier_of(&req->properties);
	int              r;

	if (t.class != STOR_CLASS_FILE && t.class != STOR_CLASS_KDEV)
		return fault_set(f, FAULT_BDEV_FORMAT_UNKNOWN_CLASS,
				 "format request contains unhandled block device class \"%s\"",
				 req->properties.class ? req->properties.class : "");
	r = vec_reserve(&resp->devices, t.n_devices);
	for (size_t i = 0; r == 0 && i < t.n_devices; i++) {
		const struct stor_bdev_provider *p   = stor_bdev_provider(t.class);
		struct fault                     why = FAULT_INIT;

		if (p->check(&h, &t, t.devices[i], &why) == 0)
			(void)p->format(&h, &t, t.devices[i], &why); /* the fault tells */
		r = add_result(resp, t.devices[i], &why);
	}
	return r;
}

static void
fill_tiers(const struct pbin_bdev_write_config_req *req, struct stor_tier *tiers)
{
	for (size_t i = 0; i < req->tiers.n; i++)
		tiers[i] = tier_of(&req->tiers.v[i]);
}

static bool
has_devices(const struct pbin_bdev_write_config_req *req)
{
	vec_foreach (&req->tiers, t) {
		if (!str_eq(t->class, "nvme") || t->devices.n > 0)
			return true;
	}
	return false;
}

int
stor_serve_write_config(const struct stor_ops *ops, const struct pbin_bdev_write_config_req *req,
			struct fault *f)
{
	struct stor_host   h     = host_of(ops, req->owner_uid, req->owner_gid);
	struct stor_tier  *tiers = calloc(MAX(req->tiers.n, 1), sizeof(*tiers));
	struct stor_engine e = {.bdevs = tiers, .n_bdevs = req->tiers.n, .nvme_conf = req->path};
	struct pbin_bdev_scan_resp found = {.ctrlrs = req->scanned}; /* borrowed */
	int                r;

	if (tiers == NULL)
		return -ENOMEM;
	if (!has_devices(req)) {
		free(tiers);
		return 0; /* an engine without devices has no file */
	}
	e.conf = (struct stor_conf_params){
	    .hostname      = req->hostname ? req->hostname : "",
	    .hotplug       = req->hotplug,
	    .accel_engine  = str_empty(req->accel.engine) ? NULL : req->accel.engine,
	    .accel_opts    = (uint32_t)req->accel.options,
	    .rpc_enable    = req->rpc_server.enable,
	    .rpc_sock_addr = req->rpc_server.sock_addr,
	    .auto_faulty   = req->auto_faulty.enable,
	    .max_io_errs   = (uint32_t)req->auto_faulty.max_io_errs,
	    .max_csum_errs = (uint32_t)req->auto_faulty.max_csum_errs,
	    .iobuf_small   = (uint32_t)req->iobuf.small_pool_count,
	    .iobuf_large   = (uint32_t)req->iobuf.large_pool_count,
	};
	/* Whoever asks has worked out the range. */
	e.range = (struct stor_range){
	    .n = 1, .v = {{.begin = (uint8_t)req->bus_begin, .end = (uint8_t)req->bus_end}}};
	fill_tiers(req, tiers);
	if (str_empty(req->path))
		r = fault_plain(f, -EINVAL, "no output config directory set in request");
	else if (req->vmd_enabled)
		r = stor_vmd_conf_write(&h, &e, &found, f);
	else
		r = stor_nvme_conf_write(&h, &e, f);
	free(tiers);
	return r;
}

int
stor_serve_read_config(const struct stor_ops *ops, const struct pbin_bdev_read_config_req *req,
		       struct fault *f)
{
	struct stor_host       h    = host_of(ops, 0, 0);
	_cleanup_(freep) char *text = NULL;
	size_t                 len;
	int                    r;

	if (str_empty(req->path))
		return fault_plain(f, -EINVAL, "empty SPDK config path");
	r = h.ops->read_file(h.ops, req->path, STOR_CONF_MAX, &text, &len);
	if (r < 0)
		return fault_plain(f, r, "failed to open SPDK config at \"%s\": %s", req->path,
				   strerror(-r));
	return stor_nvme_conf_check(text, len, f);
}
