/* Saves this host's copies of the database before an erase or a format destroys them. */
#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "common/fs.h"
#include "common/fs_probe.h"
#include "common/io_queue.h"
#include "common/log.h"
#include "common/private_file.h"
#include "harness/superblock.h"
#include "migrate/migrate.h"
#include "server/backup/backup_private.h"
#include "server/host/directory.h"
#include "storage/storage.h"
#include "system/backup.h"

#define DIR_NAME "control_raft"
#define KEEP     32
#define FILE_MAX (256 * MIB)
#define HANG_MS  10000

struct saver {
	const struct cfg_server *cfg;
	const char              *system; /* its name */
	struct srv_series        series;
	const char              *places[3]; /* for the series, the best first; some may be NULL */
	bool                     hangs[3];
	int64_t                  n_saved;
	struct strbuf            text;
};

/* One directory that holds a database. */
struct copy {
	const char  *dir;
	uint8_t     *data; /* a backup file; NULL: it cannot be read */
	size_t       len;
	struct fault damage;
	uint64_t     identity; /* of its system; 0: not known */
	bool         is_set_aside;
};

/* ---- where ---- */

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

static bool
is_below(const char *path, const char *dir)
{
	_cleanup_(freep) char *p = resolve(path);
	_cleanup_(freep) char *d = str_empty(dir) ? NULL : resolve(dir);

	return p != NULL && d != NULL && str_starts(p, d) &&
	       (p[strlen(d)] == '/' || p[strlen(d)] == '\0');
}

static const char *
scm_mount(const struct cfg_server *cfg, size_t engine)
{
	const struct cfg_tier *scm = cfg_engine_scm(&cfg->engines[engine]);

	return scm != NULL ? scm->scm_mount : NULL;
}

static bool
is_in_storage(const struct cfg_server *cfg, const char *path)
{
	for (size_t i = 0; i < cfg->n_engines; i++)
		if (is_below(path, scm_mount(cfg, i)))
			return true;
	return is_below(path, cfg->control_metadata.path);
}

static int
flush_existing_part(const void *path)
{
	_cleanup_(freep) char *dir = NULL;

	return srv_dir_find_existing(path, &dir) ?: fs_probe_flush(dir);
}

/* Why the place must not be tried, or NULL. One that hangs would hold the format for ever. */
static const char *
why_unfit(struct saver *s, size_t place)
{
	const char *dir = s->places[place];

	if (!s->hangs[place])
		s->hangs[place] = io_queue_run_once(flush_existing_part, dir, strlen(dir) + 1,
						    HANG_MS) == -EINPROGRESS;
	if (s->hangs[place])
		return "its file system hangs";
	return is_in_storage(s->cfg, dir) ? "inside the storage" : NULL;
}

/* ---- one copy ---- */

static int
read_copy(struct copy *c, const char *system)
{
	_cleanup_(sys_backup_freep) struct sys_backup *b        = NULL;
	_cleanup_(mig_db_freep) struct mig_db         *upstream = NULL;
	int                                            r = mig_dir_kind(c->dir) == MIG_DIR_UPSTREAM
							       ? mig_db_read(c->dir, &upstream, &c->damage)
							       : sys_backup_from_dir(c->dir, &b, &c->damage);

	if (r == 0 && upstream != NULL)
		r = sys_backup_from_upstream(&upstream->image, &b, &c->damage);
	if (r < 0)
		return r;
	c->identity = sys_backup_identity(b);
	return sys_backup_repack(b, system, (uint64_t)time(NULL) * 1000, &c->data, &c->len);
}

static void
closedirp(DIR **d)
{
	if (*d != NULL)
		(void)closedir(*d); /* only read */
}

/* Goes on after a file that cannot be read. Returns the first error. */
static int
copy_tree(const char *from, const char *to) // NOLINT(misc-no-recursion): it follows no link
{
	_cleanup_(closedirp) DIR *d = opendir(from);
	const struct dirent      *e;
	int                       first = d != NULL ? fs_mkdir_all(to, 0700) : -errno;

	if (d == NULL || first < 0)
		return first;
	while ((e = readdir(d)) != NULL) {
		_cleanup_(freep) char *source = fs_join(from, e->d_name);
		_cleanup_(freep) char *target = fs_join(to, e->d_name);
		_cleanup_(freep) char *data   = NULL;
		struct stat            st;
		size_t                 len;
		int                    r = 0;

		if (source == NULL || target == NULL)
			return -ENOMEM;
		if (e->d_name[0] == '.' || lstat(source, &st) != 0)
			continue;
		if (S_ISDIR(st.st_mode))
			r = copy_tree(source, target);
		else if (S_ISREG(st.st_mode))
			r = fs_read_file(source, FILE_MAX, &data, &len);
		if (data != NULL)
			r = private_file_write(target, data, len, NULL);
		first = first != 0 ? first : r;
	}
	return first;
}

