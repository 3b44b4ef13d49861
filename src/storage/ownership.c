/*
 * The signs that storage belongs to something else: paths inside each other, another engine's
 * database, daos_nvme.conf or device labels, a superblock at the path of an earlier start, and data beside the marker of an unfinished format.
 *
 * A label that no engine of this host knows is no such sign. The devices of an engine whose ramdisk
 * was lost have one, and a plain format must take them.
 */
#include "ownership.h"

#include <fcntl.h>
#include <string.h>
#include <sys/file.h>

#include "claim.h"
#include "common/engine_mark.h"
#include "common/fs.h"
#include "common/str.h"
#include "common/uuid.h"
#include "leftovers.h"
#include "nvme_conf_compare.h"
#include "path.h"
#include "ramdisk.h"

/* ---- directories ---- */

static int
check_marker(const struct stor_engine *e, const struct stor_scm_state *s, struct fault *f)
{
	if (!s->interrupted || !(stor_scm_has_pools(e) || stor_scm_has(e, "superblock")))
		return 0;
	return fault_plain(
	    f, -ENOTEMPTY,
	    "nothing was changed: %s of engine %u has a superblock or pools beside "
	    "the marker of an unfinished format. If you restored them, delete %s and "
	    "restart the server safely (docs/maintenance.md). If a forced format was interrupted, "
	    "repeat it",
	    e->scm_mount, e->idx, e->marker);
}

/* A path of the inner engine that a format of the outer one would remove or hide, or NULL. */
static const char *
find_nested(const struct stor_engine *inner, const struct stor_engine *outer)
{
	if (stor_path_is_within(inner->scm_mount, outer->scm_mount))
		return inner->scm_mount;
	for (size_t t = 0; t < inner->n_bdevs; t++) {
		const struct stor_tier *tier = &inner->bdevs[t];

		for (size_t i = 0; tier->class == STOR_CLASS_FILE && i < tier->n_devices; i++)
			if (stor_path_is_within(tier->devices[i], outer->scm_mount))
				return tier->devices[i];
	}
	return NULL;
}

static int
check_nesting(const struct stor_engine *inner, const struct stor_engine *outer, struct fault *f)
{
	const char *path = find_nested(inner, outer);

	if (path == NULL)
		return 0;
	return fault_plain(f, -EEXIST,
			   "nothing was changed: %s of engine %u is within %s, the scm_mount of "
			   "engine %u; move it out, and correct the configuration",
			   path, inner->idx, outer->scm_mount, outer->idx);
}

/* After a format of engine 0, the first replica would create a new, empty database. */
static int
check_database(const struct stor_host *h, const struct stor_engine *e,
	       const struct stor_engine *other, struct fault *f)
{
	if (e->idx != 0 || h->meta_path != NULL || stor_scm_has(e, "control_raft") ||
	    !stor_scm_has(other, "control_raft"))
		return 0;
	return fault_plain(
	    f, -EEXIST,
	    "nothing was changed: the system database belongs to the first engine, but "
	    "engine %u has one in %s/control_raft; list that engine first again or, "
	    "only if that copy is not needed, move it away",
	    other->idx, other->scm_mount);
}

/* ---- devices ---- */

static bool
read_label(const char *path, struct uuid *ret)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	uint8_t               start[ENGINE_LABEL_UUID_OFFSET + UUID_BYTES];

	if (fd < 0 || pread(fd, start, sizeof(start), 0) != (ssize_t)sizeof(start) ||
	    memcmp(start, ENGINE_LABEL_MAGIC, strlen(ENGINE_LABEL_MAGIC)) != 0)
		return false;
	uuid_from_bytes(start + ENGINE_LABEL_UUID_OFFSET, ret);
	return true;
}

char *
stor_ownership_label_text(const char *device)
{
	struct uuid label;

	return read_label(device, &label) ? str_format(", with the label of device %s", label.s)
					  : strdup("");
}

/* A hw_nvme_fn. 1 if the engine, which is arg, has labelled the device. */
static int
is_labelled_by(const char *path, unsigned namespace_id, void *arg)
{
	struct uuid label;
	char        name[sizeof(ENGINE_LABEL_BLOCK) + sizeof(label.s)];

	if (!read_label(path, &label))
		return 0;
	(void)stpcpy(stpcpy(name, ENGINE_LABEL_BLOCK), label.s);
	return stor_scm_has(arg, name);
}

static int
check_device(const struct stor_host *h, const struct stor_tier *t, const char *device,
	     const struct stor_engine *other, struct fault *f)
{
	void *owner = (void *)(uintptr_t)other; /* only read */

	if (stor_nvme_conf_names(other->nvme_conf, device))
		return fault_plain(f, -EEXIST,
				   "nothing was changed: %s belongs to engine %u, according to %s; "
				   "correct bdev_list or the order of the engines",
				   device, other->idx, other->nvme_conf);
	if ((t->class == STOR_CLASS_NVME ? hw_nvme_each_block(h->hw, device, is_labelled_by, owner)
					 : is_labelled_by(device, 0, owner)) == 1)
		return fault_plain(
		    f, -EEXIST,
		    "nothing was changed: %s has the label of a device of engine %u; "
		    "check which disk is at that path, and bdev_list",
		    device, other->idx);
	return 0;
}

