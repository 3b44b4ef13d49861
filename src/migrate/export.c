/*
 * Writes a directory that upstream's server starts from: one snapshot and an empty log file. It is
 * read back before it replaces anything.
 */
#include <fcntl.h>
#include <sys/stat.h>

#include "common/fs.h"
#include "common/owner.h"
#include "migrate/migrate_private.h"
#include "replica/replica.h"
#include "replica/upstream_files.h"

#define COPY_ADVICE "copy the exported control_raft directory of another replica to this host"

static int
load(const char *dir, struct sys_image *img, struct fault *f)
{
	struct sys_generation generation = {0};
	int                   r;

	if (mig_dir_kind(dir) == MIG_DIR_UPSTREAM) {
		(void)fault_plain(f, -EALREADY,
				  "%s is already in the format of upstream's daos_server", dir);
		fault_resolve(f, "if this replica missed the takeover, its database is outdated: "
				 "move it away and " COPY_ADVICE);
		return -EALREADY;
	}
	r = sys_image_load(dir, img, f);
	if (r == -ENOENT)
		fault_resolve(f, "mount the storage if it is not mounted; otherwise " COPY_ADVICE);
	if (r == 0)
		r = sys_generation_read(dir, &generation, f);
	if (r < 0)
		return r;
	/* This dates the snapshot. A later takeover must see that it is newer than this generation. */
	img->admin_ns = MAX(img->admin_ns, generation.started_ns);
	/* Upstream assigns the next rank without checking whether a member has it. */
	if (img->members.n > 0)
		img->next_rank = MAX(img->next_rank, img->members.v[img->members.n - 1]->rank + 1);
	return 0;
}

static int
build(const struct mig_export *req, const struct sys_image *img, char *fresh,
      struct mig_exported *ret, struct fault *f)
{
	_cleanup_(mig_db_freep) struct mig_db *written = NULL;
	_cleanup_(freep) char                 *log     = fs_join(fresh, REP_UPSTREAM_LOG);
	int                                    r = log != NULL ? fs_remove_tree(fresh) : -ENOMEM;

	if (r == 0 && (mkdir(fresh, REP_DIR_MODE) != 0 || chmod(fresh, REP_DIR_MODE) != 0))
		r = -errno;
	if (r == 0)
		r = fs_write_atomic(log, "", 0, REP_FILE_MODE);
	if (r < 0)
		return fault_plain(f, r, "cannot create %s: %s", fresh, strerror(-r));
	r = mig_snapshot_write(fresh, img, req->voters, &ret->checksum, f);
	if (r == 0)
		r = mig_backup_read(fresh, &written, f);
	if (r < 0)
		return r;
	(void)mig_summary(&written->image, ret->summary); /* returns the buffer */
	r = owner_copy_to_tree(req->dir, fresh);
	return r < 0 ? fault_plain(f, r, "cannot set the owner of %s: %s", fresh, strerror(-r)) : 0;
}

int
mig_export(const struct mig_export *req, struct mig_exported *ret, struct fault *f)
{
	_cleanup_(sys_image_fini) struct sys_image img  = {0};
	_cleanup_(closep) int                      lock = -EBADF;
	_cleanup_(freep) char *to    = fs_join(req->to != NULL ? req->to : req->dir, ".");
	_cleanup_(freep) char *fresh = to != NULL ? str_format("%s.export-staging", to) : NULL;
	int                    r;

	if (fresh == NULL)
		return -ENOMEM;
	if (req->to != NULL && (str_empty(req->to) || (rmdir(to) != 0 && errno != ENOENT)))
		return fault_plain(f, -EEXIST, "\"%s\" must be a new or empty directory", req->to);
	r = load(req->dir, &img, f);
	if (r == 0)
		r = rep_dir_lock(req->dir, &lock, f);
	if (r < 0)
		return r;
	r = build(req, &img, fresh, ret, f);
	if (r == 0)
		r = rep_dir_replace(to, fresh, MIG_EXPORT_BACKUP, ret->backup.path,
				    sizeof(ret->backup.path), f);
	if (r < 0)
		(void)fs_remove_tree(fresh); /* the first error is the one to report */
	return r;
}
