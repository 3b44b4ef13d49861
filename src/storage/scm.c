/*
 * What all classes of SCM share: the provider table, the format marker, directories with the right
 * owner, and the superblock's presence.
 *
 * The marker `<scm_mount>/.daos_format` holds "formatting" from the first change of a format to its
 * last step, and, for class dir only, "formatted" afterwards: a directory has no mount that could
 * tell.
 */
#include <stdio.h>
#include <string.h>

#include "by_helper.h"
#include "common/str.h"
#include "storage_private.h"

#define MARKER_MAX  64
#define MARKER_MODE 0644

static const struct {
	enum stor_mark mark;
	const char    *text;
} marks[] = {
    {STOR_MARK_FORMATTING, "formatting\n"},
    {STOR_MARK_FORMATTED, "formatted\n"},
};

const struct stor_scm_provider *
stor_scm_provider(enum stor_class c)
{
	switch (c) {
	case STOR_CLASS_RAM:
		return &stor_scm_ram;
	case STOR_CLASS_DIR:
		return &stor_scm_dir;
	default:
		return &stor_scm_dcpm;
	}
}

int
stor_scm_look_inside(const struct stor_host *h, const struct stor_engine *e,
		     struct stor_scm_state *ret, struct fault *f)
{
	const struct stor_scm_provider *p = stor_scm_provider(e->scm_class);
	int                             r = p->look(h, e, ret, f);

	if (r < 0 || !ret->mountable)
		return r;
	r = p->mount(h, e, f);
	return r < 0 ? r : p->look(h, e, ret, f);
}

int
stor_scm_refuse_foreign(const struct stor_engine *e, const struct stor_scm_state *s,
			struct fault *f)
{
	int r;

	if (e->scm_class == STOR_CLASS_DIR) {
		r = fault_plain(f, -ENOTEMPTY, "cannot use %s for engine %u: %s", e->scm_mount,
				e->idx, s->what);
		fault_resolve(f, "name an empty or new directory in scm_mount of engine %u",
			      e->idx);
		return r;
	}
	r = fault_set(f, FAULT_STORAGE_TARGET_ALREADY_MOUNTED, "cannot use %s for engine %u: %s",
		      e->scm_mount, e->idx, s->what);
	fault_resolve(f, "unmount %s, or set another scm_mount for engine %u", e->scm_mount,
		      e->idx);
	return r;
}

int
stor_scm_check_no_mount_below(const struct stor_host *h, const struct stor_engine *e,
			      struct fault *f)
{
	_cleanup_(freep) char *real = realpath(e->scm_mount, NULL); /* the table has no links */
	_cleanup_(freep) char *text = NULL;
	char                  *save = NULL;
	char                   field[1024], target[1024];
	int                    r = real != NULL ? h->ops->read_mounts(h->ops, &text) : 0;

	if (r < 0)
		return fault_plain(f, r, "cannot read the mount table: %s", strerror(-r));
	for (char *line = text ? strtok_r(text, "\n", &save) : NULL; line != NULL;
	     line       = strtok_r(NULL, "\n", &save)) {
		if (sscanf(line, "%*s %*s %*s %*s %1023s", field) != 1)
			continue;
		stor_mount_unescape(field, target, sizeof(target));
		if (str_starts(target, real) && target[strlen(real)] == '/')
			return fault_plain(f, -EBUSY,
					   "nothing was changed: a file system is mounted at %s, "
					   "below scm_mount of engine %u; " MARK_FIX "unmount it",
					   target, e->idx);
	}
	return 0;
}

int
stor_scm_unmount(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	struct stor_mount m;
	int               r = stor_find_mount(h, e->scm_mount, &m);

	if (r == -ENOENT)
		return 0;
	if (r == 0 && !h->ops->is_root(h->ops))
		return stor_helper_scm_unmount(h, e, f);
	if (r == 0)
		r = h->ops->unmount(h->ops, e->scm_mount);
	if (r < 0)
		return fault_plain(f, r, "cannot unmount %s of engine %u: %s", e->scm_mount, e->idx,
				   strerror(-r));
	return 0;
}

int
stor_read_mark(const struct stor_host *h, const struct stor_engine *e, enum stor_mark *ret,
	       struct fault *f)
{
	_cleanup_(freep) char *text = NULL;
	int                    r    = h->ops->read_file(h->ops, e->marker, MARKER_MAX, &text, NULL);

	if (r == -ENOENT || r == -ENOTDIR) {
		*ret = STOR_MARK_NONE;
		return 0;
	}
	if (r < 0)
		return fault_plain(f, r, "cannot read %s: %s", e->marker, strerror(-r));
	*ret = STOR_MARK_FORMATTED; /* a damaged marker must not allow a format without force */
	for (size_t i = 0; i < ARRAY_SIZE(marks); i++) {
		if (str_eq(marks[i].text, text))
			*ret = marks[i].mark;
	}
	return 0;
}

int
stor_write_mark(const struct stor_host *h, const struct stor_engine *e, enum stor_mark mark,
		struct fault *f)
{
	int r = 0;

	if (mark == STOR_MARK_NONE)
		r = h->ops->remove_tree(h->ops, e->marker);
	for (size_t i = 0; i < ARRAY_SIZE(marks); i++) {
		if (marks[i].mark == mark)
			r = h->ops->write_file(h->ops, e->marker, marks[i].text,
					       strlen(marks[i].text), MARKER_MODE, h->uid, h->gid);
	}
	if (r < 0)
		return fault_plain(f, r, "cannot write %s: %s", e->marker, strerror(-r));
	return 0;
}

int
stor_superblock_exists(const struct stor_host *h, const struct stor_engine *e, bool *ret,
		       struct fault *f)
{
	struct stat st;
	int         r = h->ops->stat(h->ops, e->superblock, &st);

	if (r < 0 && r != -ENOENT && r != -ENOTDIR)
		return fault_plain(f, r, "cannot look at superblock %s: %s", e->superblock,
				   strerror(-r));
	*ret = r == 0;
	return 0;
}

static int
mkdir_one(const struct stor_host *h, const char *path, struct fault *f)
{
	struct stat st;
	int         r = h->ops->stat(h->ops, path, &st);

	if (r == 0 && !S_ISDIR(st.st_mode))
		return fault_plain(f, -ENOTDIR, "%s exists and is not a directory", path);
	if (r == 0)
		return 0;
	if (r == -ENOENT)
		r = h->ops->mkdir(h->ops, path, STOR_DIR_MODE);
	if (r == 0)
		r = h->ops->chown(h->ops, path, h->uid, h->gid);
	if (r == -EACCES || r == -EPERM)
		return fault_set(f, FAULT_STORAGE_PATH_ACCESS_DENIED,
				 "cannot make directory %s: %s", path, strerror(-r));
	if (r < 0)
		return fault_plain(f, r, "cannot make directory %s: %s", path, strerror(-r));
	return 0;
}

int
stor_mkdir_owned(const struct stor_host *h, const char *path, struct fault *f)
{
	_cleanup_(freep) char *copy = strdup(path);
	int                    r    = copy ? 0 : -ENOMEM;

	for (char *p = copy ? copy + 1 : NULL; r == 0; p++) {
		char saved = *p;

		if (saved != '/' && saved != '\0')
			continue;
		*p = '\0';
		r  = mkdir_one(h, copy, f);
		*p = saved;
		if (saved == '\0')
			break;
	}
	return r;
}
