/*
 * Whether upstream's server would start from the current database. The term of an export is a time,
 * and upstream's server only raises it. So a database with a lower term than what this server has
 * left beside it lacks changes, unless it belongs to a system that was formatted since.
 */
#include <glob.h>
#include <limits.h>
#include <stdio.h>

#include "common/advice.h"
#include "migrate/migrate_private.h"
#include "replica/replica.h"
#include "replica/upstream_files.h"

/* The year 2020. Every export is later, and no election reaches that term. */
#define EARLIEST_EXPORT_NS 1577836800000000000ULL

/* What this server has left beside the directory. */
struct traces {
	bool     exist;
	uint64_t term;          /* the lowest that a current export can have */
	char     own[PATH_MAX]; /* its newest database there; empty: none */
	uint64_t own_version;
};

static bool
has_own_database(const char *dir)
{
	struct rep_info info;

	return rep_dir_is_initialized(dir) && rep_dir_info(dir, &info, NULL) != -ENOENT;
}

/* Copies of other generations were replaced on purpose, whatever their dates. */
static void
note_copy(const char *path, const struct sys_generation *last, struct traces *t)
{
	_cleanup_(sys_image_fini) struct sys_image img = {0};
	struct sys_generation                      g;

	if (!has_own_database(path) || sys_generation_read(path, &g, NULL) < 0 ||
	    g.id != last->id || sys_image_load(path, &img, NULL) < 0 ||
	    img.data_version < t->own_version)
		return;
	t->term        = MAX(t->term, mig_export_term(img.admin_ns));
	t->own_version = img.data_version;
	(void)snprintf(t->own, sizeof(t->own), "%s", path); /* it was opened, so it fits */
}

static int
find_traces(const char *dir, struct traces *t)
{
	_cleanup_(freep) char *pattern = str_format("%s.*", dir);
	struct sys_generation  last    = {0};
	glob_t                 found   = {0};

	if (pattern == NULL)
		return -ENOMEM;
	t->exist = sys_generation_recall(dir, &last) || mig_dir_has_backup(dir) ||
		   rep_dir_has_stop_file(dir);
	t->term = mig_export_term(MAX(last.started_ns, EARLIEST_EXPORT_NS));
	if (glob(pattern, GLOB_NOESCAPE, NULL, &found) == 0)
		for (size_t i = 0; i < found.gl_pathc; i++)
			note_copy(found.gl_pathv[i], &last, t);
	globfree(&found);
	return 0;
}

static size_t
count_engines(const struct sys_image *img, const struct mig_storage *storage)
{
	struct sys_members members = sys_image_members(img);
	size_t             n       = 0;

	for (size_t i = 0; i < storage->n_engines; i++)
		n += sys_members_by_uuid(&members, &storage->engines[i]) != NULL;
	return n;
}

/* Upstream's files have no identity, but a format gives each engine a new UUID. */
static bool
is_later_system(const struct sys_image *img, const struct traces *t,
		const struct mig_storage *storage)
{
	_cleanup_(sys_image_fini) struct sys_image own     = {0};
	struct sys_members                         members = sys_image_members(img);

	if (storage->has_joined || count_engines(img, storage) == 0 || str_empty(t->own) ||
	    sys_image_load(t->own, &own, NULL) < 0 || own.members.n == 0)
		return false;
	vec_foreach (&own.members, m)
		if (sys_members_by_uuid(&members, &(*m)->uuid) != NULL)
			return false;
	return true;
}

static void
advise_replacement(const struct traces *t, const struct mig_storage *storage, struct fault *f)
{
	/* is_later_system() needs a copy and a rank. */
	bool is_uncertain = !storage->has_joined && (str_empty(t->own) || storage->n_engines == 0);

	if (is_uncertain)
		fault_advise(
		    f, ADVICE(INSPECT),
		    "if upstream's server has formatted a new system since, change nothing, "
		    "and add --force to daos_switch");
	fault_advise(f, ADVICE(INSPECT),
		     "%s that directory away, and put the newest export of another replica in its "
		     "place, with cp -a",
		     is_uncertain ? "Otherwise move" : "move");
	if (!str_empty(t->own))
		fault_advise(f, ADVICE(INSPECT),
			     "If no replica has one, put %s in its place, and run " CMD(
				 "daos_server ms export"),
			     t->own);
	else
		fault_advise(
		    f, ADVICE(INSPECT),
		    "If no replica has a database, restore a backup (docs/recovery.md), and "
		    "export that");
}

static int
check_upstream_files(const char *dir, const struct traces *t, const struct mig_storage *storage,
		     struct fault *f)
{
	_cleanup_(mig_db_freep) struct mig_db *db = NULL;
	int                                    r  = mig_db_read(dir, &db, f);

	if (r == 0 && db->position.term < t->term && !is_later_system(&db->image, t, storage))
		return fault_plain(
		    f, -ESTALE,
		    "the database in %s is outdated: it lacks changes that were made "
		    "under this server",
		    dir);
	return r;
}

int
mig_check_exported(const char *dir, const struct mig_storage *storage, struct fault *f)
{
	struct traces t = {0};
	int           r;

	if (has_own_database(dir)) {
		(void)fault_plain(f, -EINVAL, "the database in %s is not converted", dir);
		fault_advise(f, ADVICE(INSPECT),
			     "follow \"Go back\" in docs/migration.md, which runs this on every "
			     "replica: " CMD("daos_server ms export"));
		return -EINVAL;
	}
	r = find_traces(dir, &t);
	if (r < 0 || !(t.exist || storage->has_joined))
		return r;
	if (rep_dir_has_upstream_files(dir))
		r = check_upstream_files(dir, &t, storage, f);
	else if (storage->is_formatted) /* Otherwise upstream's server waits for a format. */
		r = fault_plain(f, -ENOENT, "%s holds no database", dir);
	if (r < 0 && f->set && r != -EBUSY)
		advise_replacement(&t, storage, f);
	return r;
}
