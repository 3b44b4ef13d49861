/* Saves this host's copies of the database before an erase or a format destroys them. */
#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "common/fs.h"
#include "common/log.h"
#include "common/private_file.h"
#include "harness/superblock.h"
#include "migrate/migrate.h"
#include "server/backup/backup_private.h"
#include "server/backup/places_private.h"
#include "storage/storage.h"
#include "system/backup.h"

#define DIR_NAME "control_raft"
#define KEEP     32
#define FILE_MAX (256 * MIB)

struct saver {
	const char       *system; /* its name */
	struct srv_series series;
	struct srv_places places;
	int64_t           n_saved;
	struct strbuf     text;
	struct fault     *unsaved;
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

/* Tries the places in their order. Appends to `why` what was wrong with each. */
static int
place_copy(struct saver *s, const struct copy *c, const char *what, bool accepts_memory,
	   struct strbuf *why)
{
	int r = -ENOENT;

	for (size_t i = 0; r < 0 && i < SRV_PLACES; i++) {
		const char *unfit;

		s->series.dir = s->places.dirs[i];
		if (s->series.dir == NULL)
			continue;
		unfit = srv_places_why_unfit(&s->places, i, accepts_memory);
		r = unfit != NULL ? -EINVAL : srv_places_create(&s->places, i) ?: write_copy(s, c, what);
		if (r < 0)
			strbuf_addf(why, "%s%s: %s", why->len > 0 ? ", " : "", s->series.dir,
				    unfit ?: strerror(-r));
	}
	return r;
}

static void
save_copy(struct saver *s, const char *dir, bool is_set_aside)
{
	_cleanup_(strbuf_fini) struct strbuf why = STRBUF_INIT, again = STRBUF_INIT;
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
	/* A copy in memory is as good as a database in memory. */
	r = place_copy(s, &c, what, fs_backing_of(dir) == FS_BACKING_MEMORY, &why);
	if (r < 0 && !is_set_aside && srv_places_are_required(&s->places, dir))
		(void)srv_places_refuse(strbuf_str(&why), s->unsaved);
	else if (r < 0 && (r = place_copy(s, &c, what, true, &again)) == 0)
		strbuf_add(&s->text, ", which a reboot erases");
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
srv_backup_save_copies(const struct srv_host *host, const struct stor_host *storage,
		       struct fault *unsaved)
{
	const char              *raft_dir = stor_raft_dir(storage);
	const struct cfg_server *cfg      = host->cfg;
	_cleanup_(freep) char   *own      = raft_dir != NULL ? fs_join(raft_dir, "..") : NULL;
	struct saver             s        = {.unsaved = unsaved};
	struct har_superblock    sb;
	char                    *text;

	srv_places_init(&s.places, cfg);
	/* A restore compares the name, and a changed one may be the reason for the format. */
	s.system = cfg->n_engines > 0 &&
			   har_superblock_read(stor_superblock_path(storage, 0), &sb, NULL) == 0
		       ? sb.system
		       : cfg->name;
	(void)snprintf(s.series.prefix, sizeof(s.series.prefix), "%s-%s-final-", cfg->name,
		       host->hostname);
	/* An edited configuration may have left a copy with any engine. */
	for (size_t i = 0; i < cfg->n_engines; i++)
		if (own == NULL || srv_scm_mount(cfg, i) == NULL ||
		    !srv_path_is_below(own, srv_scm_mount(cfg, i)) ||
		    !srv_path_is_below(srv_scm_mount(cfg, i), own))
			save_copies_in(&s, srv_scm_mount(cfg, i));
	save_copies_in(&s, own);
	if (s.text.len > 0)
		log_notice("%s", strbuf_str(&s.text));
	text = s.text.len > 0 ? strdup(strbuf_str(&s.text)) : NULL;
	strbuf_fini(&s.text);
	srv_places_fini(&s.places);
	return text;
}