static int
check_devices(const struct stor_host *h, const struct stor_engine *e,
	      const struct stor_engine *other, struct fault *f)
{
	int r = 0;

	for (size_t t = 0; !h->no_hugepages && t < e->n_bdevs; t++)
		for (size_t i = 0; r == 0 && i < e->bdevs[t].n_devices; i++)
			r = check_device(h, &e->bdevs[t], e->bdevs[t].devices[i], other, f);
	return r;
}

/* ---- an earlier configuration ---- */

/* dir is where an engine had its superblock. */
static int
check_former_dir(const struct stor_engine *e, const char *dir, struct fault *f)
{
	_cleanup_(freep) char *superblock = fs_join(dir, "superblock");
	_cleanup_(freep) char *conf       = fs_join(dir, "daos_nvme.conf");

	if (superblock == NULL || conf == NULL)
		return fault_plain(f, -ENOMEM, "out of memory");
	for (size_t t = 0; fs_exists(superblock) && t < e->n_bdevs; t++)
		for (size_t i = 0; i < e->bdevs[t].n_devices; i++)
			if (stor_nvme_conf_names(conf, e->bdevs[t].devices[i]))
				return fault_plain(
				    f, -EEXIST,
				    "nothing was changed: %s belongs to the engine that ran in %s; "
				    "restore that path in the configuration, or move its files. "
				    "Only "
				    "if its data is not needed, delete its superblock",
				    e->bdevs[t].devices[i], dir);
	return 0;
}

static int
check_former_path(const struct stor_host *h, const struct stor_engine *e, unsigned slot,
		  struct fault *f)
{
	_cleanup_(freep) char *path = h->no_hugepages ? NULL : stor_recorded_path(h, slot);
	int                    r    = path != NULL ? check_former_dir(e, path, f) : 0;

	for (unsigned i = 0; r == 0 && path != NULL && i < STOR_MAX_ENGINES; i++) {
		_cleanup_(freep) char *dir = str_format("%s/daos_control/engine%u", path, i);

		r = dir != NULL ? check_former_dir(e, dir, f)
				: fault_plain(f, -ENOMEM, "out of memory");
	}
	return r;
}

/* ---- the rule ---- */

static int
check_other(const struct stor_host *h, const struct stor_engine *e, const struct stor_engine *other,
	    struct fault *f)
{
	int r = check_nesting(e, other, f) ?: check_nesting(other, e, f);

	if (r < 0 || !stor_engine_has_data(h, other))
		return r;
	return check_database(h, e, other, f) ?: check_devices(h, e, other, f);
}

int
stor_ownership_check(const struct stor_host *h, const struct stor_engine *e,
		     const struct stor_scm_state *s, struct fault *f)
{
	int r = check_marker(e, s, f);

	if (r < 0 || fs_exists(e->superblock))
		return r; /* with a superblock, the format keeps the engine's data and devices */
	r = stor_ramdisk_check_owner(h, e, s, f) ?: stor_claim_check(h, e, f);
	for (unsigned i = 0; r == 0 && i < h->n_engines; i++)
		if (i != e->idx)
			r = check_other(h, e, &h->engines[i], f);
	for (unsigned slot = 0; r == 0 && slot < STOR_MAX_RECORDS; slot++)
		r = check_former_path(h, e, slot, f);
	return r;
}

/* The embedded engine locks this file. The ramdisk of upstream's cannot be unmounted while it runs. */
static bool
is_in_use(const struct stor_engine *e)
{
	int                    dir_len = (int)(strrchr(e->superblock, '/') - e->superblock);
	_cleanup_(freep) char *path    = str_format("%.*s/daos_sys/smd", dir_len, e->superblock);
	_cleanup_(closep) int  fd =
            path != NULL ? open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;

	return fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

int
stor_ownership_check_unused(const struct stor_host *h, const struct stor_format_req *req,
			    struct fault *f)
{
	int r = 0;

	for (unsigned i = 0; i < h->n_engines; i++)
		if (!req->running[i] && is_in_use(&h->engines[i]))
			return fault_plain(
			    f, -EBUSY,
			    "nothing was changed: an engine of another server runs on "
			    "the storage of engine %u, with %s; correct scm_mount or "
			    "control_metadata in the configuration",
			    i, h->engines[i].superblock);
	for (unsigned i = 0; r == 0 && i < h->n_engines; i++)
		r = stor_claim_check(h, &h->engines[i], f);
	return r;
}

int
stor_ownership_check_metadata(const struct stor_host *h, struct fault *f)
{
	char why[256];
	bool blank = false;
	int  r     = 0;

	/* The format itself reports what cannot be examined. */
	if (stor_meta_needs_format(h, &blank, why, sizeof(why), NULL) < 0 || !blank)
		return 0;
	for (unsigned i = 0; r == 0 && i < h->n_engines; i++) {
		const struct stor_engine *e = &h->engines[i];
		struct stor_scm_state     s;

		if (stor_scm_provider(e->scm_class)->look(h, e, &s, NULL) == 0)
			r = stor_ownership_check(h, e, &s, f);
	}
	return r;
}
