/*
 * SCM of class dcpm: an ext4 file system on a namespace of persistent memory, mounted with dax.
 *
 * One that is not mounted but can be is mounted by whoever wants to know more: an engine's check and
 * a format. A file system in which nothing is comes from a format that was stopped right after mkfs.
 */
#include <stdio.h>
#include <string.h>

#include "by_helper.h"
#include "common/advice.h"
#include "common/str.h"
#include "storage_private.h"

#define FS_TYPE   "ext4"
#define OPTIONS   "noatime,dax,nodelalloc"
#define MKFS_PATH "/sbin/mkfs.ext4"

/* ---- looking ---- */

static int
look_mounted(const struct stor_host *h, const struct stor_engine *e, const struct stor_mount *m,
	     const struct stat *device, struct stor_scm_state *s, struct fault *f)
{
	enum stor_mark mark;
	int            r;

	s->mounted = s->exists = true;
	s->foreign             = m->dev != device->st_rdev;
	if (s->foreign) {
		(void)snprintf(s->what, sizeof(s->what),
			       "%.20s of %.80s is mounted there, not %.40s", m->fstype, m->source,
			       e->scm_device);
		return 0;
	}
	r = stor_read_mark(h, e, &mark, f);
	if (r < 0)
		return r;
	r = h->ops->dir_empty(h->ops, e->scm_mount, NULL, &s->empty);
	if (r < 0)
		return fault_plain(f, r, "cannot examine %s: %s", e->scm_mount, strerror(-r));
	s->interrupted = mark == STOR_MARK_FORMATTING || s->empty;
	(void)snprintf(s->what, sizeof(s->what), "%s",
		       s->interrupted ? "an earlier format did not end"
				      : "persistent memory is mounted");
	return 0;
}

static int
look_device(const struct stor_host *h, const struct stor_engine *e, struct stor_scm_state *s,
	    struct fault *f)
{
	struct stor_fs_probe probe = {0};
	int                  r;

	if (!h->ops->is_root(h->ops)) {
		bool formatted;

		r             = stor_helper_scm_check(h, e, &formatted, &s->mountable, f);
		s->other_data = formatted && !s->mountable;
		(void)snprintf(s->what, sizeof(s->what), "%s holds %s", e->scm_device,
			       s->mountable ? "a file system"
			       : formatted  ? "data of something else"
					    : "no file system");
		return r;
	}
	r = h->ops->fs_probe(h->ops, e->scm_device, &probe);
	if (r < 0 && r != -EMEDIUMTYPE)
		return fault_plain(f, r, "failed to check if %s is formatted: %s", e->scm_device,
				   strerror(-r));
	s->mountable  = r == 0 && str_eq(probe.type, FS_TYPE);
	s->other_data = !s->mountable && (r < 0 || probe.type[0] != '\0' || probe.table[0] != '\0');
	(void)snprintf(s->what, sizeof(s->what), "%.80s holds %s", e->scm_device,
		       r < 0           ? "data of several kinds"
		       : probe.type[0] ? probe.type
		       : probe.table[0] ? "a partition table"
				       : "no file system");
	if (s->mountable && !s->exists) {
		r = fault_set(f, FAULT_STORAGE_DEVICE_WITH_FS_NO_MOUNTPOINT,
			      "device %s has filesystem but mountpoint path %s does not exist",
			      e->scm_device, e->scm_mount);
		fault_resolve(f, "make directory %s and try again", e->scm_mount);
		return r;
	}
	return 0;
}

static int
dcpm_look(const struct stor_host *h, const struct stor_engine *e, struct stor_scm_state *ret,
	  struct fault *f)
{
	struct stor_scm_state s = {0};
	struct stor_mount     m;
	struct stat           device, dir;
	int r = e->scm_device ? h->ops->stat(h->ops, e->scm_device, &device) : -ENOENT;

	if (r < 0 || !S_ISBLK(device.st_mode)) {
		r = fault_set(f, FAULT_SCM_FORMAT_MISSING_DEVICE, "configured SCM device %s %s",
			      e->scm_device ? e->scm_device : "(none)",
			      r < 0 ? "does not exist" : "is no block device");
		fault_advise(f, ADVICE(EDIT_CONFIG, .hosts = ADVICE_THIS_HOST),
			     "correct scm_list of engine %u; this lists the namespaces: " CMD(
				 "daos_server scm scan"),
			     e->idx);
		fault_advise(
		    f, ADVICE(ERASE_DEVICE, .hosts = ADVICE_THIS_HOST),
		    "Only if the persistent memory has no data, create them with " CMD_HARM(
			ERASE_DEVICE, "daos_server scm prepare"));
		return r;
	}
	r = stor_find_mount(h, e->scm_mount, &m);
	if (r == 0) {
		r = look_mounted(h, e, &m, &device, &s, f);
	} else if (r == -ENOENT) {
		s.exists = h->ops->stat(h->ops, e->scm_mount, &dir) == 0;
		r        = look_device(h, e, &s, f);
	} else {
		return fault_plain(f, r, "cannot read the mount table: %s", strerror(-r));
	}
	if (r == 0)
		*ret = s;
	return r;
}

/* ---- formatting ---- */

