/*
 * What an engine without a superblock left on its storage, and its removal. Files are removed in
 * place, without an unmount, so the same steps serve every SCM class and can be repeated after a
 * crash. format.c decides when they run.
 */
#include "leftovers.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/fs.h"
#include "common/str.h"
#include "common/uuid.h"
#include "replacement.h"

#define ERASED_NAME "superblock.erased"

/* The directory of the superblock, in fresh memory. */
static char *
engine_dir(const struct stor_engine *e)
{
	return strndup(e->superblock, (size_t)(strrchr(e->superblock, '/') - e->superblock));
}

static char *
erased_path(const struct stor_engine *e)
{
	_cleanup_(freep) char *dir = engine_dir(e);

	return dir == NULL ? NULL : str_format("%s/" ERASED_NAME, dir);
}

/* Everything except the files of the control plane and their temporary or backup copies. */
static int
is_engine_file(const struct dirent *entry)
{
	static const char *const prefixes[] = {STOR_MARKER, "superblock", "control_raft",
					       "daos_nvme.conf", "lost+found"};

	for (size_t i = 0; i < ARRAY_SIZE(prefixes); i++)
		if (str_starts(entry->d_name, prefixes[i]))
			return 0;
	return !str_eq(entry->d_name, ".") && !str_eq(entry->d_name, "..");
}

/* Both engines name the directory of a pool by its UUID. */
static int
is_pool(const struct dirent *entry)
{
	struct uuid uuid;

	return uuid_from_text(entry->d_name, &uuid) == 0;
}

/* The number of matching entries, or a negative errno. A missing directory has none. */
static int
count_entries(const char *dir, int (*matches)(const struct dirent *))
{
	struct dirent **entries = NULL;
	int             n       = scandir(dir, &entries, matches, NULL);

	if (n < 0)
		return errno == ENOENT ? 0 : -errno;
	for (int i = 0; i < n; i++)
		free(entries[i]);
	free((void *)entries);
	return n;
}

bool
stor_scm_has(const struct stor_engine *e, const char *name)
{
	char path[PATH_MAX];

	return snprintf(path, sizeof(path), "%s/%s", e->scm_mount, name) < PATH_MAX &&
	       fs_exists(path);
}

bool
stor_scm_has_pools(const struct stor_engine *e)
{
	return count_entries(e->scm_mount, is_pool) != 0;
}

static int
list_pools(const char *dir, struct stor_pool_names *names)
{
	struct dirent **entries = NULL;
	int             n       = scandir(dir, &entries, is_pool, NULL);
	int             r       = n < 0 && errno != ENOENT ? -errno : 0;

	for (int i = 0; i < n; i++) {
		char *name = r == 0 ? strdup(entries[i]->d_name) : NULL;

		if (r == 0)
			r = name != NULL ? vec_push(&names->uuids, name) : -ENOMEM;
		if (r < 0)
			free(name);
		free(entries[i]);
	}
	free((void *)entries);
	return r;
}

int
stor_replacement_list_pools(const struct stor_host *h, unsigned idx, struct stor_pool_names *names)
{
	_cleanup_(freep) char *dir = engine_dir(&h->engines[idx]);

	if (dir == NULL)
		return -ENOMEM;
	return list_pools(h->engines[idx].scm_mount, names) ?: list_pools(dir, names);
}

int
stor_leftovers_find(const struct stor_host *h, const struct stor_engine *e,
		    enum stor_leftovers *ret, struct fault *f)
{
	_cleanup_(freep) char *dir        = engine_dir(e);
	_cleanup_(freep) char *erased     = erased_path(e);
	bool                   superblock = false;
	struct stat            st;
	int                    r;

	if (dir == NULL || erased == NULL)
		return -ENOMEM;
	r = stor_superblock_exists(h, e, &superblock, f);
	if (r < 0)
		return r;
	if (superblock || h->ops->stat(h->ops, erased, &st) == 0) {
		*ret = superblock ? STOR_LEFTOVERS_NONE : STOR_LEFTOVERS_ERASED;
		return 0;
	}
	/* With MD-on-SSD the pools are on the drives: any engine that has run may have some. */
	r = count_entries(dir, h->meta_path != NULL ? is_engine_file : is_pool);
	if (r < 0)
		return fault_plain(f, r, "cannot read directory %s: %s", dir, strerror(-r));
	*ret = r > 0 ? STOR_LEFTOVERS_AT_RISK : STOR_LEFTOVERS_NONE;
	return 0;
}

static int
purge_dir(const struct stor_host *h, const char *dir, struct fault *f)
{
	struct dirent **entries = NULL;
	int             n       = scandir(dir, &entries, is_engine_file, NULL);
	int             r       = n < 0 && errno != ENOENT ? -errno : 0;

	for (int i = 0; i < n; i++) {
		_cleanup_(freep) char *path = str_format("%s/%s", dir, entries[i]->d_name);

		if (r == 0)
			r = path == NULL ? -ENOMEM : h->ops->remove_tree(h->ops, path);
		free(entries[i]);
	}
	free((void *)entries);
	if (r == 0 && n > 0)
		r = h->ops->fsync_dir(h->ops, dir);
	if (r < 0)
		return fault_plain(f, r, "cannot remove the old data in %s: %s", dir, strerror(-r));
	return 0;
}

int
stor_leftovers_purge(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	_cleanup_(freep) char *dir = engine_dir(e);
	int                    r;

	if (dir == NULL)
		return -ENOMEM;
	r = purge_dir(h, e->scm_mount, f);
	return r < 0 || h->meta_path == NULL ? r : purge_dir(h, dir, f);
}

int
stor_leftovers_forget(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	_cleanup_(freep) char *erased = erased_path(e);
	struct stat            st;
	int                    r;

	if (erased == NULL)
		return -ENOMEM;
	if (h->ops->stat(h->ops, erased, &st) == -ENOENT)
		return 0;
	r = h->ops->remove_tree(h->ops, erased);
	return r < 0 ? fault_plain(f, r, "cannot remove %s: %s", erased, strerror(-r)) : 0;
}

int
stor_superblock_remove(const struct stor_host *h, unsigned idx, struct fault *f)
{
	const struct stor_engine *e      = &h->engines[idx];
	_cleanup_(freep) char    *dir    = engine_dir(e);
	_cleanup_(freep) char    *erased = erased_path(e);
	int                       r      = -ENOMEM;

	if (dir != NULL && erased != NULL)
		r = h->ops->rename(h->ops, e->superblock, erased);
	if (r == 0)
		r = h->ops->fsync_dir(h->ops, dir);
	if (r < 0 && r != -ENOENT)
		return fault_plain(f, r, "cannot remove superblock %s: %s", e->superblock,
				   strerror(-r));
	return 0;
}

bool
stor_engine_has_data(const struct stor_host *h, const struct stor_engine *e)
{
	enum stor_leftovers left;

	return fs_exists(e->superblock) || stor_leftovers_find(h, e, &left, NULL) < 0 ||
	       left == STOR_LEFTOVERS_AT_RISK;
}
