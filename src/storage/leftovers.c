/*
 * What an engine without a superblock left on its storage, and its removal. Files are removed in
 * place, without an unmount, so the same steps serve every SCM class and can be repeated after a
 * crash.
 */
#include "leftovers.h"

#include <stdio.h>
#include <string.h>

#include "common/fs.h"
#include "names.h"

const char *
stor_engine_dir(const struct stor_engine *e, char ret[PATH_MAX])
{
	(void)snprintf(ret, PATH_MAX, "%.*s", (int)(strrchr(e->superblock, '/') - e->superblock),
		       e->superblock);
	return ret;
}

static const char *
erased_path(const struct stor_engine *e, char ret[PATH_MAX])
{
	(void)snprintf(ret, PATH_MAX, "%s.erased", e->superblock);
	return ret;
}

bool
stor_dir_has(const char *dir, const char *name)
{
	char path[PATH_MAX];

	return snprintf(path, sizeof(path), "%s/%s", dir, name) < PATH_MAX && fs_exists(path);
}

bool
stor_is_erased(const struct stor_engine *e)
{
	char path[PATH_MAX];

	return !fs_exists(e->superblock) && fs_exists(erased_path(e, path));
}

bool
stor_superblock_is_erased(const struct stor_host *h, unsigned idx)
{
	char        path[PATH_MAX];
	struct stat st;

	/* An empty file is an administrator's consent, and cannot become a superblock again. */
	return stor_is_erased(&h->engines[idx]) &&
	       stat(erased_path(&h->engines[idx], path), &st) == 0 && st.st_size > 0;
}

bool
stor_may_have_pools(const struct stor_host *h, const struct stor_engine *e)
{
	char dir[PATH_MAX];

	return stor_names_exist(stor_engine_dir(e, dir),
				h->meta_path != NULL ? STOR_NAME_DATA : STOR_NAME_POOL);
}

bool
stor_engine_has_data(const struct stor_host *h, const struct stor_engine *e)
{
	return fs_exists(e->superblock) || (!stor_is_erased(e) && stor_may_have_pools(h, e));
}

int
stor_leftovers_purge(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	char dir[PATH_MAX];
	int  r = stor_names_remove(h, e->scm_mount, STOR_NAME_DATA, f);

	if (r < 0 || h->meta_path == NULL)
		return r;
	return stor_names_remove(h, stor_engine_dir(e, dir), STOR_NAME_DATA, f);
}

int
stor_leftovers_forget(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	char        erased[PATH_MAX];
	struct stat st;
	int         r;

	if (h->ops->stat(h->ops, erased_path(e, erased), &st) == -ENOENT)
		return 0;
	r = h->ops->remove_tree(h->ops, erased);
	return r < 0 ? fault_plain(f, r, "cannot remove %s: %s", erased, strerror(-r)) : 0;
}

int
stor_superblock_remove(const struct stor_host *h, unsigned idx, struct fault *f)
{
	const struct stor_engine *e = &h->engines[idx];
	char                      path[PATH_MAX];
	int                       r = h->ops->rename(h->ops, e->superblock, erased_path(e, path));

	if (r == 0)
		r = h->ops->fsync_dir(h->ops, stor_engine_dir(e, path));
	if (r < 0 && r != -ENOENT)
		return fault_plain(f, r, "cannot remove superblock %s: %s", e->superblock,
				   strerror(-r));
	return 0;
}
