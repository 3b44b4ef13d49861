/* Compares the configuration with what its paths and addresses lead to on this host. */
#include "fitness.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/advice.h"
#include "common/fs.h"
#include "common/str.h"
#include "contents.h"
#include "path.h"

/* A device as the configuration names it. */
struct entry {
	const struct stor_engine *e; /* NULL: control_metadata.device */
	const char               *key;
	const char               *name;
	bool                      is_nvme;
	bool                      is_drive;
};

struct entries {
	VEC(struct entry) list;
};

static void
entries_fini(struct entries *all)
{
	vec_fini(&all->list);
}

static int
list_entries(const struct stor_host *h, struct entries *out)
{
	struct entry metadata = {.key = "control_metadata.device", .name = h->meta_device};
	int          r        = h->meta_device != NULL ? vec_push(&out->list, metadata) : 0;

	for (const struct stor_engine *e = h->engines; e < h->engines + h->n_engines; e++) {
		struct entry scm = {e, "scm_list", e->scm_device};

		if (r == 0 && e->scm_device != NULL)
			r = vec_push(&out->list, scm);
		for (const struct stor_tier *t = e->bdevs; t < e->bdevs + e->n_bdevs; t++)
			for (size_t i = 0; r == 0 && i < t->n_devices; i++) {
				struct entry drive = {e, "bdev_list", t->devices[i],
						      t->class == STOR_CLASS_NVME, true};

				r = vec_push(&out->list, drive);
			}
	}
	return r;
}

/* ---- one device under two names ---- */

/* A file that the format is yet to create has only its path. */
static bool
paths_overlap(const char *a, const char *b)
{
	struct blk_extent x, y;

	if (blk_locate(a, &x) < 0 || blk_locate(b, &y) < 0)
		return stor_path_is_same(a, b);
	return blk_extents_overlap(&x, &y);
}

/* A hw_nvme_fn. */
static int
find_overlap(const char *path, unsigned namespace_id, void *other)
{
	return paths_overlap(path, other) ? -EEXIST : 0;
}

static bool
entries_overlap(const struct stor_host *h, const struct entry *a, const struct entry *b)
{
	const struct entry *drive = a->is_nvme ? a : b, *other = a->is_nvme ? b : a;

	if (!drive->is_nvme)
		return paths_overlap(a->name, b->name);
	if (other->is_nvme) /* a VMD stands for the drives behind it */
		return stor_drive_is(a->name, b->name) || stor_drive_is(b->name, a->name);
	return hw_nvme_each_block(h->hw, drive->name, find_overlap, TEXT(other->name)) == -EEXIST;
}

static int
refuse_alias(unsigned idx, const struct entry *own, const struct entry *other, struct fault *f)
{
	char of[32] = "";

	if (other->e != NULL)
		(void)snprintf(of, sizeof(of), " of engine %u", other->e->idx);
	(void)fault_plain(
	    f, -EEXIST,
	    "%s in %s of engine %u and %s in %s%s are the same device, or share a part "
	    "of one",
	    own->name, own->key, idx, other->name, other->key, of);
	fault_advise(f, ADVICE(EDIT_CONFIG, .hosts = ADVICE_THIS_HOST),
		     "name each device only once: correct %s", other->key);
	return -EEXIST;
}

int
stor_check_aliases(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	_cleanup_(entries_fini) struct entries all = {0};
	int                                    r   = list_entries(h, &all);

	vec_foreach (&all.list, own)
		vec_foreach (&all.list, other)
			if (r == 0 && own->e == e && own != other && entries_overlap(h, own, other))
				r = refuse_alias(e->idx, own, other, f);
	return r;
}

/* ---- control metadata in memory ---- */

static enum fs_backing
backing_of(const char *path)
{
	struct blk_extent x;

	return blk_locate(path, &x) == 0 ? x.backing : fs_backing_of(path);
}

int
stor_check_metadata_persists(const struct stor_host *h, struct fault *f)
{
	_cleanup_(entries_fini) struct entries all     = {0};
	const char                            *path    = h->meta_device ?: h->meta_path;
	enum fs_backing                        backing = backing_of(h->meta_device ?: h->meta_dir);
	int                                    r;

	/* A network boot hides the memory below its overlay. Nothing suggests that of a device. */
	if (backing == FS_BACKING_DISK || (backing == FS_BACKING_UNKNOWN && h->meta_device != NULL))
		return 0;
	r = list_entries(h, &all);
	vec_foreach (&all.list, d) {
		if (r < 0 || !d->is_drive ||
		    (!d->is_nvme && backing_of(d->name) != FS_BACKING_DISK))
			continue;
		r = fault_plain(
		    f, -EINVAL,
		    "control_metadata.%s %s is %s, but drive %s is not, so a "
		    "reboot would erase the host's pools",
		    h->meta_device != NULL ? "device" : "path", path,
		    backing == FS_BACKING_MEMORY ? "in memory" : FS_BACKING_UNKNOWN_TEXT, d->name);
		fault_advise(
		    f, ADVICE(EDIT_CONFIG, .hosts = ADVICE_THIS_HOST),
		    "set control_metadata.path to a directory on a local disk, or name a "
		    "partition in control_metadata.device. For pools that need not survive "
		    "a reboot, remove control_metadata and bdev_roles");
	}
	return r;
}

/* ---- a ramdisk in the service's own mount namespace ---- */

#define MOUNT_TABLE_MAX (64 * MIB)