static int
write_copy(struct saver *s, const struct copy *c, const char *what)
{
	_cleanup_(freep) char *path = NULL;
	char                   identity[SYS_IDENTITY_TEXT_SIZE], tag[64];
	int                    r;

	(void)snprintf(tag, sizeof(tag), "%s%s%s", c->identity != 0 ? "-system-" : "",
		       c->identity != 0 ? sys_identity_text(c->identity, identity) : "",
		       c->is_set_aside ? SYS_BACKUP_OLDER_TAG : "");
	r = srv_series_next(&s->series, tag, c->data == NULL, &path);
	if (r < 0)
		return r;
	r = c->data != NULL ? private_file_write(path, c->data, c->len, NULL)
			    : copy_tree(c->dir, path);
	if (r == 0 && c->data != NULL)
		strbuf_addf(&s->text, "saved %s as %s", what, path);
	else if (r == 0)
		strbuf_addf(&s->text, "%s is damaged; saved its files in %s", what, path);
	else if (c->data == NULL && fs_is_dir(path))
		strbuf_addf(&s->text, "%s is damaged; saved only a part of its files in %s (%s)",
			    what, path, strerror(-r));
	else
		return r;
	s->n_saved++;
	(void)srv_series_prune(&s->series, MAX(s->n_saved, (int64_t)KEEP),
			       NULL); /* the next save retries */
	return 0;
}

static void
save_copy(struct saver *s, const char *dir, bool is_set_aside)
{
	_cleanup_(strbuf_fini) struct strbuf why  = STRBUF_INIT;
	_cleanup_(freep) char               *name = str_format("the older database %s", dir);
	const char *what = is_set_aside && name != NULL ? name : "the system database";
	struct copy c    = {.dir = dir, .is_set_aside = is_set_aside};
	int         r    = sys_db_exists(dir) ? read_copy(&c, s->system) : -ENOENT;

	if (r == -ENOENT) /* at most a replica has waited there for the database */
		return;
	if (r < 0)
		log_error("%s cannot be read: %s", dir,
			  c.damage.set ? c.damage.description : strerror(-r));
	strbuf_add(&s->text, s->text.len > 0 ? "; " : "");
	r = -ENOENT;
	for (size_t i = 0; r < 0 && i < ARRAY_SIZE(s->places); i++) {
		const char *unfit;

		s->series.dir = s->places[i];
		if (str_empty(s->series.dir) || (i > 0 && str_eq(s->places[i], s->places[i - 1])))
			continue;
		unfit = why_unfit(s, i);
		r     = unfit != NULL ? -EINVAL : write_copy(s, &c, what);
		if (r < 0)
			strbuf_addf(&why, "%s%s: %s", why.len > 0 ? ", " : "", s->series.dir,
				    unfit ?: strerror(-r));
	}
	if (r < 0)
		strbuf_addf(&s->text, "could not save %s (%s)", what, strbuf_str(&why));
	else if (why.len > 0)
		strbuf_addf(&s->text, " (not in %s)", strbuf_str(&why));
	free(c.data);
}

/* ---- all copies ---- */

static int
is_copy_name(const struct dirent *e)
{
	return str_eq(e->d_name, DIR_NAME) || str_starts(e->d_name, DIR_NAME ".");
}

/* The current copy comes last, so that it is the newest of the series. */
static void
save_copies_in(struct saver *s, const char *parent)
{
	struct dirent **entries = NULL;
	int n = str_empty(parent) ? 0 : scandir(parent, &entries, is_copy_name, alphasort);

	if (n < 0 && errno != ENOENT && errno != ENOTDIR)
		strbuf_addf(&s->text, "%scould not save a system database in %s (%s)",
			    s->text.len > 0 ? "; " : "", parent, strerror(errno));
	while (n-- > 0) {
		_cleanup_(freep) char *dir = fs_join(parent, entries[n]->d_name);

		if (dir != NULL)
			save_copy(s, dir, !str_eq(entries[n]->d_name, DIR_NAME));
		free(entries[n]);
	}
	free(entries);
}

char *
srv_backup_save_copies(const struct srv_host *host, const struct stor_host *storage)
{
	const char              *raft_dir = stor_raft_dir(storage);
	const struct cfg_server *cfg      = host->cfg;
	_cleanup_(freep) char   *state    = srv_series_default_dir("");
	_cleanup_(freep) char   *sockets  = fs_join(cfg->socket_dir, "backups");
	_cleanup_(freep) char   *own      = raft_dir != NULL ? fs_join(raft_dir, "..") : NULL;
	struct saver             s = {.cfg = cfg, .places = {cfg->ms_backup_dir, state, sockets}};
	struct har_superblock    sb;
	char                    *text;

	/* A restore compares the name, and a changed one may be the reason for the format. */
	s.system = cfg->n_engines > 0 &&
			   har_superblock_read(stor_superblock_path(storage, 0), &sb, NULL) == 0
		       ? sb.system
		       : cfg->name;
	(void)snprintf(s.series.prefix, sizeof(s.series.prefix), "%s-%s-final-", cfg->name,
		       host->hostname);
	/* An edited configuration may have left a copy with any engine. */
	for (size_t i = 0; i < cfg->n_engines; i++)
		if (own == NULL || scm_mount(cfg, i) == NULL || !is_below(own, scm_mount(cfg, i)) ||
		    !is_below(scm_mount(cfg, i), own))
			save_copies_in(&s, scm_mount(cfg, i));
	save_copies_in(&s, own);
	if (s.text.len > 0)
		log_notice("%s", strbuf_str(&s.text));
	text = s.text.len > 0 ? strdup(strbuf_str(&s.text)) : NULL;
	strbuf_fini(&s.text);
	return text;
}
