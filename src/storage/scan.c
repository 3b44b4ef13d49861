/*
 * SCM part of StorageScan with usage (storage.md §7.1): every engine's mount is shown as a namespace. Without it
 * there is nothing to do here: modules and namespaces of persistent memory are the caller's.
 */
#include <fcntl.h>
#include <string.h>

#include "common/dir.h"
#include "common/str.h"
#include "storage/device.h"
#include "storage_private.h"

#define RAMDISK_NAME "ramdisk"
#define SMALL_PAGE   (4 * KIB)
#define HUGE_PAGE    (2 * MIB)

/* How many engines of the host have their SCM in a directory of the same file system; at least 1. */
static unsigned
sharers(const struct stor_host *h, const struct stor_scan_req *req, const struct stor_engine *e)
{
	struct stat own, other;
	unsigned    n = 0;

	if (e->scm_class != STOR_CLASS_DIR || h->ops->stat(h->ops, e->scm_mount, &own) != 0)
		return 1;
	for (unsigned i = 0; i < h->n_engines; i++) {
		const struct stor_engine *o = &h->engines[i];

		n += o->scm_class == STOR_CLASS_DIR && req->ready[i] &&
		     h->ops->stat(h->ops, o->scm_mount, &other) == 0 && other.st_dev == own.st_dev;
	}
	return n > 0 ? n : 1;
}

