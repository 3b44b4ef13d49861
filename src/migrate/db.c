/*
 * Reads a directory of upstream's server: the newest intact snapshot, then the log after it. A
 * damaged snapshot is skipped only if the log holds everything that it contained.
 */
#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <sys/file.h>

#include "common/advice.h"
#include "common/fs.h"
#include "migrate/migrate_private.h"
#include "replica/replica.h"
#include "replica/upstream_files.h"

struct mig_db *
mig_db_new(void)
{
	struct mig_db *db = calloc(1, sizeof(*db));

	if (db == NULL)
		return NULL;
	db->lock = -EBADF;
	return sys_image_init(&db->image) == 0 ? db : mig_db_free(db);
}

struct mig_db *
mig_db_free(struct mig_db *db)
{
	if (db == NULL)
		return NULL;
	sys_image_fini(&db->image);
	sys_ms_status_fini(&db->status);
	strbuf_fini(&db->warnings);
	rep_unlockp(&db->lock);
	free(db);
	return NULL;
}

void
mig_db_freep(struct mig_db **db)
{
	*db = mig_db_free(*db);
}

void
mig_db_add_server(struct mig_db *db, struct mig_bytes address, bool voter)
{
	struct sys_ms_server server = {.voter = voter};

	memcpy(server.address, address.p, MIN(address.len, sizeof(server.address) - 1));
	if (db->status.n_servers < ARRAY_SIZE(db->status.servers))
		db->status.servers[db->status.n_servers++] = server;
}

void
mig_db_warn(struct mig_db *db, const char *text)
{
	strbuf_addf(&db->warnings, "%s%s", db->warnings.len > 0 ? "; " : "", text);
}

int
mig_file_fault(struct fault *f, int err, const char *path)
{
	bool was_read = err == -EPROTO || err == -ENOTSUP;

	if (!was_read)
		(void)fault_plain(f, err, "%s", strerror(-err));
	/* A file that cannot be read may as well be this server's stop file. */
	fault_wrap(f, "%ssystem database file %s", was_read ? "upstream's " : "", path);
	return err;
}

int
mig_log_lock(const char *dir, int *ret_fd, struct fault *f)
{
	_cleanup_(closep) int fd = -EBADF;
	char                  path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/" REP_UPSTREAM_LOG, dir);
	fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) == 0) {
		*ret_fd = TAKE_FD(fd);
		return 0;
	}
	if (errno != EWOULDBLOCK)
		return mig_file_fault(f, -errno, path);
	(void)fault_plain(f, -EBUSY, "%s is in use: upstream's daos_server is still running", path);
	fault_resolve(f, "stop that server first (docs/migration.md)");
	return -EBUSY;
}

int
mig_check_idle(const char *dir, struct fault *f)
{
	_cleanup_(rep_unlockp) int lock = -EBADF;

	return mig_log_lock(dir, &lock, NULL) == -EBUSY ? mig_log_lock(dir, &lock, f) : 0;
}

/* ---- snapshots ---- */

/* Term, index and time of a name such as 2-134-1798165401358. All zero for another name. */
static struct mig_position
parse_name(const char *name)
{
	char     copy[NAME_MAX + 1];
	char    *rest = copy;
	uint64_t n[3];

	(void)snprintf(copy, sizeof(copy), "%s", name);
	for (size_t i = 0; i < ARRAY_SIZE(n); i++)
		if (rest == NULL || str_to_u64(strsep(&rest, "-"), 10, &n[i]) < 0)
			return (struct mig_position){0};
	return (struct mig_position){
	    .term = n[0], .index = n[1], .written_ns = n[2] * MIG_NS_PER_MS};
}

static int
is_finished(const struct dirent *e)
{
	return e->d_name[0] != '.' && e->d_type != DT_REG && !str_ends(e->d_name, ".tmp");
}

static int
read_snapshot(const char *dir, const char *name, struct mig_db **ret, struct fault *f)
{
	_cleanup_(mig_db_freep) struct mig_db *db    = mig_db_new();
	_cleanup_(freep) char                 *path  = fs_join(dir, name);
	struct mig_position                    named = parse_name(name);
	int                                    r;

	if (db == NULL || path == NULL)
		return -ENOMEM;
	r = mig_snapshot_read(path, true, db, f);
	if (r < 0)
		return r;
	/* meta.json has no checksum. With a wrong index, log entries would be skipped or repeated. */
	if (named.index != 0 && named.index != db->position.index)
		return fault_plain(
		    f, -EPROTO,
		    "the index in %s/" MIG_META_FILE " differs from the directory's name", path);
	db->position.written_ns = named.written_ns;
	(void)snprintf(db->status.snapshot.file, sizeof(db->status.snapshot.file),
		       REP_UPSTREAM_SNAPSHOTS "/%s", name);
	*ret = TAKE_PTR(db);
	return 0;
}

/* The newest snapshot that could not be read. */
struct skipped {
	struct fault fault;
	uint64_t     index;
};