/* Modules come with namespaces that have no memory map: they take a file system, but no dax mount. */
static int
check_dax(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	struct hw_block b;
	struct stat     st;
	int             r;

	if (h->ops->stat(h->ops, e->scm_device, &st) < 0 ||
	    hw_block_read(h->hw, st.st_rdev, &b) < 0 || !b.no_dax)
		return 0;
	r = fault_set(f, FAULT_SCM_INVALID_P_MEM,
		      "PMem is in an invalid state: %s cannot be mounted with dax, its namespace "
		      "was not made by " CMD_NAME("daos_server scm prepare"),
		      e->scm_device);
	fault_advise(f, ADVICE(EDIT_CONFIG, .hosts = ADVICE_THIS_HOST),
		     "check scm_list; this lists the namespaces: " CMD("daos_server scm scan"));
	fault_advise(
	    f, ADVICE(ERASE_DEVICE, .hosts = ADVICE_THIS_HOST),
	    "To make them anew, which destroys all data in persistent memory, run " CMD_HARM(
		ERASE_DEVICE,
		"daos_server scm reset") ", then " CMD_HARM(ERASE_DEVICE,
							    "daos_server scm prepare"));
	return r;
}

/* Its device must not be mounted elsewhere. */
static int
check_free(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	struct stor_mount m;
	struct stat       st;
	int               r = h->ops->stat(h->ops, e->scm_device, &st);

	if (r < 0 || stor_find_mount_of_dev(h, st.st_rdev, e->scm_mount, &m) < 0)
		return 0; /* that it is missing was said before */
	r = fault_set(f, FAULT_STORAGE_DEVICE_ALREADY_MOUNTED, "device %s is already mounted at %s",
		      e->scm_device, m.target);
	fault_resolve(f, "unmount %s", m.target);
	return r;
}

static int
dcpm_plan(const struct stor_host *h, const struct stor_engine *e, const struct stor_scm_state *s,
	  struct stor_plan *p, struct fault *f)
{
	const struct {
		enum stor_step_kind kind;
		const char         *object;
	} steps[] = {{STOR_STEP_SCM_MKDIR, e->scm_mount},
		     {STOR_STEP_SCM_MKFS, e->scm_device},
		     {STOR_STEP_SCM_MOUNT, e->scm_mount},
		     {STOR_STEP_SCM_OWN, e->scm_mount}};
	int r;

	r = stor_scm_check_no_mount_below(h, e, f) ?: check_free(h, e, f);
	if (r == 0)
		r = check_dax(h, e, f);
	if (r == 0 && !h->ops->is_root(h->ops)) {
		r = stor_helper_check(h, f);
		if (r == 0)
			r = stor_plan_add(p, STOR_STEP_SCM_HELPER, e, NULL, e->scm_mount);
	} else {
		if (r == 0 && !s->mounted)
			r = h->ops->claim_check(h->ops, e->scm_device, f);
		if (r == 0 && s->mounted)
			r = stor_plan_add(p, STOR_STEP_SCM_UNMOUNT, e, NULL, e->scm_mount);
		for (size_t i = 0; r == 0 && i < ARRAY_SIZE(steps); i++)
			r = stor_plan_add(p, steps[i].kind, e, NULL, steps[i].object);
	}
	return r < 0 ? r : stor_plan_add(p, STOR_STEP_SCM_MARK, e, NULL, e->marker);
}

/* The options are those of storage.md §3.3. */
int
stor_dcpm_mkfs(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	static const char *const options[] = {
	    MKFS_PATH,
	    "-F",
	    "-q",
	    "-D",
	    "-L",
	    "daos",
	    "-m",
	    "0",
	    "-b",
	    "4096",
	    "-I",
	    "128",
	    "-i",
	    "67108864",
	    "-E",
	    "stride=512,lazy_itable_init=0,lazy_journal_init=0,nodiscard,packed_meta_blocks=1",
	    "-O",
	    "flex_bg,^uninit_bg,^resize_inode,^extra_isize,sparse_super2,^metadata_csum",
	    "-G",
	    "128"};
	char  *argv[ARRAY_SIZE(options) + 2] = {0};
	char   why[512]                      = "";
	size_t n;
	int    r = h->ops->claim_check(h->ops, e->scm_device, f); /* mkfs takes its own hold */

	if (r < 0)
		return r;
	for (n = 0; n < ARRAY_SIZE(options); n++)
		argv[n] = (char *)(uintptr_t)options[n];
	argv[n] = e->scm_device;
	r       = h->ops->run(h->ops, argv, why, sizeof(why));
	if (r < 0)
		return fault_plain(f, r, "failed to format %s: %s", e->scm_device,
				   why[0] ? why : strerror(-r));
	return 0;
}

/* ---- mounting ---- */

static int
dcpm_mount(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	struct stor_mount_args args = {
	    .source = e->scm_device, .target = e->scm_mount, .fstype = FS_TYPE, .options = OPTIONS};
	struct stor_mount m;
	int               r = stor_find_mount(h, e->scm_mount, &m);

	if (r != -ENOENT)
		return r < 0 ? fault_plain(f, r, "cannot read the mount table: %s", strerror(-r))
			     : 0;
	if (!h->ops->is_root(h->ops))
		return stor_helper_scm_mount(h, e, f);
	r = h->ops->mount(h->ops, &args);
	if (r < 0)
		return fault_plain(f, r, "cannot mount %s with dax at %s: %s", e->scm_device,
				   e->scm_mount, stor_mount_strerror(r));
	return 0;
}

const struct stor_scm_provider stor_scm_dcpm = {
    .look    = dcpm_look,
    .plan    = dcpm_plan,
    .mount   = dcpm_mount,
    .unmount = stor_scm_unmount,
};