/* Unlike INVOCATION_ID, this does not hold for a service's descendants, such as a container. */
static bool
is_service(void)
{
	const char *text = getenv("SYSTEMD_EXEC_PID");
	uint32_t    pid;

	return text != NULL && str_to_u32(text, 10, &pid) == 0 && pid == (uint32_t)getpid();
}

/* scm may be NULL: the engine is left as it is. */
static bool
mounts_anew(const struct stor_plan *scm)
{
	if (scm == NULL)
		return false;
	vec_foreach (&scm->steps, s)
		if (s->kind == STOR_STEP_SCM_MOUNT || s->kind == STOR_STEP_SCM_HELPER)
			return true;
	return false;
}

/* Whether the service manager will have the same mount. It needs no privilege, as ns/mnt would. */
static bool
manager_shares(const struct stor_host *h, const struct stor_engine *e, const struct stor_plan *scm)
{
	_cleanup_(freep) char *theirs = NULL, *ours = NULL;
	struct stor_mount      m;
	char                   path[PATH_MAX];
	size_t                 len;

	if (h->ops->read_mounts(h->ops, &ours) < 0)
		return true;
	(void)snprintf(path, sizeof(path), "/proc/%d/mountinfo", (int)getppid()); /* fits */
	/* ProtectProc hides the manager. systemd makes this mount in each namespace of a service. */
	if (h->ops->read_file(h->ops, path, MOUNT_TABLE_MAX, &theirs, &len) < 0)
		return !stor_mountinfo_find(ours, "/run/systemd/incoming", &m);
	/* A line begins with the ID of its mount, which is in only one namespace. */
	if (strncmp(ours, theirs, strcspn(ours, " ") + 1) == 0)
		return true;
	return !mounts_anew(scm) &&
	       stor_mountinfo_find(theirs, stor_path_resolve(e->scm_mount, path), &m);
}

static bool
ends_with_service(const struct stor_host *h, const struct stor_engine *e,
		  const struct stor_plan *scm)
{
	/* With control metadata, upstream's engine refills its ramdisk from the drives. */
	return e->scm_class == STOR_CLASS_RAM && (h->meta_path == NULL || !h->prep.spdk) &&
	       is_service() && !manager_shares(h, e, scm);
}

/* An earlier release has formatted such ramdisks. */
static bool
restart_erases_pools(const struct stor_host *h)
{
	for (unsigned i = 0; i < h->n_engines; i++)
		if (fs_exists(h->engines[i].superblock) &&
		    ends_with_service(h, &h->engines[i], NULL))
			return true;
	return false;
}

#define REMOVE_SANDBOX                                                                             \
	"remove settings such as PrivateTmp, PrivateMounts, ProtectSystem and ProtectHome from "   \
	"the unit, and restart the service. This shows the unit: " CMD(                            \
	    "systemctl cat daos_server")

int
stor_check_ramdisk_outlives(const struct stor_host *h, const struct stor_engine *e,
			    const struct stor_plan *scm, struct fault *f)
{
	if (!ends_with_service(h, e, scm))
		return 0;
	(void)fault_plain(f, -EINVAL,
			  "the service has its own mount namespace, so its next stop would erase "
			  "the ramdisk at %s and the pools of engine %u",
			  e->scm_mount, e->idx);
	if (restart_erases_pools(h))
		fault_advise(f, ADVICE(INSPECT),
			     "a restart erases the pools and any system database that this host's "
			     "ramdisks hold already. First drain the host or copy the data "
			     "elsewhere (docs/ramdisks.md), and back up the database. Only "
			     "then " REMOVE_SANDBOX);
	else
		fault_advise(f, ADVICE(EDIT_CONFIG, .hosts = ADVICE_THIS_HOST), REMOVE_SANDBOX);
	return -EINVAL;
}

/* ---- write caches ---- */

static bool
caches_writes(const struct stor_host *h, const struct entry *d)
{
	_cleanup_(stor_drive_contents_fini) struct stor_drive_contents c = {0};
	struct stat                                                    st;

	if (!d->is_nvme)
		return h->ops->stat(h->ops, d->name, &st) == 0 && S_ISBLK(st.st_mode) &&
		       blk_caches_writes(h->hw != NULL ? h->hw->root : NULL, d->name, st.st_rdev);
	stor_contents_of_drive(h, d->name, &c);
	vec_foreach (&c.seen.contents, row)
		if (row->caches_writes)
			return true;
	return false;
}

int
stor_check_write_caches(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	_cleanup_(entries_fini) struct entries all   = {0};
	_cleanup_(strbuf_fini) struct strbuf   names = STRBUF_INIT;
	int                                    r;

	/* The embedded engine flushes. A loss of power ends the pools of a mere ramdisk anyway. */
	if (h->is_power_protected || !h->prep.spdk ||
	    (e->scm_class == STOR_CLASS_RAM && h->meta_path == NULL))
		return 0;
	r = list_entries(h, &all);
	vec_foreach (&all.list, d)
		if (d->e == e && d->is_drive && caches_writes(h, d))
			strbuf_addf(&names, "%s%s", names.len > 0 ? ", " : "", d->name);
	if (r < 0 || names.len == 0)
		return r ?: strbuf_error(&names);
	(void)fault_plain(f, -EINVAL,
			  "the engine never flushes a drive, so a loss of power would lose "
			  "acknowledged data in the volatile write cache of %s",
			  names.s);
	fault_advise(
	    f, ADVICE(EDIT_CONFIG, .hosts = ADVICE_THIS_HOST),
	    "turn the cache off for good, and reboot the host. Or, if the drives are "
	    "protected against a loss of power, set bdev_power_protected: true, and run " CMD(
		"daos_server reexec"));
	return -EINVAL;
}