/* What the files of a directory occupy between their ends and the ends of their last huge pages. */
static uint64_t
padding_in(const char *mount, const char *name)
{
	_cleanup_(freep) char *path  = str_format("%s/%s", mount, name);
	uint64_t               bytes = 0;
	struct stat            st;

	dir_foreach (path, d) {
		if (fstatat(dirfd(d.dir), d.name, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
		    !S_ISREG(st.st_mode))
			continue;

		uint64_t size     = (uint64_t)st.st_size;
		uint64_t needed   = (size + SMALL_PAGE - 1) / SMALL_PAGE * SMALL_PAGE;
		uint64_t rounded  = (size + HUGE_PAGE - 1) / HUGE_PAGE * HUGE_PAGE;
		uint64_t occupied = MIN((uint64_t)st.st_blocks * S_BLKSIZE, rounded);

		bytes += occupied > needed ? occupied - needed : 0;
	}
	return bytes;
}

/*
 * With huge=always each of the server's small files takes a huge page. The kernel takes the padding
 * back when the ramdisk is full, so a pool can use it.
 */
static uint64_t
reclaimable(const struct stor_engine *e)
{
	if (e->scm_class != STOR_CLASS_RAM || !e->scm_huge)
		return 0;
	return padding_in(e->scm_mount, ".") + padding_in(e->scm_mount, "control_raft");
}

/* Upstream's engine empties that directory before it creates a pool. */
static bool
has_zombies(const struct stor_engine *e)
{
	_cleanup_(freep) char *path = str_format("%s/ZOMBIES", e->scm_mount);

	dir_foreach (path, d)
		if (d.name[0] != '.')
			return true;
	return false;
}

static bool
is_mount_point(const struct stor_host *h, const char *path)
{
	_cleanup_(freep) char *above = str_format("%s/..", path);
	struct stat            own, parent;

	return above != NULL && h->ops->stat(h->ops, path, &own) == 0 &&
	       h->ops->stat(h->ops, above, &parent) == 0 && own.st_dev != parent.st_dev;
}

int
stor_scm_space(const struct stor_host *h, unsigned idx, struct stor_scm_space *ret)
{
	const struct stor_engine *e      = &h->engines[idx];
	bool                      is_dir = e->scm_class == STOR_CLASS_DIR;
	struct stor_fs_info       info;
	uint64_t                  service_bytes;
	int                       r;

	if (!stor_service_bytes(e, &service_bytes))
		return -EINVAL;
	if (has_zombies(e))
		return -EBUSY;
	r = h->ops->fs_info(h->ops, e->scm_mount, &info);
	if (r < 0)
		return r;
	*ret = (struct stor_scm_space){
	    .total_bytes   = info.total_bytes,
	    .free_bytes    = info.avail_bytes + reclaimable(e),
	    .root_bytes    = is_dir && h->ops->is_root(h->ops) ? info.root_bytes : 0,
	    .service_bytes = service_bytes,
	    .is_shared     = is_dir && !is_mount_point(h, e->scm_mount)};
	return 0;
}

/* The namespace an engine has its persistent memory from. */
static int
find_namespace(const struct stor_engine *e, const struct pbin_scm_scan_resp *pmem,
	       struct stor_scm_ns *ns, struct fault *f)
{
	vec_foreach (&pmem->namespaces, n) {
		if (!str_eq(n->blockdev, basename(e->scm_device)))
			continue;
		ns->blockdev   = n->blockdev;
		ns->name       = n->name;
		ns->uuid       = n->uuid;
		ns->device     = e->scm_device;
		ns->numa_node  = (uint32_t)n->numa_node;
		ns->size_bytes = (uint64_t)n->size;
		return 0;
	}
	return fault_plain(f, -ENODEV, "engine %u: no namespace of persistent memory is %s", e->idx,
			   e->scm_device);
}

static int
scan_engine(const struct stor_host *h, const struct stor_scan_req *req, const struct stor_engine *e,
	    struct stor_scan_resp *resp, struct fault *f)
{
	struct stor_mount_usage usage = {0};
	struct stor_scm_ns      ns    = {
		    .engine_idx = e->idx,
		    .blockdev   = RAMDISK_NAME,
		    .scm_class  = e->scm_class,
		    .numa_node  = e->numa_node,
		    .mount      = e->scm_mount,
		    .rank       = STOR_RANK_NIL,
        };
	int r = 0;

	if (req->ready[e->idx]) {
		r              = stor_scm_usage(h, e->idx, &usage, f);
		ns.rank        = req->rank[e->idx];
		ns.total_bytes = usage.total_bytes;
		ns.avail_bytes = usage.avail_bytes;
		ns.usable_bytes = stor_usable_scm(
		    h, e->idx, (usage.avail_bytes / sharers(h, req, e)) + reclaimable(e));
		ns.size_bytes =
		    e->scm_class == STOR_CLASS_DIR ? usage.total_bytes : e->scm_size_bytes;
	}
	if (r == 0 && e->scm_class == STOR_CLASS_DCPM)
		r = find_namespace(e, resp->pmem, &ns, f);
	return r < 0 ? r : vec_push(&resp->namespaces, ns);
}

static int
scan_pmem(const struct stor_host *h, struct stor_scan_resp *resp, struct fault *f)
{
	resp->pmem = calloc(1, sizeof(*resp->pmem));
	return resp->pmem ? stor_pmem_scan(h, resp->pmem, f) : -ENOMEM;
}

int
stor_scan_scm(const struct stor_host *h, const struct stor_scan_req *req,
	      struct stor_scan_resp *ret, struct fault *f)
{
	struct stor_scan_resp resp = {0};
	int                   r    = 0;

	if (req->usage && h->n_engines == 0)
		return fault_plain(f, -ENODEV, "no engines are configured on this host");
	if (req->usage && stor_uses_pmem(h))
		r = scan_pmem(h, &resp, f);
	for (unsigned i = 0; r == 0 && req->usage && i < h->n_engines; i++)
		r = scan_engine(h, req, &h->engines[i], &resp, f);
	if (r < 0) {
		stor_scan_resp_fini(&resp);
		return r;
	}
	*ret = resp;
	return 0;
}

void
stor_scan_resp_fini(struct stor_scan_resp *r)
{
	vec_fini(&r->namespaces);
	if (r->pmem != NULL)
		pbin_fini(&PBIN_SCM_SCAN_RESP, r->pmem);
	free(TAKE_PTR(r->pmem));
}
