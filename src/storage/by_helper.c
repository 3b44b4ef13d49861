/*
 * What a server without root has the helper do: SCM and control metadata are mounted, formatted and
 * examined there, with the requests of the protocol. The helper follows no link, so paths are
 * resolved here, with the server's rights.
 */
#include "by_helper.h"

#include <string.h>

#include "common/fs.h"
#include "common/str.h"
#include "path.h"
#include "pbin/messages.h"
#include "pbin/pbin.h"

static int
ask(const struct stor_host *h, const char *method, const struct pbin_message *req_type,
    const void *req, const struct pbin_message *resp_type, void *resp, struct fault *f)
{
	return h->ops->helper(h->ops, PBIN_HELPER, method, req_type, req, resp_type, resp, f);
}

int
stor_helper_is_ours(const struct stor_host *h, bool *ret, struct fault *f)
{
	struct pbin_nothing   none = {0};
	struct pbin_ping_resp ping;
	int r = ask(h, PBIN_PING, &PBIN_NOTHING, &none, &PBIN_PING_RESP, &ping, f);

	if (r < 0)
		return r;
	*ret = ping.kernel_nvme;
	pbin_fini(&PBIN_PING_RESP, &ping);
	return 0;
}

int
stor_helper_check(const struct stor_host *h, struct fault *f)
{
	bool is_ours;

	return stor_helper_is_ours(h, &is_ours, f);
}

/* ---- SCM ---- */

static struct pbin_ramdisk
ramdisk(const struct stor_engine *e)
{
	return (struct pbin_ramdisk){
	    .size_gib          = (int64_t)(e->scm_size_bytes / GIB),
	    .numa_node         = e->numa_node,
	    .disable_hugepages = !e->scm_huge,
	};
}

static int
format_or_check(const struct stor_host *h, const struct stor_engine *e, const char *method,
		struct pbin_scm_format_resp *resp, struct fault *f)
{
	char                       path[PATH_MAX];
	struct pbin_ramdisk        ram  = ramdisk(e);
	struct pbin_dcpm           dcpm = {.device = e->scm_device};
	struct pbin_scm_format_req req  = {
	     .forwarded  = true,
	     .force      = true, /* whether it may be destroyed was decided here */
	     .mountpoint = stor_path_resolve(e->scm_mount, path),
	     .owner_uid  = h->uid,
	     .owner_gid  = h->gid,
	     .ramdisk    = e->scm_class == STOR_CLASS_RAM ? &ram : NULL,
	     .dcpm       = e->scm_class == STOR_CLASS_DCPM ? &dcpm : NULL,
        };

	return ask(h, method, &PBIN_SCM_FORMAT_REQ, &req, &PBIN_SCM_FORMAT_RESP, resp, f);
}

int
stor_helper_scm_format(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	struct pbin_scm_format_resp resp;
	int                         r = format_or_check(h, e, PBIN_SCM_FORMAT, &resp, f);

	if (r == 0 && !resp.mounted)
		r = fault_plain(f, -EIO, "%s was not mounted", e->scm_mount);
	pbin_fini(&PBIN_SCM_FORMAT_RESP, &resp);
	return r;
}

int
stor_helper_scm_check(const struct stor_host *h, const struct stor_engine *e, bool *ret_formatted,
		      bool *ret_mountable, struct fault *f)
{
	struct pbin_scm_format_resp resp;
	int                         r = format_or_check(h, e, PBIN_SCM_CHECK, &resp, f);

	*ret_formatted = resp.formatted;
	*ret_mountable = resp.mountable;
	pbin_fini(&PBIN_SCM_FORMAT_RESP, &resp);
	return r;
}

static int
mount_or_unmount(const struct stor_host *h, const struct stor_engine *e, const char *method,
		 struct fault *f)
{
	char                      path[PATH_MAX];
	struct pbin_ramdisk       ram = ramdisk(e);
	struct pbin_mount_resp    resp;
	struct pbin_scm_mount_req req = {
	    .forwarded = true,
	    .class     = (char *)(uintptr_t)stor_class_name(e->scm_class),
	    .device    = e->scm_device,
	    .target    = stor_path_resolve(e->scm_mount, path),
	    .ramdisk   = e->scm_class == STOR_CLASS_RAM ? &ram : NULL,
	};
	int r = ask(h, method, &PBIN_SCM_MOUNT_REQ, &req, &PBIN_MOUNT_RESP, &resp, f);

	pbin_fini(&PBIN_MOUNT_RESP, &resp);
	return r;
}

int
stor_helper_scm_mount(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	return mount_or_unmount(h, e, PBIN_SCM_MOUNT, f);
}

int
stor_helper_scm_unmount(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	return mount_or_unmount(h, e, PBIN_SCM_UNMOUNT, f);
}

/* ---- control metadata ---- */

static int
meta_format_or_check(const struct stor_host *h, const char *method,
		     const struct pbin_message *resp_type, void *resp, struct fault *f)
{
	char                        root[PATH_MAX];
	_cleanup_(freep) char      *data = fs_join(stor_path_resolve(h->meta_path, root), "daos_control");
	struct pbin_meta_format_req req = {
	    .forwarded = true,
	    .root_path = root,
	    .device    = h->meta_device,
	    .data_path = data,
	    .owner_uid = h->uid,
	    .owner_gid = h->gid,
	};
	int r = data != NULL ? 0 : -ENOMEM;

	for (unsigned i = 0; r == 0 && i < h->n_engines; i++)
		r = vec_push(&req.engine_idxs, i);
	if (r == 0)
		r = ask(h, method, &PBIN_META_FORMAT_REQ, &req, resp_type, resp, f);
	vec_fini(&req.engine_idxs);
	return r;
}

int
stor_helper_meta_format(const struct stor_host *h, struct fault *f)
{
	struct pbin_nothing none;
	int r = meta_format_or_check(h, PBIN_METADATA_FORMAT, &PBIN_NOTHING, &none, f);

	return r < 0 || h->meta_device == NULL ? r : stor_helper_meta_mount(h, f);
}

int
stor_helper_meta_check(const struct stor_host *h, bool *ret_needs, struct fault *f)
{
	struct pbin_bool needs;
	int r = meta_format_or_check(h, PBIN_METADATA_CHECK, &PBIN_BOOL_RESP, &needs, f);

	*ret_needs = needs.value;
	return r;
}

static int
meta_mount_or_unmount(const struct stor_host *h, const char *method, struct fault *f)
{
	char                       root[PATH_MAX];
	struct pbin_mount_resp     resp;
	struct pbin_meta_mount_req req = {
	    .forwarded = true,
	    .root_path = stor_path_resolve(h->meta_path, root),
	    .device    = h->meta_device,
	};
	int r = ask(h, method, &PBIN_META_MOUNT_REQ, &req, &PBIN_MOUNT_RESP, &resp, f);

	pbin_fini(&PBIN_MOUNT_RESP, &resp);
	return r;
}

int
stor_helper_meta_mount(const struct stor_host *h, struct fault *f)
{
	return meta_mount_or_unmount(h, PBIN_METADATA_MOUNT, f);
}

int
stor_helper_meta_unmount(const struct stor_host *h, struct fault *f)
{
	return meta_mount_or_unmount(h, PBIN_METADATA_UNMOUNT, f);
}
