/* Chooses where the database is saved before an erase or a format. Everything here blocks. */
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "common/advice.h"
#include "common/fs.h"
#include "common/fs_probe.h"
#include "common/io_queue.h"
#include "server/backup/backup_private.h"
#include "server/backup/places_private.h"
#include "server/host/directory.h"
#include "storage/storage.h"

#define HANG_MS    10000
#define LAST_PLACE (SRV_PLACES - 1)

/* Resolves the part of the path that exists. */
static char *
resolve(const char *path)
{
	_cleanup_(freep) char *head = strdup(path);

	for (size_t n = strlen(path); head != NULL && n > 0; n--) {
		_cleanup_(freep) char *real = NULL;

		if (path[n] != '/' && path[n] != '\0')
			continue;
		head[n] = '\0';
		real    = realpath(head, NULL);
		if (real != NULL)
			return fs_join(real, path + n);
	}
	return fs_join("/", path);
}

bool
srv_path_is_below(const char *path, const char *dir)
{
	_cleanup_(freep) char *p = resolve(path);
	_cleanup_(freep) char *d = str_empty(dir) ? NULL : resolve(dir);

	return p != NULL && d != NULL && str_starts(p, d) &&
	       (p[strlen(d)] == '/' || p[strlen(d)] == '\0');
}

const char *
srv_scm_mount(const struct cfg_server *cfg, size_t engine)
{
	const struct cfg_tier *scm = cfg_engine_scm(&cfg->engines[engine]);

	return scm != NULL ? scm->scm_mount : NULL;
}

static bool
is_in_storage(const struct cfg_server *cfg, const char *path)
{
	for (size_t i = 0; i < cfg->n_engines; i++)
		if (srv_path_is_below(path, srv_scm_mount(cfg, i)))
			return true;
	return srv_path_is_below(path, cfg->control_metadata.path);
}

static int
flush_existing_part(const void *path)
{
	_cleanup_(freep) char *dir = NULL;

	return srv_dir_find_existing(path, &dir) ?: fs_probe_flush(dir);
}

void
srv_places_init(struct srv_places *p, const struct cfg_server *cfg)
{
	*p = (struct srv_places){
	    .cfg  = cfg,
	    .dirs = {str_empty(cfg->ms_backup_dir) ? NULL : strdup(cfg->ms_backup_dir),
		     srv_series_default_dir(""), fs_join(cfg->socket_dir, "backups"),
		     str_format("/var/tmp/daos_server-%u", (unsigned)geteuid())}};
	for (size_t i = LAST_PLACE; i > 0; i--)
		if (p->dirs[i] != NULL && p->dirs[i - 1] != NULL &&
		    str_eq(p->dirs[i], p->dirs[i - 1])) {
			free(p->dirs[i]);
			p->dirs[i] = NULL;
		}
}

void
srv_places_fini(struct srv_places *p)
{
	for (size_t i = 0; i < SRV_PLACES; i++)
		free(p->dirs[i]);
}

/* Every user can create that name in /var/tmp. */
static bool
is_foreign(const char *dir)
{
	struct stat st;

	return lstat(dir, &st) == 0 && (!S_ISDIR(st.st_mode) || st.st_uid != geteuid());
}

const char *
srv_places_why_unfit(struct srv_places *p, size_t i, bool accepts_memory)
{
	const char *dir = p->dirs[i];

	/* One that hangs would hold the format for ever. */
	if (!p->hangs[i])
		p->hangs[i] = io_queue_run_once(flush_existing_part, dir, strlen(dir) + 1,
						HANG_MS) == -EINPROGRESS;
	if (p->hangs[i])
		return "its file system hangs";
	if (is_in_storage(p->cfg, dir))
		return "inside the storage";
	if (i == LAST_PLACE && is_foreign(dir))
		return "not a directory of the server's user";
	return !accepts_memory && fs_backing_of(dir) == FS_BACKING_MEMORY ? "in memory" : NULL;
}

int
srv_places_create(const struct srv_places *p, size_t i)
{
	int r = fs_mkdir_all(p->dirs[i], 0700);

	return r == 0 && i == LAST_PLACE && is_foreign(p->dirs[i]) ? -EPERM : r;
}

bool
srv_places_are_required(const struct srv_places *p, const char *database_dir)
{
	return !p->cfg->disable_ms_backup && fs_probe_read(database_dir) == 0;
}

int
srv_places_refuse(const char *why, struct fault *f)
{
	(void)fault_plain(f, -EIO, "the system database cannot be saved first (%s)", why);
	fault_advise(
	    f, ADVICE(EDIT_CONFIG, .hosts = ADVICE_THIS_HOST),
	    "set ms_backup_dir to a directory on a disk, or set disable_ms_backup: true to "
	    "do without the copy. Then run " CMD("daos_server reexec"));
	return -EIO;
}

/* ---- the prediction ---- */

static const char *
why_unwritable(const char *dir)
{
	_cleanup_(freep) char *existing = NULL;
	struct statvfs         fs;
	int r = srv_dir_check_writable(dir) ?: srv_dir_find_existing(dir, &existing);

	if (r == 0 && statvfs(existing, &fs) == 0 && fs.f_blocks > 0 &&
	    (geteuid() == 0 ? fs.f_bfree : fs.f_bavail) == 0)
		r = -ENOSPC;
	return r < 0 ? strerror(-r) : NULL;
}

int
srv_backup_check_places(const struct srv_host *host, const struct stor_host *storage,
			struct fault *f)
{
	_cleanup_(srv_places_fini) struct srv_places p   = {0};
	_cleanup_(strbuf_fini) struct strbuf         why = STRBUF_INIT;
	const char                                  *dir = stor_raft_dir(storage);
	bool                                         is_in_memory;

	if (dir == NULL || !sys_db_exists(dir))
		return 0;
	srv_places_init(&p, host->cfg);
	is_in_memory = fs_backing_of(dir) == FS_BACKING_MEMORY;
	/* Any one will do, and the site's own is the most likely to hang. */
	for (size_t i = SRV_PLACES; i-- > 0;) {
		const char *unfit;

		if (p.dirs[i] == NULL)
			continue;
		unfit = srv_places_why_unfit(&p, i, is_in_memory) ?: why_unwritable(p.dirs[i]);
		if (unfit == NULL)
			return 0;
		strbuf_addf(&why, "%s%s: %s", why.len > 0 ? ", " : "", p.dirs[i], unfit);
	}
	if (!srv_places_are_required(&p, dir))
		return 0;
	(void)srv_places_refuse(strbuf_str(&why), f);
	fault_wrap(f, "nothing was changed");
	return -EIO;
}
