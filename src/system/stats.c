#include "system/stats.h"

#include "replica/progress.h"
#include "system/db_private.h"

const struct sys_commit_stats *
sys_db_commit_stats(const struct sys_db *db)
{
	return &db->commits;
}

void
sys_db_progress(const struct sys_db *db, struct rep_progress *ret)
{
	rep_node_progress(db->node, ret);
}
