/*
 * The system reports a missed start only once. The directory `outdated.new` therefore exists until
 * every file has been moved into it.
 */
#include "engine/rollback.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/fs.h"
#include "common/str.h"
#include "engine/elog.h"
#include "engine/pools.h"

#define PENDING_DIR "daos_sys/outdated.new"
#define DIR_MODE    0770

/* Keeps the relative path, so that an administrator can copy the whole tree back. */
static int
move_entry(const char *storage, const char *name)
{
	_cleanup_(freep) char *from = fs_join(storage, name);
	_cleanup_(freep) char *to   = str_format("%s/" PENDING_DIR "/%s", storage, name);

	if (from == NULL || to == NULL)
		return -ENOMEM;
	return rename(from, to) == 0 || errno == ENOENT ? 0 : -errno;
}

static int
move_pools(struct engine *e, const char *why)
{
	DIR           *dir = opendir(e->opts.storage);
	struct dirent *entry;
	int            r = 0;

	if (dir == NULL)
		return -errno;
	while (r == 0 && (entry = readdir(dir)) != NULL) {
		struct uuid pool;

		if (uuid_from_text(entry->d_name, &pool) < 0)
			continue;
		r = move_entry(e->opts.storage, entry->d_name);
		if (r == 0 && e->group.rank != DAOS_RANK_NIL) /* the log has it in any case */
			(void)eng_report_data_loss(e, pool.s, e->group.rank, why);
	}
	(void)closedir(dir); /* only read from */
	return r;
}

static int
set_aside(struct engine *e, struct fault *f)
{
	const char            *storage = e->opts.storage;
	_cleanup_(freep) char *pending = fs_join(storage, PENDING_DIR);
	_cleanup_(freep) char *sys_dir = fs_join(storage, PENDING_DIR "/daos_sys");
	_cleanup_(freep) char *kept =
	    str_format("%s/daos_sys/outdated-%" PRIu64, storage, e->incarnation);
	_cleanup_(freep) char *why =
	    str_format("the storage is older than the last start of this rank, which is now empty: "
		       "its outdated pools were moved to %s",
		       kept != NULL ? kept : "");
	int r = -ENOMEM;

	if (pending != NULL && sys_dir != NULL && kept != NULL && why != NULL)
		r = fs_mkdir_all(sys_dir, DIR_MODE);
	if (r == 0)
		r = move_entry(storage, "daos_sys/smd");
	if (r == 0)
		r = move_entry(storage, ENG_POOL_DIR);
	if (r == 0)
		r = move_pools(e, why);
	if (r == 0)
		r = fs_fsync_dir(storage);
	if (r == 0 && rename(pending, kept) != 0)
		r = -errno;
	if (r < 0)
		return fault_plain(f, r,
				   "%s is older than the last start of this rank, and its pools "
				   "cannot be moved to " PENDING_DIR ": %s",
				   storage, strerror(-r));
	eng_log(
	    server, CRIT,
	    "%s; restore the newest copy of the storage but keep daos_sys/sys_db, or accept the "
	    "loss with dmg pool reintegrate --force",
	    why);
	return 0;
}

int
eng_rollback_resume(struct engine *e, struct fault *f)
{
	_cleanup_(freep) char *pending = fs_join(e->opts.storage, PENDING_DIR);

	if (pending == NULL)
		return fault_plain(f, -ENOMEM, "out of memory");
	return fs_exists(pending) ? set_aside(e, f) : 0;
}

static void
count_shard(const struct store_shard_info *i, void *arg)
{
	++*(size_t *)arg;
}

int
eng_rollback_check(struct engine *e, uint64_t last_start, struct fault *f)
{
	size_t shards = 0;
	int    r      = 0;

	if (!eng_sysdb_missed_start(&e->sysdb, last_start))
		return 0;
	store_shards(e->store, count_shard, &shards);
	if (shards > 0) {
		e->store = store_close(e->store);
		r        = set_aside(e, f);
		if (r == 0)
			r = eng_storage_open(e, f);
	}
	/* A restored system database may name the missed start again. */
	e->sysdb.n_earlier = 0;
	return r < 0 ? r : eng_sysdb_save(&e->sysdb, f);
}