/* *ret stays NULL when there is no intact snapshot. */
static int
read_newest_snapshot(const char *dir, struct mig_db **ret, struct skipped *skipped, struct fault *f)
{
	struct dirent **names = NULL;
	char            path[PATH_MAX];
	int             r = 0;
	int             n;

	(void)snprintf(path, sizeof(path), "%s/" REP_UPSTREAM_SNAPSHOTS, dir);
	n = scandir(path, &names, is_finished, versionsort);
	if (n < 0)
		return errno == ENOENT ? 0 : mig_file_fault(f, -errno, path);
	for (int i = n - 1; r == 0 && *ret == NULL && i >= 0; i--) {
		struct fault why = FAULT_INIT;
		int          err = read_snapshot(path, names[i]->d_name, ret, &why);

		if (err == -ENOMEM || err == -ENOTSUP)
			r = fault_plain(f, err, "%s", why.set ? why.description : strerror(-err));
		else if (err < 0 && !skipped->fault.set)
			*skipped = (struct skipped){why, parse_name(names[i]->d_name).index};
	}
	while (n > 0)
		free(names[--n]);
	free(names);
	return r;
}

/* ---- the whole directory ---- */

static int
read_log(const char *dir, struct mig_db *db, struct fault *f)
{
	_cleanup_(freep) char *file = NULL;
	char                   path[PATH_MAX];
	size_t                 len;
	int                    r;

	(void)snprintf(path, sizeof(path), "%s/" REP_UPSTREAM_LOG, dir);
	r = fs_read_file(path, MIG_FILE_MAX, &file, &len);
	if (r == 0 && len > 0)
		r = mig_log_replay(mig_bytes_of(file, len), db, f);
	else if (r == 0 && db->position.term != 1) /* a seed without a stored term */
		r = fault_plain(f, -EPROTO, "the file is empty");
	if (r == 0)
		r = mig_state_finish(&db->image, f);
	return r < 0 ? mig_file_fault(f, r, path) : 0;
}

int
mig_dir_read(const char *dir, bool locked, struct mig_db **ret, struct fault *f)
{
	_cleanup_(mig_db_freep) struct mig_db *db      = NULL;
	_cleanup_(rep_unlockp) int             lock    = -EBADF;
	struct skipped                         skipped = {0};
	int                                    r       = locked ? mig_log_lock(dir, &lock, f) : 0;

	if (r == 0)
		r = read_newest_snapshot(dir, &db, &skipped, f);
	if (r < 0)
		return r;
	if (db == NULL && (db = mig_db_new()) == NULL)
		return -ENOMEM;
	r = read_log(dir, db, f);
	if (r == 0 && db->position.index < skipped.index)
		r = fault_plain(f, -EPROTO, "it ends at entry %" PRIu64, db->position.index);
	if (r < 0 && skipped.fault.set)
		fault_wrap(f, "%s; the log cannot replace that snapshot",
			   skipped.fault.description);
	if (r < 0)
		return r;
	if (skipped.fault.set) {
		mig_db_warn(db, skipped.fault.description);
		mig_db_warn(db, "the content of that snapshot was rebuilt from the log");
	}
	db->status.data_version = db->image.data_version;
	db->image.admin_ns      = db->position.written_ns;
	db->lock                = TAKE_FD(lock);
	*ret                    = TAKE_PTR(db);
	return 0;
}

int
mig_db_read(const char *dir, struct mig_db **ret, struct fault *f)
{
	int r = mig_dir_read(dir, true, ret, f);

	if (r == -EACCES)
		fault_resolve(f, "run daos_server as the user that owns %s", dir);
	if (r != -EPROTO && r != -ENOENT && r != -EIO)
		return r;
	fault_advise(
	    f, ADVICE(INSPECT),
	    "see whether other replicas are intact: " CMD(
		"dmg system replica list") ". If so, stop this server safely "
					   "(docs/maintenance.md), move %s away and start it again",
	    dir);
	fault_advise(f, ADVICE(RESTORE, .hosts = ADVICE_THIS_HOST),
		     "Otherwise go back to a backup or an intact snapshot: " CMD_HARM(
			 RESTORE, "daos_server ms restore -p FILE"));
	return r;
}

/* ---- backups ---- */

/* The directory itself, or that of a file with one of upstream's names. NULL for another file. */
static char *
backup_dir(const char *path)
{
	const char *slash = strrchr(path, '/');
	const char *name  = slash != NULL ? slash + 1 : path;

	if (fs_is_dir(path))
		return strdup(path);
	if (!str_eq(name, MIG_STATE_FILE) && !str_eq(name, MIG_META_FILE) &&
	    !str_eq(name, REP_UPSTREAM_LOG))
		return NULL;
	return slash != NULL ? strndup(path, (size_t)(slash - path)) : strdup(".");
}

static bool
has_file(const char *dir, const char *name)
{
	_cleanup_(freep) char *path = str_format("%s/%s", dir, name);

	return path != NULL && fs_exists(path);
}

bool
mig_is_backup(const char *path)
{
	_cleanup_(freep) char *dir = backup_dir(path);

	return dir != NULL && (has_file(dir, MIG_META_FILE) || has_file(path, MIG_STATE_FILE) ||
			       rep_dir_has_upstream_files(dir));
}

int
mig_backup_read(const char *path, struct mig_db **ret, struct fault *f)
{
	_cleanup_(mig_db_freep) struct mig_db *db  = mig_db_new();
	_cleanup_(freep) char                 *dir = backup_dir(path);
	int                                    r;

	if (db == NULL || dir == NULL)
		return -ENOMEM;
	if (!has_file(dir, MIG_META_FILE) && !has_file(dir, MIG_STATE_FILE))
		return mig_dir_read(dir, true, ret, f);
	r = mig_snapshot_read(dir, false, db, f);
	if (r < 0)
		return r;
	r = mig_state_finish(&db->image, f);
	if (r < 0)
		return mig_file_fault(f, r, path);
	*ret = TAKE_PTR(db);
	return 0;
}
