/* The file superblock.replace. */
#include "storage/replacement.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/fs.h"
#include "leftovers.h"
#include "storage_private.h"

static const char *
marker_path(const struct stor_host *h, unsigned idx, char path[PATH_MAX])
{
	(void)snprintf(path, PATH_MAX, "%s.replace", h->engines[idx].superblock);
	return path;
}

int
stor_replacement_set(const struct stor_host *h, unsigned idx, bool replace, struct fault *f)
{
	char        buf[PATH_MAX];
	const char *path = marker_path(h, idx, buf);
	int         r    = 0;

	if (replace && stor_lacks_rank(h, &h->engines[idx]))
		r = fs_write_atomic(path, "", 0, 0660);
	else if (fs_exists(path) && unlink(path) != 0)
		r = -errno;
	return r < 0 ? fault_plain(f, r, "cannot update %s: %s", path, strerror(-r)) : 0;
}

int
stor_replacement_begin(const struct stor_host *h, unsigned idx, struct fault *f)
{
	const struct stor_engine *e = &h->engines[idx];
	char                      buf[PATH_MAX];
	int r = h->ops->write_file(h->ops, marker_path(h, idx, buf), "", 0, 0660, h->uid, h->gid);

	if (r < 0)
		return fault_plain(f, r, "cannot write %s: %s", buf, strerror(-r));
	r = h->ops->remove_tree(h->ops, e->superblock);
	if (r == 0)
		r = h->ops->fsync_dir(h->ops, stor_engine_dir(e, buf));
	return r < 0 ? fault_plain(f, r, "cannot remove %s: %s", e->superblock, strerror(-r)) : 0;
}

bool
stor_replacement_is_pending(const struct stor_host *h, unsigned idx)
{
	char buf[PATH_MAX];

	return fs_exists(marker_path(h, idx, buf));
}
