/*
 * The changes that a takeover makes on one replica. A new directory is built beside the old one and
 * exchanged with it, so upstream's files are never opened for writing.
 */
#include <inttypes.h>
#include <limits.h>

#include "common/fs.h"
#include "migrate/migrate_private.h"
#include "replica/replica.h"
#include "replica/upstream_files.h"
#include "system/system.h"

enum mig_dir
mig_dir_kind(const char *dir)
{
	struct rep_info info;

	if (!rep_dir_has_upstream_files(dir))
		return MIG_DIR_OWN;
	/* A replica that only waited for a leader has left files, but no database. */
	if (!rep_dir_is_initialized(dir) || rep_dir_info(dir, &info, NULL) == -ENOENT)
		return MIG_DIR_UPSTREAM;
	return MIG_DIR_MIXED;
}

bool
mig_dir_has_backup(const char *dir)
{
	_cleanup_(freep) char *taken    = str_format("%s." REP_UPSTREAM_BACKUP, dir);
	_cleanup_(freep) char *exported = str_format("%s." REP_EXPORT_BACKUP, dir);

	return taken == NULL || exported == NULL || fs_exists(taken) || fs_exists(exported);
}

static size_t
count_attrs(const struct sys_image *img, const char *prefix)
{
	size_t n = 0;

	vec_foreach (&img->attrs, a)
		n += str_starts(a->key, prefix);
	return n;
}

const char *
mig_summary(const struct sys_image *img, char buf[MIG_SUMMARY_SIZE])
{
	(void)snprintf(
	    buf, MIG_SUMMARY_SIZE,
	    "%zu ranks, %zu pools, %zu properties, %zu attributes, %zu checker findings; "
	    "DB version %" PRIu64 ", map version %" PRIu32 ", next rank %" PRIu32,
	    img->members.n, img->pools.n, count_attrs(img, SYS_ATTR_PROP),
	    count_attrs(img, SYS_ATTR_USER), count_attrs(img, SYS_ATTR_FINDING), img->data_version,
	    img->map_version, img->next_rank);
	return buf;
}

/*
 * The name of the next backup. A directory of such a name with a stop file is no backup: a takeover
 * built it and was killed before the exchange.
 */
static void
next_backup(const char *dir, struct sys_ms_backup *ret)
{
	int len = snprintf(ret->path, sizeof(ret->path), "%s." REP_UPSTREAM_BACKUP, dir);

	for (unsigned n = 2; (size_t)len < sizeof(ret->path); n++) {
		if (!fs_exists(ret->path) ||
		    (rep_dir_has_stop_file(ret->path) && !rep_dir_has_upstream_files(ret->path)))
			return;
		len =
		    snprintf(ret->path, sizeof(ret->path), "%s." REP_UPSTREAM_BACKUP ".%u", dir, n);
	}
	ret->path[0] = '\0';
}

static int
free_backup_name(const char *dir, struct sys_ms_backup *ret, struct fault *f)
{
	_cleanup_(freep) char *unused = str_format("%s.unused", dir);
	int                    r      = unused != NULL ? fs_remove_tree(unused) : -ENOMEM;

	next_backup(dir, ret);
	if (str_empty(ret->path))
		r = -ENAMETOOLONG;
	if (r == 0 && fs_exists(ret->path))
		r = rename(ret->path, unused) == 0 ? fs_remove_tree(unused) : -errno;
	return r < 0 ? fault_plain(f, r, "cannot prepare a backup of %s: %s", dir, strerror(-r))
		     : 0;
}

