/* The engine's side of the rollback check; the leader's is in server/mgmt. */
#include "engine/rollback.h"

#include <string.h>
#include <unistd.h>

#include "common/fs.h"
#include "engine/elog.h"
#include "engine/engine_private.h"

/* Release 0.3.0 moved outdated pools away. This directory exists if it was interrupted. */
#define HALF_MOVED "daos_sys/outdated.new"

static int
forget_earlier_starts(struct engine *e, struct fault *f)
{
	e->sysdb.n_earlier = 0;
	return eng_sysdb_save(&e->sysdb, f);
}

int
eng_rollback_open(struct engine *e, struct fault *f)
{
	_cleanup_(freep) char *moved    = fs_join(e->opts.storage, HALF_MOVED);
	_cleanup_(freep) char *accepted = fs_join(e->opts.storage, LAST_START_ACCEPT_FILE);
	int                    r;

	if (moved == NULL || accepted == NULL)
		return fault_plain(f, -ENOMEM, "out of memory");
	if (fs_exists(moved))
		return fault_plain(
		    f, -ESTALE,
		    "%s holds a part of this rank's outdated pools; return to the newest "
		    "storage, or copy its contents back to %s and remove it",
		    moved, e->opts.storage);
	if (!fs_exists(accepted))
		return 0;
	eng_log(server, WARN, "%s exists: the storage is used even if it is outdated", accepted);
	r = forget_earlier_starts(e, f);
	if (r == 0 && unlink(accepted) != 0)
		return fault_plain(f, -errno, "%s cannot be removed: %s", accepted,
				   strerror(errno));
	return r;
}

static void
count_shard(const struct store_shard_info *i, void *arg)
{
	++*(size_t *)arg;
}

static bool
has_pools(struct engine *e)
{
	size_t shards = 0;

	store_shards(e->store, count_shard, &shards);
	return shards > 0;
}

struct start_history
eng_rollback_starts(struct engine *e)
{
	return has_pools(e) ? eng_sysdb_starts(&e->sysdb) : (struct start_history){0};
}

int
eng_rollback_check(struct engine *e, uint64_t last_start, struct fault *f)
{
	if (!eng_sysdb_missed_start(&e->sysdb, last_start))
		return 0;
	if (!has_pools(e)) /* a restored system database may name the missed start again */
		return forget_earlier_starts(e, f);
	/* The leader has recorded this start. The storage must lack it, or the next one would pass. */
	e->sysdb.incarnation++;
	return eng_sysdb_save(&e->sysdb, f)
		   ?: fault_plain(f, -ESTALE, LAST_START_MISSED "; " LAST_START_ADVICE);
}