int
mig_preview(const char *dir, size_t n_replicas, struct strbuf *out, struct fault *f)
{
	_cleanup_(mig_db_freep) struct mig_db *db   = NULL;
	enum mig_dir                           kind = mig_dir_kind(dir);
	struct sys_ms_backup                   backup;
	char                                   summary[MIG_SUMMARY_SIZE];
	int                                    r;

	if (kind == MIG_DIR_OWN)
		return 0;
	next_backup(dir, &backup);
	if (kind == MIG_DIR_MIXED) {
		strbuf_addf(out,
			    "%s also holds files of upstream's daos_server. They are not taken "
			    "over: a start moves them to %s.\n",
			    dir, backup.path);
		return 0;
	}
	r = mig_db_read(dir, &db, f);
	if (r == -EBUSY && mig_dir_read(dir, false, &db, NULL) == 0) {
		mig_db_warn(db,
			    "upstream's daos_server is still running and must be stopped first");
		r = 0;
	}
	if (r < 0)
		return r;
	strbuf_addf(
	    out, "Takeover: a start will take over the database of upstream's daos_server in %s.\n",
	    dir);
	strbuf_addf(out, "  Content: %s\n", mig_summary(&db->image, summary));
	strbuf_addf(out, "  Last log entry: term %" PRIu64 ", index %" PRIu64 "\n",
		    db->position.term, db->position.index);
	if (n_replicas > 1)
		strbuf_addf(out,
			    "  It waits for a majority, %zu of %zu replicas, and uses the newest "
			    "log among them.\n",
			    n_replicas / 2 + 1, n_replicas);
	strbuf_addf(out, "  Upstream's files will be kept unchanged in %s.\n", backup.path);
	if (db->warnings.len > 0)
		strbuf_addf(out, "  Warning: %s\n", strbuf_str(&db->warnings));
	return rep_dir_check_space(dir, f);
}

int
mig_take_over(const struct mig_db *db, const char *dir, const char *address,
	      struct sys_ms_backup *ret, struct fault *f)
{
	int r = rep_dir_check_space(dir, f);

	if (r == 0)
		r = free_backup_name(dir, ret, f);
	return r < 0 ? r : sys_image_seed(&db->image, dir, address, SYS_ORIGIN_TAKEOVER, ret, f);
}

int
mig_make_blank(const char *dir, struct sys_ms_backup *ret, struct fault *f)
{
	_cleanup_(freep) char *fresh = str_format("%s.seed", dir);
	int                    r     = fresh != NULL ? fs_remove_tree(fresh) : -ENOMEM;

	if (r == 0)
		r = free_backup_name(dir, ret, f);
	if (r == 0)
		r = rep_dir_prepare(fresh, f);
	if (r == 0)
		r = rep_dir_write_stop_file(fresh, f);
	return r < 0 ? r
		     : rep_dir_replace(dir, fresh, REP_UPSTREAM_BACKUP, ret->path,
				       sizeof(ret->path), f);
}

/* how is link() or rename(). A missing file is skipped. */
static int
transfer(int (*how)(const char *, const char *), const char *from, const char *to, const char *name)
{
	_cleanup_(freep) char *source = fs_join(from, name);
	_cleanup_(freep) char *target = fs_join(to, name);

	if (source == NULL || target == NULL)
		return -ENOMEM;
	return how(source, target) == 0 || errno == ENOENT ? fs_fsync_dir(to) : -errno;
}

/* The log is linked, and replaced last: a crash cannot leave it apart from its snapshots. */
int
mig_separate(const char *dir, struct sys_ms_backup *ret, struct fault *f)
{
	_cleanup_(rep_unlockp) int lock     = -EBADF;
	_cleanup_(rep_unlockp) int log_lock = -EBADF;
	_cleanup_(freep) char     *log      = fs_join(dir, REP_UPSTREAM_LOG);
	_cleanup_(freep) char     *parent   = fs_join(dir, "..");
	int r = log != NULL && parent != NULL ? rep_dir_lock(dir, &lock, f) : -ENOMEM;

	if (r == 0 && fs_exists(log))
		r = mig_log_lock(dir, &log_lock, f);
	if (r == 0)
		r = free_backup_name(dir, ret, f);
	if (r == 0)
		r = rep_dir_prepare(ret->path, f);
	if (r < 0)
		return r;
	r = fs_fsync_dir(parent);
	if (r == 0)
		r = transfer(link, dir, ret->path, REP_UPSTREAM_LOG);
	if (r == 0)
		r = transfer(rename, dir, ret->path, REP_UPSTREAM_SNAPSHOTS);
	if (r < 0)
		return fault_plain(f, r, "cannot move upstream's files from %s to %s: %s", dir,
				   ret->path, strerror(-r));
	return rep_dir_write_stop_file(dir, f);
}
